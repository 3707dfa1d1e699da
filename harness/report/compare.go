package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/stats"
)

// WriteComparisonText writes a comparison for a terminal. Like diff, it writes nothing if all cells are
// paired and nothing differs.
func WriteComparisonText(w io.Writer, c compare.Comparison, o TextOptions) error {
	t := newTextWriter(w, o)
	first := true
	for _, cell := range c.Cells {
		if !isNoteworthy(cell) && !(o.Verbose && len(cell.Variations) > 0) {
			continue
		}
		if !first {
			t.print("\n")
		}
		first = false
		t.compared(c, cell, cellWord(cell))
	}
	t.printUnpaired(c)
	return t.err
}

// isNoteworthy reports whether a compared pair of configurations belongs in the report: their
// results differ, may differ, or could not be compared.
func isNoteworthy(c compare.CellPair) bool {
	return c.NotComparedReason != "" || len(c.Differences) > 0 || len(nonNumeric(c.UnconfirmedDifferences)) > 0
}

// nonNumeric returns ds without the differences in measured numbers, such as durations. With few
// runs those always differ, so reports sum them up in one sentence.
func nonNumeric(ds []compare.Difference) []compare.Difference {
	return slices.DeleteFunc(slices.Clone(ds), func(d compare.Difference) bool { return d.Shift != nil })
}

// cellWord returns the label for the comparison of one configuration, such as "SAME" or "DIFFERS".
func cellWord(c compare.CellPair) string {
	switch {
	case c.NotComparedReason != "":
		return "NOT COMPARED"
	case len(c.Differences) > 0:
		return "DIFFERS"
	case len(nonNumeric(c.UnconfirmedDifferences)) > 0:
		return "UNSETTLED"
	}
	return "SAME"
}

func (t *textWriter) compared(c compare.Comparison, cell compare.CellPair, heading string) {
	t.print("%s  %s\n", t.colored(heading, heading), Sanitize(cell.Cell))
	a, b := sideLines(cell)
	t.paragraph(indent+"A  ", a)
	t.paragraph(indent+"B  ", b)
	if cell.NotComparedReason != "" {
		t.paragraph(indent, cell.NotComparedReason)
	}
	t.rows(differenceTable(cell.Differences, t.o.Verbose))
	unsettled := nonNumeric(cell.UnconfirmedDifferences)
	if t.o.Verbose {
		unsettled = cell.UnconfirmedDifferences
	}
	if len(unsettled) > 0 {
		t.print("\n")
		t.paragraph(indent, unsettledTitle(c, cell)+":")
		t.rows(differenceTable(unsettled, t.o.Verbose))
	}
	if len(cell.Variations) > 0 && (t.o.Verbose || len(cell.Differences) > 0 || len(nonNumeric(cell.UnconfirmedDifferences)) > 0) {
		t.print("\n")
		t.paragraph(indent+"varies  ", strings.Join(variations(cell), "; "))
	}
}

func (t *textWriter) rows(data judge.Table) {
	if len(data.Rows) == 0 {
		return
	}
	tab := newTable(lists.Map(data.Head, func(head string) column { return column{strings.ToUpper(head), true} }), data.Rows)
	t.print("\n")
	t.paintedTable(tab, indent)
}

// printUnpaired lists the configurations that were run on only one side of the comparison.
func (t *textWriter) printUnpaired(c compare.Comparison) {
	for _, side := range unpairedSides(c) {
		for _, n := range side.cells {
			t.print("%s\n", t.colored("ONLY IN", "ONLY IN "+side.name)+"  "+Sanitize(n.Cell)+" ("+Sanitize(n.Provider)+")")
			if len(n.NearestDifferences) > 0 {
				t.paragraph(indent+"differs in ", strings.Join(n.NearestDifferences, "; "))
			}
		}
	}
}

// sideLines returns a description of each side of a comparison: its number of runs, and the
// component versions that the other side does not have.
func sideLines(c compare.CellPair) (a, b string) {
	line := func(own, other compare.RunSetSummary) string {
		out := count(own.ValidRunCount, "run")
		differ := lists.Filter(own.Versions, func(v string) bool { return !slices.Contains(other.Versions, v) })
		if len(differ) > 0 {
			out += " of " + strings.Join(differ, ", ")
		}
		if own.PredictionModelName != other.PredictionModelName {
			out += ", model " + own.PredictionModelName
		}
		return out
	}
	return line(c.A, c.B), line(c.B, c.A)
}

// unsettledTitle returns the heading for differences that too few runs support to rule out chance.
func unsettledTitle(c compare.Comparison, cell compare.CellPair) string {
	return fmt.Sprintf("Not told from chance by %s against %d%s",
		count(cell.A.ValidRunCount, "run"), cell.B.ValidRunCount, runsNeededHint(c))
}

// unpairedSide lists the cells that only one side of a comparison has.
type unpairedSide struct {
	name  string
	cells []compare.CellID
}

func unpairedSides(c compare.Comparison) []unpairedSide {
	return []unpairedSide{{"A", c.OnlyInBaseline}, {"B", c.OnlyInCandidate}}
}

// runsNeededHint returns a suffix that states how many runs on each side would show whether the
// unconfirmed differences are real.
func runsNeededHint(c compare.Comparison) string {
	if c.RunsNeeded == 0 {
		return ""
	}
	return fmt.Sprintf(" (%d against %d would do)", c.RunsNeeded, c.RunsNeeded)
}

func differenceTable(ds []compare.Difference, verbose bool) judge.Table {
	out := judge.Table{Title: "what differs", Head: []string{"What", "A", "B", "How so"}}
	for _, d := range ds {
		what := string(d.Kind) + " " + d.SubjectID
		if verbose && d.Sentence != "" {
			what += ": " + d.Sentence
		}
		out.Rows = append(out.Rows, []string{what, sideText(d.A), sideText(d.B), evidenceText(d)})
	}
	return out
}

// sideText returns the value observed on one side of a comparison. If a prediction failed or a
// limit was exceeded, it adds that status and the predicted value.
func sideText(s compare.RunSetResult) string {
	if s.Result == "" || s.Result == string(judge.StatusHeld) || s.Predicted == "" {
		return s.Observed
	}
	if s.Predicted == s.Observed {
		return s.Observed + " (" + s.Result + ")"
	}
	return fmt.Sprintf("%s (%s, predicted %s)", s.Observed, s.Result, s.Predicted)
}

// evidenceText states whether the controller models predict a difference between two runs, whether
// it is better or worse, and how large it is.
func evidenceText(d compare.Difference) string {
	var out []string
	switch {
	case d.PredictedByModels:
		out = append(out, "as both models predict")
	case d.Evidence == compare.EvidenceFromModel:
		out = append(out, "not as predicted")
	case d.Evidence == compare.EvidenceFromRuns && d.Shift == nil:
		out = append(out, "no model says so")
	}
	if d.Worse {
		out = append(out, "worse")
	}
	if d.Better {
		out = append(out, "better")
	}
	if s := d.Shift; s != nil && d.Evidence != compare.EvidenceFromModel {
		out = append(out, shiftText(*s, d.Unit))
	}
	return strings.Join(out, ", ")
}

// shiftText formats the difference between two medians with its confidence interval: "+1.2 s (+0.9
// to +1.6)".
func shiftText(s stats.ShiftEstimate, unit string) string {
	if unit != "" {
		unit = " " + unit
	}
	text := fmt.Sprintf("%+.4g%s", s.MedianDifference, unit)
	if s.HasInterval {
		text += fmt.Sprintf(" (%+.4g to %+.4g)", s.ConfidenceLow, s.ConfidenceHigh)
	}
	return text
}

// variations describes the results that differ between repeated runs of the same configuration.
func variations(c compare.CellPair) []string {
	var out []string
	for _, v := range c.Variations {
		out = append(out, fmt.Sprintf("%s %s in %s: %s", v.Kind, v.SubjectID, v.Side, v.Description))
	}
	return out
}

// ComparisonSummary summarizes a comparison in one sentence.
func ComparisonSummary(c compare.Comparison) string {
	differing, measured := 0, 0
	for _, cell := range c.Cells {
		if len(cell.Differences) > 0 {
			differing++
		}
		measured += len(cell.UnconfirmedDifferences) - len(nonNumeric(cell.UnconfirmedDifferences))
	}
	out := count(len(c.Cells), "cell") + " compared: "
	switch n := c.DifferenceCount(); {
	case len(c.Cells) == 0:
		out = "no cell of one side has a partner on the other"
	case n == 0:
		out += "no difference"
	default:
		out += fmt.Sprintf("%s in %s", count(n, "difference"), count(differing, "cell"))
	}
	if n := len(c.OnlyInBaseline) + len(c.OnlyInCandidate); n > 0 {
		out += fmt.Sprintf("; %s without a partner", count(n, "cell"))
	}
	if measured > 0 {
		out += fmt.Sprintf("; too few runs to tell %s from chance%s", count(measured, "measured number"), runsNeededHint(c))
	}
	return out
}

// WriteComparisonJSON writes a comparison as JSON, with the command's exit code.
func WriteComparisonJSON(w io.Writer, c compare.Comparison, exitCode int) error {
	return EncodeJSON(w, struct {
		compare.Comparison
		ExitCode int `json:"exitCode"`
	}{c, exitCode})
}

// WriteComparisonMarkdown writes a comparison as Markdown for a pull request.
func WriteComparisonMarkdown(w io.Writer, c compare.Comparison) error {
	var b strings.Builder
	fmt.Fprintf(&b, "# Compared\n\n%s.\n\n- A: %s\n- B: %s\n", md(ComparisonSummary(c)), md(c.A), md(c.B))
	for _, cell := range lists.Filter(c.Cells, isNoteworthy) {
		markdownCompared(&b, c, cell, cellWord(cell))
	}
	for _, side := range unpairedSides(c) {
		if len(side.cells) > 0 {
			fmt.Fprintf(&b, "\n## Only in %s\n\n", side.name)
			for _, n := range side.cells {
				fmt.Fprintf(&b, "- %s\n", md(describeUnpaired(n)))
			}
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

func markdownCompared(b *strings.Builder, c compare.Comparison, cell compare.CellPair, heading string) {
	lineA, lineB := sideLines(cell)
	fmt.Fprintf(b, "\n## %s: %s\n\n- A: %s\n- B: %s\n", heading, md(cell.Cell), md(lineA), md(lineB))
	if cell.NotComparedReason != "" {
		fmt.Fprintf(b, "- %s\n", md(cell.NotComparedReason))
	}
	if t := differenceTable(cell.Differences, true); len(t.Rows) > 0 {
		b.WriteString("\n")
		markdownTable(b, t)
	}
	if t := differenceTable(nonNumeric(cell.UnconfirmedDifferences), true); len(t.Rows) > 0 {
		fmt.Fprintf(b, "\n%s:\n\n", unsettledTitle(c, cell))
		markdownTable(b, t)
	}
	for i, v := range variations(cell) {
		if i == 0 {
			b.WriteString("\nVaries between the repetitions of a side:\n\n")
		}
		fmt.Fprintf(b, "- %s\n", md(v))
	}
}
