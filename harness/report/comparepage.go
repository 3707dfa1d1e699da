package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/util/lists"
)

// comparedView is the template data for the comparison page.
type comparedView struct {
	Title, Headline string
	Answers         []badge
	Story, A, B     string
	Reasons, Alone  []string
	Cells           []comparedCell
	Details         []judge.Table
}

// comparedCell is a pair of cells with the timeline of one run from each side.
type comparedCell struct {
	Name, Word, LineA, LineB string
	Notes, Varies            []string
	Settled, Unsettled       *judge.Table
	ChartA, ChartB           *chart
}

// ComparisonHTML writes a self-contained page with each cell's differences and, below them, the
// timelines of one run from each side.
func ComparisonHTML(w io.Writer, c compare.Comparison, a, b []RunData) error {
	v := comparedView{
		Title: "Compared", Headline: "A against B", Story: ComparisonSummary(c) + ".", A: c.A, B: c.B,
		Answers: []badge{{Word: "SAME", Class: "good"}},
	}
	switch {
	case c.Differences() > 0:
		v.Answers[0] = badge{Word: "DIFFERS", Class: "bad"}
	case !c.Complete():
		v.Answers[0] = badge{Word: "INCOMPLETE", Class: string(judge.OutcomeInconclusive)}
	}
	for _, side := range unpairedSides(c) {
		for _, n := range side.cells {
			v.Alone = append(v.Alone, "only in "+side.name+": "+describeUnpaired(n))
		}
	}
	for _, cell := range lists.Filter(c.Cells, isNoteworthy) {
		view, err := compareCell(c, cell, cellWord(cell), a, b)
		if err != nil {
			return err
		}
		v.Cells = append(v.Cells, view)
	}
	return writePage(w, "compare.html.tmpl", "comparison", v)
}

func compareCell(c compare.Comparison, cell compare.CellPair, word string, a, b []RunData) (comparedCell, error) {
	out := comparedCell{Name: cell.Cell, Word: word, Varies: variations(cell)}
	out.LineA, out.LineB = sideLines(cell)
	if cell.NotComparedReason != "" {
		out.Notes = append(out.Notes, cell.NotComparedReason)
	}
	if t := differenceTable(cell.Differences, true); len(t.Rows) > 0 {
		out.Settled = &t
	}
	if t := differenceTable(cell.Unsettled, true); len(t.Rows) > 0 {
		t.Title = unsettledTitle(c, cell)
		out.Unsettled = &t
	}
	var err error
	if out.ChartA, err = chartOf(cell.A, a); err != nil {
		return out, err
	}
	out.ChartB, err = chartOf(cell.B, b)
	return out, err
}

// chartOf returns the timeline of the side's first valid run that has series.
func chartOf(side compare.Side, runs []RunData) (*chart, error) {
	for _, r := range runs {
		if r.SeriesSet != nil && r.Verdict.Outcome != judge.Invalid && slices.Contains(side.RunIDs, r.Header.RunID) {
			return newChart(r)
		}
	}
	return nil, nil
}

// describeUnpaired describes a cell that exists on one side only.
func describeUnpaired(n compare.CellID) string {
	out := fmt.Sprintf("%s (%s)", n.Cell, n.Provider)
	if len(n.NearestDifferences) > 0 {
		out += ", which differs in " + strings.Join(n.NearestDifferences, "; ")
	}
	return out
}
