package statefulset

import "fmt"

// A Phase summarizes the period between two changes to a StatefulSet's spec or template.
type Phase struct {
	Set Set
	// DeletedOrdinals lists the ordinals that the controller deleted, in order. The first deletion may
	// have been in flight when the set changed.
	DeletedOrdinals []int
	// DeletedBelowPartition lists the deleted ordinals that the partition should protect.
	DeletedBelowPartition []int
	MinReady              int
	// MaxPodsDown is the highest number of pods that were deleted and not yet ready again.
	MaxPodsDown int
	// HasOutsideChanges is true if something besides the update happened: a pod was or became unready,
	// failed or was deleted by another client, or the replica count changed.
	HasOutsideChanges bool
}

// SplitIntoPhases splits a history at each change of the spec or template.
func SplitIntoPhases(history []Event) ([]Phase, error) {
	var out []Phase
	now, down := snapshot{map[int]Pod{}, map[int]int{}}, map[int]bool{}
	for i, e := range history {
		if e.Kind == StatefulSetChanged && e.Set != nil {
			if len(out) == 0 || !sameGoal(out[len(out)-1].Set, *e.Set) {
				out = append(out, begin(*e.Set, now))
				clear(down)
			}
			continue
		}
		if len(out) == 0 {
			return nil, fmt.Errorf("event %d: %s: the StatefulSet does not exist yet", i+1, e)
		}
		phase := &out[len(out)-1]
		phase.observe(e, now, down)
		if err := now.apply(e); err != nil {
			return nil, fmt.Errorf("event %d: %s: %w", i+1, e, err)
		}
		phase.MinReady = min(phase.MinReady, readyPods(now.pods))
	}
	return out, nil
}

func begin(set Set, now snapshot) Phase {
	ready := readyPods(now.pods)
	return Phase{Set: set, MinReady: ready, HasOutsideChanges: ready != set.Spec.Replicas || len(now.pods) != ready}
}

func (p *Phase) observe(e Event, now snapshot, down map[int]bool) {
	pod := now.pods[e.Ordinal]
	switch verb, ok := now.call(e); {
	case ok && verb == Delete:
		p.DeletedOrdinals = append(p.DeletedOrdinals, e.Ordinal)
		if index := e.Ordinal - p.Set.Spec.Start; index >= 0 && index < p.Set.Spec.partition() && !pod.Failed {
			p.DeletedBelowPartition = append(p.DeletedBelowPartition, e.Ordinal)
		}
		down[e.Ordinal] = true
		p.MaxPodsDown = max(p.MaxPodsDown, len(down))
	case e.Kind == PodReady:
		delete(down, e.Ordinal)
	case e.By != "", e.Kind == PodUnready, e.Kind == PodFailed:
		p.HasOutsideChanges = true
	}
}

// Violations lists the rolling update guarantees that the phase breaks: deletion from the highest
// ordinal down, no deletion below the partition, and at most maxUnavailable pods down. Order and
// count are checked only if the phase is undisturbed; use a Checker otherwise.
func (p Phase) Violations(rules ReleaseRules) []string {
	var out []string
	own := p.DeletedOrdinals
	if len(own) > 0 {
		own = own[1:] // the first deletion may have been in flight when the StatefulSet changed
	}
	for _, ordinal := range own {
		for _, below := range p.DeletedBelowPartition {
			if ordinal == below {
				out = append(out, fmt.Sprintf("%d is below the partition and was deleted", ordinal))
			}
		}
	}
	if p.HasOutsideChanges || p.Set.Spec.Bare {
		return out
	}
	for i := 1; i < len(own); i++ {
		if own[i] >= own[i-1] {
			out = append(out, fmt.Sprintf("%d was deleted after %d", own[i], own[i-1]))
		}
	}
	if limit := rules.MaxUnavailableOf(p.Set.Spec); p.MaxPodsDown > limit {
		out = append(out, fmt.Sprintf("%d pods were down, %d may be", p.MaxPodsDown, limit))
	}
	return out
}
