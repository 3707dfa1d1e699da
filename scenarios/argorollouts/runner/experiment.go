package runner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// Names of the series about Experiments.
const (
	seriesExperimentPods   = "experiment-pods"
	seriesExperimentWeight = "experiment-weight"
)

func (p *RolloutPlan) hasExperiments() bool {
	return slices.ContainsFunc(p.Spec.Steps, func(s rollouts.CanaryStep) bool { return s.Experiment != nil })
}

// experimentSeries defines the series that experimentClaims read.
func (p *RolloutPlan) experimentSeries() []series.Definition {
	if !p.hasExperiments() {
		return nil
	}
	names := p.names()
	isExperiment := func(host, subset string) bool {
		if p.RoutesBySubsets() {
			return subset != "" && subset != names.stableSubset && subset != names.canarySubset
		}
		service, _, _ := strings.Cut(host, ".")
		return service != "" && service != names.stable && service != names.canary
	}
	weight := func(v *series.ObjectView) (series.Value, bool) {
		worst := 0
		for _, http := range v.Spec.HTTP {
			sum := 0
			for _, r := range http.Route {
				if (http.Name == names.route || names.route == "") && isExperiment(r.Destination.Host, r.Destination.Subset) {
					sum += r.Weight
				}
			}
			worst = max(worst, sum)
		}
		return series.Number(float64(worst)), v.Metadata.Name == names.virtualService
	}
	return []series.Definition{
		{Name: seriesExperimentPods, Unit: "pods", Description: "desired pods of all Experiments",
			Sum: &series.SumOfObjects{Resource: recording.ResourceReplicaSets, Value: func(v *series.ObjectView) (float64, bool) {
				return intValue(v.Spec.Replicas).Num, belongsToExperiment(v)
			}}},
		{Name: seriesExperimentWeight, Unit: "%", Description: "weight of the destinations other than stable and canary",
			Object: &series.FromObject{Resource: recording.ResourceVirtualServices, Value: weight}},
	}
}

// routesToExperiment reports whether an Experiment gets traffic at any time. The controller can then write
// a destination without a host: always if the pods declare no port, and otherwise depending on timing. It
// never removes such a destination and adds one more in each reconcile, so any share of the traffic can
// be lost. Recorded on v1.8.2.
func (p *RolloutPlan) routesToExperiment() bool {
	return p.hasExperiments() && slices.ContainsFunc(p.Rows, func(r rollouts.Row) bool { return r.RoutedExperiment != nil })
}

// experimentClaims predicts the pods and the traffic of Experiments. The claims are ranges where they
// depend on timing: an Experiment may be cancelled before it has started, its pods outlive it by a
// scale-down delay, and the controller may route its weights to an empty host although it has Services
// (recorded on v1.8.2).
func (p *RolloutPlan) experimentClaims() []judge.Claim {
	if !p.hasExperiments() {
		return nil
	}
	peak := func(of, unit string) judge.BoundCheck {
		return judge.BoundCheck{SeriesName: of, Extreme: judge.ExtremumMax, Unit: unit, Window: p.ClaimWindow()}
	}
	pods, weight := peak(seriesExperimentPods, "pods"), peak(seriesExperimentWeight, "%")
	var last *rollouts.Experiment
	for i := range p.Rows {
		r := &p.Rows[i]
		if r.RunningExperiment != last {
			last, pods.High = r.RunningExperiment, pods.High+float64(r.RunningExperiment.Pods())
		}
		weight.High = max(weight.High, float64(r.RoutedExperiment.Weight()))
	}
	for i := range p.MoveResults {
		r := &p.MoveResults[i].FinalRow
		pods.Low = max(pods.Low, float64(r.RunningExperiment.Pods()))
	}
	out := []judge.Claim{p.NewClaim("experiment-pods", "Peak pods of Experiments",
		"Experiments run the predicted number of pods in addition to the Rollout's", pods, rollouts.RuleExperiment)}
	if p.names().virtualService == "" {
		return out
	}
	return append(out,
		p.NewClaim("experiment-weight", "Peak traffic to Experiments",
			"the pods of Experiments get the predicted share of the traffic", weight, rollouts.RuleExperimentWeights))
}

// hostlessWeight returns the percentage of the traffic that is routed to templates without a Service.
func hostlessWeight(e *rollouts.Experiment) float64 {
	if e == nil || !e.HasNoService {
		return 0
	}
	return float64(e.Weight())
}

// experimentOverload returns the load per pod of an Experiment's busiest template, as a multiple of normal.
func experimentOverload(e *rollouts.Experiment, replicas float64) (worst float64) {
	if e != nil {
		for _, t := range e.Templates {
			worst = max(worst, float64(t.Weight)/100*replicas/float64(max(t.Replicas, 1)))
		}
	}
	return worst
}

// toExperimentStep converts a model Experiment to a step whose templates run the canary's pods.
func toExperimentStep(e *rollouts.Experiment) *v1alpha1.RolloutExperimentStep {
	out := &v1alpha1.RolloutExperimentStep{}
	if e.Seconds > 0 {
		out.Duration = v1alpha1.DurationString(fmt.Sprintf("%ds", e.Seconds))
	}
	for i, t := range e.Templates {
		name := fmt.Sprintf("template%d", i)
		out.Templates = append(out.Templates, v1alpha1.RolloutExperimentTemplate{Name: name, SpecRef: v1alpha1.CanarySpecRef,
			Replicas: int32Of(&t.Replicas), Weight: nilIfZero(t.Weight),
			Metadata: v1alpha1.PodTemplateMetadata{Labels: map[string]string{"reckon.dev/experiment": name}}})
	}
	for i := range e.Analyses {
		out.Analyses = append(out.Analyses, v1alpha1.RolloutExperimentStepAnalysisTemplateRef{Name: fmt.Sprintf("analysis%d", i),
			TemplateName: RolloutName, RequiredForCompletion: e.WaitsForAnalysis})
	}
	return out
}
