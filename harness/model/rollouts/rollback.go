package rollouts

import "fmt"

// RollbackOptions varies the rollback from v2 to v1 that SimulateRollback runs.
type RollbackOptions struct {
	// OldPodsStillRunning rolls back to v1 during its scale-down delay, while all its pods are still
	// running.
	OldPodsStillRunning bool
	// AbortAtWeight, if set, aborts the rollback once, when the canary weight of v1 first reaches
	// this value.
	AbortAtWeight *int
	// PromoteFullBeforeFirstPod runs promote --full before the first pod of v1 is available.
	PromoteFullBeforeFirstPod bool
	// PromotePauses promotes the Rollout at each indefinite pause. Otherwise the simulation ends at
	// the first one.
	PromotePauses bool
	// AvailableStablePods is how many v2 pods stay available during the rollback; nil means all.
	AvailableStablePods *int
}

// Titles of the phases that SimulateRollback runs. Recordings store them as step names.
const (
	PhaseTitleUpgradeToV2            = "upgrade to v2"
	PhaseTitleWaitForV1ScaleDown     = "wait for v1 to be gone"
	PhaseTitleWaitForV2Traffic       = "wait for v2 to be served"
	PhaseTitleRollBackToV1           = "roll back to v1"
	PhaseTitlePodsBecomeReady        = "pods become ready"
	PhaseTitleWaitForScaleDownDelays = "settle"
)

// SimulateRollback simulates a rollback from v2 to v1. It promotes v1, promotes v2, waits for v1 to
// scale to 0, re-applies v1 and readies its pods one by one. The trace starts when v1 is re-applied
// and ends when all delays have expired.
func SimulateRollback(rules ReleaseRules, spec Spec, opts RollbackOptions) Simulation {
	p := NewDeployedSimulator(rules, spec)
	p.StartPhase(PhaseTitleUpgradeToV2, Deploy(V2), MoveOfKind(MovePromoteFull))
	p.readyAll(V2)
	if rs, _ := p.Machine.ReplicaSet(V2); p.Machine.Status().StableVersion != V2 {
		p.EndSetUp()
		out := p.Result()
		out.SetUpError = fmt.Sprintf("v2 was never promoted: %d of %d pods are available, but spec.replicas is %d (%s)", rs.Available,
			rs.SpecReplicas, spec.Replicas, rules.Basis(RulePromoteNeedsAvailablePods))
		return out
	}
	if opts.OldPodsStillRunning {
		p.StartPhase(PhaseTitleWaitForV2Traffic, RolloutMove{})
	} else {
		p.elapseAllDelays(PhaseTitleWaitForV1ScaleDown)
	}
	if opts.AvailableStablePods != nil {
		p.Apply(AllowReadyPods(V2, *opts.AvailableStablePods))
	}
	p.EndSetUp()
	p.StartPhase(PhaseTitleRollBackToV1, Deploy(V1))
	if opts.PromoteFullBeforeFirstPod {
		p.StartPhase(string(MovePromoteFull), MoveOfKind(MovePromoteFull))
	}
	p.StartPhase(PhaseTitlePodsBecomeReady)
	p.AdvanceSteps(V1, opts.PromotePauses, opts.AbortAtWeight)
	p.RecordPhaseIfEmpty()
	if opts.AbortAtWeight != nil {
		p.StartPhase(fmt.Sprintf("abort at weight %d", *opts.AbortAtWeight), MoveOfKind(MoveAbort))
		p.AdvanceSteps(V1, opts.PromotePauses, nil)
	}
	p.elapseAllDelays(PhaseTitleWaitForScaleDownDelays)
	return p.Result()
}

// elapseAllDelays adds a phase to the simulation that advances the clock until every ReplicaSet's
// scale-down delay has expired.
func (p *Simulator) elapseAllDelays(title string) {
	for p.StartPhase(title); p.ElapseScaleDownDelay(); {
	}
	p.RecordPhaseIfEmpty()
}

// IsInRollbackWindow reports whether going from stable to target is a rollback within rollbackWindow. It
// counts the ReplicaSets created strictly between the two, promoted or not. ReplicaSets created in
// the same second have no order. rollout/sync.go:903 (v1.8.2)
func IsInRollbackWindow(sets []ReplicaSet, target, stable string, revisions int) bool {
	to, from := find(sets, target), find(sets, stable)
	if to == nil || from == nil || to.CreatedAtSeconds >= from.CreatedAtSeconds || revisions <= 0 {
		return false
	}
	between := 0
	for _, rs := range sets {
		if !rs.BelongsToExperiment && to.CreatedAtSeconds < rs.CreatedAtSeconds && rs.CreatedAtSeconds < from.CreatedAtSeconds {
			between++
		}
	}
	return between < revisions
}

func find(sets []ReplicaSet, version string) *ReplicaSet {
	for i := range sets {
		if sets[i].Version == version {
			return &sets[i]
		}
	}
	return nil
}
