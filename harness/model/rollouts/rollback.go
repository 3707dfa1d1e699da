package rollouts

import "fmt"

// RollbackOptions changes the script of RollbackWindow.
type RollbackOptions struct {
	// OldStillUp re-applies v1 within its scale-down delay, with all its pods up.
	OldStillUp bool
	// AbortAtWeight aborts once, when the weight of v1 first reaches it.
	AbortAtWeight *int
	// PromoteFullBeforeFirst runs promote --full before the first pod of v1 is available.
	PromoteFullBeforeFirst bool
	// PromotePauses promotes indefinite pauses; without it the script ends there.
	PromotePauses bool
	// StableAvailable is how many v2 pods stay available during the rollback; nil means all.
	StableAvailable *int
}

// Titles of the phases of a rollback.
const (
	LegUpgrade  = "upgrade to v2"
	LegOldGone  = "wait for v1 to be gone"
	LegServed   = "wait for v2 to be served"
	LegRollback = "roll back to v1"
	LegRamp     = "pods become ready"
	LegSettle   = "settle"
)

// RollbackWindow simulates a rollback from v2 to v1. It promotes v1, promotes v2, waits for v1 to
// scale to 0, re-applies v1 and readies its pods one by one. The trace starts when v1 is re-applied
// and ends when all delays have expired.
func RollbackWindow(rules Rules, spec Spec, opts RollbackOptions) Play {
	p := Ramped(rules, spec)
	p.Leg(LegUpgrade, Deploy(V2), Do(ActPromoteFull))
	p.fill(V2)
	if rs, _ := p.Machine.ReplicaSet(V2); p.Machine.Status().Stable != V2 {
		p.Begin()
		out := p.Play()
		out.Invalid = fmt.Sprintf("v2 was never promoted: %d of %d pods available, %d wanted (%s)", rs.Available, rs.Size, spec.Replicas, rules.Basis(RulePromoteCount))
		return out
	}
	if opts.OldStillUp {
		p.Leg(LegServed, Move{})
	} else {
		p.outlast(LegOldGone)
	}
	if opts.StableAvailable != nil {
		p.Make(Ready(V2, *opts.StableAvailable))
	}
	p.Begin()
	p.Leg(LegRollback, Deploy(V1))
	if opts.PromoteFullBeforeFirst {
		p.Leg(string(ActPromoteFull), Do(ActPromoteFull))
	}
	p.Leg(LegRamp)
	p.Walk(V1, opts.PromotePauses, opts.AbortAtWeight)
	p.Look()
	if opts.AbortAtWeight != nil {
		p.Leg(fmt.Sprintf("abort at weight %d", *opts.AbortAtWeight), Do(ActAbort))
		p.Walk(V1, opts.PromotePauses, nil)
	}
	p.outlast(LegSettle)
	return p.Play()
}

// elapseAllDelays adds a phase in which all scale-down delays expire.
func (p *Player) outlast(title string) {
	for p.Leg(title); p.Delay(); {
	}
	p.Look()
}
