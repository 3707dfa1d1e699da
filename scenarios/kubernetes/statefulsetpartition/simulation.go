package statefulsetpartition

import (
	"reckon.dev/reckon/harness/model/statefulset"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// simulation is one run of the model. It represents all runs, because the order of deletions does
// not depend on when pods become ready.
type played struct {
	trace statefulset.Trace
	// afterUpdate is the state when the update reaches the partition or gets stuck, afterRollback
	// is the idle state after the rollback, and final is the state at the end.
	staged, held, final state
	// needsManualDelete is true if the stuck pod is still at v2 after the rollback.
	byHand bool
}

// snapshot is the state of an idle StatefulSet and its pods.
type state struct {
	set  statefulset.Set
	pods map[int]statefulset.Pod
}

func at(w *statefulset.World) state { return state{w.Set(), w.Pods()} }

// updated counts the pods at the template's revision.
func (s state) updated() int { return s.count(s.set.Template) }

func (s state) count(revision string) int {
	n := 0
	for _, pod := range s.pods {
		if pod.Revision == revision {
			n++
		}
	}
	return n
}

func (s state) completed() bool { return s.set.Current == s.set.Template }

// A settleFunc runs the model until it is idle.
type settle func(w *statefulset.World, stuck func(ordinal int, revision string) bool)

// settleInOrder makes pods ready in the order of their creation.
func inOrder(w *statefulset.World, stuck func(int, string) bool) { w.Settle(stuck) }

// simulate runs the script's steps on the model.
func (p *Params) play(rules statefulset.Rules, spec statefulset.Spec, settle settle) played {
	w := statefulset.NewWorld(rules, spec, workload.V1)
	stuck := func(ordinal int, revision string) bool { return revision == workload.V2 && ordinal == p.Stuck }
	settle(w, stuck)
	w.ResetTrace()
	w.Deploy(workload.V2)
	settle(w, stuck)
	out := played{staged: at(w)}
	switch {
	case p.Stuck != None:
		w.Deploy(workload.V1)
		settle(w, stuck)
		out.held = at(w)
		out.byHand = out.held.pods[p.Stuck].Revision == workload.V2
		if out.byHand {
			_ = w.Tell(statefulset.Terminating, p.Stuck) // cannot fail: the pod exists
			settle(w, stuck)
		}
	case p.ThenPartition != None:
		w.Change(func(s *statefulset.Spec) { s.Partition = p.ThenPartition })
		settle(w, stuck)
	}
	out.final, out.trace = at(w), w.Trace()
	return out
}

// deletionOrder returns the ordinals of the deleted pods in order, including manual deletions.
func (p played) going() []int {
	var out []int
	for _, row := range p.trace.Rows {
		if row.Event.Kind == statefulset.Terminating {
			out = append(out, row.Event.Ordinal)
		}
	}
	return out
}
