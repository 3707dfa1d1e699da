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
func (p *RolloutPlan) Predict(limits map[string]float64) judge.Prediction {
	return p.addClaimsAndGuards(judge.Prediction{
		Model: "rollouts " + string(p.Rules.Group), Notes: p.Notes, Definitions: append(p.definitions(), p.guardSeries(limits)...),
		Chart: p.chart(limits), Tables: []judge.Table{p.table()},
	}, limits)
}

// addClaimsAndGuards returns out with the plan's claims and guards added.
func (p *RolloutPlan) addClaimsAndGuards(out judge.Prediction, limits map[string]float64) judge.Prediction {
	out.Guards, out.NoOpMoves = p.PredictGuards(limits), p.NoOpMoves
	if p.AddClaims != nil {
		p.AddClaims(&out)
	} else {
		out.Claims = p.TraceClaims()
	}
	return out
}

// SourceRefs returns the upstream source locations of rules. It skips rules that the release does
// not have.
func (p *RolloutPlan) SourceRefs(rules ...rollouts.Rule) (out []string) {
	for _, r := range rules {
		if b := p.Rules.Basis(r); b.Line > 0 && (r != rollouts.RuleSubsetGuard || p.RoutesBySubsets()) {
			out = append(out, b.String())
		}
	}
	return out
}

// NewClaim returns a claim that cites the source locations of rules.
func (p *RolloutPlan) NewClaim(id, sentence string, check judge.Check, rules ...rollouts.Rule) judge.Claim {
	return judge.Claim{ID: id, Sentence: sentence, Basis: p.SourceRefs(rules...), Check: check}
}

// SequenceCheck returns a check that the recorded series named of takes the same values, within
// window, as in the simulated trace.
func (p *RolloutPlan) SequenceCheck(trace rollouts.Trace, window series.Window, of string) judge.Sequence {
	return judge.Sequence{Of: of, Want: judge.Numbers(trace.Sequence(p.modelValue(of))...), Window: window}
}

// SequenceClaim claims that the named series takes exactly the simulated values, in order.
func (p *RolloutPlan) SequenceClaim(id, sentence, of string, rules ...rollouts.Rule) judge.Claim {
	return p.NewClaim(id, sentence, p.SequenceCheck(p.Trace, p.DrillWindow(), of), rules...)
}

// FinalValueClaim claims that the named series ends at the simulated final value.
func (p *RolloutPlan) FinalValueClaim(id, sentence, of string, rules ...rollouts.Rule) judge.Claim {
	return p.NewClaim(id, sentence,
		judge.Final{Of: of, Want: series.Number(float64(p.modelValue(of)(p.Final()))), Window: p.DrillWindow()}, rules...)
}

// WeightsClaim claims that the canary weight takes exactly the simulated values, in order.
func (p *RolloutPlan) WeightsClaim() judge.Claim {
	out := p.SequenceClaim("weights", "the canary weight takes exactly these values, in this order", SeriesWeight)
	out.Basis = p.WeightSourceRefs(p.Trace)
	return out
}

// WeightSourceRefs returns the source locations of the rules that chose the weights in t, in order.
func (p *RolloutPlan) WeightSourceRefs(t rollouts.Trace) (out []string) {
	var seen []rollouts.Basis
	for i, weight := 0, t.Start.Weight; i < len(t.Rows); i++ {
		r := &t.Rows[i]
		if r.Basis.Line > 0 && (!isWeightWithheld(r) || r.Weight != weight) && !slices.Contains(seen, r.Basis) {
			seen, out = append(seen, r.Basis), append(out, r.Basis.String())
		}
		weight = r.Weight
	}
	if p.Spec.RoutesOmitted || out == nil {
		out = append(out, p.SourceRefs(rollouts.RuleRoute, rollouts.RuleSetWeightIn)...)
	}
	return append(out, p.SourceRefs(rollouts.RuleStableGuard, rollouts.RuleSubsetGuard)...)
}

// isWeightWithheld reports whether the reconcile computed a weight but did not write it. The subset
// check of some releases does not count, because it blocks only the DestinationRule.
func isWeightWithheld(r *rollouts.Row) bool { return r.Err != "" || r.BlockedBy == "G" }

// SizesClaim claims the sequence of spec.replicas values of a version's ReplicaSet.
func (p *RolloutPlan) SizesClaim(id, version string) judge.Claim {
	return p.SequenceClaim(id, "the ReplicaSet of "+version+" takes exactly these sizes, in this order",
		SizeSeries(version), p.SizeRules()...)
}

// SizeRules returns the model rules that decide ReplicaSet sizes for the Rollout's strategy.
func (p *RolloutPlan) SizeRules() []rollouts.Rule {
	switch {
	case p.isBlueGreen():
		return []rollouts.Rule{rollouts.RulePreviewSize, rollouts.RuleCheckPoint, rollouts.RuleScaling,
			rollouts.RuleKeptAtFull, rollouts.RuleAbortDelay}
	case p.IsBasicCanary():
		return []rollouts.Rule{rollouts.RuleBasicCounts, rollouts.RuleApproximate, rollouts.RuleSurgeAndUnavailable}
	}
	return []rollouts.Rule{rollouts.RuleCounts, rollouts.RuleFloor, rollouts.RuleCanaryScale, rollouts.RuleScaling,
		rollouts.RuleScaleDown, rollouts.RuleIntermediate, rollouts.RuleDelaysAbort}
}

// StepIndexClaim claims that the Rollout's current step index takes exactly the simulated values,
// in order.
func (p *RolloutPlan) StepIndexClaim() judge.Claim {
	return p.SequenceClaim("steps", "the step index takes exactly these values, in this order", SeriesStepIndex,
		rollouts.RuleReset, rollouts.RuleAtDesired, rollouts.RuleWindowSkips)
}

// AbortStatusClaim claims the sequence of status.abort values, which shows whether an abort
// persists.
func (p *RolloutPlan) AbortStatusClaim(id string) judge.Claim {
	return p.SequenceClaim(id, "status.abort takes exactly these values (1 = aborted), in this order",
		SeriesAbort, rollouts.RuleBranchC, rollouts.RuleRemoveAbort)
}

// AbortEventsClaim claims how many RolloutAborted events the controller logs.
func (p *RolloutPlan) AbortEventsClaim(id string, rules ...rollouts.Rule) judge.Claim {
	n := p.Count(rollouts.EventAborted)
	return p.NewClaim(id, "how often the controller logs RolloutAborted",
		judge.Count{Of: SeriesAbortEvents, Min: n, Max: n, LivenessSeries: SeriesLogLines, Window: p.DrillWindow()}, rules...)
}

// PromotionClaim claims the reason that the controller logs for the promotion, or that it never
// promotes.
func (p *RolloutPlan) PromotionClaim() judge.Claim {
	if _, ok := p.Completed(); ok {
		return p.promotionReasonsClaim("promotion", "the controller logs this reason for the promotion, once")
	}
	return p.NewClaim("promotion", "the controller never promotes",
		judge.Count{Of: SeriesCompleted, LivenessSeries: SeriesLogLines, Window: p.DrillWindow()}, p.promotionRules()...)
}

func (p *RolloutPlan) promotionReasonsClaim(id, sentence string) judge.Claim {
	var reasons []series.Value
	for i := range p.Rows {
		for _, e := range p.Rows[i].Events {
			if reason, ok := strings.CutPrefix(e, rollouts.EventCompleted+": "); ok {
				reasons = append(reasons, series.Text(reason))
			}
		}
	}
	return p.NewClaim(id, sentence, judge.Sequence{Of: SeriesCompleted, Want: reasons, LivenessSeries: SeriesLogLines,
		Window: p.DrillWindow()}, p.promotionRules()...)
}

func (p *RolloutPlan) promotionRules() []rollouts.Rule {
	if p.isBlueGreen() {
		return []rollouts.Rule{rollouts.RuleBlueGreenPromoted}
	}
	return []rollouts.Rule{rollouts.RulePromote, rollouts.RulePromoteCount, rollouts.RulePromoteWindow}
}

// ExposureCheck returns a check of the highest canary weight while version has fewer available pods
// than spec.replicas. It also checks how many pods were available when that weight was set.
func (p *RolloutPlan) ExposureCheck(version string) judge.Extremum {
	weight, available, _ := p.MaxWeightWhile(version, p.Spec.Replicas)
	out := judge.Extremum{Of: SeriesWeight, While: NewCondition(AvailableSeries(version), judge.Less, p.Spec.Replicas),
		Want: float64(weight), Window: p.DrillWindow()}
	if weight > 0 {
		out.First = &judge.FirstAt{Of: AvailableSeries(version), Want: float64(available), Unit: "available"}
	}
	return out
}

// NewCondition returns a condition that compares the named series with n.
func NewCondition(of string, op judge.Op, n int) judge.Cond {
	return judge.Cond{Series: of, Op: op, Value: series.Number(float64(n))}
}

// MaxSilence is the longest gap between CPU samples for which the controller still counts as alive.
// CPU time is sampled every second and recorded only when it changes. An idle controller leaves
// gaps of 2 to 4 s (see results/baselines).
const MaxSilence = 6 * time.Second

// UnchangedClaim claims that the named series do not change during the final quiet period.
func (p *RolloutPlan) UnchangedClaim(id, sentence string, of ...string) judge.Claim {
	return judge.Claim{
		ID: id, Sentence: sentence, Basis: []string{"no rule of the model has anything left to do"},
		Check: judge.Quiet{Of: of, For: p.Quiet, Alive: SeriesControllerCPU, MaxSilence: MaxSilence, Window: StepWindow(StepQuiet)},
	}
}

// ProgressSeries returns the names of the series that change during an update: phase, pod counts,
// step index and traffic routing.
func (p *RolloutPlan) ProgressSeries() []string {
	out := []string{SeriesPhase, SeriesCompleted}
	for _, v := range p.Versions {
		out = append(out, SizeSeries(v), AvailableSeries(v))
	}
	switch {
	case p.isBlueGreen():
		return append(out, SeriesActive, SeriesPreview)
	case p.IsBasicCanary():
		return append(out, SeriesStepIndex)
	}
	return append(out, SeriesWeight, SeriesStepIndex)
}

// MinSelectorFlaps is the minimum number of Service selector changes in one step that counts as a
// reconcile loop. Real loops made 10 to 40 changes per second. The lowest total was 13, on a
// machine overloaded tenfold.
const MinSelectorFlaps = 5

// FlappingClaim claims that the canary Service's selector flaps. Each reconcile of an aborted
// canary that still has pods points the Service at the canary and back, which triggers the next
// reconcile.
func (p *RolloutPlan) FlappingClaim(id string, in series.Window) judge.Claim {
	return p.NewClaim(id, `in the step "`+in.From+`" the canary Service goes to the aborted version and back, again and again`,
		judge.Count{Of: SeriesSelectorSwitches, Min: MinSelectorFlaps, Max: judge.Unbounded, LivenessSeries: SeriesLogLines, Window: in},
		rollouts.RuleCanaryService, rollouts.RuleServiceBack)
}
