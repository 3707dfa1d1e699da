package bluegreen

import (
	"cmp"
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

var variantEvents = map[string]string{
	variantUpdate:             "a blue-green update",
	variantAbort:              "an aborted blue-green update",
	variantRetry:              "an aborted and retried blue-green update",
	variantSuperseded:         "a second update during a blue-green preview",
	variantSupersededApproved: "a second update after a blue-green approval",
	variantRollback:           "a blue-green rollback",
	variantRollbackEarly:      "a blue-green rollback within the scale-down delay",
	variantRollForwardAgain:   "a redeployment after a blue-green rollback",
	variantScaled:             "a scale-up during a blue-green update",
}

// Plan simulates the blue-green update, with the event that the course parameter selects.
func (p *Params) Plan(on runner.Environment) *runner.RolloutPlan {
	var setUp, drill runner.MoveList
	gone := runner.MoveList{rollouts.AdvanceClock(p.ScaleDownDelay)}
	switch p.Variant {
	case variantUpdate:
		drill = slices.Concat(p.updateMoves(rollouts.V2), gone)
	case variantAbort:
		drill = append(p.previewMoves(rollouts.V2), rollouts.MoveOfKind(rollouts.MoveAbort))
		if p.AbortScaleDownDelay > 0 {
			drill = append(drill, rollouts.AdvanceClock(p.AbortScaleDownDelay))
		}
	case variantRetry:
		drill = append(p.previewMoves(rollouts.V2), rollouts.MoveOfKind(rollouts.MoveAbort), rollouts.MoveOfKind(rollouts.MoveRetry))
		drill = slices.Concat(drill, p.promotionMoves(rollouts.V2), gone)
	case variantSuperseded, variantSupersededApproved:
		drill = p.previewMoves(rollouts.V2)
		if p.Variant == variantSupersededApproved {
			drill = append(drill, rollouts.MoveOfKind(rollouts.MovePromote))
		}
		drill = slices.Concat(drill, p.updateMoves(rollouts.V3), gone)
	case variantRollback:
		setUp = slices.Concat(p.updateMoves(rollouts.V2), gone, runner.MoveList{rollouts.AllowReadyPods(rollouts.V1, 0)})
		drill = p.updateMoves(rollouts.V1)
		if p.PromoteFull {
			drill = append(drill, rollouts.MoveOfKind(rollouts.MovePromoteFull))
		}
		drill = slices.Concat(drill, gone)
	case variantRollbackEarly:
		setUp = p.updateMoves(rollouts.V2)
		if p.MissingPods > 0 {
			drill = runner.MoveList{rollouts.AllowReadyPods(rollouts.V1, p.Replicas-p.MissingPods)}
		}
		drill = append(drill, rollouts.Deploy(rollouts.V1), rollouts.AllowReadyPods(rollouts.V1, p.Replicas))
		drill = slices.Concat(drill, p.approvalMoves(), gone)
	case variantRollForwardAgain:
		setUp = slices.Concat(p.updateMoves(rollouts.V2), runner.MoveList{rollouts.Deploy(rollouts.V1)})
		drill = slices.Concat(runner.MoveList{rollouts.Deploy(rollouts.V2)}, p.approvalMoves(), gone)
	case variantScaled:
		more := p.Replicas + 2
		drill = append(p.previewMoves(rollouts.V2), rollouts.Scale(more), rollouts.AllowReadyPods(rollouts.V1, more))
		drill = slices.Concat(drill, p.approvalMoves(), runner.ReadyOneByOne(rollouts.V2, p.previewPods(), more), gone)
	}
	plan := runner.PlanFromMoves(on, variantEvents[p.Variant], p.spec(), p.QuietPeriod, setUp, drill)
	// In these variants the old ReplicaSet must not be scaled down before the last action. Allow two
	// seconds for each action.
	if minDelay := 2 * len(drill); p.ScaleDownDelay < minDelay &&
		slices.Contains([]string{variantSuperseded, variantSupersededApproved, variantRollbackEarly, variantRollForwardAgain}, p.Variant) {
		plan.ValidationErr = scenario.NewFieldError("scaleDownDelaySeconds",
			"a scale-down delay of %d s could expire before the scenario variant %q finishes; use at least %d",
			p.ScaleDownDelay, p.Variant, minDelay)
	}
	return plan
}

// previewPods returns the number of pods that a version has before it is approved.
func (p *Params) previewPods() int { return cmp.Or(p.PreviewReplicaCount, p.Replicas) }

// previewMoves returns moves that deploy version and make its preview pods ready.
func (p *Params) previewMoves(version string) runner.MoveList {
	return append(runner.MoveList{rollouts.Deploy(version)}, runner.ReadyOneByOne(version, 0, p.previewPods())...)
}

// approvalMoves returns the moves that end the pause before a promotion.
func (p *Params) approvalMoves() runner.MoveList {
	switch {
	case p.ApprovalMode == approvalManual:
		return runner.MoveList{rollouts.MoveOfKind(rollouts.MovePromote)}
	case p.ApprovalMode == approvalTimed && p.PromoteEarly:
		return runner.MoveList{rollouts.MoveOfKind(rollouts.MovePromote), rollouts.AdvanceClock(p.AutoPromotionSeconds)}
	case p.ApprovalMode == approvalTimed:
		return runner.MoveList{rollouts.AdvanceClock(p.AutoPromotionSeconds)}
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
