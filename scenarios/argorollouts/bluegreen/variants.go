package bluegreen

import (
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Plan simulates the moves of the selected variant.
func (p *Params) Plan(on runner.Setting) *runner.Plan {
	var setUp, drill runner.List
	gone := runner.List{rollouts.Elapse(p.ScaleDownDelay)}
	switch p.Course {
	case Update:
		drill = slices.Concat(p.update(runner.V2), gone)
	case Abort:
		drill = append(p.previewed(runner.V2), rollouts.Do(rollouts.ActAbort))
		if p.AbortScaleDownDelay > 0 {
			drill = append(drill, rollouts.Elapse(p.AbortScaleDownDelay))
		}
	case Retry:
		drill = append(p.previewed(runner.V2), rollouts.Do(rollouts.ActAbort), rollouts.Do(rollouts.ActRetry))
		drill = slices.Concat(drill, p.approved(runner.V2), gone)
	case Superseded, SupersededApproved:
		drill = p.previewed(runner.V2)
		if p.Course == SupersededApproved {
			drill = append(drill, rollouts.Do(rollouts.ActPromote))
		}
		drill = slices.Concat(drill, p.update(runner.V3), gone)
	case Rollback:
		setUp = slices.Concat(p.update(runner.V2), gone, runner.List{rollouts.Ready(runner.V1, 0)})
		drill = p.update(runner.V1)
		if p.PromoteFull {
			drill = append(drill, rollouts.Do(rollouts.ActPromoteFull))
		}
		drill = slices.Concat(drill, gone)
	case RollbackEarly:
		setUp = p.update(runner.V2)
		if p.MissingPods > 0 {
			drill = runner.List{rollouts.Ready(runner.V1, p.Replicas-p.MissingPods)}
		}
		drill = append(drill, rollouts.Deploy(runner.V1), rollouts.Ready(runner.V1, p.Replicas))
		drill = slices.Concat(drill, p.approval(), gone)
	case ForwardAgain:
		setUp = slices.Concat(p.update(runner.V2), runner.List{rollouts.Deploy(runner.V1)})
		drill = slices.Concat(runner.List{rollouts.Deploy(runner.V2)}, p.approval(), gone)
	case Scaled:
		more := p.Replicas + 2
		drill = append(p.previewed(runner.V2), rollouts.Scale(more), rollouts.Ready(runner.V1, more))
		drill = slices.Concat(drill, p.approval(), runner.OneByOne(runner.V2, p.stage(), more), gone)
	}
	plan := runner.Listed(on, p.spec(), p.Quiet, setUp, drill)
	// No guard detects a stuck rollback, because v2 still has all its pods.
	if back := p.Course == Rollback || p.Course == RollbackEarly; back && plan.Rows[len(plan.Rows)-1].Active != runner.V1 {
		plan.Notes = append(plan.Notes, "the rollback is stuck, whatever the guards say: the active Service stays with v2, the version that is fled")
	}
	// These variants need the old ReplicaSet to outlast the moves. Allow two seconds per move.
	if least := 2 * len(drill); p.ScaleDownDelay < least && slices.Contains([]string{Superseded, SupersededApproved, RollbackEarly, ForwardAgain}, p.Course) {
		plan.Refused = scenario.Refuse("scaleDownDelaySeconds", "%d may be over before the moves of course %s are, expected at least %d", p.ScaleDownDelay, p.Course, least)
	}
	return plan
}

// previewPods returns the number of pods that a version has before it is approved.
func (p *Params) stage() int {
	if p.PreviewReplicaCount == 0 {
		return p.Replicas
	}
	return p.PreviewReplicaCount
}

// previewMoves returns moves that deploy version and make its preview pods ready.
func (p *Params) previewed(version string) runner.List {
	return append(runner.List{rollouts.Deploy(version)}, runner.OneByOne(version, 0, p.stage())...)
}

// approvalMoves returns the moves that end the pause before a promotion.
func (p *Params) approval() runner.List {
	switch {
	case p.Approval == ByHand:
		return runner.List{rollouts.Do(rollouts.ActPromote)}
	case p.Approval == Seconds && p.PromoteEarly:
		return runner.List{rollouts.Do(rollouts.ActPromote), rollouts.Elapse(p.AutoPromotionSeconds)}
	case p.Approval == Seconds:
		return runner.List{rollouts.Elapse(p.AutoPromotionSeconds)}
	}
	return nil
}

// promotionMoves returns moves that approve version and make its remaining pods ready.
func (p *Params) approved(version string) runner.List {
	return slices.Concat(p.approval(), runner.OneByOne(version, p.stage(), p.Replicas))
}

// updateMoves returns the moves of a complete update to version.
func (p *Params) update(version string) runner.List {
	return slices.Concat(p.previewed(version), p.approved(version))
}
