package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/util/lists"
)

// sweepView is the content that all formats of a chaos sweep's report share.
type sweepView struct {
	chaos.Sweep
	Lead   lead
	Causes []causeView
	// Doubts lists the unconfirmed and the inconclusive cases.
	Doubts []caseView
	// Faults and Rows are the columns and rows of the matrix.
	Faults   []string
	Rows     []matrixRow
	Times    judge.Table
	Fidelity string
}

type causeView struct {
	Title string
	// Others lists further guards and fields that differ.
	Others []string
	// Details says whether a resync repairs the difference, and whether a later move hides it.
	Details   []string
	Cases     []caseView
	DrillFile string
}

type caseView struct {
	chaos.Case
	// Title names the fault and the write, and Detail explains a result other than a pass.
	Title, Detail string
	// Text is the case's cell in the matrix: the time to reconverge, or the result.
	Text, Class, Link string
}

// A matrixRow holds the cases at one write, in the order of sweepView.Faults. The case of a fault that
// does not apply to the write is empty.
type matrixRow struct {
	Point chaos.Write
	// Heading is set in the first row of each move.
	Heading string
	Cases   []caseView
}

// labelIncomplete heads a result that found no problem, but left out some of its input or its cases.
const labelIncomplete = "INCOMPLETE"

const matrixLegend = "A time is a pass, and shows how long the workload took to reconverge in that move. " +
	"An empty cell is a fault that does not apply to the write."

func newSweepView(s chaos.Sweep) sweepView {
	v := sweepView{Sweep: s, Fidelity: fidelity(judge.Verdict{Cluster: s.Cluster})}
	if edits := sourceEdits(judge.Verdict{Components: s.Components}); len(edits) > 0 {
		v.Fidelity = strings.TrimSuffix(v.Fidelity, ".") + ". Edited before building: " + strings.Join(edits, "; ")
	}
	v.Causes = lists.Map(s.Causes, func(c chaos.Cause) causeView { return newCauseView(s, c) })
	cases := lists.Map(s.Cases, newCaseView)
	for _, result := range []chaos.Result{chaos.Unconfirmed, chaos.Inconclusive} {
		v.Doubts = append(v.Doubts, lists.Filter(cases, func(c caseView) bool { return c.Result == result })...)
	}
	v.Faults = lists.Unique(lists.Map(s.Cases, func(c chaos.Case) string { return c.Fault }))
	slices.Sort(v.Faults)
	slices.SortStableFunc(cases, func(a, b caseView) int {
		return cmp.Or(a.Point.Move-b.Point.Move, a.Point.Index-b.Point.Index)
	})
	for _, group := range lists.GroupBy(cases, func(c caseView) chaos.Write { return c.Point }) {
		row := matrixRow{Point: group[0].Point, Cases: make([]caseView, len(v.Faults))}
		if len(v.Rows) == 0 || v.Rows[len(v.Rows)-1].Point.Move != row.Point.Move {
			row.Heading = moveHeading(s, row.Point.Move)
		}
		for _, c := range group {
			row.Cases[slices.Index(v.Faults, c.Fault)] = c
		}
		v.Rows = append(v.Rows, row)
	}
	v.Lead, v.Times = v.lead(), reconvergenceByMove(s)
	return v
}

func moveHeading(s chaos.Sweep, number int) string {
	if i := slices.IndexFunc(s.Moves, func(m chaos.MoveTime) bool { return m.Number == number }); i >= 0 {
		return fmt.Sprintf("%d: %s", number, s.Moves[i].Move)
	}
	return fmt.Sprint(number)
}

func newCaseView(c chaos.Case) caseView {
	run, point := c.DecisiveRun(), c.Point
	point.Description = cmp.Or(run.Write, point.Description)
	v := caseView{Case: c, Title: c.Fault + " at " + point.String(), Text: string(c.Result), Class: "inconclusive", Link: run.Link}
	v.Detail = run.Inconclusive + strings.Join(lists.Map(run.Differences, func(d chaos.Difference) string { return d.Summary }), "; ")
	switch c.Result {
	case chaos.Passed:
		v.Class = "good"
		if run.Seconds != nil {
			v.Text = FormatDuration(*run.Seconds)
		}
	case chaos.Failed:
		v.Text, v.Class = "FAILED", "bad"
	case chaos.NotRun:
		v.Text, v.Class = "not run", "skipped"
	case chaos.Unconfirmed:
		v.Class = "invalid"
		if len(c.Runs) == 1 {
			v.Detail += "; it was not rerun"
		} else {
			v.Detail += "; no rerun repeated this"
		}
	}
	return v
}

func newCauseView(s chaos.Sweep, c chaos.Cause) causeView {
	d := c.Difference
	v := causeView{Title: d.Summary, Cases: lists.Map(c.Cases, func(i int) caseView { return newCaseView(s.Cases[i]) })}
	v.Others = slices.Concat(lists.Map(c.Others, func(other chaos.Difference) string { return other.Summary }),
		lists.Map(d.Changes[min(1, len(d.Changes)):], chaos.Change.String))
	switch {
	case d.Recovery == chaos.AtResync:
		v.Details = append(v.Details, "It lasts until the controller's next resync (every 15 minutes in Argo Rollouts, by default).")
	case d.Recovery == chaos.Never:
		v.Details = append(v.Details, "It is permanent: a resync of the controller does not repair it.")
	case d.Move > 0:
		v.Details = append(v.Details, "Whether a resync of the controller repairs it was not checked.")
	}
	if d.HiddenByLaterMove {
		v.Details = append(v.Details, "A later move hides it: the script ends in the undisturbed state.")
	}
	for _, c := range v.Cases {
		v.DrillFile = cmp.Or(v.DrillFile, c.DrillFile)
	}
	return v
}

func (v sweepView) lead() lead {
	n := v.Counts
	ran := len(v.Cases) - n[chaos.NotRun]
	out := lead{Label: string(WordInconclusive), Tone: WordInconclusive}
	switch {
	case v.Status() == chaos.SweepFailed:
		out.Label, out.Tone = "FAILED", WordUnsafe
		out.Sentence = fmt.Sprintf("did not tolerate %d of %s (%s)", n[chaos.Failed], count(ran, "injected fault"), count(len(v.Causes), "cause"))
	case ran == 0:
		out.Sentence = "was not tested, because no case ran"
	case n[chaos.Passed] == ran:
		out.Sentence = "tolerated " + count(ran, "injected fault")
	default:
		out.Sentence = fmt.Sprintf("tolerated %d of %s; %d gave no reliable result", n[chaos.Passed], count(ran, "injected fault"),
			ran-n[chaos.Passed])
	}
	switch {
	case v.Status() == chaos.SweepPassed:
		out.Label, out.Tone = "PASSED", WordSafe
	case v.Status() == chaos.SweepIncomplete:
		out.Label, out.Sentence = labelIncomplete, fmt.Sprintf("was tested in only %s, and %s", chaos.CoverageOf(n), out.Sentence)
	case ran > 0 && n[chaos.NotRun] > 0:
		out.Sentence += fmt.Sprintf("; %d more not tried", n[chaos.NotRun])
	}
	out.Sentence = cmp.Or(v.Workload, "the workload") + " " + out.Sentence
	totals := fmt.Sprintf("%s at %s: %d passed, %d failed, %d unconfirmed, %d inconclusive", count(len(v.Cases), "case"),
		count(len(v.Rows), "write"), n[chaos.Passed], n[chaos.Failed], n[chaos.Unconfirmed], n[chaos.Inconclusive])
	if n[chaos.NotRun] > 0 {
		totals += fmt.Sprintf(", %d not run", n[chaos.NotRun])
	}
	if ran > 0 && v.WallSeconds > 0 {
		totals += fmt.Sprintf(" (%s a case)", FormatDuration(v.WallSeconds/float64(ran)))
	}
	verdict := judge.Verdict{Components: v.Components}
	script := strings.Join(lists.Map(v.Moves, func(m chaos.MoveTime) string { return m.Move }), ", ")
	out.Details = []string{totals + ".", fmt.Sprintf("Script: %s. Seed %d. %s.", script, v.Seed, strings.Join(versions(verdict), ", "))}
	return out
}

// reconvergenceByMove compares the passed cases' times to reconverge with the undisturbed run's.
func reconvergenceByMove(s chaos.Sweep) judge.Table {
	t := judge.Table{Title: "Time to reconverge", Head: []string{"move", "undisturbed", "median with a fault", "maximum", "slowest fault"}}
	for _, m := range s.Moves {
		cases := lists.Filter(s.Cases, func(c chaos.Case) bool {
			return c.Point.Move == m.Number && c.Result == chaos.Passed && c.DecisiveRun().Seconds != nil
		})
		if len(cases) == 0 || m.Seconds == nil {
			continue
		}
		took := func(c chaos.Case) float64 { return *c.DecisiveRun().Seconds }
		slices.SortStableFunc(cases, func(a, b chaos.Case) int { return cmp.Compare(took(a), took(b)) })
		slowest := cases[len(cases)-1]
		t.Rows = append(t.Rows, []string{moveHeading(s, m.Number), FormatDuration(*m.Seconds), FormatDuration(took(cases[len(cases)/2])),
			FormatDuration(took(slowest)), slowest.Fault + " at " + slowest.Point.ID()})
	}
	return t
}

// matrix returns the matrix with the given text for each case.
func (v sweepView) matrix(heads []string, cell func(caseView) string) judge.Table {
	t := judge.Table{Head: slices.Concat([]string{"move"}, heads, []string{"write"})}
	for _, r := range v.Rows {
		t.Rows = append(t.Rows, slices.Concat([]string{r.Heading}, lists.Map(r.Cases, cell), []string{r.Point.Description}))
	}
	return t
}
