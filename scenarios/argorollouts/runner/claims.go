package runner

import (
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/model/sourceref"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// Predict returns the full prediction for the plan: claims, guards, time series, chart and table. The
// limits map overrides the default limits of guards.
func (p *RolloutPlan) Predict(limits map[string]float64) judge.Prediction {
	out := p.addClaimsAndGuards(judge.Prediction{
		Model: "rollouts " + string(p.Rules.Group), Notes: p.Notes, SeriesDefinitions: p.definitions(),
		Chart: p.chart(limits), KeySeries: p.keySeries(), Tables: []judge.Table{p.table()},
	}, limits)
	p.AddTrafficGuards(&out, limits, p.DrillWindow())
	out.CoalescedSeries = lists.Map(p.Versions, AvailableSeries)
	for _, phase := range p.Phases() {
		if !slices.ContainsFunc(phase.MoveResults, func(r rollouts.MoveResult) bool { return r.Move.Kind != rollouts.MoveAdvanceClock }) {
			out.WaitingSteps = append(out.WaitingSteps, phase.Title)
		}
	}
	return out
}

// addClaimsAndGuards returns out with the plan's claims and guards added.
func (p *RolloutPlan) addClaimsAndGuards(out judge.Prediction, limits map[string]float64) judge.Prediction {
	out.Workload, out.Event = p.workloadName(), p.Event
	out.Guards, out.NoOpMoves = p.PredictGuards(limits), p.NoOpMoves
	switch {
	case p.onlyClaims != nil && len(p.onlyClaims) == 0:
	case p.AddClaims != nil:
		p.AddClaims(&out)
	default:
		out.Claims = p.DefaultClaims()
	}
	out.Claims = slices.DeleteFunc(out.Claims, func(c judge.Claim) bool { return !p.WantsClaim(c.ID) })
	if p.onlyClaims == nil || slices.ContainsFunc(p.onlyClaims, outcome.IsGuard) {
		p.addOutcomeGuards(&out, limits)
	}
	return out
}

// WantsClaim reports whether the prediction includes a claim. Other claims need not be computed.
func (p *RolloutPlan) WantsClaim(id string) bool {
	return p.onlyClaims == nil || slices.Contains(p.onlyClaims, id)
}

// HasAllWantedClaims reports whether further claims would be dropped from the prediction.
func (p *RolloutPlan) HasAllWantedClaims(claims []judge.Claim) bool {
	return p.onlyClaims != nil && !slices.ContainsFunc(p.onlyClaims, func(id string) bool {
		return !slices.ContainsFunc(claims, func(c judge.Claim) bool { return c.ID == id })
	})
}

// SourceRefs returns the upstream source locations of rules. It skips rules that the release does
// not have.
func (p *RolloutPlan) SourceRefs(rules ...rollouts.Rule) (out []string) {
	if p.onlyClaims != nil {
		return nil
	}
	for _, r := range rules {
		if b := p.Rules.Basis(r); b.Line > 0 && (r != rollouts.RuleSubsetGuard || p.RoutesBySubsets()) {
			out = append(out, b.String())
		}
	}
	return out
}

// AppendSourceRefs appends the upstream source locations that refs does not contain yet.
func AppendSourceRefs(refs []string, locations ...sourceref.Basis) []string {
	for _, b := range locations {
		if text := b.String(); text != "" && !slices.Contains(refs, text) {
			refs = append(refs, text)
		}
	}
	return refs
}

// NewClaim returns a claim (a checkable prediction) that cites the controller source lines behind the
// given model rules.
func (p *RolloutPlan) NewClaim(id, title, sentence string, check judge.Check, rules ...rollouts.Rule) judge.Claim {
	if c, ok := check.(judge.SequenceCheck); ok && c.Variations != nil {
		sentence += "; the parts in parentheses depend on whether the controller reconciles before Kubernetes updates a ReplicaSet's status"
		if !slices.Contains(rules, rollouts.RuleAtDesiredReplicas) {
			rules = append(slices.Clip(rules), rollouts.RuleAtDesiredReplicas)
		}
	}
	return judge.Claim{ID: id, Title: title, Sentence: sentence, Basis: p.SourceRefs(rules...), Check: check}
}

// SequenceCheck returns a check that, within the window, a recorded time series takes the same values
// in the same order as in the simulated trace, or as in another order of one of its races.
func (p *RolloutPlan) SequenceCheck(trace rollouts.Trace, window series.Window, of string) judge.SequenceCheck {
	value := p.modelValue(of)
	out := judge.SequenceCheck{SeriesName: of, ExpectedValues: judge.IntsToValues(trace.ValueSequence(value)...), Window: window}
	if p.onlyClaims != nil { // such callers read only the last value, which no race changes
		return out
	}
	for _, v := range trace.Variations(value) {
		others := lists.Map(v.Others, func(values []int) []series.Value { return judge.IntsToValues(values...) })
		out.Variations = append(out.Variations, judge.Variation{First: v.First, Last: v.Last, Others: others})
	}
	return out
}

// SequenceClaim claims that the named series takes exactly the simulated values, in order.
func (p *RolloutPlan) SequenceClaim(id, title, sentence, of string, rules ...rollouts.Rule) judge.Claim {
	if !p.WantsClaim(id) {
		return judge.Claim{ID: id}
	}
	return p.NewClaim(id, title, sentence, p.SequenceCheck(p.Trace, p.ClaimWindow(), of), rules...)
}

// FinalValueClaim claims that the named series ends at the simulated final value.
func (p *RolloutPlan) FinalValueClaim(id, title, sentence, of string, rules ...rollouts.Rule) judge.Claim {
	return p.NewClaim(id, title, sentence,
		judge.FinalValueCheck{SeriesName: of, ExpectedValue: series.Number(float64(p.modelValue(of)(p.FinalRow()))),
			Window: p.ClaimWindow()},
		rules...)
}

// CanaryWeightsClaim claims that the canary weight takes exactly the simulated values, in order.
func (p *RolloutPlan) CanaryWeightsClaim() judge.Claim {
	out := p.SequenceClaim("weights", "Canary weights", "the canary weight follows the predicted sequence", SeriesCanaryWeight)
	out.Basis = append(p.WeightSourceRefs(p.Trace), out.Basis...)
	return out
}

// WeightSourceRefs returns the source locations of the rules that chose the weights in t, in order.
func (p *RolloutPlan) WeightSourceRefs(t rollouts.Trace) (out []string) {
	if p.onlyClaims != nil {
		return nil
	}
	var seen []sourceref.Basis
	for i, weight := 0, t.InitialRow.CanaryWeight; i < len(t.Rows); i++ {
		r := &t.Rows[i]
		if r.Basis.Line > 0 && (!isWeightWithheld(r) || r.CanaryWeight != weight) && !slices.Contains(seen, r.Basis) {
			seen, out = append(seen, r.Basis), append(out, r.Basis.String())
		}
		weight = r.CanaryWeight
	}
	if p.Spec.RoutesOmitted || out == nil {
		out = append(out, p.SourceRefs(rollouts.RuleRouteToPatch, rollouts.RuleWriteRouteWeight)...)
	}
	return append(out, p.SourceRefs(rollouts.RuleWaitForStablePods, rollouts.RuleSubsetGuard)...)
}

// isWeightWithheld reports whether the controller computed a canary weight in this reconcile but did
// not write it to the VirtualService. It is false if only the update of the DestinationRule was
// blocked.
func isWeightWithheld(r *rollouts.Row) bool { return r.Err != "" || r.WeightBlockedBy == "G" }

// ReplicaCountsClaim claims the sequence of spec.replicas values of a version's ReplicaSet.
func (p *RolloutPlan) ReplicaCountsClaim(id, version string) judge.Claim {
	return p.SequenceClaim(id, "Desired pods of "+version, "the "+version+" ReplicaSet is scaled to the predicted sizes, in order",
		SizeSeries(version), p.ReplicaCountRules()...)
}

// ReplicaCountRules returns the model rules that decide ReplicaSet sizes for the Rollout's strategy.
func (p *RolloutPlan) ReplicaCountRules() []rollouts.Rule {
	switch {
	case p.isBlueGreen():
		return []rollouts.Rule{rollouts.RulePreviewReplicaCount, rollouts.RuleScaleUpPreviewCheckPoint, rollouts.RuleScalingEvent,
			rollouts.RuleScaleDownDelayAtFullSize, rollouts.RuleAbortDelay}
	case p.IsBasicCanary():
		return []rollouts.Rule{rollouts.RuleBasicCanaryReplicaCounts, rollouts.RuleReplicaCountsNearestWeight,
			rollouts.RuleSurgeAndUnavailable}
	}
	return []rollouts.Rule{rollouts.RuleDesiredReplicaCounts, rollouts.RuleMinPodsPerReplicaSet,
		rollouts.RuleCanaryScale, rollouts.RuleScalingEvent,
		rollouts.RuleScaleDownDelay, rollouts.RuleIntermediateReplicaSet, rollouts.RuleDelayScaleDownOnAbort}
}

// StepIndexClaim claims that the Rollout's current step index takes exactly the simulated values,
// in order.
func (p *RolloutPlan) StepIndexClaim() judge.Claim {
	return p.SequenceClaim("steps", "Step indexes", "status.currentStepIndex follows the predicted sequence", SeriesStepIndex,
		rollouts.RuleResetStatus, rollouts.RuleAtDesiredReplicas, rollouts.RuleRollbackWindowSkipsSteps)
}

// AbortStatusClaim claims the sequence of status.abort values, which shows whether an abort
// persists.
func (p *RolloutPlan) AbortStatusClaim(id string) judge.Claim {
	return p.SequenceClaim(id, "Abort status", "status.abort follows the predicted sequence (1 = aborted)",
		SeriesAbort, rollouts.RuleWeightWhenAborted, rollouts.RuleRemoveAbort)
}

// AbortEventsClaim claims how many RolloutAborted events the controller logs.
func (p *RolloutPlan) AbortEventsClaim(id string, rules ...rollouts.Rule) judge.Claim {
	n := p.CountEvents(rollouts.EventAborted)
	return p.NewClaim(id, "Abort events", "the controller logs the predicted number of RolloutAborted events",
		judge.EventCountCheck{SeriesName: SeriesAbortEvents, Min: n, Max: n, LivenessSeries: SeriesLogLines, Window: p.ClaimWindow()},
		rules...)
}

// PromotionClaim claims the reason that the controller logs for the promotion, or that it never
// promotes.
func (p *RolloutPlan) PromotionClaim() judge.Claim {
	if _, ok := p.CompletionMessage(); ok {
		return p.promotionReasonsClaim("promotion", "the controller logs one promotion, with the predicted reason")
	}
	return p.NewClaim("promotion", "Promotions", "the controller never promotes the new version",
		judge.EventCountCheck{SeriesName: SeriesCompleted, LivenessSeries: SeriesLogLines, Window: p.ClaimWindow()}, p.promotionRules()...)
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
	return p.NewClaim(id, "Promotion reasons", sentence,
		judge.SequenceCheck{SeriesName: SeriesCompleted, ExpectedValues: reasons, LivenessSeries: SeriesLogLines,
			Window: p.ClaimWindow()}, p.promotionRules()...)
}

func (p *RolloutPlan) promotionRules() []rollouts.Rule {
	if p.isBlueGreen() {
		return []rollouts.Rule{rollouts.RuleBlueGreenPromoted}
	}
	return []rollouts.Rule{rollouts.RuleShouldFullPromote, rollouts.RulePromoteNeedsAvailablePods, rollouts.RulePromoteInRollbackWindow}
}

// MaxCanaryWeightCheck returns a check of the highest canary weight while version has fewer available pods
// than spec.replicas. It also checks how many pods were available when that weight was set.
func (p *RolloutPlan) MaxCanaryWeightCheck(version string) judge.ConditionalMaxCheck {
	weight, available, _ := p.MaxWeightBelowAvailablePods(version, p.Spec.Replicas)
	out := judge.ConditionalMaxCheck{SeriesName: SeriesCanaryWeight,
		WhileCondition: NewCondition(AvailableSeries(version), judge.Less, p.Spec.Replicas),
		ExpectedMax:    float64(weight), Window: p.ClaimWindow()}
	if weight > 0 {
		out.AtFirstMax = &judge.ValueAtFirstMax{SeriesName: AvailableSeries(version), ExpectedValue: float64(available), Unit: "available"}
	}
	return out
}

// NewCondition returns a condition that compares the named series with n.
func NewCondition(of string, op judge.Op, n int) judge.Cond {
	return judge.Cond{Series: of, Op: op, Value: series.Number(float64(n))}
}

// MaxCPUSampleGap is the longest time without a heartbeat or a new CPU sample for which the controller
// still counts as running. Recordings without heartbeats have only the CPU time, which is recorded when it
// changes, every 2 to 4 s for an idle controller.
const MaxCPUSampleGap = 6 * time.Second

// UnchangedClaim predicts that the named time series do not change in the idle period at the end of
// the run.
func (p *RolloutPlan) UnchangedClaim(id, title, sentence string, of ...string) judge.Claim {
	return judge.Claim{
		ID: id, Title: title, Sentence: sentence, Basis: []string{"the simulated controller has no work left"},
		Check: judge.NoChangeCheck{SeriesNames: of, MinQuietDuration: p.QuietPeriod, LivenessSeries: SeriesControllerCPU,
			MaxSilence: MaxCPUSampleGap, Window: StepWindow(StepQuietPeriod)},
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
	case p.isBlueGreen() && !p.hasPreviewService():
		return append(out, SeriesActiveVersion)
	case p.isBlueGreen():
		return append(out, SeriesActiveVersion, SeriesPreviewVersion)
	case p.IsBasicCanary():
		return append(out, SeriesStepIndex)
	}
	return append(out, SeriesCanaryWeight, SeriesStepIndex)
}

// MinSelectorFlaps is the minimum number of Service selector changes in one step that counts as a
// reconcile loop. Real loops made 10 to 40 changes per second. The lowest total was 13, on a
// machine overloaded tenfold.
const MinSelectorFlaps = 5

// SelectorFlappingClaim claims that the canary Service's selector flaps. Each reconcile of an aborted
// canary that still has pods points the Service at the canary and back, which triggers the next
// reconcile.
func (p *RolloutPlan) SelectorFlappingClaim(id string, in series.Window) judge.Claim {
	return p.NewClaim(id, "Canary Service flapping",
		`during step "`+in.FirstStep+`", the canary Service's selector keeps switching to the aborted version and back`,
		judge.EventCountCheck{SeriesName: SeriesSelectorSwitches, Min: MinSelectorFlaps, Max: judge.UnboundedCount,
			LivenessSeries: SeriesLogLines, Window: in},
		rollouts.RuleCanaryService, rollouts.RuleCanaryServiceReset)
}
