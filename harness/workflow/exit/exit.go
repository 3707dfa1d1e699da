// Package exit maps errors and run results to Reckon's exit codes.
package exit

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/interrupt"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// These are the exit codes of reckon, which package report defines and explains.
const (
	CodePass          = report.ExitPass
	CodeFail          = report.ExitFail
	CodeUsage         = report.ExitUsage
	CodeInconclusive  = report.ExitInconclusive
	CodeInvalid       = report.ExitInvalid
	CodeAborted       = report.ExitAborted
	CodeRefused       = report.ExitRefused
	CodeCleanupFailed = report.ExitCleanupFailed
	CodeNotRun        = report.ExitNotRun
)

// Error ends a command with an exit code. Err is nil if the problem was already printed.
type Error struct {
	Code int
	Err  error
}

func (e *Error) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

func (e *Error) Unwrap() error { return e.Err }

// ErrInterrupted is the error of a command that a signal interrupted.
var ErrInterrupted = &Error{Code: CodeAborted, Err: errors.New("interrupted")}

// OrInterrupted returns ErrInterrupted if e was caused by cancelling ctx, and e otherwise. This
// keeps an interrupted read from being reported as an invalid file or recording.
func (e *Error) OrInterrupted(ctx context.Context) *Error {
	if ctx.Err() != nil && errors.Is(e, context.Canceled) && (e.Code == CodeUsage || e.Code == CodeInvalid) {
		return ErrInterrupted
	}
	return e
}

// UsageError wraps err with the exit code CodeUsage. It returns nil if err is nil.
func UsageError(err error) error {
	if err == nil {
		return nil
	}
	return &Error{Code: CodeUsage, Err: err}
}

// precedence lists the exit codes from most to least important.
var precedence = []int{CodeCleanupFailed, CodeAborted, CodeFail, CodeInvalid, CodeInconclusive}

// MostSevereCode returns the most important of the codes, or CodePass if there are none.
func MostSevereCode(codes []int) int {
	for _, c := range precedence {
		if slices.Contains(codes, c) {
			return c
		}
	}
	return CodePass
}

// CodeForOutcome returns the exit code for a run's outcome.
func CodeForOutcome(o judge.Outcome) int {
	switch o {
	case judge.Pass:
		return CodePass
	case judge.Fail:
		return CodeFail
	case judge.OutcomeInconclusive:
		return CodeInconclusive
	}
	return CodeInvalid
}

// CodesForResult returns all exit codes that apply to a run.
func CodesForResult(r scheduler.Result) []int {
	var out []int
	if r.Outcome != nil && r.Outcome.CleanupErr != nil || cluster.AsCleanupError(r.Err) != nil {
		out = append(out, CodeCleanupFailed)
	}
	_, aborted := errors.AsType[*engine.AbortError](r.Err)
	switch {
	case errors.Is(r.Err, ErrRunMissing):
		out = append(out, CodeInconclusive)
	case aborted || errors.Is(r.Err, context.Canceled):
		out = append(out, CodeAborted)
	case r.Err != nil:
		out = append(out, CodeInvalid)
	default:
		out = append(out, CodeForOutcome(r.Outcome.Run.Verdict.Outcome))
	}
	return out
}

// CodesForEnvironmentFailure returns all exit codes that apply to a failure of the environment.
func CodesForEnvironmentFailure(ctx context.Context, err error) []int {
	out := []int{CodeInvalid}
	if ctx.Err() != nil {
		out = append(out, CodeAborted)
	}
	if cluster.AsCleanupError(err) != nil {
		out = append(out, CodeCleanupFailed)
	}
	return out
}

// CallInterruptibly calls do and returns ErrInterrupted as soon as ctx is cancelled, without waiting
// for do. Use it for work that only reads and computes but may block, such as reading an idle pipe
// or thousands of manifests.
func CallInterruptibly[T any](ctx context.Context, do func() (T, error)) (T, error) {
	value, err := interrupt.Call(ctx, do)
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return value, ErrInterrupted
	}
	return value, err
}

// WrapBuildError assigns an exit code to an error from building components: CodeAborted after an
// interruption, otherwise the error's own code or CodeUsage.
func WrapBuildError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return &Error{Code: CodeAborted, Err: fmt.Errorf("interrupted while building: %w", err)}
	}
	if coded, ok := errors.AsType[*Error](err); ok {
		return coded
	}
	return UsageError(err)
}

// ErrRunMissing means that a planned run has no result, because none of the machines or pods that ran
// the campaign returned one.
var ErrRunMissing = errors.New("no shard returned a result for this run")

// WrapResumeError assigns an exit code to an error from resuming a campaign: CodeRefused if another
// process holds the campaign or its plan has changed, otherwise the error's own code or CodeUsage.
func WrapResumeError(err error) error {
	if coded, ok := errors.AsType[*Error](err); ok {
		return coded
	}
	_, held := errors.AsType[*campaign.LockedError](err)
	_, differs := errors.AsType[*campaign.MismatchError](err)
	if held || differs {
		return &Error{Code: CodeRefused, Err: err}
	}
	return UsageError(err)
}

// WrapClusterAccessError assigns an exit code to an error from connecting to an existing cluster: CodeRefused
// if the cluster is not trusted, otherwise CodeUsage, as for an unreadable kubeconfig or an
// unreachable server.
func WrapClusterAccessError(err error) error {
	if _, ok := errors.AsType[*trust.RefusalError](err); ok {
		return &Error{Code: CodeRefused, Err: err}
	}
	return UsageError(err)
}
