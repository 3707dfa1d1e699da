package rollouts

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
