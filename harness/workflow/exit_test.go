package workflow_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

func TestTheWorstCodeWins(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		codes []int
		want  int
	}{
		"nothing applies":                      {nil, exit.CodePass},
		"all pass":                             {[]int{exit.CodePass, exit.CodePass}, exit.CodePass},
		"one failed":                           {[]int{exit.CodePass, exit.CodeFail}, exit.CodeFail},
		"one is inconclusive":                  {[]int{exit.CodeInconclusive, exit.CodePass}, exit.CodeInconclusive},
		"invalid outranks inconclusive":        {[]int{exit.CodeInconclusive, exit.CodeInvalid}, exit.CodeInvalid},
		"a failure outranks an invalid run":    {[]int{exit.CodeInvalid, exit.CodeFail, exit.CodeInconclusive}, exit.CodeFail},
		"aborted outranks a failure":           {[]int{exit.CodeFail, exit.CodeAborted}, exit.CodeAborted},
		"what is left behind outranks all":     {[]int{exit.CodeFail, exit.CodeAborted, exit.CodeCleanupFailed, exit.CodeInvalid}, exit.CodeCleanupFailed},
		"the order in which they came is none": {[]int{exit.CodeCleanupFailed, exit.CodeFail}, exit.CodeCleanupFailed},
	} {
		if got := exit.MostSevereCode(c.codes); got != c.want {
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
		"it failed":                          {t.Context(), failed, exit.CodeInvalid},
		"it was interrupted":                 {ended, failed, exit.CodeAborted},
		"something is left":                  {t.Context(), left, exit.CodeCleanupFailed},
		"interrupted, and something is left": {ended, left, exit.CodeCleanupFailed},
	} {
		if got := exit.MostSevereCode(exit.CodesForEnvironmentFailure(c.ctx, c.err)); got != c.want {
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
		"pass":                     {scheduler.Result{Outcome: outcome(judge.Pass, nil)}, exit.CodePass},
		"fail":                     {scheduler.Result{Outcome: outcome(judge.Fail, nil)}, exit.CodeFail},
		"inconclusive":             {scheduler.Result{Outcome: outcome(judge.OutcomeInconclusive, nil)}, exit.CodeInconclusive},
		"invalid":                  {scheduler.Result{Outcome: outcome(judge.Invalid, nil)}, exit.CodeInvalid},
		"an error":                 {scheduler.Result{Err: errors.New("no cluster")}, exit.CodeInvalid},
		"interrupted":              {scheduler.Result{Err: fmt.Errorf("step: %w", context.Canceled)}, exit.CodeAborted},
		"pass, but not cleaned up": {scheduler.Result{Outcome: outcome(judge.Pass, left)}, exit.CodeCleanupFailed},
		"error while cleaning up":  {scheduler.Result{Err: fmt.Errorf("down: %w", left)}, exit.CodeCleanupFailed},
		"aborted, and not cleaned up": {scheduler.Result{Outcome: outcome("", left), Err: &engine.AbortError{Cause: context.Canceled}},
			exit.CodeCleanupFailed},
		"an unknown outcome": {scheduler.Result{Outcome: outcome("perhaps", nil)}, exit.CodeInvalid},
	} {
		if got := exit.MostSevereCode(exit.CodesForResult(c.result)); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
