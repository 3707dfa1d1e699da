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

// comparisonView is the template data for the comparison page.
type comparisonView struct {
	Kicker, SideA, SideB string
	Lead                 lead
	Changes              []judge.Table
	GateCells            []gateRow
	Unpaired             []string
	Cells                []comparedCell
	Details              []judge.Table
}

// comparedCell is the template data for one compared configuration, with the timeline of one run
// from each side.
type comparedCell struct {
	Name, Label, DescriptionA, DescriptionB string
	Notes, Variations                       []string
	Differences, UnconfirmedDifferences     *judge.Table
	ChartA, ChartB                          *chart
	Mesh                                    *meshView
}

// WriteComparisonHTML writes a self-contained page with each cell's differences and, below them, the
// timelines of one run from each side.
func WriteComparisonHTML(w io.Writer, c compare.Comparison, a, b []RunData) error {
	v := comparisonView{Kicker: "comparison", Lead: comparisonLead(c, 0), SideA: "A", SideB: "B"} // the page shows no exit code
	for _, side := range unpairedSides(c) {
		for _, n := range side.cells {
			v.Unpaired = append(v.Unpaired, "Only in "+side.name+": "+describeUnpaired(n))
		}
	}
	for _, cell := range lists.Filter(c.Cells, isNoteworthy) {
		view, err := formatterFor(c).cellView(cell, cellWord(cell), a, b)
		if err != nil {
			return err
		}
		v.Cells = append(v.Cells, view)
	}
	return writePage(w, "compare.html.tmpl", "comparison", v)
}

func (f comparisonFormatter) cellView(cell compare.CellPair, word string, a, b []RunData) (comparedCell, error) {
	out := comparedCell{Name: cell.Cell, Label: word, Variations: f.variations(cell), Mesh: meshViewOf(cell)}
	if out.Mesh != nil {
		return out, nil
	}
	out.DescriptionA, out.DescriptionB = describeSide(f.nameA, cell.A, cell.B), describeSide(f.nameB, cell.B, cell.A)
	if cell.NotComparedReason != "" {
		out.Notes = append(out.Notes, cell.NotComparedReason)
	}
	if t := f.differenceTable(cell.Differences, true); len(t.Rows) > 0 {
		out.Differences = &t
	}
	if t := f.differenceTable(cell.UnconfirmedDifferences, true); len(t.Rows) > 0 {
		t.Title = f.unconfirmedTitle()
		out.UnconfirmedDifferences = &t
	}
	var err error
	if out.ChartA, err = chartOf(cell.A, a); err != nil {
		return out, err
	}
	out.ChartB, err = chartOf(cell.B, b)
	return out, err
}

// chartOf returns the timeline of the side's first valid run that has series.
func chartOf(side compare.RunSetSummary, runs []RunData) (*chart, error) {
	for _, r := range runs {
		if r.SeriesSet != nil && r.Verdict.Outcome != judge.Invalid && slices.Contains(side.RunIDs, r.Header.RunID) {
			return newChart(r)
		}
	}
	return nil, nil
}

// describeUnpaired describes a configuration that was run on only one side of a comparison, and how
// it differs from the most similar one on the other side.
func describeUnpaired(n compare.CellID) string {
	out := fmt.Sprintf("%s (%s cluster)", n.Cell, n.Provider)
	if len(n.NearestDifferences) > 0 {
		out += "; the closest match on the other side differs in " + strings.Join(n.NearestDifferences, "; ")
	}
	return out
}
