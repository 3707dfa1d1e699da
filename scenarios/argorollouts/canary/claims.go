package canary

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// commonClaims returns the predictions that all canary scenarios make: canary weights and ReplicaSet
// sizes (overall and per script step), Service selector changes, the final state, and that the final
// state does not change.
func commonClaims(p *runner.RolloutPlan) (out []judge.Claim) {
	if !p.IsBasicCanary() {
		out = append(out, p.CanaryWeightsClaim())
	}
	out = append(out, p.ReplicaCountsClaim("canary-sizes", rollouts.V2), p.ReplicaCountsClaim("stable-sizes", rollouts.V1))
	final := finalClaims(p)
	if short := slices.Concat(out, final); p.HasAllWantedClaims(short) {
		return short
	}
	phases := p.Phases()
	for _, phase := range phases {
		out = append(out, phaseClaims(p, phase)...)
	}
	if p.Spec.Routing == rollouts.RoutingServices {
		out = append(out, selectorClaims(p, phases)...)
	}
	return slices.Concat(out, final, steadyStateClaims(p))
}

// finalClaims predicts the state in which the Rollout ends.
func finalClaims(p *runner.RolloutPlan) (out []judge.Claim) {
	if !p.IsBasicCanary() {
		out = append(out, p.FinalValueClaim("final-weight", "Final canary weight",
			"the canary weight ends at the predicted value", runner.SeriesCanaryWeight,
			rollouts.RuleWeightWhenAborted, rollouts.RuleWeightWhenFullyPromoted, rollouts.RuleWaitForStablePods))
	}
	out = append(out, p.PromotionClaim(),
		p.NewClaim("final-phase", "Final phase", "the Rollout ends in the predicted phase",
			judge.FinalValueCheck{SeriesName: runner.SeriesPhase, ExpectedValue: series.Text(p.FinalRow().Phase), Window: p.DrillWindow()},
			rollouts.RuleStatusPhase),
		p.FinalValueClaim("final-promoted", "Promoted at the end",
			p.FinalRow().CurrentVersion+" ends up promoted or not, as predicted",
			runner.SeriesPromoted, rollouts.RuleShouldFullPromote))
	if len(p.Spec.Steps) > 0 {
		out = append(out, p.FinalValueClaim("final-index", "Final step index",
			"status.currentStepIndex ends at the predicted value", runner.SeriesStepIndex,
			rollouts.RuleShouldFullPromote, rollouts.RuleRemoveAbort))
	}
	return out
}

// phaseClaims predicts the canary weights and ReplicaSet sizes within one script step, for those
// values that change in it. Steps that only wait are skipped, because on a slow machine their effect
// can occur during the previous step.
func phaseClaims(p *runner.RolloutPlan, phase rollouts.ScriptPhase) (out []judge.Claim) {
	if mv := phase.FirstMove(); mv.Kind == rollouts.MoveAdvanceClock && mv.Version == "" {
		return nil
	}
	for _, what := range []struct{ id, title, noun, series string }{
		{"weights", "Canary weights", "the canary weight", runner.SeriesCanaryWeight},
		{"v2", "Desired pods of v2", "the size of the v2 ReplicaSet", runner.SizeSeries(rollouts.V2)},
		{"v1", "Desired pods of v1", "the size of the v1 ReplicaSet", runner.SizeSeries(rollouts.V1)},
	} {
		if check := p.SequenceCheck(phase.Trace, runner.StepWindow(phase.Title), what.series); len(check.ExpectedValues) > 1 {
			claim := p.NewClaim(claimID(phase.Title)+"-"+what.id, what.title+" ("+phase.Title+")",
				fmt.Sprintf("during step %q, %s follows the predicted sequence", phase.Title, what.noun), check, p.ReplicaCountRules()...)
			if check.SeriesName == runner.SeriesCanaryWeight {
				claim.Basis = p.WeightSourceRefs(phase.Trace)
			}
			out = append(out, claim)
		}
	}
	return out
}

// claimID derives a claim ID from the title of a script step by replacing spaces with hyphens.
func claimID(title string) string { return strings.ReplaceAll(title, " ", "-") }

// selectorClaims predicts how often the controller changes a Service selector. For script steps in
// which the controller reconciles in an endless loop, it predicts only a lower bound.
func selectorClaims(p *runner.RolloutPlan, phases []rollouts.ScriptPhase) (out []judge.Claim) {
	for _, phase := range phases {
		if phase.IsHotLooping() {
			out = append(out, p.SelectorFlappingClaim(claimID(phase.Title)+"-switches", runner.StepWindow(phase.Title)))
		}
	}
	if out != nil {
		return out
	}
	n := p.CountEvents(rollouts.EventSwitchService)
	check := judge.EventCountCheck{SeriesName: runner.SeriesSelectorSwitches, Min: n, Max: n,
		LivenessSeries: runner.SeriesLogLines, Window: p.DrillWindow()}
	// After an abort, the Service selector flaps for a reconcile or two until the canary pods are
	// gone.
	if slices.ContainsFunc(p.Rows, func(r rollouts.Row) bool { return r.Abort }) {
		check.Max = judge.UnboundedCount
	}
	return append(out, p.NewClaim("switches", "Service selector changes",
		"the controller changes Service selectors the predicted number of times", check,
		rollouts.RuleServiceSelectors, rollouts.RuleCanaryService, rollouts.RuleCanaryServiceReset))
}

// maxIdleReconciles is how many reconciles are allowed in the idle period at the end of a run. It
// covers reconciles for the last action, whose metric is sampled up to a second late, and a few that
// pod events trigger.
const maxIdleReconciles = 15

// steadyStateClaims predicts that no object changes or is written after the script ends. If the
// simulated controller reconciles in an endless loop, it predicts that loop instead.
func steadyStateClaims(p *runner.RolloutPlan) []judge.Claim {
	quiet := p.UnchangedClaim("quiet", "Steady state",
		"the Rollout does not change after the last scripted action", p.ProgressSeries()...)
	grows := judge.CounterGrowthCheck{SeriesName: seriesReconcileCount, Max: maxIdleReconciles,
		MinWindowLength: p.QuietPeriod, LivenessSeries: runner.SeriesControllerCPU,
		MaxSilence: runner.MaxCPUSampleGap, Window: runner.StepWindow(runner.StepQuietPeriod)}
	if p.IsHotLooping() {
		grows.Min, grows.Max, grows.MinWindowLength = runner.MinSelectorFlaps, judge.UnboundedCount, 0
		return []judge.Claim{quiet, p.SelectorFlappingClaim("restless", grows.Window),
			p.NewClaim("reconciles", "Reconcile loop",
				"the controller keeps reconciling the Rollout after the last scripted action", grows,
				rollouts.RuleCanaryService, rollouts.RuleCanaryServiceReset)}
	}
	return []judge.Claim{quiet, p.UnchangedClaim("unwritten", "Idle writes",
		"the Rollout, its ReplicaSets and its routing objects are not updated after the last scripted action",
		WriteSeriesNames(p, recording.ResourceRollouts, recording.ResourceReplicaSets)...), {
		ID: "reconciles", Title: "Idle reconciles",
		Sentence: "the controller reconciles the Rollout only a few times after the last scripted action",
		Basis:    []string{"nothing triggers a reconcile in the simulation"}, Check: grows,
	}}
}

// Names of the time series that count reconciles and track writes to objects.
const (
	seriesReconcileCount = "passes"
	writeSeriesPrefix    = "written."
)

// WriteSeriesNames returns the names of the series that track writes to the given resources and to the
// traffic routing objects.
func WriteSeriesNames(p *runner.RolloutPlan, resources ...string) (out []string) {
	if p.RoutesBySubsets() {
		resources = append(resources, recording.ResourceVirtualServices, recording.ResourceDestinationRules)
	} else if !p.IsBasicCanary() {
		resources = append(resources, recording.ResourceVirtualServices, recording.ResourceServices)
	}
	for _, resource := range resources {
		out = append(out, writeSeriesPrefix+resource)
	}
	return out
}

func definitions(p *runner.RolloutPlan) []series.Definition {
	out := []series.Definition{{Name: seriesReconcileCount, Description: "number of times that the controller reconciled the Rollout",
		Sample: &series.FromSample{
			MetricName: "rollout_reconcile_count", Labels: map[string]string{"name": p.WorkloadName()},
		}}}
	for _, name := range WriteSeriesNames(p, recording.ResourceRollouts, recording.ResourceReplicaSets) {
		resource := strings.TrimPrefix(name, writeSeriesPrefix)
		out = append(out, series.Definition{Name: name, Description: "latest resourceVersion of " + resource,
			Object: &series.FromObject{Resource: resource, Value: func(v *series.ObjectView) (series.Value, bool) {
				n, err := strconv.ParseFloat(v.Metadata.ResourceVersion, 64)
				return series.Number(n), err == nil
			}}})
	}
	return out
}
