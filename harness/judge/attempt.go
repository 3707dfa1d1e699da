package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// harmlessDelay is a wait for the CPU that is normal while another run starts. A request that is this late
// still counts as on time (series.IsOnTime).
const harmlessDelay = 50 * time.Millisecond

// weighAttempt decides whether the run needs a repeat. It makes the outcome invalid if a stall may have
// caused it. For a run that overlapped with others, that includes a pass, because a stall can also hide
// lost requests.
func (v *Verdict) weighAttempt(a recording.Attempt, set *series.Set) {
	if a.RepeatReason != "" {
		v.RepeatReason = a.RepeatReason
		v.Notes = append(slices.Clip(v.Notes), "this run was repeated alone, because "+a.RepeatReason)
	}
	var why string
	switch {
	case a.Overlaps && !v.StoppedDeliberately:
		why = v.overlapDoubt(set)
		v.NeedsRepeat = why != ""
	case v.Outcome == Fail && len(set.Faults) == 0:
		why = starvationReason(set)
	}
	if why != "" {
		v.Outcome, v.Reasons = Invalid, append([]string{why}, v.Reasons...)
	}
	if a.RepeatReason == "" && v.isSpoiled(set) {
		v.NeedsRepeat = true
	}
}

// isSpoiled reports whether a timeout made the run invalid, or a check is inconclusive in a run that was
// starved. A run that failed is never repeated, because a second result could hide a real fault.
func (v *Verdict) isSpoiled(set *series.Set) bool {
	switch v.Outcome {
	case Invalid:
		return len(set.Faults) > 0 && set.Faults[0].IsTimeout
	case OutcomeInconclusive:
		wasStarved := set.StarvedTime(series.Interval{To: set.End}) > 0 || set.LateTicksBySampler[recording.CPUWaitSampler] > 0
		return wasStarved && v.transientDoubt() != ""
	}
	return false
}

// WhyRepeat says why a run with NeedsRepeat is repeated. Unlike Reasons, it names a check by its title.
func (v Verdict) WhyRepeat() string {
	if v.Outcome == OutcomeInconclusive {
		if why := v.transientDoubt(); why != "" {
			return why
		}
	}
	return cmp.Or(v.Reasons...)
}

// transientDoubt describes the first inconclusive check that a repeat of the run could decide, or returns "".
func (v Verdict) transientDoubt() string {
	for _, c := range v.Claims {
		if c.Status == Inconclusive && !c.IsLasting {
			return fmt.Sprintf("%q could not be checked: %s", c.Name(), c.Why)
		}
	}
	for _, g := range v.Guards {
		if g.Status == Inconclusive && !g.IsLasting {
			return fmt.Sprintf("%q could not be checked: %s", g.Name(), g.Why)
		}
	}
	return ""
}

// StaysInconclusive reports whether a check is inconclusive for a reason that a repeat of the run cannot remove.
func (v Verdict) StaysInconclusive() bool {
	return slices.ContainsFunc(v.Guards, func(g GuardResult) bool { return g.IsLasting }) ||
		slices.ContainsFunc(v.Claims, func(c ClaimResult) bool { return c.IsLasting })
}

// overlapDoubt returns why the result of a run that overlapped with others does not count, or "".
func (v *Verdict) overlapDoubt(set *series.Set) string {
	if v.Requests != nil && v.Outcome == Pass { // its guards are inconclusive if a stall can hide a loss
		return ""
	}
	// The first step sets the workload up. A stall in it matters only if the run broke off.
	var from time.Duration
	if len(set.Steps) > 1 && v.Outcome != Invalid {
		from = set.Steps[1].Begin
	}
	delaysOf := func(sampler string) []series.SamplerDelay {
		return slices.DeleteFunc(set.SamplerDelaysIn(sampler, series.Interval{From: from, To: set.End}),
			func(d series.SamplerDelay) bool { return d.Duration() <= harmlessDelay })
	}
	if s, ok := firstStall(delaysOf(recording.RunnerPodSampler)); ok {
		return fmt.Sprintf("the machine was too busy for several runs at once: starting at %s, Reckon %s", FormatSeconds(s.From), s)
	}
	if s, ok := firstStall(delaysOf(recording.LivenessSampler)); ok {
		return fmt.Sprintf("the machine was too busy for several runs at once: starting at %s, the API server %s", FormatSeconds(s.From), s)
	}
	if v.Outcome != OutcomeInconclusive || v.StaysInconclusive() {
		return ""
	}
	if i := slices.IndexFunc(v.Guards, func(g GuardResult) bool { return g.Status == Inconclusive }); i >= 0 {
		return "the result was inconclusive beside other runs: " + v.Guards[i].Why
	}
	return ""
}
