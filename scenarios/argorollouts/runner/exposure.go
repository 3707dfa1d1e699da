package runner

import (
	"fmt"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
)

// Names of the series that are read from the Rollout's status only.
const (
	seriesStatusWeight     = "noted-weight" // the canary weight in the status
	seriesCanaryIncomplete = "canary-lacks" // 1 while some but not all canary pods are available
)

// PredictMaxCanaryWeights predicts, for each script step, the highest canary weight while only some
// of the canary's pods are available. It also returns the time series that these claims need. Weight
// and pod count both come from the Rollout's status, which one reconcile writes from one view of the
// cluster, so a pod that becomes ready in between cannot skew the result. A claim is inconclusive if
// the controller never observed such a state.
func (p *RolloutPlan) PredictMaxCanaryWeights() ([]judge.Claim, []series.Definition) {
	if p.isBlueGreen() || p.IsBasicCanary() || p.Spec.DynamicStableScale {
		return nil, nil
	}
	var claims []judge.Claim
	phases := p.Phases()
	for i, phase := range phases {
		weight, seen := 0, false
		for _, r := range phase.Rows {
			if n := r.AvailableByVersion.Of(r.CurrentVersion); r.StableVersion != r.CurrentVersion && !r.Abort && 0 < n && n < r.Replicas {
				weight, seen = max(weight, r.StatusWeight), true
			}
		}
		if !seen {
			continue
		}
		in := StepWindow(phase.Title)
		if i == len(phases)-1 {
			in.LastStep = StepQuietPeriod
		}
		claims = append(claims, p.NewClaim(numberedID("exposure", len(claims)+1),
			fmt.Sprintf("Peak weight before ready (%s)", phase.Title),
			fmt.Sprintf("during step %q, the canary weight peaks at the predicted value while some canary pods are not ready", phase.Title),
			judge.ConditionalMaxCheck{SeriesName: seriesStatusWeight, WhileCondition: NewCondition(seriesCanaryIncomplete, judge.Equal, 1),
				ExpectedMax: float64(weight), Window: in}, rollouts.RuleWeightOfPreviousStep,
			rollouts.RuleWeightOfCurrentStep, rollouts.RuleRollbackWindowSkipsSteps))
	}
	if claims == nil {
		return nil, nil
	}
	return claims, []series.Definition{
		DefineStatusWeight(seriesStatusWeight),
		DefineRolloutSeries(seriesCanaryIncomplete,
			"1 while the Rollout's status shows that some, but not all, canary pods are available",
			func(v *series.ObjectView) (series.Value, bool) {
				if v.Spec.Replicas == nil {
					return series.Value{}, false
				}
				canary := v.Status.AvailableReplicas - *v.Spec.Replicas
				return BoolToSeriesValue(v.Status.StableRS != v.Status.CurrentPodHash && 0 < canary && canary < *v.Spec.Replicas), true
			}),
	}
}
