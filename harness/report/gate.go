package report

import (
	"fmt"
	"io"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/util/lists"
)

// WriteGateText writes the result of an upgrade gate for a terminal: one line per cell, then the
// differences.
func WriteGateText(w io.Writer, d gate.Decision, o TextOptions) error {
	t := newTextWriter(w, o)
	t.headline(combineSummaries(gateSummaries(d)), gateTitle(d)+": "+gateClassCounts(d))
	for _, note := range d.Notes {
		t.paragraph(indent+"note      ", note)
	}
	for _, c := range d.Cells {
		for _, detail := range c.Details {
			t.printDetail(c.Cell, detail)
		}
	}
	tab := &table{columns: []column{{"CLASS", false}, {"CELL", true}, {"FINDING", true}}}
	for _, c := range d.Cells {
		tab.add(strings.ToUpper(string(c.Class)), c.Cell, cellFinding(d, c))
	}
	t.print("\n")
	t.paintedTable(tab, indent)
	for _, c := range d.Cells {
		if c.PairIndex >= 0 && isNoteworthy(d.Comparison.Cells[c.PairIndex]) {
			t.print("\n")
			t.compared(d.Comparison, d.Comparison.Cells[c.PairIndex], strings.ToUpper(string(c.Class)))
		}
	}
	t.print("\n")
	t.totals("cell", gateSummaries(d))
	t.print("%s\n", gateEnding(d))
	return t.err
}

// gateSummaries returns the result labels of each configuration that an upgrade gate ran on the new
// version. A change that no model predicts counts as "not as predicted", even if each run matched
// its own prediction.
func gateSummaries(d gate.Decision) []RunResultLabels {
	out := make([]RunResultLabels, len(d.Cells))
	for i, c := range d.Cells {
		out[i] = combineSummaries(lists.Map(c.Verdicts, ResultLabelsOf))
		switch c.Class {
		case gate.UnpredictedChange:
			out[i].Predicted = unpredicted
		case gate.Inconclusive:
			out[i].Predicted = string(judge.OutcomeInconclusive)
		}
	}
	return out
}

// gateTotals returns the last line of a gate report.
func gateTotals(d gate.Decision) string {
	first, second := totals("cell", gateSummaries(d))
	return first + second + gateEnding(d)
}

// gateEnding returns the end of an upgrade gate's summary line, which says whether the gate passes.
// A configuration that was already unsafe on the old version does not fail the gate.
func gateEnding(d gate.Decision) string {
	worse := countClass(d, gate.GuardRegression)
	ending := map[judge.Outcome]string{judge.Pass: ": the gate passes", judge.Fail: ": the gate fails",
		judge.OutcomeInconclusive: ": the gate is inconclusive"}[d.Outcome]
	switch {
	case worse > 0:
		return fmt.Sprintf(", %d worse than before%s", worse, ending)
	case combineSummaries(gateSummaries(d)).SafetyLabel == unsafe:
		return ", none worse than before" + ending
	}
	return ending
}

// detailRows is the maximum number of rows of a detail table shown in a terminal.
const detailRows = 25

// printDetail prints the first rows of a table as one paragraph each, because the table is too wide
// for a terminal.
func (t *textWriter) printDetail(cell string, of judge.Table) {
	t.print("\n")
	t.paragraph("", cell+": "+of.Title)
	for i, row := range of.Rows {
		if i == detailRows {
			t.paragraph(indent, fmt.Sprintf("and %s more, see -o markdown", count(len(of.Rows)-i, "row")))
			return
		}
		var parts []string
		for j, value := range row[1:] {
			if value != "" {
				parts = append(parts, of.Head[j+1]+" "+value)
			}
		}
		if len(parts) == 0 {
			t.paragraph(indent, row[0])
			continue
		}
		t.paragraph(indent+row[0]+"  ", strings.Join(parts, "; "))
	}
}

func gateTitle(d gate.Decision) string {
	return fmt.Sprintf("%s %s → %s", d.Component, d.OldVersion, d.NewVersion)
}

// gateClassCounts formats how many configurations the upgrade left unchanged, changed or made
// worse.
func gateClassCounts(d gate.Decision) string {
	if len(d.Cells) == 0 {
		return "no cell was compared, so nothing is told"
	}
	var parts []string
	for _, class := range []gate.UpgradeEffect{gate.UnpredictedChange, gate.GuardRegression, gate.Inconclusive,
		gate.PredictedChange, gate.Unchanged} {
		if n := countClass(d, class); n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, class))
		}
	}
	return count(len(d.Cells), "cell") + ": " + strings.Join(parts, "; ")
}

func countClass(d gate.Decision, class gate.UpgradeEffect) int {
	return lists.Count(d.Cells, func(c gate.CellResult) bool { return c.Class == class })
}

// cellFinding returns one line on how an upgrade affects a configuration: the first reason for its
// classification, or else the list of differing results.
func cellFinding(d gate.Decision, c gate.CellResult) string {
	var out string
	switch {
	case len(c.Reasons) > 0:
		if out = c.Reasons[0]; len(c.Reasons) > 1 {
			out += fmt.Sprintf(" (and %d more)", len(c.Reasons)-1)
		}
	case c.PairIndex >= 0:
		var of []string
		for _, diff := range d.Comparison.Cells[c.PairIndex].Differences {
			of = append(of, string(diff.Kind)+" "+diff.SubjectID)
		}
		out = strings.Join(lists.Unique(of), ", ")
	}
	if c.RepetitionsNeeded > 1 {
		out += fmt.Sprintf("; --repeat %d would tell, should it go on so", c.RepetitionsNeeded)
	}
	return out
}

// WriteGateJSON writes the result of an upgrade gate as JSON, with the command's exit code.
func WriteGateJSON(w io.Writer, d gate.Decision, exitCode int) error {
	return EncodeJSON(w, struct {
		gate.Decision
		ExitCode int `json:"exitCode"`
	}{d, exitCode})
}

// WriteGateMarkdown writes the result of an upgrade gate as Markdown for a pull request.
func WriteGateMarkdown(w io.Writer, d gate.Decision) error {
	var b strings.Builder
	fmt.Fprintf(&b, "# %s: %s\n\n%s.\n\n%s.\n\n", combineSummaries(gateSummaries(d)), md(gateTitle(d)),
		md(gateClassCounts(d)), md(gateTotals(d)))
	for _, note := range d.Notes {
		fmt.Fprintf(&b, "Note: %s.\n\n", md(note))
	}
	for _, c := range d.Cells {
		for _, detail := range c.Details {
			fmt.Fprintf(&b, "## %s: %s\n\n", md(c.Cell), md(detail.Title))
			markdownTable(&b, detail)
			b.WriteString("\n")
		}
	}
	b.WriteString("## Cells\n\n")
	t := judge.Table{Head: []string{"Class", "Cell", "Finding"}}
	for _, c := range d.Cells {
		t.Rows = append(t.Rows, []string{string(c.Class), c.Cell, cellFinding(d, c)})
	}
	markdownTable(&b, t)
	for _, c := range d.Cells {
		if c.PairIndex >= 0 && isNoteworthy(d.Comparison.Cells[c.PairIndex]) {
			markdownCompared(&b, d.Comparison, d.Comparison.Cells[c.PairIndex], strings.ToUpper(string(c.Class)))
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// WriteGateHTML writes a page with the result of an upgrade gate and each cell's old and new
// timelines side by side.
func WriteGateHTML(w io.Writer, d gate.Decision, old, new []RunData) error {
	all := combineSummaries(gateSummaries(d))
	v := comparisonView{
		Title: all.String() + " " + gateTitle(d), Badges: badges(all), Headline: gateTitle(d),
		Summary: gateClassCounts(d) + ". " + gateTotals(d) + ".", A: d.Comparison.A, B: d.Comparison.B, Reasons: d.Notes,
	}
	for _, c := range d.Cells {
		v.Details = append(v.Details, c.Details...)
		var pair compare.CellPair
		if c.PairIndex >= 0 {
			pair = d.Comparison.Cells[c.PairIndex]
		}
		if c.PairIndex < 0 || !isNoteworthy(pair) && c.Class == gate.Unchanged {
			v.OtherCells = append(v.OtherCells, strings.TrimSuffix(fmt.Sprintf("%s: %s: %s", c.Cell, c.Class, cellFinding(d, c)), ": "))
			continue
		}
		view, err := compareCell(d.Comparison, pair, string(c.Class), old, new)
		if err != nil {
			return err
		}
		view.Notes = append(view.Notes, c.Reasons...)
		v.Cells = append(v.Cells, view)
	}
	return writePage(w, "compare.html.tmpl", "comparison", v)
}
