package report

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"unicode/utf8"
)

// TextOptions configures terminal output. A Width of 0 means 100 columns.
type TextOptions struct {
	Color bool
	Width int
	// Verbose prints every run and every claim, however many there are.
	Verbose bool
	// RunsWithoutVerdict is the number of planned runs that have no result.
	RunsWithoutVerdict int
}

const indent = "  "

// textWriter writes terminal output. It keeps the first error, so callers need not check each
// write.
type textWriter struct {
	w io.Writer
	o TextOptions
	// headlineWidth is the width of a result's first lines. Logs do not wrap them, so that they can be
	// read with head or grep.
	headlineWidth int
	// repeated is set if a cell ran more than once, so that each run must show its repetition.
	repeated bool
	err      error
}

func newTextWriter(w io.Writer, o TextOptions) *textWriter {
	t := &textWriter{w: w, o: o, headlineWidth: o.Width}
	if o.Width <= 0 {
		t.o.Width, t.headlineWidth = 100, math.MaxInt32
	}
	return t
}

func (t *textWriter) print(format string, args ...any) {
	if t.err == nil {
		_, t.err = fmt.Fprintf(t.w, format, args...)
	}
}

// paragraph writes wrapped text with a hanging indent.
func (t *textWriter) paragraph(lead, text string) {
	t.hanging(lead, utf8.RuneCountInString(lead), text)
}

// separateParagraph writes a blank line and then a paragraph.
func (t *textWriter) separateParagraph(lead, text string) {
	t.print("\n")
	t.paragraph(lead, text)
}

// labeled writes a label in the colour of result, and wrapped text beside it.
func (t *textWriter) labeled(result, label, text string) {
	t.hanging(t.colored(result, label)+columnGap, len(label+columnGap), text)
}

// hanging writes lead and then wrapped text with a hanging indent. leadWidth is the visible width
// of lead, which may contain colour codes.
func (t *textWriter) hanging(lead string, leadWidth int, text string) {
	for _, line := range wrap(Sanitize(text), t.o.Width-leadWidth) {
		t.print("%s%s\n", lead, line)
		lead = strings.Repeat(" ", leadWidth)
	}
}

// note writes wrapped text, and indents all lines but the first.
func (t *textWriter) note(text string) {
	t.print("%s\n", strings.Join(wrap(Sanitize(text), t.o.Width-len(indent)), "\n"+indent))
}

// table writes a table whose last column is a result.
func (t *textWriter) table(tab *table) {
	t.print("\n")
	t.paintedTable(tab, indent, len(tab.columns)-1)
}

// paintedTable writes a table and colours the given result columns.
func (t *textWriter) paintedTable(tab *table, indent string, results ...int) {
	tab.paint = func(column int, cell, padded string) string {
		if !slices.Contains(results, column) {
			return padded
		}
		return t.colored(cell, padded)
	}
	if t.err == nil {
		t.err = tab.write(t.w, indent, t.o.Width)
	}
}

// colored returns text in the colour of a result label: red for a problem, green for a good result,
// and otherwise yellow.
func (t *textWriter) colored(result, text string) string {
	if !t.o.Color || strings.TrimSpace(text) == "" {
		return text
	}
	code := "33"
	startsWith := func(prefix string) bool { return strings.HasPrefix(result, prefix) }
	switch {
	case slices.Contains([]string{string(WordSafe), string(WordCompleted), LabelPredictedSafe, labelOK, labelResolved}, result):
		code = "32"
	case result == string(WordInvalid):
		code = "35"
	case slices.ContainsFunc([]string{string(WordUnsafe), LabelPredictedUnsafe, labelExceeded, labelWrong, labelError}, startsWith):
		code = "31"
	}
	return "\x1b[1;" + code + "m" + text + "\x1b[0m"
}

// lead writes the first lines of a result: a coloured label, a sentence, and indented details. The label's
// own colour applies if there is no tone.
func (t *textWriter) lead(l lead) {
	defer t.widenForLogs()()
	t.labeled(cmp.Or(string(l.Tone), l.Label), l.Label, l.Sentence)
	for _, text := range l.Details {
		if text != "" {
			t.paragraph(indent, text)
		}
	}
}

// widenForLogs switches to headlineWidth until the returned function is called.
func (t *textWriter) widenForLogs() (restore func()) {
	width := t.o.Width
	t.o.Width = max(width, t.headlineWidth)
	return func() { t.o.Width = width }
}
