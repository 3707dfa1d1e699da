package statefulset

// UpdateBounds holds the bounds of an update for any order in which pods become ready. It assumes that
// all pods start ready and none fails.
type UpdateBounds struct {
	// MinReady is the minimum number of ready, non-terminating pods.
	MinReady int
	// MaxUnavailable is the number of pods that the update takes down at once.
	MaxUnavailable int
	// DeletedOrdinals lists the ordinals in deletion order, from the highest down to the partition.
	DeletedOrdinals []int
	// CreationsOrdered is true if replacement pods are always created in the same order. It is
	// false if a Parallel StatefulSet has several pods down, because each is recreated as soon as
	// the old pod is gone. An OrderedReady StatefulSet recreates them from the lowest ordinal, and
	// deletes more only when all are ready.
	CreationsOrdered bool
}

// UpdateBoundsFor returns the bounds of an update of all pods at or above the partition.
func (r ReleaseRules) UpdateBoundsFor(spec Spec) UpdateBounds {
	e := UpdateBounds{MinReady: spec.Replicas, CreationsOrdered: true}
	if spec.OnDelete {
		return e
	}
	for i := spec.Replicas - 1; i >= spec.partition(); i-- {
		e.DeletedOrdinals = append(e.DeletedOrdinals, spec.Start+i)
	}
	e.MaxUnavailable = min(r.MaxUnavailableOf(spec), len(e.DeletedOrdinals))
	e.MinReady -= e.MaxUnavailable
	e.CreationsOrdered = spec.ordered() || e.MaxUnavailable <= 1
	return e
}
