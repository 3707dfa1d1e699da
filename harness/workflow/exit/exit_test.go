package exit

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/suite"
)

func TestTheWorstCodeWins(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		codes []int
		want  int
	}{
		"nothing applies":                      {nil, Pass},
		"all pass":                             {[]int{Pass, Pass}, Pass},
		"one failed":                           {[]int{Pass, Fail}, Fail},
		"one is inconclusive":                  {[]int{Inconclusive, Pass}, Inconclusive},
		"invalid outranks inconclusive":        {[]int{Inconclusive, Invalid}, Invalid},
		"a failure outranks an invalid run":    {[]int{Invalid, Fail, Inconclusive}, Fail},
		"aborted outranks a failure":           {[]int{Fail, Aborted}, Aborted},
		"what is left behind outranks all":     {[]int{Fail, Aborted, Cleanup, Invalid}, Cleanup},
		"the order in which they came is none": {[]int{Cleanup, Fail}, Cleanup},
	} {
		if got := Worst(c.codes); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func TestForFailure(t *testing.T) {
	t.Parallel()
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	failed := errors.New("not ready")
	left := errors.Join(failed, &cluster.CleanupError{Resources: "cluster c", Err: errors.New("no answer")})
	for name, c := range map[string]struct {
		ctx  context.Context
		err  error
		want int
	}{
		"it failed":                          {t.Context(), failed, Invalid},
		"it was interrupted":                 {ended, failed, Aborted},
		"something is left":                  {t.Context(), left, Cleanup},
		"interrupted, and something is left": {ended, left, Cleanup},
	} {
		if got := Worst(ForFailure(c.ctx, c.err)); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func TestForResult(t *testing.T) {
	t.Parallel()
	outcome := func(o judge.Outcome, cleanup error) *engine.RunResult {
		return &engine.RunResult{Run: report.RunData{Verdict: judge.Verdict{Outcome: o}}, Cleanup: cleanup}
	}
	left := &cluster.CleanupError{Resources: "a process", Err: errors.New("it does not end")}
	for name, c := range map[string]struct {
		result suite.Result
		want   int
	}{
		"pass":                     {suite.Result{Outcome: outcome(judge.Pass, nil)}, Pass},
		"fail":                     {suite.Result{Outcome: outcome(judge.Fail, nil)}, Fail},
		"inconclusive":             {suite.Result{Outcome: outcome(judge.Undecided, nil)}, Inconclusive},
		"invalid":                  {suite.Result{Outcome: outcome(judge.Invalid, nil)}, Invalid},
		"an error":                 {suite.Result{Err: errors.New("no cluster")}, Invalid},
		"interrupted":              {suite.Result{Err: fmt.Errorf("step: %w", context.Canceled)}, Aborted},
		"pass, but not cleaned up": {suite.Result{Outcome: outcome(judge.Pass, left)}, Cleanup},
		"error while cleaning up":  {suite.Result{Err: fmt.Errorf("down: %w", left)}, Cleanup},
		"aborted, and not cleaned up": {suite.Result{Outcome: outcome("", left), Err: &engine.AbortError{Cause: context.Canceled}},
			Cleanup},
		"an outcome nobody knows of": {suite.Result{Outcome: outcome("perhaps", nil)}, Invalid},
	} {
		if got := Worst(ForResult(c.result)); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
