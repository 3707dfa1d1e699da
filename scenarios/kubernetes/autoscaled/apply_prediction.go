package autoscaled

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// overloadGuard is the id of the safety check on load per pod, and the name of its time series. By
// default, a pod may carry 1.5 times its normal load.
const (
	overloadGuard        = "overload"
	defaultOverloadLimit = 1.5
)

// applyGuardDescriptions describes the overload guard.
var applyGuardDescriptions = map[string]string{
	overloadGuard: "load per desired pod, as a multiple of the HPA target (default limit: 1.5x)",
}

// replicaSequence returns the predicted values of spec.replicas. If the field is removed, the API
// server defaults it to 1.
func (p *ApplyParams) replicaSequence(rules hpa.ReleaseRules) []int {
	a := rules.NewAutoscaler(hpa.ReplicaBounds{Min: p.MinReplicas, Max: p.MaxReplicas}, hpa.PodMetricUsage{}, p.MaxReplicas)
	a.CurrentReplicas = map[string]int{replicasKept: p.Replicas, replicasAbsent: p.MaxReplicas, replicasRemoved: 1}[p.ReplicasFieldMode]
	out := []int{p.MaxReplicas, a.CurrentReplicas}
	for a.CurrentReplicas != p.MaxReplicas { // the HPA remembers that it recommended maxReplicas
		a = a.SyncWithExternalMetric(autoscaling.LoadToExternalMetric(100*p.MaxReplicas), a.CurrentReplicas)
		out = append(out, a.CurrentReplicas)
	}
	return slices.Compact(out)
}

// predict derives the replica counts from the HPA model.
func (p *ApplyParams) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	if err := p.validate(nil); err != nil {
		return judge.Prediction{}, err
	}
	rules, _ := hpa.RulesFor(scenario.ControllerManagerVersion(in.Versions))
	k, d := autoscaling.ClaimBuilder{Rules: rules}, workload.NewClaimBuilder(p.deployment(), in, workload.V1, workload.V2)
	sizes, window := p.replicaSequence(rules), workload.UpdateWindow
	load := func(replicas []float64) float64 { return float64(p.MaxReplicas) / max(1, replicas[0]) }

	out := d.BasePrediction()
	out.Event = "a manifest apply"
	out.Model += ", autoscaler " + rules.ReleaseTag()
	out.Notes = append(out.Notes, "the external metrics API is simulated: it reports a constant load that needs maxReplicas pods")
	out.SeriesDefinitions = append(append(out.SeriesDefinitions, autoscaling.HPASeriesDefinitions(autoscaling.HeartbeatValue)...),
		series.Definition{
			Name: overloadGuard, Unit: "x", Description: "load per desired pod, as a multiple of the HPA target",
			Derive: &series.Derived{Inputs: []string{workload.SeriesSpecReplicas}, Value: load},
		})
	out.Claims = append(out.Claims, judge.Claim{
		ID: "replicas", Title: "Replica counts",
		Sentence: "spec.replicas takes exactly these values: the apply sets it, and each HPA sync then corrects it",
		Basis: k.SourceRefs(hpa.RuleStartFromSpecReplicas, hpa.RuleExternalMetricReplicas, hpa.RuleStabilizationWindow,
			hpa.RuleReplicaLimits),
		Check: workload.ExpectValues(workload.SeriesSpecReplicas, window, sizes...),
	})
	out.Claims = append(out.Claims, d.FinalStateClaims(workload.V2, p.MaxReplicas, 2, window)...)
	out.Claims = append(out.Claims,
		k.SteadyStateClaim(workload.SeriesSpecReplicas, p.QuietPeriod.AsTimeDuration(), workload.StepWindow(workload.StepQuietPeriod)),
		d.SteadyStateClaim(p.QuietPeriod.AsTimeDuration()))
	out.Guards = []judge.Guard{{
		ID: overloadGuard, Title: "Load per pod", Impact: overloadImpact,
		Sentence: applyGuardDescriptions[overloadGuard], Basis: []string{"maxReplicas / spec.replicas"},
		Series: overloadGuard, Window: window,
		Limit:          judge.GuardLimit(in.Guards, overloadGuard, defaultOverloadLimit),
		PredictedWorst: new(load([]float64{float64(slices.Min(sizes))})),
	}}
	out.Chart.Panels = slices.Insert(out.Chart.Panels, 0,
		judge.Panel{Title: "replicas", Unit: "pods", Lines: []judge.Line{{Series: workload.SeriesSpecReplicas, Label: "spec.replicas"}}})
	return out, nil
}

func overloadImpact(p judge.Peak) judge.Impact {
	return judge.Impact{Verb: judge.VerbRaise, Object: fmt.Sprintf("the load per pod to %.3gx the HPA target", p.Value)}
}
