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
	return p.PlanWith(on, rollouts.RollbackOptions{})
}

// PlanWith simulates a rollback with the intervention in opts, such as an abort. It promotes
// indefinite pauses, as an operator would.
func (p *Params) PlanWith(on runner.Environment, opts rollouts.RollbackOptions) *runner.RolloutPlan {
	opts.OldStillUp, opts.PromotePauses = p.OldReplicaSet == OldReplicaSetRunning, true
	plan := runner.NewPlan(rollouts.RollbackWindow(on.Rules, p.spec(), opts), p.Quiet)
	plan.Ramp, plan.Guards = p.Ramp.Std(), defaultGuards
	if plan.Invalid != "" {
		plan.ValidationErr = scenario.NewFieldError("steps", "the set-up cannot end on Argo Rollouts %s: %s", on.Version, plan.Invalid)
	}
	// Make real pods that start together become ready one by one, like the simulated pods.
	plan.App = driver.AppConfig{ReadyEvery: plan.Ramp, ReadySlots: max(p.Replicas, 1), Concurrency: p.Concurrency,
		Work: p.Work.Std(), HashLabel: v1alpha1.DefaultRolloutUniqueLabelKey}
	plan.AddClaims = func(out *judge.Prediction) {
		out.Claims = rollbackClaims(plan, on.Capabilities)
		if p.SendsRequests(on.Capabilities) {
			requestPredictor{plan, p.RequestParams}.addTo(out, on.Guards)
		}
	}
	return plan
}

// rollbackClaims claims the weights, the ReplicaSet sizes, the final state, and that it stays
// unchanged.
func rollbackClaims(p *runner.RolloutPlan, on cluster.Capabilities) []judge.Claim {
	return slices.Concat([]judge.Claim{p.WeightsClaim(), p.SizesClaim("canary-sizes", runner.V1), p.SizesClaim("stable-sizes", runner.V2)},
		exposureClaims(p, on), []judge.Claim{
			p.PromotionClaim(),
			p.FinalValueClaim("final-weight", "the canary weight at the end", runner.SeriesWeight, rollouts.RuleBranchB),
			p.FinalValueClaim("final-canary", "the wanted size of v1 at the end", runner.SizeSeries(runner.V1), rollouts.RuleCounts),
			p.FinalValueClaim("final-stable", "the wanted size of v2 at the end", runner.SizeSeries(runner.V2), rollouts.RuleScaleDown),
			p.FinalValueClaim("final-promoted", "v1 is the stable version at the end (1 = yes)", runner.SeriesPromoted,
				rollouts.RulePromote),
			p.UnchangedClaim("quiet", "nothing moves after the end", p.ProgressSeries()...),
		})
}

// exposureClaims claims the highest weight before all canary pods are available, or that the canary
// is fully available throughout.
func exposureClaims(p *runner.RolloutPlan, on cluster.Capabilities) []judge.Claim {
	replicas := p.Spec.Replicas
	if replicas == 0 { // no pod can be overloaded
		return nil
	}
	if p.Start.Available[runner.V1] >= replicas &&
		!slices.ContainsFunc(p.Rows, func(r rollouts.Row) bool { return r.Available[runner.V1] < replicas }) {
		whole := judge.Always{Cond: runner.NewCondition(runner.AvailableSeries(runner.V1), judge.GreaterEqual, replicas),
			Window: p.DrillWindow()}
		return []judge.Claim{p.NewClaim("exposure", fmt.Sprintf("the canary never has fewer than %d available pods", replicas),
			whole, rollouts.RuleWindowActive)}
	}
	check, rules := p.ExposureCheck(runner.V1),
		[]rollouts.Rule{rollouts.RuleBranchD, rollouts.RuleBranchF1, rollouts.RuleStableGuard, rollouts.RuleSubsetGuard}
	if !on.Has(cluster.ScriptedReadiness) { // real pods may become available two at a time
		check.First = nil
	}
	out := []judge.Claim{p.NewClaim("exposure",
		fmt.Sprintf("the greatest canary weight while fewer than %d canary pods are available", replicas), check, rules...)}
	if check.First == nil {
		return out
	}
	_, _, size := p.MaxWeightWhile(runner.V1, replicas)
	check.First = &judge.FirstAt{Of: runner.SizeSeries(runner.V1), Want: float64(size), Unit: "wanted"}
	return append(out, p.NewClaim("exposure-size", "the size of the canary ReplicaSet when that weight was first reached", check, rules...))
}
