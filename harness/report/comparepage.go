package report

import (
	"bytes"
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
)

var comparePage = lazyTemplate("compare.html.tmpl")

// comparedView is the template data for the comparison page.
type comparedView struct {
	CSS             template.CSS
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
		Title: "Compared", Headline: "A against B", Story: ComparisonSummary(c) + ".", A: c.A, B: c.B, Alone: unpairedLines(c),
		Answers: []badge{{Word: "SAME", Class: "good"}},
	}
	switch {
	case c.Differences() > 0:
		v.Answers[0] = badge{Word: "DIFFERS", Class: "bad"}
	case !c.Complete():
		v.Answers[0] = badge{Word: "INCOMPLETE", Class: string(judge.OutcomeInconclusive)}
	}
	for _, cell := range c.Cells {
		if isNoteworthy(cell) {
			view, err := compareCell(c, cell, cellWord(cell), a, b)
			if err != nil {
				return err
			}
			v.Cells = append(v.Cells, view)
		}
	}
	return v.write(w)
}

func (v comparedView) write(w io.Writer) error {
	for _, name := range []string{"report.css", "compare.css"} {
		css, err := assets.ReadFile(name)
		if err != nil {
			return err
		}
		v.CSS += template.CSS(css) // embedded in the binary, so trusted
	}
	// Render to a buffer, so that a template error leaves no partial page.
	var out bytes.Buffer
	if err := comparePage().Execute(&out, v); err != nil {
		return fmt.Errorf("rendering the comparison: %w", err)
	}
	_, err := out.WriteTo(w)
	return err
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
		t.Title = "Not told from chance by " + runCounts(cell.A.ValidRunCount, cell.B.ValidRunCount) + runsNeededHint(c)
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

func unpairedLines(c compare.Comparison) []string {
	var out []string
	for _, n := range c.OnlyInBaseline {
		out = append(out, "only in A: "+describeUnpaired(n))
	}
	for _, n := range c.OnlyInCandidate {
		out = append(out, "only in B: "+describeUnpaired(n))
	}
	return out
}

// describeUnpaired describes a cell that exists on one side only.
func describeUnpaired(n compare.CellID) string {
	out := fmt.Sprintf("%s (%s)", n.Cell, n.Provider)
	if len(n.NearestDifferences) > 0 {
		out += ", which differs in " + strings.Join(n.NearestDifferences, "; ")
	}
	return out
}
