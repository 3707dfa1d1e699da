package history_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/history"
)

const line = `{"format":"reckon/history-record/v1","id":"a","began":"2026-03-01T02:00:00Z","drill":"d","progress":2,"setups":[{}],` +
	`"measures":[{"kind":"guard","id":"gap"}],"cells":[{"name":"c","result":"safe","measures":[0],"values":[1]}]}`

var summaries = map[string]struct {
	text             string
	records, skipped int
	isForeign        bool
}{
	"empty":                {text: "\n"},
	"BOM and CRLF":         {text: "\ufeff" + line + "\r\n\r\n" + line + "\r\n", records: 2},
	"torn last line":       {text: line + "\n" + line[:90], records: 1, skipped: 1},
	"torn only line":       {text: line[:5], skipped: 1},
	"torn line, then more": {text: line[:5] + "\n" + line, records: 1, skipped: 1},
	"unknown field":        {text: strings.Replace(line, `"name"`, `"later":[1],"name"`, 1), records: 1},
	"later format":         {text: strings.Replace(line, "/v1", "/v2", 1), skipped: 1},
	"index out of range":   {text: strings.Replace(line, "[0]", "[1]", 1), skipped: 1},
	"value missing":        {text: strings.Replace(line, "[1]", "[]", 1), skipped: 1},
	"two nights":           {text: line + "\n" + strings.NewReplacer("03-01", "03-02", "safe", "unsafe").Replace(line), records: 2},
	"another file":         {text: "kind: Drill\n", isForeign: true},
	"another format":       {text: `{"format":"reckon/verdict/v1"}`, isForeign: true},
}

func TestParseSummary(t *testing.T) {
	t.Parallel()
	for name, c := range summaries {
		records, skipped, err := history.ParseSummary([]byte(c.text))
		if len(records) != c.records || len(skipped) != c.skipped || (err != nil) != c.isForeign {
			t.Errorf("%s: got %d records, skipped %v, error %v", name, len(records), skipped, err)
		}
	}
}

func TestSkippedLineNotifiesWhileItMayHideTheLastNight(t *testing.T) {
	t.Parallel()
	torn, second := line[:90], strings.Replace(line, "03-01", "03-02", 1)
	for name, c := range map[string]struct {
		lines  []string
		notify bool
	}{
		"last line":                 {[]string{line, second, torn}, true},
		"just before the last one":  {[]string{line, torn, second}, true},
		"before the previous night": {[]string{torn, line, second}, false},
	} {
		records, skipped, err := history.ParseSummary([]byte(strings.Join(c.lines, "\n")))
		if h := history.Analyze(records, skipped...); err != nil || len(h.Skipped) != 1 || h.HasChanged() != c.notify {
			t.Errorf("%s: got %+v, %v", name, h.Skipped, err)
		}
	}
}

func TestSweepThatAnEarlierReleaseStoredAsPassed(t *testing.T) {
	t.Parallel()
	for reason, want := range map[string]history.Result{
		"0 of 180 cases failed, 178 did not run": history.Incomplete, "0 of 180 cases failed, 0 did not run": history.Passed,
	} {
		records, _, err := history.ParseSummary([]byte(strings.Replace(line, `"safe"`, `"passed","reason":"`+reason+`"`, 1)))
		if err != nil || records[0].Cells[0].Result != want {
			t.Errorf("%s: got %+v, %v; want %s", reason, records[0].Cells, err, want)
		}
	}
}

// Whatever the parser accepts can be analyzed, and survives being written again.
func FuzzParseSummary(f *testing.F) {
	for _, c := range summaries {
		f.Add([]byte(c.text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		records, _, _ := history.ParseSummary(text)
		for _, c := range history.Analyze(records).Cells {
			c.Series()
		}
		written, err := history.FormatSummary(records)
		if err != nil {
			return // Go reads some time zones that it does not write
		}
		if again, skipped, err := history.ParseSummary(written); len(again) != len(records) || skipped != nil || err != nil {
			t.Errorf("%d of %d records were read again: %q, %v", len(again), len(records), skipped, err)
		}
	})
}
