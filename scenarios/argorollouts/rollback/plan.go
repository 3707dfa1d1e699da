package rollback

import (
	"fmt"
	"slices"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Plan simulates a rollback without any intervention.
func (p *Params) Plan(on runner.Environment) *runner.RolloutPlan {
	return p.planWithIntervention(on, rollouts.RollbackOptions{})
}

// planWithIntervention simulates a rollback with the intervention in opts, such as an abort. It promotes
// indefinite pauses, as an operator would.
func (p *Params) planWithIntervention(on runner.Environment, opts rollouts.RollbackOptions) *runner.RolloutPlan {
	opts.OldPodsStillRunning, opts.PromotePauses = p.OldReplicaSetState == oldReplicaSetRunning, true
	plan := runner.NewPlan(rollouts.SimulateRollback(on.Rules, p.spec(), opts), p.QuietPeriod)
	plan.PodReadyInterval, plan.Guards = p.PodReadyInterval.AsTimeDuration(), defaultGuards
	plan.Event, plan.Requests = "a rollback", p.RequestSettings()
	if plan.SetUpError != "" {
		plan.ValidationErr = scenario.NewFieldError("steps", "the rollback cannot be set up on Argo Rollouts %s: %s",
			on.Version, plan.SetUpError)
	}
	// Make real pods that start together become ready one by one, like the simulated pods.
	plan.App = driver.TestAppConfig{ReadyStaggerInterval: plan.PodReadyInterval, ReadyStaggerSlots: max(p.Replicas, 1),
		Concurrency:    p.Concurrency,
		WorkPerRequest: p.WorkPerRequest.AsTimeDuration(), TemplateHashLabel: v1alpha1.DefaultRolloutUniqueLabelKey}
	plan.AddClaims = func(out *judge.Prediction) {
		out.Claims = rollbackClaims(plan, on.Capabilities)
		if p.SendsRequests(on.Capabilities) {
			requestPredictor{plan, p.RequestParams}.addTo(out, on.Guards)
		}
	}
	return plan
}

// rollbackClaims predicts the canary weights and ReplicaSet sizes during a rollback, the final state,
// and that the final state does not change.
func rollbackClaims(p *runner.RolloutPlan, on cluster.Capabilities) []judge.Claim {
	return slices.Concat(
		[]judge.Claim{p.CanaryWeightsClaim(), p.ReplicaCountsClaim("canary-sizes", rollouts.V1),
			p.ReplicaCountsClaim("stable-sizes", rollouts.V2)},
		exposureClaims(p, on), []judge.Claim{
			p.PromotionClaim(),
			p.FinalValueClaim("final-weight", "Final canary weight", "the canary weight ends at the predicted value",
				runner.SeriesCanaryWeight,
				rollouts.RuleWeightWhenFullyPromoted),
			p.FinalValueClaim("final-canary", "Final desired pods of v1", "the v1 ReplicaSet ends at the predicted size",
				runner.SizeSeries(rollouts.V1),
				rollouts.RuleDesiredReplicaCounts),
			p.FinalValueClaim("final-stable", "Final desired pods of v2", "the v2 ReplicaSet ends at the predicted size",
				runner.SizeSeries(rollouts.V2),
				rollouts.RuleScaleDownDelay),
			p.FinalValueClaim("final-promoted", "Promoted at the end",
				"v1 ends up promoted or not, as predicted", runner.SeriesPromoted, rollouts.RuleShouldFullPromote),
			p.UnchangedClaim("quiet", "Steady state", "the Rollout does not change after the last move", p.ProgressSeries()...),
		})
}

// exposureClaims predicts the highest canary weight that is set before all canary pods are available.
// If they are available throughout, it predicts that instead.
func exposureClaims(p *runner.RolloutPlan, on cluster.Capabilities) []judge.Claim {
	replicas := p.Spec.Replicas
	if replicas == 0 { // no pod can be overloaded
		return nil
	}
	if p.InitialRow.AvailableByVersion.Of(rollouts.V1) >= replicas &&
		!slices.ContainsFunc(p.Rows, func(r rollouts.Row) bool { return r.AvailableByVersion.Of(rollouts.V1) < replicas }) {
		whole := judge.AlwaysHoldsCheck{Cond: runner.NewCondition(runner.AvailableSeries(rollouts.V1), judge.GreaterEqual, replicas),
			Window: p.DrillWindow()}
		return []judge.Claim{p.NewClaim("exposure", "Available canary pods",
			fmt.Sprintf("the canary never has fewer than %d available pods", replicas), whole, rollouts.RuleRollbackToActive)}
	}
	check, rules := p.MaxCanaryWeightCheck(rollouts.V1),
		[]rollouts.Rule{rollouts.RuleWeightWithoutCanaryPods, rollouts.RuleWeightOfPreviousStep,
			rollouts.RuleWaitForStablePods, rollouts.RuleSubsetGuard}
	if !on.Has(cluster.CapabilityScriptedReadiness) { // real pods may become available two at a time
		check.AtFirstMax = nil
	}
	out := []judge.Claim{p.NewClaim("exposure", "Peak weight before ready",
		fmt.Sprintf("the canary weight peaks at the predicted value while fewer than %d canary pods are available", replicas),
		check, rules...)}
	if check.AtFirstMax == nil {
		return out
	}
	_, _, size := p.MaxWeightBelowAvailablePods(rollouts.V1, replicas)
	check.AtFirstMax = &judge.ValueAtFirstMax{SeriesName: runner.SizeSeries(rollouts.V1), ExpectedValue: float64(size), Unit: "desired"}
	return append(out, p.NewClaim("exposure-size", "Desired pods at the peak weight",
		"the canary ReplicaSet has the predicted size when the canary weight first peaks", check, rules...))
}
