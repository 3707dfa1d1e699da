package report_test

import (
	"strings"
	"testing"
	"unicode/utf8"

	"reckon.dev/reckon/harness/report"
)

func TestPagesFitTheirTerminal(t *testing.T) {
	t.Parallel()
	name, sentence := strings.Repeat("name-", 12)+"end", strings.Repeat("of a sentence ", 12)+"end"
	for _, width := range []int{0, 40, 80, 200} {
		var out strings.Builder
		page := report.NewPrinter(&out, width)
		page.PrintParagraph("lead: ", sentence)
		page.PrintTable([]string{"NAME", "NUMBER", "MEANING"}, []string{name, "5", sentence}, []string{"x", "12", "short"})
		page.PrintColumns([]string{name, sentence})
		if err := page.Err(); err != nil {
			t.Fatal(err)
		}
		longest := 0
		for line := range strings.Lines(out.String()) {
			longest = max(longest, utf8.RuneCountInString(strings.TrimSuffix(line, "\n")))
		}
		if width == 0 && strings.Count(out.String(), "\n") != 5 || width > 0 && longest > width {
			t.Errorf("width %d: a line of %d\n%s", width, longest, out.String())
		}
		if got := strings.Join(strings.Fields(out.String()), ""); strings.Count(got, "end") < 1 {
			t.Errorf("width %d: text is lost\n%s", width, out.String())
		}
	}
}

func TestPagesShowControlCharacters(t *testing.T) {
	t.Parallel()
	const evil = "\x1b[31mred\x07\u202e"
	var out strings.Builder
	page := report.NewPrinter(&out, 80)
	page.PrintParagraph("", evil)
	page.PrintTable([]string{"A", "B"}, []string{evil, "x"})
	if got := out.String(); strings.ContainsAny(got, "\x1b\x07\u202e") || strings.Count(got, `\x1b[31mred\a\u202e`) != 2 {
		t.Errorf("%q", got)
	}
}
