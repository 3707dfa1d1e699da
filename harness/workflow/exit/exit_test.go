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
	"reckon.dev/reckon/harness/workflow/scheduler"
)

func TestTheWorstCodeWins(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		codes []int
		want  int
	}{
		"nothing applies":                      {nil, CodePass},
		"all pass":                             {[]int{CodePass, CodePass}, CodePass},
		"one failed":                           {[]int{CodePass, CodeFail}, CodeFail},
		"one is inconclusive":                  {[]int{CodeInconclusive, CodePass}, CodeInconclusive},
		"invalid outranks inconclusive":        {[]int{CodeInconclusive, CodeInvalid}, CodeInvalid},
		"a failure outranks an invalid run":    {[]int{CodeInvalid, CodeFail, CodeInconclusive}, CodeFail},
		"aborted outranks a failure":           {[]int{CodeFail, CodeAborted}, CodeAborted},
		"what is left behind outranks all":     {[]int{CodeFail, CodeAborted, CodeCleanupFailed, CodeInvalid}, CodeCleanupFailed},
		"the order in which they came is none": {[]int{CodeCleanupFailed, CodeFail}, CodeCleanupFailed},
	} {
		if got := MostSevereCode(c.codes); got != c.want {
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
		"it failed":                          {t.Context(), failed, CodeInvalid},
		"it was interrupted":                 {ended, failed, CodeAborted},
		"something is left":                  {t.Context(), left, CodeCleanupFailed},
		"interrupted, and something is left": {ended, left, CodeCleanupFailed},
	} {
		if got := MostSevereCode(CodesForEnvironmentFailure(c.ctx, c.err)); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func TestForResult(t *testing.T) {
	t.Parallel()
	outcome := func(o judge.Outcome, cleanup error) *engine.RunResult {
		return &engine.RunResult{Run: report.RunData{Verdict: judge.Verdict{Outcome: o}}, CleanupErr: cleanup}
	}
	left := &cluster.CleanupError{Resources: "a process", Err: errors.New("it does not end")}
	for name, c := range map[string]struct {
		result scheduler.Result
		want   int
	}{
		"pass":                     {scheduler.Result{Outcome: outcome(judge.Pass, nil)}, CodePass},
		"fail":                     {scheduler.Result{Outcome: outcome(judge.Fail, nil)}, CodeFail},
		"inconclusive":             {scheduler.Result{Outcome: outcome(judge.OutcomeInconclusive, nil)}, CodeInconclusive},
		"invalid":                  {scheduler.Result{Outcome: outcome(judge.Invalid, nil)}, CodeInvalid},
		"an error":                 {scheduler.Result{Err: errors.New("no cluster")}, CodeInvalid},
		"interrupted":              {scheduler.Result{Err: fmt.Errorf("step: %w", context.Canceled)}, CodeAborted},
		"pass, but not cleaned up": {scheduler.Result{Outcome: outcome(judge.Pass, left)}, CodeCleanupFailed},
		"error while cleaning up":  {scheduler.Result{Err: fmt.Errorf("down: %w", left)}, CodeCleanupFailed},
		"aborted, and not cleaned up": {scheduler.Result{Outcome: outcome("", left), Err: &engine.AbortError{Cause: context.Canceled}},
			CodeCleanupFailed},
		"an unknown outcome": {scheduler.Result{Outcome: outcome("perhaps", nil)}, CodeInvalid},
	} {
		if got := MostSevereCode(CodesForResult(c.result)); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
