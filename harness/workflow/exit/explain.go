package exit

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
)

// A Summary holds what decided a command's exit code.
type Summary struct {
	Code     int
	Verdicts []judge.Verdict
	// Missing is the number of runs without a verdict.
	Missing int
}

// Line returns the last line of a command's output, which states the exit code and its reason.
func (s Summary) Line() string { return report.CommandExit{Code: s.Code}.Line(s.Reason()) }

// Reason returns why the command ends with its exit code, as a clause.
func (s Summary) Reason() string {
	switch s.Code {
	case CodePass:
		return s.passReason()
	case CodeFail:
		return s.failReason()
	case CodeAborted:
		return "stopped before the end, so the result is incomplete"
	case CodeCleanupFailed:
		return "cleanup failed, so resources or changes remain; see the errors above, then run `reckon clean`"
	case CodeInconclusive:
		return s.inconclusiveReason()
	}
	invalid := s.count(hasOutcome(judge.Invalid))
	if stopped := s.count(func(v judge.Verdict) bool { return v.StoppedDeliberately }); s.Missing == 0 && stopped > 0 && stopped == invalid {
		return "stopped before the end" + s.inRuns(stopped) + ", so the result is incomplete"
	}
	return "the test itself failed" + s.inRuns(invalid+s.Missing) + ", which says nothing about the workload"
}

// FailOnHint returns a sentence that names the value of --fail-on that would have failed the command,
// or "" if there is none.
func (s Summary) FailOnHint() string {
	switch {
	case s.Code != CodePass:
		return ""
	case s.count(isUnsafe) > 0:
		return "Run with --fail-on unsafe to fail on it."
	case s.count(isMispredicted) > 0:
		return "Run with --fail-on any to fail on them."
	}
	return ""
}

func (s Summary) passReason() string {
	unsafe, mispredicted := s.count(isUnsafe), s.count(isMispredicted)
	uncovered := s.count(func(v judge.Verdict) bool { return v.Coverage != nil })
	unconfirmed := s.count(report.IsSafeAgainstPrediction)
	switch {
	case unsafe > 0:
		return exceeded + s.inRuns(unsafe) + ", but by default that does not fail a run"
	case mispredicted > 0:
		return unexpected + s.inRuns(mispredicted) + ", but this run is set to ignore wrong predictions"
	case unconfirmed > 0:
		return "no safety limit was exceeded, although one was predicted to be" + s.inRuns(unconfirmed) + "; only an observed violation fails a run"
	case uncovered > 0:
		return "no safety limit was exceeded; the prediction was incomplete or absent" + s.inRuns(uncovered)
	case s.count(func(v judge.Verdict) bool { return len(v.Guards) > 0 }) == 0:
		return "the controller behaved as predicted"
	}
	return "no safety limit was exceeded, and the controller behaved as predicted"
}

const (
	exceeded   = "a safety limit was exceeded"
	unexpected = "the controller did not behave as predicted"
)

func (s Summary) failReason() string {
	failed := hasOutcome(judge.Fail)
	unsafe := s.count(func(v judge.Verdict) bool { return failed(v) && v.Gate.FailsOnGuards() && isUnsafe(v) })
	mispredicted := s.count(func(v judge.Verdict) bool { return failed(v) && v.Gate.FailsOnClaims() && isMispredicted(v) })
	switch {
	case unsafe > 0 && mispredicted > 0:
		return exceeded + s.inRuns(unsafe) + ", and " + unexpected + s.inRuns(mispredicted)
	case unsafe > 0:
		return exceeded + s.inRuns(unsafe)
	case mispredicted == 0: // only a panic fails a run that the gate would let pass
		return "the controller panicked" + s.inRuns(s.count(failed))
	}
	return unexpected + s.inRuns(mispredicted)
}

func (s Summary) inconclusiveReason() string {
	if s.Missing > 0 {
		return fmt.Sprintf("no result for %d of %d runs", s.Missing, s.total())
	}
	const advice = "; check that the script gives each fault something to act on"
	inconclusive := lists.Filter(s.Verdicts, hasOutcome(judge.OutcomeInconclusive))
	switch n := lists.Count(inconclusive, func(v judge.Verdict) bool { return len(v.IneffectiveFaults()) > 0 }); {
	case len(inconclusive) > 0 && lists.Count(inconclusive, judge.Verdict.StaysInconclusive) == len(inconclusive):
		return "the test cannot decide" + s.inRuns(len(inconclusive)) + ", and another run would not either; the result gives the reason"
	case n == 0 || n < len(inconclusive):
		return "too little was observed to decide" + s.inRuns(len(inconclusive)) + "; repeat the run, unless its result gives another remedy"
	case n == 1:
		return strings.Join(inconclusive[0].IneffectiveFaults(), ", and ") + s.inRuns(n) + advice
	default:
		return "a fault did not take effect" + s.inRuns(n) + advice
	}
}

func (s Summary) total() int { return len(s.Verdicts) + s.Missing }

func (s Summary) count(match func(judge.Verdict) bool) int { return lists.Count(s.Verdicts, match) }

// inRuns returns " in 2 of 3 runs", or "" if there is only one run.
func (s Summary) inRuns(n int) string {
	if s.total() < 2 {
		return ""
	}
	return fmt.Sprintf(" in %d of %d runs", n, s.total())
}

func hasOutcome(o judge.Outcome) func(judge.Verdict) bool {
	return func(v judge.Verdict) bool { return v.Outcome == o }
}

func isUnsafe(v judge.Verdict) bool       { return report.HeadlineOf(v).Word == report.WordUnsafe }
func isMispredicted(v judge.Verdict) bool { return report.HeadlineOf(v).Mispredicted }

// Summarize returns the most severe of the codes, with the circumstances that a report must mention
// to explain it.
func Summarize(codes []int) report.CommandExit {
	return report.CommandExit{
		Code:        MostSevereCode(codes),
		Interrupted: slices.Contains(codes, CodeAborted), CleanupFailed: slices.Contains(codes, CodeCleanupFailed),
	}
}
