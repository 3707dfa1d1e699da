package report

import (
	"fmt"
	"io"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/util/lists"
)

// WriteGateText writes the result of an upgrade gate for a terminal: the decision, what needs
// attention, and the exit code. With o.Verbose it lists every cell, object and difference.
func WriteGateText(w io.Writer, g GateResult, o TextOptions) error {
	t, lead := newTextWriter(w, o), g.lead()
	if o.Verbose || g.NothingNewer || onlyMesh(g.Comparison) != nil {
		t.printFullGate(g)
	} else {
		t.printBriefGate(g)
	}
	t.print("\n%s\n", lead.ExitLine)
	return t.err
}

func (t *textWriter) printFullGate(g GateResult) {
	t.lead(g.lead())
	t.printChanges(g)
	t.rows(g.workloadTable())
	t.rows(g.cellTable())
	t.printMissingFeatures(g)
	for _, c := range g.Cells {
		for _, detail := range c.Details {
			t.printDetail(c.Cell, detail, len(detail.Rows))
		}
	}
	for _, c := range g.changedCells() {
		t.compared(g.comparer(), g.pair(c), strings.ToUpper(g.label(c)))
	}
}

// printDetail prints the first rows of a table as one paragraph each, because the table is too wide
// for a terminal.
func (t *textWriter) printDetail(cell string, of judge.Table, maxRows int) {
	t.separateParagraph("", cell+": "+of.Title)
	for i, row := range of.Rows {
		if i == maxRows {
			t.paragraph(indent, fmt.Sprintf("%s not shown; -v lists all", count(len(of.Rows)-i, "more row")))
			return
		}
		var parts []string
		for j, value := range row[1:] {
			if value != "" {
				parts = append(parts, of.Head[j+1]+": "+value)
			}
		}
		if len(parts) == 0 {
			t.paragraph(indent, row[0])
			continue
		}
		t.paragraph(indent+row[0]+"  ", strings.Join(parts, "; "))
	}
}

// WriteGateJSON writes the result of an upgrade gate as JSON, with the command's exit code.
func WriteGateJSON(w io.Writer, g GateResult) error {
	return EncodeJSON(w, struct {
		gate.Decision
		ExitCode int `json:"exitCode"`
	}{g.Decision, g.Exit.Code})
}

// WriteGateMarkdown writes the result of an upgrade gate as Markdown for a pull request.
func WriteGateMarkdown(w io.Writer, g GateResult) error {
	var m markdownWriter
	lead := g.lead()
	m.lead(lead)
	for _, table := range g.changeTables() {
		m.block("## %s", table.Title)
		m.table(table)
	}
	if onlyMesh(g.Comparison) == nil && !g.NothingNewer {
		m.block("## Test cases")
		m.table(g.cellTable())
	}
	for _, c := range g.Cells {
		for _, detail := range c.Details {
			m.block("## %s: %s", md(c.Cell), md(detail.Title))
			m.table(detail)
		}
	}
	for _, c := range g.changedCells() {
		m.compared(g.comparer(), g.pair(c), strings.ToUpper(g.label(c)))
	}
	m.paragraph(lead.ExitLine)
	return m.writeTo(w)
}

// WriteGateHTML writes a page with the result of an upgrade gate, and the old and new timelines of
// each changed cell side by side.
func WriteGateHTML(w io.Writer, g GateResult, old, new []RunData) error {
	v, err := g.view(old, new)
	if err != nil {
		return err
	}
	return writePage(w, "compare.html.tmpl", "comparison", v)
}

func (g GateResult) view(old, new []RunData) (*comparisonView, error) {
	v := &comparisonView{Kicker: "upgrade gate", Lead: g.lead(), SideA: g.OldVersion, SideB: g.NewVersion, GateCells: g.cellRows()}
	v.Changes = g.changeTables()
	for _, c := range g.Cells {
		v.Details = append(v.Details, c.Details...)
	}
	for _, c := range g.changedCells() {
		view, err := g.comparer().cellView(g.pair(c), g.label(c), old, new)
		if err != nil {
			return nil, err
		}
		v.Cells = append(v.Cells, view)
	}
	return v, nil
}

// gateRow is one cell in the HTML table of a gate's results.
type gateRow struct {
	badge
	Cell, Finding string
	// runIDs lists the runs of the old and of the new version, and Runs links to their reports.
	runIDs [2][]string
	Runs   []Link
}

func (g GateResult) cellRows() []gateRow {
	if onlyMesh(g.Comparison) != nil {
		return nil
	}
	var out []gateRow
	for _, c := range g.cellsWorstFirst() {
		tone := WordSafe
		if c.Class.Fails() {
			tone = WordUnsafe
		} else if c.Class == gate.Inconclusive {
			tone = WordInconclusive
		}
		out = append(out, gateRow{badge: newBadge(g.label(c), tone), Cell: c.Cell, Finding: g.finding(c),
			runIDs: [2][]string{g.pair(c).A.RunIDs, lists.Map(c.Verdicts, func(v judge.Verdict) string { return v.RunID })}})
	}
	return out
}
