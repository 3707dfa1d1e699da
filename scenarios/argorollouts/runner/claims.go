package runner

import (
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
)

// Predict builds the full prediction. limits overrides the default guard limits.
func (p *Plan) Predict(limits map[string]float64) judge.Prediction {
	return p.answer(judge.Prediction{
		Model: "rollouts " + string(p.Rules.Group), Notes: p.Notes, Definitions: append(p.definitions(), p.gauges(limits)...),
		Chart: p.chart(limits), Tables: []judge.Table{p.table()},
	}, limits)
}

// addClaimsAndGuards returns out with the plan's claims and guards added.
func (p *Plan) answer(out judge.Prediction, limits map[string]float64) judge.Prediction {
	out.Guards, out.InVain = p.Guarded(limits), p.InVain
	if p.Ask != nil {
		p.Ask(&out)
	} else {
		out.Claims = p.Traced()
	}
	return out
}

// SourceRefs returns the upstream source locations of rules. It skips rules that the release does
// not have.
func (p *Plan) Basis(rules ...rollouts.Rule) (out []string) {
	for _, r := range rules {
		if b := p.Rules.Basis(r); b.Line > 0 && (r != rollouts.RuleSubsetGuard || p.BySubsets()) {
			out = append(out, b.String())
		}
	}
	return out
}

// NewClaim returns a claim that cites the source locations of rules.
func (p *Plan) Claim(id, sentence string, check judge.Check, rules ...rollouts.Rule) judge.Claim {
	return judge.Claim{ID: id, Sentence: sentence, Basis: p.Basis(rules...), Check: check}
}

// SequenceCheck returns a check that, within window, the named series takes exactly the values it
// has in trace.
func (p *Plan) In(trace rollouts.Trace, window series.Window, of string) judge.Sequence {
	return judge.Sequence{Of: of, Want: judge.Numbers(trace.Sequence(p.modelled(of))...), Window: window}
}

// SequenceClaim claims that the named series takes exactly the simulated values, in order.
func (p *Plan) Takes(id, sentence, of string, rules ...rollouts.Rule) judge.Claim {
	return p.Claim(id, sentence, p.In(p.Trace, p.Drilled(), of), rules...)
}

// FinalValueClaim claims that the named series ends at the simulated final value.
func (p *Plan) Ends(id, sentence, of string, rules ...rollouts.Rule) judge.Claim {
	return p.Claim(id, sentence, judge.Final{Of: of, Want: series.Number(float64(p.modelled(of)(p.Final()))), Window: p.Drilled()}, rules...)
}

// WeightsClaim claims the sequence of canary weights.
func (p *Plan) Weights() judge.Claim {
	out := p.Takes("weights", "the canary weight takes exactly these values, in this order", Weight)
	out.Basis = p.WeightBasis(p.Trace)
	return out
}

// WeightSourceRefs returns the source locations of the rules that chose the weights in t, in order.
func (p *Plan) WeightBasis(t rollouts.Trace) (out []string) {
	var seen []rollouts.Basis
	for i, weight := 0, t.Start.Weight; i < len(t.Rows); i++ {
		r := &t.Rows[i]
		if r.Basis.Line > 0 && (!withheld(r) || r.Weight != weight) && !slices.Contains(seen, r.Basis) {
			seen, out = append(seen, r.Basis), append(out, r.Basis.String())
		}
		weight = r.Weight
	}
	if p.Spec.RoutesOmitted || out == nil {
		out = append(out, p.Basis(rollouts.RuleRoute, rollouts.RuleSetWeightIn)...)
	}
	return append(out, p.Basis(rollouts.RuleStableGuard, rollouts.RuleSubsetGuard)...)
}

// isWeightWithheld reports whether the reconcile computed a weight but did not write it. The subset
// check of some releases does not count, because it blocks only the DestinationRule.
func withheld(r *rollouts.Row) bool { return r.Err != "" || r.Held == "G" }

// SizesClaim claims the sequence of spec.replicas values of a version's ReplicaSet.
func (p *Plan) Sizes(id, version string) judge.Claim {
	return p.Takes(id, "the ReplicaSet of "+version+" takes exactly these sizes, in this order", Size(version), p.SizeRules()...)
}

// SizeRules returns the model rules that decide ReplicaSet sizes for the Rollout's strategy.
func (p *Plan) SizeRules() []rollouts.Rule {
	switch {
	case p.blueGreen():
		return []rollouts.Rule{rollouts.RulePreviewSize, rollouts.RuleCheckPoint, rollouts.RuleScaling, rollouts.RuleKeptAtFull, rollouts.RuleAbortDelay}
	case p.Basic():
		return []rollouts.Rule{rollouts.RuleBasicCounts, rollouts.RuleApproximate, rollouts.RuleFences}
	}
	return []rollouts.Rule{rollouts.RuleCounts, rollouts.RuleFloor, rollouts.RuleCanaryScale, rollouts.RuleScaling, rollouts.RuleScaleDown, rollouts.RuleIntermediate, rollouts.RuleDelaysAbort}
}

// StepIndexClaim claims the sequence of canary step indices.
func (p *Plan) Indices() judge.Claim {
	return p.Takes("steps", "the step index takes exactly these values, in this order", Index, rollouts.RuleReset, rollouts.RuleAtDesired, rollouts.RuleWindowSkips)
}

// AbortStatusClaim claims the sequence of status.abort values, which shows whether an abort
// persists.
func (p *Plan) Aborts(id string) judge.Claim {
	return p.Takes(id, "status.abort takes exactly these values (1 = aborted), in this order", Abort, rollouts.RuleBranchC, rollouts.RuleRemoveAbort)
}

// AbortEventsClaim claims how many RolloutAborted events the controller logs.
func (p *Plan) Told(id string, rules ...rollouts.Rule) judge.Claim {
	n := p.Count(rollouts.EventAborted)
	return p.Claim(id, "how often the controller logs RolloutAborted", judge.Count{Of: Aborted, Min: n, Max: n, Witness: Logged, Window: p.Drilled()}, rules...)
}

// PromotionClaim claims the reason that the controller logs for the promotion, or that it never
// promotes.
func (p *Plan) Promotion() judge.Claim {
	if _, ok := p.Completed(); ok {
		return p.promotions("promotion", "the controller logs this reason for the promotion, once")
	}
	return p.Claim("promotion", "the controller never promotes", judge.Count{Of: Completed, Witness: Logged, Window: p.Drilled()}, p.promotes()...)
}

func (p *Plan) promotions(id, sentence string) judge.Claim {
	var reasons []series.Value
	for i := range p.Rows {
		for _, e := range p.Rows[i].Events {
			if reason, ok := strings.CutPrefix(e, rollouts.EventCompleted+": "); ok {
				reasons = append(reasons, series.Text(reason))
			}
		}
	}
	return p.Claim(id, sentence, judge.Sequence{Of: Completed, Want: reasons, Witness: Logged, Window: p.Drilled()}, p.promotes()...)
}

func (p *Plan) promotes() []rollouts.Rule {
	if p.blueGreen() {
		return []rollouts.Rule{rollouts.RuleBlueGreenDone}
	}
	return []rollouts.Rule{rollouts.RulePromote, rollouts.RulePromoteCount, rollouts.RulePromoteWindow}
}

// ExposureCheck returns a check of the highest canary weight while version has fewer available pods
// than spec.replicas, and of how many were available when that weight was set.
func (p *Plan) Exposure(version string) judge.Extremum {
	weight, available, _ := p.MaxWeightWhile(version, p.Spec.Replicas)
	out := judge.Extremum{Of: Weight, While: Is(Available(version), judge.Less, p.Spec.Replicas), Want: float64(weight), Window: p.Drilled()}
	if weight > 0 {
		out.First = &judge.FirstAt{Of: Available(version), Want: float64(available), Unit: "available"}
	}
	return out
}

// NewCondition returns a condition that compares the named series with n.
func Is(of string, op judge.Op, n int) judge.Cond {
	return judge.Cond{Series: of, Op: op, Value: series.Number(float64(n))}
}

// MaxSilence is the longest gap between CPU samples for which the controller still counts as alive.
// CPU time is sampled every second and recorded only when it changes. An idle controller leaves
// gaps of 2 to 4 s in the recordings in results/baselines.
const MaxSilence = 6 * time.Second

// UnchangedClaim claims that the named series do not change during the final quiet period.
func (p *Plan) Still(id, sentence string, of ...string) judge.Claim {
	return judge.Claim{
		ID: id, Sentence: sentence, Basis: []string{"no rule of the model has anything left to do"},
		Check: judge.Quiet{Of: of, For: p.Quiet, Alive: Alive, MaxSilence: MaxSilence, Window: During(StepQuiet)},
	}
}

// ProgressSeries returns the names of the series that change during an update: phase, pod counts,
// step index and traffic routing.
func (p *Plan) Moving() []string {
	out := []string{Phase, Completed}
	for _, v := range p.Versions {
		out = append(out, Size(v), Available(v))
	}
	switch {
	case p.blueGreen():
		return append(out, Active, Preview)
	case p.Basic():
		return append(out, Index)
	}
	return append(out, Weight, Index)
}

// MinSelectorFlaps is the minimum number of Service selector changes in one step that counts as a
// reconcile loop. Real loops made 10 to 40 changes per second. The lowest total was 13, on a
// machine overloaded tenfold.
const Many = 5

// FlappingClaim claims that the canary Service's selector flaps. Each reconcile of an aborted
// canary that still has pods points the Service at the canary and back, which triggers the next
// reconcile.
func (p *Plan) Flaps(id string, in series.Window) judge.Claim {
	return p.Claim(id, `in the step "`+in.From+`" the canary Service goes to the aborted version and back, again and again`,
		judge.Count{Of: Switches, Min: Many, Max: judge.Unbounded, Witness: Logged, Window: in}, rollouts.RuleCanaryService, rollouts.RuleServiceBack)
}
