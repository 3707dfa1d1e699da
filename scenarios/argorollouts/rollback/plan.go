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
	if plan.SetUpError != "" {
		plan.ValidationErr = scenario.NewFieldError("steps", "the set-up cannot end on Argo Rollouts %s: %s", on.Version, plan.SetUpError)
	}
	// Make real pods that start together become ready one by one, like the simulated pods.
	plan.App = driver.AppConfig{ReadyStaggerInterval: plan.PodReadyInterval, ReadyStaggerSlots: max(p.Replicas, 1),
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
		[]judge.Claim{p.CanaryWeightsClaim(), p.ReplicaCountsClaim("canary-sizes", runner.V1),
			p.ReplicaCountsClaim("stable-sizes", runner.V2)},
		exposureClaims(p, on), []judge.Claim{
			p.PromotionClaim(),
			p.FinalValueClaim("final-weight", "the canary weight at the end", runner.SeriesCanaryWeight,
				rollouts.RuleWeightWhenFullyPromoted),
			p.FinalValueClaim("final-canary", "the wanted size of v1 at the end", runner.SizeSeries(runner.V1),
				rollouts.RuleDesiredReplicaCounts),
			p.FinalValueClaim("final-stable", "the wanted size of v2 at the end", runner.SizeSeries(runner.V2),
				rollouts.RuleScaleDownDelay),
			p.FinalValueClaim("final-promoted", "v1 is the stable version at the end (1 = yes)", runner.SeriesPromoted,
				rollouts.RuleShouldFullPromote),
			p.UnchangedClaim("quiet", "nothing moves after the end", p.ProgressSeries()...),
		})
}

// exposureClaims predicts the highest canary weight that is set before all canary pods are available.
// If they are available throughout, it predicts that instead.
func exposureClaims(p *runner.RolloutPlan, on cluster.Capabilities) []judge.Claim {
	replicas := p.Spec.Replicas
	if replicas == 0 { // no pod can be overloaded
		return nil
	}
	if p.InitialRow.AvailableByVersion[runner.V1] >= replicas &&
		!slices.ContainsFunc(p.Rows, func(r rollouts.Row) bool { return r.AvailableByVersion[runner.V1] < replicas }) {
		whole := judge.AlwaysHoldsCheck{Cond: runner.NewCondition(runner.AvailableSeries(runner.V1), judge.GreaterEqual, replicas),
			Window: p.DrillWindow()}
		return []judge.Claim{p.NewClaim("exposure", fmt.Sprintf("the canary never has fewer than %d available pods", replicas),
			whole, rollouts.RuleRollbackToActive)}
	}
	check, rules := p.MaxCanaryWeightCheck(runner.V1),
		[]rollouts.Rule{rollouts.RuleWeightWithoutCanaryPods, rollouts.RuleWeightOfPreviousStep,
			rollouts.RuleWaitForStablePods, rollouts.RuleSubsetGuard}
	if !on.Has(cluster.CapabilityScriptedReadiness) { // real pods may become available two at a time
		check.AtFirstMax = nil
	}
	out := []judge.Claim{p.NewClaim("exposure",
		fmt.Sprintf("the greatest canary weight while fewer than %d canary pods are available", replicas), check, rules...)}
	if check.AtFirstMax == nil {
		return out
	}
	_, _, size := p.MaxWeightBelowAvailablePods(runner.V1, replicas)
	check.AtFirstMax = &judge.ValueAtFirstMax{SeriesName: runner.SizeSeries(runner.V1), ExpectedValue: float64(size), Unit: "wanted"}
	return append(out, p.NewClaim("exposure-size", "the size of the canary ReplicaSet when that weight was first reached", check, rules...))
}
