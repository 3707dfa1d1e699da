package campaignrun

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// threeCellPlan returns a plan of three cells with three runs each.
func threeCellPlan() *plan.Plan {
	p := &plan.Plan{Drill: "three", Parallel: 2}
	for _, name := range []string{"a", "b", "c"} {
		p.Cells = append(p.Cells, plan.Cell{Name: name, Repetitions: 3})
	}
	return p
}

func TestRemainingSuite(t *testing.T) {
	t.Parallel()
	p := threeCellPlan()
	x := &Executor{}
	s := x.remainingSuite(p, []campaign.PendingRun{{Cell: p.Cells[0], Repetition: 2},
		{Cell: p.Cells[2], Repetition: 1, RetryReason: "it was interrupted"}, {Cell: p.Cells[2], Repetition: 3}})
	var got []string
	for _, c := range s.Plan.Cells {
		got = append(got, fmt.Sprint(c.Name, c.Repetitions, s.RepetitionNumbers(c)))
	}
	if want := []string{"a1 [2]", "c2 [1 3]"}; !slices.Equal(got, want) || s.Plan.Parallel != 2 {
		t.Errorf("%q with %d at a time, want %q", got, s.Plan.Parallel, want)
	}
	if p.Cells[0].Repetitions != 3 {
		t.Error("the plan was changed")
	}
}

// newResult returns the result of a run of the current command.
func newResult(cell string, repetition int, o judge.Outcome, err error) scheduler.Result {
	return scheduler.Result{Cell: plan.Cell{Name: cell}, Repetition: repetition, Err: err,
		Outcome: &engine.RunResult{Run: report.RunData{Verdict: judge.Verdict{Outcome: o}}}}
}

func TestACampaignIsReportedInTheOrderOfItsPlan(t *testing.T) {
	t.Parallel()
	x := &Executor{campaign: &campaign.Campaign{Manifest: campaign.Manifest{Plan: threeCellPlan(), SelectedCells: []string{"a", "b", "c"}}}}
	for _, r := range []struct {
		cell       string
		repetition int
	}{{"a", 1}, {"a", 3}, {"b", 1}, {"b", 2}, {"b", 3}} {
		x.done = append(x.done, campaign.CompletedRun{Cell: plan.Cell{Name: r.cell}, Repetition: r.repetition, Dir: "earlier"})
	}
	var got []string
	for _, r := range x.withEarlierRuns([]scheduler.Result{newResult("a", 2, judge.Pass, nil), newResult("c", 1, judge.Pass, nil),
		newResult("c", 2, judge.Fail, nil), newResult("c", 3, "", errors.New("no"))}) {
		mark := ""
		if r.Outcome.Dir == "earlier" {
			mark = "'"
		}
		got = append(got, fmt.Sprint(r.Cell.Name, r.Repetition, mark))
	}
	if want := "a1' a2 a3' b1' b2' b3' c1 c2 c3"; strings.Join(got, " ") != want {
		t.Errorf("%s, want %s", strings.Join(got, " "), want)
	}
}

func TestPrintResumeHint(t *testing.T) {
	t.Parallel()
	all := func(o judge.Outcome, err error) (out []scheduler.Result) {
		for _, cell := range []string{"a", "b", "c"} {
			for n := 1; n <= 3; n++ {
				out = append(out, newResult(cell, n, o, err))
			}
		}
		return out
	}
	mixed := all(judge.Pass, nil)
	mixed[0], mixed[4], mixed[8] = newResult("a", 1, judge.Fail, nil), newResult("b", 2, judge.Invalid, nil),
		newResult("c", 3, "", &engine.AbortError{Cause: context.Canceled})
	for name, c := range map[string]struct {
		results   []scheduler.Result
		directory string
		want      string
	}{
		"nothing":                     {all(judge.Pass, nil), "results", ""},
		"nothing of what failed":      {all(judge.Fail, nil), "results", ""},
		"what was invalid or aborted": {mixed, "results", "reckon: 2 of 9 runs are left; continue with `reckon run --resume x`\n"},
		"all of it, elsewhere":        {nil, "/r", "reckon: 9 of 9 runs are left; continue with `reckon run --resume x --results /r`\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var stderr strings.Builder
			x := &Executor{Stderr: &stderr, flags: Options{ResultsDir: c.directory},
				campaign: &campaign.Campaign{Manifest: campaign.Manifest{ID: "x", Plan: threeCellPlan(),
					SelectedCells: []string{"a", "b", "c"}}}}
			x.printResumeHint(c.results)
			if stderr.String() != c.want {
				t.Errorf("%q, want %q", stderr.String(), c.want)
			}
		})
	}
}
