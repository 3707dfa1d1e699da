package deployment

import "slices"

// Undo rolls back to the previous revision, as kubectl rollout undo does.
func (h *RevisionHistory) Undo() error { return h.UndoTo(0) }

// IsRolloutComplete reports whether the desired version is fully available and no other version has pods.
// util/deployment_util.go:741 (v1.37.2), :744 (v1.34.2)
func (t Trace) IsRolloutComplete() bool {
	last := t.FinalRow()
	v := last.Version(t.Spec.TemplateVersion)
	pods := 0
	for _, other := range last.Versions {
		pods += other.Pods
	}
	n := t.Spec.Replicas
	return v.Pods == n && pods == n && last.AvailablePods == n && last.TotalReplicas == n
}

// SizeSequence returns the successive values of a version's spec.replicas, without consecutive repeats.
func (t Trace) SizeSequence(version string) []int {
	out := []int{t.InitialRow.Version(version).Replicas}
	add := func(n int) {
		if out[len(out)-1] != n {
			out = append(out, n)
		}
	}
	for _, r := range t.Rows {
		for _, w := range r.Writes {
			if w.Version == version {
				add(w.ToReplicas)
			}
		}
		add(r.Version(version).Replicas)
	}
	return out
}

// MinAvailable returns the lowest number of available pods in any row, including InitialRow.
func (t Trace) MinAvailable() int {
	return slices.MinFunc(t.all(), func(a, b Row) int { return a.AvailablePods - b.AvailablePods }).AvailablePods
}

// MaxTotalReplicas returns the highest sum of spec.replicas in any row, including InitialRow.
func (t Trace) MaxTotalReplicas() int {
	return slices.MaxFunc(t.all(), func(a, b Row) int { return a.TotalReplicas - b.TotalReplicas }).TotalReplicas
}
