package scorecard

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
)

// A judgedRun is a PlannedRun with the result of one run.
type judgedRun struct {
	PlannedRun
	Run
	column   Column
	manifest findings.Location
	oldRuns  []Run
}

func (t judgedRun) hasVerdict() bool { return t.Verdict != nil }

func (t judgedRun) hasNotStarted() bool {
	return t.hasVerdict() && t.Verdict.Application.HasNotStarted()
}

func (t judgedRun) outcome() (out outcome) {
	switch v := t.Verdict; {
	case v == nil && t.NotRun != "":
		out.Result = notTested(t.NotRun)
	case v == nil && t.Err != "":
		out.Result = Result{Answer: Invalid, Detail: firstLine(t.Err)}
	case v == nil:
		out.Result = Result{Answer: Inconclusive, Detail: "the run has no result"}
	case t.hasNotStarted():
		out.Result = notTested(v.Application.DescribeNotStarted(path.Join(t.Dir, judge.ApplicationLogDir)))
	case v.Outcome == judge.Invalid && !v.StoppedDeliberately:
		out.Result = Result{Answer: Invalid, Detail: firstLine(strings.Join(v.Reasons, "\n"))}
	default:
		out = t.observedOutcome()
	}
	out.Report, out.Args = t.Report, t.Args
	if t.Verdict != nil {
		out.RepeatReason = t.Verdict.RepeatReason
	}
	return out
}

// firstLine drops the further lines of an error, which quote a log.
func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

// observedOutcome evaluates a valid run. Harm that was observed counts even if the run is incomplete.
func (t judgedRun) observedOutcome() outcome {
	out := outcome{Result: Result{Answer: Safe, Untested: t.untested()}, harms: append(t.measuredHarms(), t.harms()...)}
	out.Caveats = t.caveats(out.harms)
	if len(out.harms) > 0 {
		worst := slices.MinFunc(out.harms, func(a, b harm) int { return cmp.Compare(a.answer.rank(), b.answer.rank()) })
		out.Answer, out.Detail = worst.answer, worst.Sentence
	}
	switch doubt := t.doubt(); {
	case out.Answer == Unsafe:
	case doubt != "": // a caution, or accepted or known harm, must not hide it
		out.Answer, out.Detail = Inconclusive, doubt
	case len(out.harms) > 0:
	case len(t.guards(judge.StatusHeld)) == 0 && len(out.Untested) > 0, t.whyUnprepared() != "":
		out.Answer = NotTested
	case t.Predicted != nil:
		out.Answer = NotReproduced
		out.Detail = fmt.Sprintf("the run did not show what check predicts (%s): %s", t.Predicted.Rule, t.Predicted.Sentence())
	case len(out.Untested) > 0:
		out.Answer = PartlyTested
	default:
		out.Detail = describeSafeRun(t.Verdict)
	}
	return out
}

// counts reports whether a guard answers the run's question.
func (t PlannedRun) counts(guard string) bool {
	if len(t.Guards) > 0 && !containsGuard(t.Guards, guard) {
		return false
	}
	return !containsGuard(t.IgnoredGuards, guard)
}

// containsGuard reports whether ids has the guard, or the guard of which it is the form for one Service.
func containsGuard(ids []string, guard string) bool {
	metric, _, _ := strings.Cut(guard, "/")
	return slices.Contains(ids, guard) || slices.Contains(ids, metric)
}

// guards returns the results with a status that answer the question. A panic of the controller answers any.
func (t judgedRun) guards(status judge.Status) []judge.GuardResult {
	return lists.Filter(t.Verdict.Guards, func(g judge.GuardResult) bool {
		return g.Status == status && (t.counts(g.ID) || g.ID == judge.ControllerPanicGuard && status == judge.StatusBroken)
	})
}

// untested returns what the run could not check, and no other run of its cell could.
func (t judgedRun) untested() (out []string) {
	out = judge.NonEmpty(t.whyUnprepared())
	for _, g := range t.Verdict.SkippedGuards {
		if t.counts(g.ID) {
			out = append(out, fmt.Sprintf("the limit on %q: %s", cmp.Or(g.Title, g.ID), g.Reason))
		}
	}
	for _, g := range t.guards(judge.Inconclusive) {
		if g.IsLasting {
			out = append(out, g.Why)
		}
	}
	return out
}

// whyUnprepared names an early move that got stuck, if a later one freed the workload. The run then never reached the
// state that the question is about: a rollback is not tested by undoing an update that could not start.
func (t judgedRun) whyUnprepared() string {
	isStuck := func(g judge.GuardResult) bool { return g.ID == stuckGuard }
	moves := t.Verdict.Reconvergence
	i := slices.IndexFunc(moves, func(r judge.Reconvergence) bool { return r.State == judge.StateStuck })
	if i < 0 || i == len(moves)-1 || slices.ContainsFunc(t.guards(judge.StatusBroken), isStuck) {
		return ""
	}
	return fmt.Sprintf("the workload was already stuck after the move %q", moves[i].Move)
}

// doubt returns why the run may have missed harm that another run could show, or "".
func (t judgedRun) doubt() string {
	v, held := t.Verdict, t.guards(judge.StatusHeld)
	if v.StoppedDeliberately {
		return "the run was stopped before its end"
	}
	if faults := v.IneffectiveFaults(); len(faults) > 0 {
		return faults[0]
	}
	for _, g := range t.guards(judge.Inconclusive) {
		if !g.IsLasting {
			return g.Name() + ": " + g.Why
		}
	}
	for _, c := range t.confirmingClaims() {
		if c.Status == judge.Inconclusive {
			return c.Name() + ": " + c.Why
		}
	}
	if v.Requests != nil && v.Requests.Failed > v.Requests.Stalled && !t.hasMeasuredLoss() && slices.ContainsFunc(held, allowsNoFailure) {
		return describeRequests(v.Requests) + ", but only at times when the measurement was not reliable"
	}
	if len(held)+len(t.guards(judge.StatusBroken))+len(t.untested())+len(t.confirmingClaims()) == 0 {
		return "the run measured nothing that answers the question"
	}
	return ""
}

// confirmingClaims returns the claims that predict the bad final state of the Predicted finding.
func (t judgedRun) confirmingClaims() []judge.ClaimResult {
	if t.Predicted == nil {
		return nil
	}
	return lists.Filter(t.Verdict.Claims, func(c judge.ClaimResult) bool {
		return slices.ContainsFunc(t.Predicted.Violations, func(v findings.Violation) bool { return v.OutcomeClaimID() == c.ID })
	})
}

// caveats returns what the answer does not cover. Warnings about possible harm matter only if the run was
// not unsafe.
func (t judgedRun) caveats(harms []harm) []string {
	out := judge.NonEmpty(t.Caveat)
	if slices.ContainsFunc(harms, func(h harm) bool { return h.answer == Unsafe }) {
		return out
	}
	if a := t.measured(); a != nil {
		out = append(out, a.Caveats...)
	}
	for _, s := range t.Verdict.Substitutions {
		if slices.Contains(t.column.DecidedBy, s.Decides) {
			out = append(out, s.Caveat)
		}
	}
	out = append(out, t.Verdict.Warnings...)
	if r := t.Verdict.Routing; r != nil && r.Warning != "" && len(harms) == 0 {
		out = append(out, r.Warning)
	}
	for _, g := range t.guards(judge.StatusHeld) {
		if t.Predicted == nil && g.PredictedWorst != nil && judge.Exceeds(*g.PredictedWorst, g.Limit) {
			out = append(out, fmt.Sprintf("%q was predicted to exceed its limit, which may depend on a race that did not happen", g.Name()))
		}
	}
	return out
}
