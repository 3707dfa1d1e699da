package rollouts

import "fmt"

// RollbackOptions changes the script of RollbackWindow.
type RollbackOptions struct {
	// OldStillUp re-applies v1 within its scale-down delay, with all its pods up.
	OldStillUp bool
	// AbortAtWeight aborts once, when the weight of v1 first reaches it.
	AbortAtWeight *int
	// PromoteFullBeforeFirst is promote --full before the first pod of v1 is available.
	PromoteFullBeforeFirst bool
	// PromotePauses promotes indefinite pauses; without it the script ends there.
	PromotePauses bool
	// StableAvailable is how many pods of v2 are available from the rollback on, nil all.
	StableAvailable *int
}

// Titles of the legs of a rollback.
const (
	LegUpgrade  = "upgrade to v2"
	LegOldGone  = "wait for v1 to be gone"
	LegServed   = "wait for v2 to be served"
	LegRollback = "roll back to v1"
	LegRamp     = "pods become ready"
	LegSettle   = "settle"
)

// RollbackWindow plays the rollback from v2 to v1: v1 is promoted, v2 is promoted, v1
// goes down to 0, then v1 is applied again and its pods become available one by one.
// The trace starts when v1 is applied again and ends when all delays are over.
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

// outlast is a leg in which all delays run out.
func (p *Player) outlast(title string) {
	for p.Leg(title); p.Delay(); {
	}
	p.Look()
}
