package rollouts

import "fmt"

// RollbackOptions varies the rollback from v2 to v1 that SimulateRollback runs.
type RollbackOptions struct {
	// OldStillUp rolls back to v1 during its scale-down delay, while all its pods are still
	// running.
	OldStillUp bool
	// AbortAtWeight, if set, aborts the rollback once, when the canary weight of v1 first reaches
	// this value.
	AbortAtWeight *int
	// PromoteFullBeforeFirst runs promote --full before the first pod of v1 is available.
	PromoteFullBeforeFirst bool
	// PromotePauses promotes the Rollout at each indefinite pause. Otherwise the simulation ends at
	// the first one.
	PromotePauses bool
	// StableAvailable is how many v2 pods stay available during the rollback; nil means all.
	StableAvailable *int
}

// Titles of the phases of a rollback.
const (
	TitleUpgrade  = "upgrade to v2"
	TitleOldGone  = "wait for v1 to be gone"
	TitleServed   = "wait for v2 to be served"
	TitleRollback = "roll back to v1"
	TitleRamp     = "pods become ready"
	TitleSettle   = "settle"
)

// RollbackWindow simulates a rollback from v2 to v1. It promotes v1, promotes v2, waits for v1 to
// scale to 0, re-applies v1 and readies its pods one by one. The trace starts when v1 is re-applied
// and ends when all delays have expired.
func RollbackWindow(rules Rules, spec Spec, opts RollbackOptions) Simulation {
	p := NewDeployedSimulator(rules, spec)
	p.StartPhase(TitleUpgrade, Deploy(V2), Do(ActPromoteFull))
	p.readyAll(V2)
	if rs, _ := p.Machine.ReplicaSet(V2); p.Machine.Status().Stable != V2 {
		p.EndSetUp()
		out := p.Result()
		out.Invalid = fmt.Sprintf("v2 was never promoted: %d of %d pods available, %d wanted (%s)", rs.Available,
			rs.Size, spec.Replicas, rules.Basis(RulePromoteCount))
		return out
	}
	if opts.OldStillUp {
		p.StartPhase(TitleServed, RolloutMove{})
	} else {
		p.elapseAllDelays(TitleOldGone)
	}
	if opts.StableAvailable != nil {
		p.Apply(Ready(V2, *opts.StableAvailable))
	}
	p.EndSetUp()
	p.StartPhase(TitleRollback, Deploy(V1))
	if opts.PromoteFullBeforeFirst {
		p.StartPhase(string(ActPromoteFull), Do(ActPromoteFull))
	}
	p.StartPhase(TitleRamp)
	p.AdvanceSteps(V1, opts.PromotePauses, opts.AbortAtWeight)
	p.EnsurePhaseRecorded()
	if opts.AbortAtWeight != nil {
		p.StartPhase(fmt.Sprintf("abort at weight %d", *opts.AbortAtWeight), Do(ActAbort))
		p.AdvanceSteps(V1, opts.PromotePauses, nil)
	}
	p.elapseAllDelays(TitleSettle)
	return p.Result()
}

// elapseAllDelays adds a phase in which all scale-down delays expire.
func (p *Simulator) elapseAllDelays(title string) {
	for p.StartPhase(title); p.ElapseScaleDownDelay(); {
	}
	p.EnsurePhaseRecorded()
}
