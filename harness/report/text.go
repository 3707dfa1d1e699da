package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// TextOptions configures terminal output. A Width of 0 means 100 columns.
type TextOptions struct {
	Color bool
	Width int
	// Verbose prints every run in full, however many there are.
	Verbose bool
}

// MaxDetailedRuns is the maximum number of runs that are all printed in full. With more, each run
// gets one line, and only those that need attention are printed in full.
const MaxDetailedRuns = 4

// WriteRunsText writes the runs for a terminal. Colour only repeats information that is also in the
// text.
func WriteRunsText(w io.Writer, rs []RunData, o TextOptions) error {
	t := newTextWriter(w, o)
	t.many = len(rs) > MaxDetailedRuns
	if t.many {
		t.summary(rs)
	}
	for i, r := range rs {
		if t.many && !o.Verbose && !needsAttention(r.Verdict) {
			continue
		}
		if i > 0 || t.many {
			t.print("\n")
		}
		if t.many && !o.Verbose { // too slow for many runs: it repeats the prediction dozens of times
			r.DecisiveParams = nil
		}
		t.run(r)
	}
	if t.many {
		t.print("\n")
		for _, f := range lists.Unique(lists.Map(Verdicts(rs), fidelity)) {
			t.paragraph("fidelity  ", f)
		}
	}
	return t.err
}

// WriteRunTotals writes the final line, which sums up the runs. missing is the number of runs without
// a verdict.
func WriteRunTotals(w io.Writer, vs []judge.Verdict, missing int, o TextOptions) error {
	t := &textWriter{w: w, o: o}
	if len(vs)+missing == 0 {
		return nil
	}
	t.print("\n")
	if missing > 0 {
		t.print("%s  %d of %s without a verdict", t.colored("NOT DONE", "NOT DONE"), missing, count(len(vs)+missing, "run"))
	}
	if len(vs) > 0 {
		if missing > 0 {
			t.print("; ")
		}
		t.totals("run", lists.Map(vs, ResultLabelsOf))
	}
	t.print("\n")
	return t.err
}

// totals writes the prediction counts and the safety counts, each in its own colour.
func (t *textWriter) totals(noun string, of []RunResultLabels) {
	first, second := totals(noun, of)
	all := combineSummaries(of)
	t.print("%s%s", t.colored(strings.ToUpper(all.Predicted), first), t.colored(strings.ToUpper(all.SafetyLabel), second))
}

// needsAttention reports whether the run did not pass or has a broken guard.
func needsAttention(v judge.Verdict) bool {
	return v.Outcome != judge.Pass || tallyGuards(v).broken > 0
}

// summary writes one line per run.
func (t *textWriter) summary(rs []RunData) {
	repeated := slices.ContainsFunc(rs, func(r RunData) bool { return r.Verdict.Repetition > 1 })
	tab := &table{columns: []column{{"OUTCOME", false}, {"SAFETY", false}, {"CELL", true}, {"FINDING", true}}}
	if repeated {
		tab.columns = slices.Insert(tab.columns, 3, column{"REPETITION", false})
	}
	for _, r := range rs {
		a := ResultLabelsOf(r.Verdict)
		row := []string{strings.ToUpper(a.Predicted), strings.ToUpper(cmp.Or(a.SafetyLabel, "-")), r.Verdict.Cell, headline(r.Verdict)}
		if repeated {
			row = slices.Insert(row, 3, strconv.Itoa(r.Verdict.Repetition))
		}
		tab.add(row...)
	}
	t.paintedTable(tab, "", 0, 1)
}

const indent = "  "

// textWriter writes terminal output. It keeps the first error, so callers need not check each
// write.
type textWriter struct {
	w io.Writer
	o TextOptions
	// many is set if there are too many runs to print in full. Details that they share are then
	// printed once, at the end.
	many bool
	err  error
}

func newTextWriter(w io.Writer, o TextOptions) *textWriter {
	if o.Width <= 0 {
		o.Width = 100
	}
	return &textWriter{w: w, o: o}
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

// hanging writes lead and then wrapped text with a hanging indent. leadWidth is the visible width
// of lead, which may contain colour codes.
func (t *textWriter) hanging(lead string, leadWidth int, text string) {
	for _, line := range wrap(Sanitize(text), t.o.Width-leadWidth) {
		t.print("%s%s\n", lead, line)
		lead = strings.Repeat(" ", leadWidth)
	}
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

// colored returns text in the colour of a result label.
func (t *textWriter) colored(result, text string) string {
	if !t.o.Color || strings.TrimSpace(text) == "" {
		return text
	}
	code := "33"
	switch strings.ToLower(result) {
	case predicted, safe, string(judge.StatusHeld):
		code = "32"
	case unpredicted, unsafe:
		code = "31"
	case string(judge.Invalid):
		code = "35"
	}
	if strings.HasPrefix(result, "BROKEN") {
		code = "31"
	}
	return "\x1b[1;" + code + "m" + text + "\x1b[0m"
}

func (t *textWriter) run(r RunData) {
	v := r.Verdict
	t.headline(ResultLabelsOf(v), v.Scenario+" · "+runName(v))
	t.paragraph(indent, runSentence(v))
	if len(v.Components) > 0 {
		t.paragraph(indent+"versions  ", strings.Join(versions(v), ", "))
	}
	for _, e := range sourceEdits(v) {
		t.paragraph(indent+"edited    ", e)
	}
	if v.Model != "" { // an unreadable run has no model
		t.paragraph(indent+"model     ", v.Model)
	}
	if len(r.ChangedParams) > 0 {
		t.paragraph(indent+"params    ", strings.Join(r.ChangedParams, " "))
	}
	for _, n := range v.Notes {
		t.paragraph(indent+"note      ", n)
	}
	t.claims(v)
	t.guards(r)
	t.traffic(v)
	t.reasons(v)
	t.evidence(v)
	t.print("\n")
	if !t.many {
		t.paragraph(indent+"fidelity  ", fidelity(v))
	}
	t.print("%srecorded  %s, %s\n", indent, count(int(v.RecordCount), "fact"), formatSeconds(v.DurationSec))
}

// headline writes a run's result labels, each in its colour, followed by a title.
func (t *textWriter) headline(a RunResultLabels, title string) {
	labels := lists.Map(a.words(), func(word string) string { return t.colored(word, strings.ToUpper(word)) })
	t.hanging(strings.Join(labels, ", ")+columnGap, len(a.PlainText()+columnGap), title)
}

func (t *textWriter) claims(v judge.Verdict) {
	if len(v.Claims) == 0 {
		return
	}
	tab := &table{columns: []column{{"CLAIM", true}, {"PREDICTED", true}, {"OBSERVED", true}, {"RESULT", false}}}
	for _, c := range v.Claims {
		tab.add(c.ID, c.Predicted, c.Observed, claimWord(c, v.Gate))
	}
	t.table(tab)
}

func (t *textWriter) guards(r RunData) {
	v := r.Verdict
	if len(v.Guards) == 0 {
		return
	}
	tab := &table{columns: []column{{"GUARD", true}, {"LIMIT", false}, {"PREDICTED WORST", true},
		{"OBSERVED WORST", true}, {"ABOVE FOR", true}, {"RESULT", false}}}
	for _, g := range v.Guards {
		tab.add(g.ID, number(g.Limit), optional(g.PredictedWorst), optional(g.Worst), formatSeconds(g.SecondsAboveLimit), guardWord(g))
	}
	t.table(tab)
	meanings := r.guardExplanations()
	for _, g := range v.Guards {
		for _, m := range meanings[g.ID] {
			t.paragraph(indent+Sanitize(g.ID)+": ", m)
		}
	}
}

// maxUnwrappedCell is the width, in runes, up to which a column is never wrapped.
const maxUnwrappedCell = 14

// traffic writes the weight disagreements and the traffic statistics.
func (t *textWriter) traffic(v judge.Verdict) {
	for _, data := range trafficTables(v) {
		tab := newTable(nil, data.Rows)
		for i, head := range data.Head {
			long := slices.ContainsFunc(data.Rows, func(row []string) bool { return utf8.RuneCountInString(row[i]) > maxUnwrappedCell })
			tab.columns = append(tab.columns, column{Sanitize(strings.ToUpper(head)), long})
		}
		t.print("\n%s%s\n", indent, Sanitize(data.Title))
		t.paintedTable(tab, indent)
	}
}

func (t *textWriter) reasons(v judge.Verdict) {
	// Skip the list if the run passed, or if its summary sentence already gives the only reason.
	if v.Outcome == judge.Pass || v.Outcome != judge.Fail && len(v.Reasons) == 1 {
		return
	}
	t.print("\n%s%s:\n", indent, whyTitle(v))
	for _, r := range v.Reasons {
		t.paragraph(indent+"- ", r)
	}
}

// evidence explains each claim and guard that did not hold: its statement, its basis and the object
// versions that decided it.
func (t *textWriter) evidence(v judge.Verdict) {
	const lead = indent + indent
	for _, e := range evidenceOf(v) {
		if e.status == judge.StatusHeld {
			continue
		}
		t.print("\n")
		t.paragraph(indent+e.kind+" "+Sanitize(e.id)+": ", e.sentence)
		t.paragraph(lead+"why       ", e.why)
		if e.atSec != nil {
			t.print("%sat        %s, %s\n", lead, formatRecordingTime(e.atSec), count(e.samples, "sample"))
		}
		if len(e.objects) > 0 {
			t.paragraph(lead+"seen in   ", formatObjectRefs(e.objects...))
		}
		for _, b := range e.basis {
			t.paragraph(lead+"basis     ", b)
		}
	}
}
