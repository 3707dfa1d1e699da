package bluegreen

import (
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Plan simulates the moves of the selected variant.
func (p *Params) Plan(on runner.Environment) *runner.RolloutPlan {
	var setUp, drill runner.MoveList
	gone := runner.MoveList{rollouts.Elapse(p.ScaleDownDelay)}
	switch p.Variant {
	case VariantUpdate:
		drill = slices.Concat(p.updateMoves(runner.V2), gone)
	case VariantAbort:
		drill = append(p.previewMoves(runner.V2), rollouts.Do(rollouts.ActAbort))
		if p.AbortScaleDownDelay > 0 {
			drill = append(drill, rollouts.Elapse(p.AbortScaleDownDelay))
		}
	case VariantRetry:
		drill = append(p.previewMoves(runner.V2), rollouts.Do(rollouts.ActAbort), rollouts.Do(rollouts.ActRetry))
		drill = slices.Concat(drill, p.promotionMoves(runner.V2), gone)
	case VariantSuperseded, VariantSupersededApproved:
		drill = p.previewMoves(runner.V2)
		if p.Variant == VariantSupersededApproved {
			drill = append(drill, rollouts.Do(rollouts.ActPromote))
		}
		drill = slices.Concat(drill, p.updateMoves(runner.V3), gone)
	case VariantRollback:
		setUp = slices.Concat(p.updateMoves(runner.V2), gone, runner.MoveList{rollouts.Ready(runner.V1, 0)})
		drill = p.updateMoves(runner.V1)
		if p.PromoteFull {
			drill = append(drill, rollouts.Do(rollouts.ActPromoteFull))
		}
		drill = slices.Concat(drill, gone)
	case VariantRollbackEarly:
		setUp = p.updateMoves(runner.V2)
		if p.MissingPods > 0 {
			drill = runner.MoveList{rollouts.Ready(runner.V1, p.Replicas-p.MissingPods)}
		}
		drill = append(drill, rollouts.Deploy(runner.V1), rollouts.Ready(runner.V1, p.Replicas))
		drill = slices.Concat(drill, p.approvalMoves(), gone)
	case VariantForwardAgain:
		setUp = slices.Concat(p.updateMoves(runner.V2), runner.MoveList{rollouts.Deploy(runner.V1)})
		drill = slices.Concat(runner.MoveList{rollouts.Deploy(runner.V2)}, p.approvalMoves(), gone)
	case VariantScaled:
		more := p.Replicas + 2
		drill = append(p.previewMoves(runner.V2), rollouts.Scale(more), rollouts.Ready(runner.V1, more))
		drill = slices.Concat(drill, p.approvalMoves(), runner.ReadyOneByOne(runner.V2, p.previewPods(), more), gone)
	}
	plan := runner.PlanFromMoves(on, p.spec(), p.Quiet, setUp, drill)
	// No guard detects a stuck rollback, because v2 still has all its pods.
	if back := p.Variant == VariantRollback || p.Variant == VariantRollbackEarly; back && plan.Rows[len(plan.Rows)-1].Active != runner.V1 {
		plan.Notes = append(plan.Notes,
			"the rollback is stuck, whatever the guards say: the active Service stays with v2, the version that is fled")
	}
	// These variants need the old ReplicaSet to outlast the moves. Allow two seconds per move.
	if minDelay := 2 * len(drill); p.ScaleDownDelay < minDelay &&
		slices.Contains([]string{VariantSuperseded, VariantSupersededApproved, VariantRollbackEarly, VariantForwardAgain}, p.Variant) {
		plan.ValidationErr = scenario.NewFieldError("scaleDownDelaySeconds",
			"%d may be over before the moves of course %s are, expected at least %d", p.ScaleDownDelay, p.Variant, minDelay)
	}
	return plan
}

// previewPods returns the number of pods that a version has before it is approved.
func (p *Params) previewPods() int {
	if p.PreviewReplicaCount == 0 {
		return p.Replicas
	}
	return p.PreviewReplicaCount
}

// previewMoves returns moves that deploy version and make its preview pods ready.
func (p *Params) previewMoves(version string) runner.MoveList {
	return append(runner.MoveList{rollouts.Deploy(version)}, runner.ReadyOneByOne(version, 0, p.previewPods())...)
}

// approvalMoves returns the moves that end the pause before a promotion.
func (p *Params) approvalMoves() runner.MoveList {
	switch {
	case p.Approval == ApprovalManual:
		return runner.MoveList{rollouts.Do(rollouts.ActPromote)}
	case p.Approval == ApprovalTimed && p.PromoteEarly:
		return runner.MoveList{rollouts.Do(rollouts.ActPromote), rollouts.Elapse(p.AutoPromotionSeconds)}
	case p.Approval == ApprovalTimed:
		return runner.MoveList{rollouts.Elapse(p.AutoPromotionSeconds)}
	}
	return nil
}

// promotionMoves returns moves that approve version and make its remaining pods ready.
func (p *Params) promotionMoves(version string) runner.MoveList {
	return slices.Concat(p.approvalMoves(), runner.ReadyOneByOne(version, p.previewPods(), p.Replicas))
}

// updateMoves returns the moves of a complete update to version.
func (p *Params) updateMoves(version string) runner.MoveList {
	return slices.Concat(p.previewMoves(version), p.promotionMoves(version))
}
