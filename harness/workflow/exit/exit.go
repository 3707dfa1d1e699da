package exit

import (
	"context"
	"errors"
	"fmt"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/interrupt"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/harness/workflow/suite"
)

// Exit codes. When several apply: 7 > 5 > 1 > 4 > 3.
const (
	Pass         = 0 // all pass; of compare, nothing differs
	Fail         = 1 // a claim or a guard failed; of compare, something differs
	Usage        = 2 // usage, drill file, or a component that cannot be built
	Inconclusive = 3 // too little was seen to tell
	Invalid      = 4 // the environment or the recorder failed
	Aborted      = 5 // interrupted, or a guard aborted
	Refused      = 6 // the cluster is not allowed, or the plan's hash differs
	Cleanup      = 7 // something of ours is still there
)

// exitError ends a command with a code. A nil err was reported already.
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

var ErrInterrupted = &Error{Code: Aborted, Err: errors.New("interrupted")}

// unlessInterrupted keeps a file or a recording from being blamed when its reading was interrupted.
func (e *Error) OrInterrupted(ctx context.Context) *Error {
	if ctx.Err() != nil && errors.Is(e, context.Canceled) && (e.Code == Usage || e.Code == Invalid) {
		return ErrInterrupted
	}
	return e
}

func UsageError(err error) error {
	if err == nil {
		return nil
	}
	return &Error{Code: Usage, Err: err}
}

// precedence, most important first.
var precedence = []int{Cleanup, Aborted, Fail, Invalid, Inconclusive}

// worst is the code that wins when several apply.
func Worst(codes []int) int {
	have := map[int]bool{}
	for _, c := range codes {
		have[c] = true
	}
	for _, c := range precedence {
		if have[c] {
			return c
		}
	}
	return Pass
}

func ForOutcome(o judge.Outcome) int {
	switch o {
	case judge.Pass:
		return Pass
	case judge.Fail:
		return Fail
	case judge.Undecided:
		return Inconclusive
	}
	return Invalid
}

// codesOf are all codes that apply to a run.
func ForResult(r suite.Result) []int {
	var out []int
	if r.Outcome != nil && r.Outcome.Cleanup != nil {
		out = append(out, Cleanup)
	}
	if cluster.LeftOf(r.Err) != nil {
		out = append(out, Cleanup)
	}
	_, aborted := errors.AsType[*engine.AbortError](r.Err)
	switch {
	case errors.Is(r.Err, ErrRunMissing):
		out = append(out, Inconclusive)
	case aborted || errors.Is(r.Err, context.Canceled):
		out = append(out, Aborted)
	case r.Err != nil:
		out = append(out, Invalid)
	default:
		out = append(out, ForOutcome(r.Outcome.Run.Verdict.Outcome))
	}
	return out
}

// codesOfFailure are all codes that apply where the environment failed.
func ForFailure(ctx context.Context, err error) []int {
	out := []int{Invalid}
	if ctx.Err() != nil {
		out = append(out, Aborted)
	}
	if cluster.LeftOf(err) != nil {
		out = append(out, Cleanup)
	}
	return out
}

// atOnce runs what only reads and computes, and does not wait for it when the command is
// interrupted: a pipe that nobody writes to, or a fleet of thousands, would keep us.
func Interruptible[T any](ctx context.Context, do func() (T, error)) (T, error) {
	value, err := interrupt.Call(ctx, do)
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return value, ErrInterrupted
	}
	return value, err
}

func BuildError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return &Error{Code: Aborted, Err: fmt.Errorf("interrupted while building: %w", err)}
	}
	if told, ok := errors.AsType[*Error](err); ok {
		return told
	}
	return UsageError(err)
}

// errLacking is of a run that no piece of a campaign has.
var ErrRunMissing = errors.New("no piece has it")

// refusal is the end of a command that does not resume a campaign.
func ResumeError(err error) error {
	if told, ok := errors.AsType[*Error](err); ok {
		return told
	}
	_, held := errors.AsType[*campaign.HeldError](err)
	_, differs := errors.AsType[*campaign.DiffersError](err)
	if held || differs {
		return &Error{Code: Refused, Err: err}
	}
	return UsageError(err)
}

// barred gives an error on the way to a cluster of somebody's its exit code: what is not
// trusted is refused, and a kubeconfig that cannot be read or a server that does not answer
// is for the user to mend.
func AccessError(err error) error {
	if _, ok := errors.AsType[*trust.Refusal](err); ok {
		return &Error{Code: Refused, Err: err}
	}
	return UsageError(err)
}
