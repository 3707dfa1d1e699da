package statefulsetpartition

import (
	"reckon.dev/reckon/harness/model/statefulset"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// simulation is the result of simulating the StatefulSet update once. That is enough, because the
// order of pod deletions does not depend on when pods become ready.
type simulation struct {
	trace statefulset.Trace
	// afterUpdate is the state when the update reaches the partition or gets stuck, afterRollback
	// is the idle state after the rollback, and final is the state at the end.
	afterUpdate, afterRollback, final snapshot
	// needsManualDelete is true if the stuck pod is still at v2 after the rollback.
	needsManualDelete bool
}

// snapshot is the state of an idle StatefulSet and its pods.
type snapshot struct {
	set  statefulset.Set
	pods map[int]statefulset.Pod
}

func takeSnapshot(w *statefulset.World) snapshot { return snapshot{w.StatefulSet(), w.Pods()} }

// updated counts the pods at the template's revision.
func (s snapshot) updated() int { return s.count(s.set.Template) }

func (s snapshot) count(revision string) int {
	n := 0
	for _, pod := range s.pods {
		if pod.Revision == revision {
			n++
		}
	}
	return n
}

func (s snapshot) completed() bool { return s.set.Current == s.set.Template }

// A settleFunc runs the model until it is idle.
type settleFunc func(w *statefulset.World, stuck func(ordinal int, revision string) bool)

// settleInOrder makes pods ready in the order of their creation.
func settleInOrder(w *statefulset.World, stuck func(int, string) bool) { w.RunUntilStable(stuck) }

// simulate runs the script's steps on the model.
func (p *Params) simulate(rules statefulset.ReleaseRules, spec statefulset.Spec, settle settleFunc) simulation {
	w := statefulset.NewWorld(rules, spec, workload.V1)
	stuck := func(ordinal int, revision string) bool {
		return revision == workload.V2 && ordinal == p.NeverReadyOrdinal
	}
	settle(w, stuck)
	w.ResetTrace()
	w.Deploy(workload.V2)
	settle(w, stuck)
	out := simulation{afterUpdate: takeSnapshot(w)}
	switch {
	case p.NeverReadyOrdinal != notSet:
		w.Deploy(workload.V1)
		settle(w, stuck)
		out.afterRollback = takeSnapshot(w)
		out.needsManualDelete = out.afterRollback.pods[p.NeverReadyOrdinal].Revision == workload.V2
		if out.needsManualDelete {
			_ = w.ApplyPodEvent(statefulset.PodTerminating, p.NeverReadyOrdinal) // cannot fail: the pod exists
			settle(w, stuck)
		}
	case p.SecondPartition != notSet:
		w.EditSpec(func(s *statefulset.Spec) { s.Partition = p.SecondPartition })
		settle(w, stuck)
	}
	out.final, out.trace = takeSnapshot(w), w.Trace()
	return out
}

// deletionOrder returns the ordinals of the deleted pods in order, including manual deletions.
func (p simulation) deletionOrder() []int {
	var out []int
	for _, row := range p.trace.Rows {
		if row.Event.Kind == statefulset.PodTerminating {
			out = append(out, row.Event.Ordinal)
		}
	}
	return out
}
