package canary

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// stubMetricsNote tells the reader of a report that the load metric is scripted, not measured.
const stubMetricsNote = "the external metrics API is a stub: the script sets the load that the HPA reads, " +
	"and the pods serve no real traffic"

// Names of the time series that the canary-autoscaled scenario derives from a recording.
const (
	seriesAverageLoad    = "average" // load per pod, as computed by the HPA
	seriesExcessReplicas = "excess"  // replicas beyond those that the higher load needs
)

const excessDescription = "number of replicas beyond what the higher of the two loads needs"

// autoscaledGuardDescriptions returns the canary guards and the guard on excess replicas.
func autoscaledGuardDescriptions() map[string]string {
	out := GuardDescriptions()
	out[seriesExcessReplicas] = excessDescription
	return out
}

// addHPAPrediction adds the HPA's claims, series, guard and chart panel to out.
func (p *AutoscaledParams) addHPAPrediction(plan *runner.RolloutPlan, on runner.Environment, out *judge.Prediction) {
	rules, _ := hpa.RulesFor(scenario.ControllerManagerVersion(on.Versions))
	k := autoscaling.ClaimBuilder{Rules: rules}
	out.Model += ", autoscaler " + rules.ReleaseTag()
	out.Notes = append(out.Notes, stubMetricsNote)
	out.SeriesDefinitions = append(out.SeriesDefinitions, p.definitions()...)
	out.Claims = append(out.Claims,
		plan.SequenceClaim("replicas", "Rollout replicas", "spec.replicas follows the predicted sequence", runner.SeriesReplicas,
			rollouts.RuleScaleStatus, rollouts.RuleScalingEvent))
	out.Claims = slices.Concat(out.Claims, earlyWeightClaims(plan), hpaClaims(plan, k))
	out.ExplainMismatch = func(set *series.Set, at time.Duration) string { return lateStepDoubt(plan, set, at) }
	// The HPA counts the pods of both versions as the current size, so it can overshoot.
	worst := float64(max(0, slices.Max(plan.ValueSequence(func(r rollouts.Row) int { return r.Replicas }))-p.neededReplicas()))
	out.Guards = append(out.Guards, judge.Guard{
		ID: seriesExcessReplicas, Title: "Excess replicas", Sentence: excessDescription, Impact: excessImpact,
		Basis:  k.SourceRefs(hpa.RuleStartFromStatusReplicas),
		Series: seriesExcessReplicas, Limit: on.Guards[seriesExcessReplicas], PredictedWorst: &worst, Window: plan.DrillWindow(),
	})
	out.Chart.Panels = append([]judge.Panel{{Title: "replicas", Unit: "pods", Lines: []judge.Line{
		{Series: runner.SeriesReplicas, Label: "spec.replicas"},
		{Series: autoscaling.SeriesDesiredReplicas, Label: "desired by the HPA"},
	}}}, out.Chart.Panels...)
}

// lateStepDoubt returns why a mismatch at the given time may be caused by load, or "". The HPA scales on its own
// timer, so on a starved machine it can act before the step that waits for it has begun.
func lateStepDoubt(p *runner.RolloutPlan, set *series.Set, at time.Duration) string {
	desired, err := set.Get(autoscaling.SeriesDesiredReplicas)
	if err != nil {
		return ""
	}
	phases := p.Phases()
	for i := 1; i < len(phases); i++ {
		move, before, step := phases[i].FirstMove(), set.Step(phases[i-1].Title), set.Step(phases[i].Title)
		if move.Kind != rollouts.MoveSetReplicas || before == nil || step == nil || at < before.Begin || at > step.End {
			continue
		}
		if point, ok := desired.At(step.Begin); ok && int(point.Value.Num) == move.Count && move.Count != phases[i].InitialRow.Replicas {
			if why := judge.StarvationDoubt(set, series.Interval{From: before.Begin, To: step.Begin}, 0); why != "" {
				return fmt.Sprintf("the HPA scaled before step %q began, and %s", step.Name, why)
			}
		}
	}
	return ""
}

func excessImpact(peak judge.Peak) judge.Impact {
	return judge.Impact{Verb: judge.VerbLeave, Object: "the Rollout with " + plural.Count(int(peak.Value), "unneeded replica")}
}

func (p *AutoscaledParams) definitions() []series.Definition {
	return append(autoscaling.HPASeriesDefinitions(autoscaling.HeartbeatValue),
		autoscaling.DefineHPASeries(seriesAverageLoad, "average load per pod, as computed by the HPA",
			autoscaling.MetricValueReader(autoscaling.AverageLoadValue)),
		runner.DefineDerivedSeries(seriesExcessReplicas, "pods", excessDescription,
			func(in []float64) float64 { return max(0, in[0]-float64(p.neededReplicas())) }, runner.SeriesReplicas),
	)
}

// neededReplicas returns how many replicas the higher of the two loads needs.
func (p *AutoscaledParams) neededReplicas() int {
	load := (max(p.InitialLoadPercent, p.NewLoadPercent) + 99) / 100
	return max(p.Replicas, p.MinReplicas, min(load, p.MaxReplicas))
}

// earlyWeightClaims predicts the highest canary weight between the load change and the moment when the
// stable ReplicaSet has all its new pods. It returns nil if the stable ReplicaSet needs no more pods.
func earlyWeightClaims(p *runner.RolloutPlan) []judge.Claim {
	phases := p.Phases()
	phases = phases[slices.IndexFunc(phases, func(l rollouts.ScriptPhase) bool { return l.Title == stepLoad }):]
	size := phases[0].FinalRow().SizeByVersion.Of(rollouts.V1)
	check := judge.ConditionalMaxCheck{SeriesName: runner.SeriesCanaryWeight,
		WhileCondition: runner.NewCondition(runner.AvailableSeries(rollouts.V1), judge.Less, size),
		Window:         series.Window{FirstStep: stepLoad}}
	for _, phase := range phases {
		if phase.FirstMove().Version == rollouts.V1 || phase.FinalRow().AvailableByVersion.Of(rollouts.V1) >= size {
			break
		}
		check.Window.LastStep, check.ExpectedMax = phase.Title, max(check.ExpectedMax, float64(slices.Max(phase.WeightSequence())))
	}
	if check.Window.LastStep == "" {
		return nil
	}
	return []judge.Claim{p.NewClaim("early", "Peak weight while v1 scales up",
		fmt.Sprintf("after the load change, the canary weight peaks at the predicted value while v1 has under %d available pods", size),
		check, rollouts.RuleWaitForStablePods, rollouts.RuleSubsetGuard, rollouts.RuleAtDesiredReplicas, rollouts.RuleCurrentSetWeight)}
}

// hpaClaims returns the claims about the HPA's own behavior.
func hpaClaims(p *runner.RolloutPlan, k autoscaling.ClaimBuilder) []judge.Claim {
	desired, syncs := p.SequenceCheck(p.Trace, p.DrillWindow(), runner.SeriesReplicas), autoscaling.MinSyncsWithin(p.QuietPeriod)
	desired.SeriesName = autoscaling.SeriesDesiredReplicas
	for _, stop := range p.MoveResults {
		if isUserCommand(stop) {
			syncs++
		}
	}
	why := k.SourceRefs(hpa.RuleStartFromStatusReplicas, hpa.RuleExternalMetricReplicas, hpa.RuleTolerance,
		hpa.RuleHighestMetricWins, hpa.RuleStabilizationWindow, hpa.RuleReplicaLimits)
	return []judge.Claim{
		{ID: "desired", Title: "HPA desired replicas", Sentence: "the HPA's desired replica count follows the predicted sequence",
			Basis: why, Check: desired},
		k.ScalingActiveClaim(p.DrillWindow()),
		k.MinSyncsClaim(syncs,
			"the HPA keeps syncing: before the update and each promotion, and after the last scripted action", p.DrillWindow()),
		k.SteadyStateClaim(runner.SeriesReplicas, p.QuietPeriod, runner.StepWindow(runner.StepQuietPeriod)),
	}
}
