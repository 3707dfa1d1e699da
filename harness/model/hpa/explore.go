package hpa

import "slices"

// NextReplicaCounts returns every new size that one sync can choose, for any mix of measured, unmeasured
// and pending pods up to maxPods.
func (a Autoscaler) NextReplicaCounts(maxPods int) []int {
	if a.CurrentReplicas >= a.Bounds.Max { // the size never decreases
		return nil
	}
	var out []int
	for running := 1; running <= maxPods; running++ {
		for _, pending := range []int{0, maxPods - running} {
			for _, next := range a.syncs(running, pending) {
				if next.CurrentReplicas != a.CurrentReplicas && !slices.Contains(out, next.CurrentReplicas) {
					out = append(out, next.CurrentReplicas)
				}
			}
		}
	}
	slices.Sort(out)
	return out
}

// syncs returns the outcome of one sync for each possible number of running pods without metrics.
// Below the target, a missing metric keeps the size, so only the fully measured case matters.
func (a Autoscaler) syncs(running, pending int) []Autoscaler {
	parts := running
	if a.Usage.PerPod <= a.Usage.Target {
		parts = min(1, running)
	}
	var out []Autoscaler
	for missing := range parts {
		out = append(out, a.Sync(PodCounts{WithMetrics: running - missing, WithoutMetrics: missing, Pending: pending}))
	}
	return out
}

// StateAfterScalingTo returns the state after one HPA sync scales to size, given these running and
// pending pods, or false if no sync can. If there are several, it returns the one with the highest
// recommendation in its stabilization window.
func (a Autoscaler) StateAfterScalingTo(size, running, pending int) (reached Autoscaler, ok bool) {
	for _, next := range a.syncs(running, pending) {
		if next.CurrentReplicas == size && (!ok || next.highest > reached.highest) {
			reached, ok = next, true
		}
	}
	return reached, ok
}

// MaxPodsFunc returns the maximum number of pods, surge included, that a workload with the given
// spec.replicas has during an update.
type MaxPodsFunc func(replicas int) int

// ReachableSizes describes the sizes that the HPA can choose during an update.
type ReachableSizes struct {
	// Sizes lists the reachable replica counts in ascending order. Only the first is certain to
	// occur.
	Sizes []int
	// HasUniqueOrder is true if each size has at most one successor, so that the order is known.
	HasUniqueOrder bool
}

// IsConstant reports whether the HPA cannot change the replica count during the update.
func (e ReachableSizes) IsConstant() bool { return len(e.Sizes) == 1 }

// MaxSize returns the largest reachable size.
func (e ReachableSizes) MaxSize() int { return e.Sizes[len(e.Sizes)-1] }

// ExploreReachableSizes returns all sizes that syncs during an update can reach. Sizes only grow, because the
// stabilization window is longer than any drill.
func (a Autoscaler) ExploreReachableSizes(maxPods MaxPodsFunc) ReachableSizes {
	out := ReachableSizes{Sizes: []int{a.CurrentReplicas}, HasUniqueOrder: true}
	for i := 0; i < len(out.Sizes); i++ {
		nexts := a.AfterScalingTo(out.Sizes[i]).NextReplicaCounts(maxPods(out.Sizes[i]))
		out.HasUniqueOrder = out.HasUniqueOrder && len(nexts) <= 1
		for _, n := range nexts {
			if !slices.Contains(out.Sizes, n) {
				out.Sizes = append(out.Sizes, n)
			}
		}
		slices.Sort(out.Sizes[i+1:])
	}
	return out
}

// AfterScalingTo returns the autoscaler's state after it has scaled to size.
func (a Autoscaler) AfterScalingTo(size int) Autoscaler {
	a.CurrentReplicas, a.highest = size, max(a.highest, size)
	return a
}

// ReplicasAfterSurgeSyncs returns the replica count after the given number of HPA syncs during a rolling
// update, if each sync sees all surge pods running but not yet ready.
func (a Autoscaler) ReplicasAfterSurgeSyncs(maxPods MaxPodsFunc, syncs int) int {
	for range syncs {
		a = a.Sync(PodCounts{WithMetrics: maxPods(a.CurrentReplicas)})
	}
	return a.CurrentReplicas
}
