package report

import (
	"fmt"
	"io"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/util/lists"
)

// maxListed is how many causes, and how many cases without a reliable result, fit on one screen.
const maxListed = 3

// WriteChaosText prints a sweep's result. o.Verbose adds the matrix, and lists every case that did not pass.
func WriteChaosText(w io.Writer, s chaos.Sweep, o TextOptions) error {
	t, v := newTextWriter(w, o), newSweepView(s)
	t.lead(lead{Label: v.Lead.Label, Sentence: v.Lead.Sentence, Details: v.Lead.Details})
	printSome(t, v.Causes, maxListed, indent, "cause", t.cause)
	if len(v.Doubts) > 0 {
		t.print("\n")
	}
	printSome(t, v.Doubts, maxListed, indent, "case", func(c caseView) {
		t.paragraph(indent+c.Text+": ", c.Title)
		t.paragraph(indent+indent, c.Detail)
	})
	if len(v.Times.Rows) > 0 && (t.o.Verbose || len(v.Causes) == 0) {
		t.print("\n%s%s\n", indent, v.Times.Title)
		t.plainTable(v.Times)
	}
	if t.o.Verbose && len(v.Rows) > 0 {
		t.matrix(v)
	}
	if v.Cluster.Provider != "" {
		t.separateParagraph(indent, v.Fidelity)
	}
	return t.err
}

// printSome prints the first items, or all of them in verbose mode.
func printSome[T any](t *textWriter, items []T, limit int, prefix, noun string, printItem func(T)) {
	for i, item := range items {
		if i == limit && !t.o.Verbose {
			t.print("%s%s; -v lists all.\n", prefix, count(len(items)-i, "more "+noun))
			return
		}
		printItem(item)
	}
}

func (t *textWriter) cause(c causeView) {
	const deeper = indent + indent
	t.separateParagraph(indent+"Cause: ", c.Title)
	printSome(t, c.Others, 2, deeper, "difference", func(text string) { t.paragraph(deeper+"Also: ", text) })
	for _, text := range c.Details {
		t.paragraph(deeper, text)
	}
	printSome(t, c.Cases, 1, deeper, "case", func(c caseView) { t.paragraph(deeper+"Fault: ", c.Title) })
	if c.DrillFile != "" {
		t.print("%sDrill: %s\n", deeper, Sanitize(c.DrillFile))
	}
}

// plainTable prints a table whose last column may wrap.
func (t *textWriter) plainTable(of judge.Table) {
	columns := lists.Map(of.Head, func(head string) column { return column{head: strings.ToUpper(Sanitize(head))} })
	columns[len(columns)-1].wrap = true
	t.paintedTable(newTable(columns, of.Rows), indent)
}

// matrix prints one character for each case, below a letter for each fault.
func (t *textWriter) matrix(v sweepView) {
	symbols := map[chaos.Result]string{
		chaos.Passed: ".", chaos.Failed: "X", chaos.Unconfirmed: "!", chaos.Inconclusive: "?", chaos.NotRun: "-",
	}
	var letters, legend []string
	for i, fault := range v.Faults {
		letters = append(letters, string(rune('A'+i)))
		legend = append(legend, letters[i]+": "+fault)
	}
	t.print("\n")
	t.plainTable(v.matrix(letters, func(c caseView) string { return symbols[c.Result] }))
	t.paragraph(indent, strings.Join(legend, ", "))
	t.paragraph(indent, ". passed, X failed, ! unconfirmed, ? inconclusive, - not run, empty if the fault does not apply")
}

// WriteChaosMarkdown writes a sweep's result as Markdown.
func WriteChaosMarkdown(w io.Writer, s chaos.Sweep) error {
	v, m := newSweepView(s), &markdownWriter{}
	m.block("# %s: %s\n\n%s", v.Lead.Label, md(v.Lead.Sentence), md(strings.Join(v.Lead.Details, " ")))
	for i, c := range v.Causes {
		m.block("## Cause %d: %s", i+1, md(c.Title))
		if len(c.Others) > 0 {
			c.Details = append(c.Details, "Also: "+strings.Join(c.Others, "; ")+".")
		}
		if c.DrillFile != "" {
			c.Details = append(c.Details, "Drill: "+c.DrillFile)
		}
		m.list(md(strings.Join(c.Details, " ")), lists.Map(c.Cases, func(c caseView) string { return md(c.Title) })...)
	}
	m.optionalList("## Cases without a reliable result", lists.Map(v.Doubts, func(c caseView) string {
		return fmt.Sprintf("**%s**: %s: %s", c.Text, md(c.Title), md(c.Detail))
	}))
	if len(v.Times.Rows) > 0 {
		m.block("## %s", v.Times.Title)
		m.table(v.Times)
	}
	m.block("## Faults by write\n\n%s", matrixLegend)
	m.table(v.matrix(v.Faults, func(c caseView) string { return c.Text }))
	m.paragraph(v.Fidelity)
	return m.writeTo(w)
}

// WriteChaosJSON writes a sweep as JSON, with its overall result, its coverage, and the outcome that
// determines the exit code.
func WriteChaosJSON(w io.Writer, s chaos.Sweep) error {
	return EncodeJSON(w, struct {
		Result   chaos.Status   `json:"result"`
		Coverage chaos.Coverage `json:"coverage"`
		Outcome  judge.Outcome  `json:"outcome"`
		chaos.Sweep
	}{s.Status(), chaos.CoverageOf(s.Counts), s.Outcome(), s})
}

// WriteChaosJUnit writes one test case for each case that ran. The report passes exactly if the exit
// code is 0: unconfirmed and inconclusive cases are then skipped, and are errors otherwise. The same holds
// for a further test case that gives the coverage of an incomplete sweep. reason explains the exit code.
func WriteChaosJUnit(w io.Writer, s chaos.Sweep, exit CommandExit, reason string) error {
	v, passes := newSweepView(s), exit.Code == ExitPass
	suite := junitSuite{Name: "chaos/" + Sanitize(s.Workload), seconds: s.WallSeconds, Properties: []junitProperty{
		{"result", string(s.Status())}, {"seed", fmt.Sprint(s.Seed)}, {"cases not run", fmt.Sprint(s.Counts[chaos.NotRun])}, {"fidelity", v.Fidelity}}}
	for _, c := range s.Components {
		suite.Properties = append(suite.Properties, junitProperty{"version " + c.Name, c.Version})
	}
	for _, c := range lists.Map(s.Cases, newCaseView) {
		out := junitCase{Name: c.Fault + " at " + c.Point.ID(), Class: fmt.Sprintf("%s.move-%d", suite.Name, c.Point.Move)}
		text := xmlLines(c.Title, field("report", c.Link), field("drill", c.DrillFile))
		switch c.Result {
		case chaos.NotRun:
			continue
		case chaos.Passed:
			out.SystemOut = &junitText{text}
		case chaos.Failed:
			out.Failure = &junitMessage{c.Detail, string(c.Result), text}
		default:
			if passes {
				out.Skipped, out.SystemOut = &junitSkip{string(c.Result) + ": " + c.Detail}, &junitText{text}
			} else {
				out.Error = &junitMessage{c.Detail, string(c.Result), text}
			}
		}
		suite.addCase(out)
	}
	incomplete := v.Lead.Label + ": " + Sanitize(v.Lead.Sentence)
	switch {
	case s.Status() == chaos.SweepIncomplete && passes:
		suite.addCase(junitCase{Name: "sweep", Class: suite.Name, Skipped: &junitSkip{incomplete}})
	case s.Status() == chaos.SweepIncomplete:
		suite.addCase(junitCase{Name: "sweep", Class: suite.Name, Error: &junitMessage{reason, string(s.Status()), incomplete}})
	case !passes && suite.Failures+suite.Errors == 0:
		suite.addCase(junitCase{Name: "sweep", Class: suite.Name, Error: &junitMessage{Message: reason, Type: "inconclusive"}})
	}
	return writeJUnit(w, "reckon", suite)
}

// WriteChaosHTML writes a sweep's page, which works offline and links to the reports of its runs.
func WriteChaosHTML(w io.Writer, s chaos.Sweep) error {
	return writePage(w, "chaos.html.tmpl", "sweep", struct {
		sweepView
		Legend string
	}{newSweepView(s), matrixLegend})
}
