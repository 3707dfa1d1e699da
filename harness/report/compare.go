package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/stats"
)

// WriteComparisonText writes a comparison for a terminal: the result, the cells that differ, and the
// exit code.
func WriteComparisonText(w io.Writer, c compare.Comparison, exitCode int, o TextOptions) error {
	t, lead := newTextWriter(w, o), comparisonLead(c, exitCode)
	t.lead(lead)
	for _, cell := range c.Cells {
		if isNoteworthy(cell) || o.Verbose && len(cell.Variations) > 0 {
			t.compared(formatterFor(c), cell, cellWord(cell))
		}
	}
	t.printUnpaired(c)
	t.print("\n%s\n", lead.ExitLine)
	return t.err
}

func (m *markdownWriter) lead(l lead) {
	m.block("# %s: %s", l.Label, md(l.Sentence))
	for _, detail := range l.Details {
		m.paragraph(detail)
	}
}

// comparisonLead starts with the most important difference: one in a safety metric, if there is any.
func comparisonLead(c compare.Comparison, exitCode int) lead {
	out := lead{Label: "SAME", Tone: WordSafe, Sentence: "A and B behaved the same in " + count(len(c.Cells), "test case")}
	exitReason := "A and B do not differ"
	switch cell, d, differs := mainDifference(c); {
	case differs && cell.Mesh != nil:
		out.Label, out.Tone, exitReason = "DIFFERENT", WordUnsafe, "A and B differ"
		out.Sentence = "proxy configuration from A to B: " + meshViewOf(cell).result()
	case differs:
		out.Label, out.Tone, exitReason = "DIFFERENT", WordUnsafe, "A and B differ"
		out.Sentence = fmt.Sprintf("%s: %s is %s in A, but %s in B", workloadOf(cell), d.Name(), d.A.Observed, d.B.Observed)
	case !c.Complete():
		out.Label, out.Tone = labelIncomplete, WordInconclusive
		out.Sentence = "no difference was found, but some runs could not be compared"
		exitReason = out.Sentence
	case slices.ContainsFunc(c.Cells, func(cell compare.CellPair) bool { return cell.Mesh == nil && isNoteworthy(cell) }):
		out.Label, out.Sentence = "NO CONFIRMED DIFFERENCE", "A and B may differ, but there are too few runs to rule out chance"
		exitReason = "the runs are too few to confirm any difference between A and B"
	}
	out.Details = []string{ComparisonSummary(c) + "."}
	verdicts := slices.Concat(lists.Map(c.Cells, func(cell compare.CellPair) []judge.Verdict { return cell.B.Verdicts })...)
	if h := worstHeadline(verdicts); h.Word == WordUnsafe && c.DifferenceCount() == 0 {
		out.Details = slices.Insert(out.Details, 0, "Both exceed a safety limit. Example: "+h.Sentence+".")
	}
	if m := onlyMesh(c); m != nil {
		out.Details, verdicts = m.coverage(), nil // no duration is reported
	}
	out.Details = slices.Concat(out.Details, []string{"A: " + c.A, "B: " + c.B}, readinessNote(verdicts))
	out.ExitLine = CommandExit{Code: exitCode}.Line(exitReason)
	return out
}

// mainDifference returns the first difference in a guard, or else the first difference of any kind.
func mainDifference(c compare.Comparison) (in compare.CellPair, main compare.Difference, found bool) {
	for _, cell := range c.Cells {
		for _, d := range cell.Differences {
			if d.Kind == compare.KindGuard {
				return cell, d, true
			}
			if !found {
				in, main, found = cell, d, true
			}
		}
	}
	return in, main, found
}

func workloadOf(c compare.CellPair) string {
	if len(c.B.Verdicts) == 0 {
		return c.Cell
	}
	return cmp.Or(c.B.Verdicts[0].Workload, c.Cell)
}

// comparisonFormatter formats the cells of a comparison. nameA and nameB are short names of its sides.
type comparisonFormatter struct {
	compare.Comparison
	nameA, nameB string
}

func formatterFor(c compare.Comparison) comparisonFormatter { return comparisonFormatter{c, "A", "B"} }

// isNoteworthy reports whether a compared pair of configurations belongs in the report: their
// results differ, may differ, could not be compared, or were compared without a prediction.
func isNoteworthy(c compare.CellPair) bool {
	return c.NotComparedReason != "" || len(c.Differences) > 0 || len(nonNumeric(c.UnconfirmedDifferences)) > 0 ||
		c.CoverageNote() != "" || c.Mesh != nil
}

// nonNumeric returns ds without the differences in measured numbers, such as durations. With few
// runs those always differ, so reports sum them up in one sentence.
func nonNumeric(ds []compare.Difference) []compare.Difference {
	return slices.DeleteFunc(slices.Clone(ds), func(d compare.Difference) bool { return d.Shift != nil })
}

// cellWord returns the label for the comparison of one configuration, such as "SAME" or "DIFFERENT".
func cellWord(c compare.CellPair) string {
	switch {
	case c.NotComparedReason != "":
		return "NOT COMPARED"
	case len(c.Differences) > 0:
		return "DIFFERENT"
	case len(nonNumeric(c.UnconfirmedDifferences)) > 0:
		return "NO CONFIRMED DIFFERENCE"
	}
	return "SAME"
}

func (t *textWriter) compared(f comparisonFormatter, cell compare.CellPair, heading string) {
	if onlyMesh(f.Comparison) == nil {
		t.print("\n%s  %s\n", t.colored(heading, heading), Sanitize(cell.Cell))
	}
	if m := meshViewOf(cell); m != nil {
		t.printMesh(m)
		return
	}
	t.paragraph(indent+Sanitize(f.nameA)+": ", describeSide(f.nameA, cell.A, cell.B))
	t.paragraph(indent+Sanitize(f.nameB)+": ", describeSide(f.nameB, cell.B, cell.A))
	if cell.NotComparedReason != "" {
		t.paragraph(indent, cell.NotComparedReason)
	}
	t.rows(f.differenceTable(cell.Differences, t.o.Verbose))
	unconfirmed := nonNumeric(cell.UnconfirmedDifferences)
	if t.o.Verbose {
		unconfirmed = cell.UnconfirmedDifferences
	}
	if len(unconfirmed) > 0 {
		t.separateParagraph(indent, f.unconfirmedTitle()+":")
		t.rows(f.differenceTable(unconfirmed, t.o.Verbose))
	}
	if len(cell.Variations) > 0 && (t.o.Verbose || len(cell.Differences) > 0 || len(unconfirmed) > 0) {
		t.separateParagraph(indent, "Varies between repeated runs: "+strings.Join(f.variations(cell), "; "))
	}
}

func (t *textWriter) rows(data judge.Table) {
	if len(data.Rows) == 0 {
		return
	}
	tab := newTable(lists.Map(data.Head, func(head string) column {
		if !strings.ContainsAny(head, "0123456789/") { // a version or a path keeps its case
			head = strings.ToUpper(head)
		}
		return column{Sanitize(head), true}
	}), data.Rows)
	t.print("\n")
	t.paintedTable(tab, indent)
}

// printUnpaired lists the configurations that were run on only one side of the comparison.
func (t *textWriter) printUnpaired(c compare.Comparison) {
	for _, side := range unpairedSides(c) {
		for _, n := range side.cells {
			label := "ONLY IN " + side.name
			t.print("\n")
			t.labeled(label, label, describeUnpaired(n))
		}
	}
}

// describeSide says what happened to the workload on one side of a cell. It adds the number of runs,
// and the component versions that neither the other side nor the side's name has.
func describeSide(name string, own, other compare.RunSetSummary) string {
	out := count(own.ValidRunCount, "run")
	differ := lists.Filter(own.Versions, func(v string) bool {
		return !slices.Contains(other.Versions, v) && !strings.HasSuffix(v, " "+name)
	})
	if len(differ) > 0 {
		out += " on " + strings.Join(differ, ", ")
	}
	if c := own.Coverage; c != nil {
		out += fmt.Sprintf("; %s, so compared by safety limits and observed values", c)
	}
	if len(own.Verdicts) == 0 {
		return out
	}
	return fmt.Sprintf("%s (%s)", worstHeadline(own.Verdicts).Sentence, out)
}

// unconfirmedTitle returns the heading for differences that too few runs support to rule out chance.
func (f comparisonFormatter) unconfirmedTitle() string {
	return "Possible differences, with too few runs to rule out chance" + runsNeededHint(f.Comparison)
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
	return fmt.Sprintf(" (needs %s on each side)", count(c.RunsNeeded, "run"))
}

func (f comparisonFormatter) differenceTable(ds []compare.Difference, verbose bool) judge.Table {
	out := judge.Table{Title: "Differences", Head: []string{"Difference", f.nameA, f.nameB, "Assessment"}}
	for _, d := range ds {
		what := d.Name()
		if verbose && d.Sentence != "" {
			what += ": " + d.Sentence
		}
		out.Rows = append(out.Rows, []string{what, sideText(d.Kind, d.A), sideText(d.Kind, d.B), evidenceText(d)})
	}
	return out
}

// sideText returns the value observed on one side of a comparison. If a prediction failed or a
// limit was exceeded, it adds that status and the predicted value.
func sideText(kind compare.Kind, s compare.RunSetResult) string {
	var remarks []string
	switch judge.Status(s.Result) {
	case "", judge.StatusHeld:
		return s.Observed
	case judge.StatusBroken:
		if kind == compare.KindGuard {
			remarks = append(remarks, "over the limit")
		}
	default:
		remarks = append(remarks, s.Result)
	}
	if s.Predicted != "" && s.Predicted != s.Observed {
		remarks = append(remarks, "predicted "+s.Predicted)
	}
	return withNote(s.Observed, strings.Join(remarks, ", "))
}

// evidenceText states whether the controller models predict a difference between two runs, whether
// it is better or worse, and how large it is.
func evidenceText(d compare.Difference) string {
	var out []string
	switch {
	case d.PredictedByModels:
		out = append(out, "predicted")
	case d.Evidence == compare.EvidenceFromModel:
		out = append(out, "not as predicted")
	case d.Evidence == compare.EvidenceFromRuns && d.Shift == nil:
		out = append(out, "not predicted")
	}
	if d.Worse {
		out = append(out, "less safe")
	}
	if d.Better {
		out = append(out, "safer")
	}
	if s := d.Shift; s != nil && d.Evidence != compare.EvidenceFromModel {
		out = append(out, shiftText(*s, d.Unit))
	}
	return strings.Join(out, ", ")
}

// shiftText formats the difference between two medians with its confidence interval.
func shiftText(s stats.ShiftEstimate, unit string) string {
	text := strings.TrimSpace(fmt.Sprintf("%+.4g %s", s.MedianDifference, unit))
	if s.HasInterval {
		text += fmt.Sprintf(" (confidence interval %+.4g to %+.4g)", s.ConfidenceLow, s.ConfidenceHigh)
	}
	return text
}

// variations describes the results that differ between repeated runs of the same configuration.
func (f comparisonFormatter) variations(c compare.CellPair) []string {
	var out []string
	for _, v := range c.Variations {
		side := f.nameB
		if v.Side == "A" {
			side = f.nameA
		}
		out = append(out, fmt.Sprintf("%s in %s: %s", v.Name(), side, v.Description))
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
	out := "Compared " + count(len(c.Cells), "test case") + ": "
	switch n := c.DifferenceCount(); {
	case len(c.Cells) == 0:
		out = "Nothing was compared, because no runs have the same scenario and parameters on both sides"
	case n == 0:
		out += "no difference"
	default:
		out += fmt.Sprintf("%s in %s", count(n, "difference"), count(differing, "test case"))
	}
	if n := len(c.OnlyInBaseline) + len(c.OnlyInCandidate); n > 0 {
		out += fmt.Sprintf("; %s ran on one side only", count(n, "test case"))
	}
	if slices.ContainsFunc(c.Cells, func(cell compare.CellPair) bool { return cell.Mesh != nil }) {
		out += "; no Envoy ran"
	}
	if measured > 0 {
		out += fmt.Sprintf("; %s may differ by chance%s", count(measured, "measurement"), runsNeededHint(c))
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
func WriteComparisonMarkdown(w io.Writer, c compare.Comparison, exitCode int) error {
	var m markdownWriter
	lead := comparisonLead(c, exitCode)
	m.lead(lead)
	for _, cell := range lists.Filter(c.Cells, isNoteworthy) {
		m.compared(formatterFor(c), cell, cellWord(cell))
	}
	for _, side := range unpairedSides(c) {
		m.optionalList("## Only in "+side.name, lists.Map(lists.Map(side.cells, describeUnpaired), md))
	}
	m.paragraph(lead.ExitLine)
	return m.writeTo(w)
}

func (m *markdownWriter) compared(f comparisonFormatter, cell compare.CellPair, heading string) {
	if mesh := meshViewOf(cell); mesh != nil {
		if onlyMesh(f.Comparison) == nil {
			m.block("## %s: %s", heading, md(cell.Cell))
		}
		m.mesh(mesh)
		return
	}
	m.block("## %s: %s\n\n- %s: %s\n- %s: %s", heading, md(cell.Cell),
		md(f.nameA), md(describeSide(f.nameA, cell.A, cell.B)), md(f.nameB), md(describeSide(f.nameB, cell.B, cell.A)))
	if cell.NotComparedReason != "" {
		m.item("%s", md(cell.NotComparedReason))
	}
	if t := f.differenceTable(cell.Differences, true); len(t.Rows) > 0 {
		m.table(t)
	}
	if t := f.differenceTable(nonNumeric(cell.UnconfirmedDifferences), true); len(t.Rows) > 0 {
		m.block("%s:", f.unconfirmedTitle())
		m.table(t)
	}
	m.optionalList("Varies between repeated runs:", lists.Map(f.variations(cell), md))
}
