package hpa

import "slices"

// NextSizes returns every new size that one sync can choose, for any mix of measured, unmeasured
// and pending pods up to maxPods.
func (a Autoscaler) NextSizes(maxPods int) []int {
	if a.Current >= a.Bounds.Max { // the size never decreases
		return nil
	}
	var out []int
	for running := 1; running <= maxPods; running++ {
		for _, pending := range []int{0, maxPods - running} {
			for _, next := range a.syncs(running, pending) {
				if next.Current != a.Current && !slices.Contains(out, next.Current) {
					out = append(out, next.Current)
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
	if a.Usage.Each <= a.Usage.Target {
		parts = min(1, running)
	}
	var out []Autoscaler
	for missing := range parts {
		out = append(out, a.Sync(Pods{Measured: running - missing, Missing: missing, Pending: pending}))
	}
	return out
}

// Reaches reports whether one HPA sync can scale to size, given these running and pending pods. It
// also returns the resulting state. If there are several, it returns the one with the highest
// recommendation in its stabilization window.
func (a Autoscaler) Reaches(size, running, pending int) (reached Autoscaler, ok bool) {
	for _, next := range a.syncs(running, pending) {
		if next.Current == size && (!ok || next.highest > reached.highest) {
			reached, ok = next, true
		}
	}
	return reached, ok
}

// MaxPodsFunc returns how many pods a target with the given replicas can have during an update.
type MaxPodsFunc func(replicas int) int

// Envelope describes the sizes that the HPA can choose during an update.
type Envelope struct {
	// Sizes lists the reachable replica counts in ascending order. Only the first is certain to
	// occur.
	Sizes []int
	// Unique is true if each size has at most one successor, so that the order is known.
	Unique bool
}

// IsConstant reports whether the size cannot change.
func (e Envelope) IsConstant() bool { return len(e.Sizes) == 1 }

// MaxSize returns the largest reachable size.
func (e Envelope) MaxSize() int { return e.Sizes[len(e.Sizes)-1] }

// Explore returns all sizes that syncs during an update can reach. Sizes only grow, because the
// stabilization window is longer than any drill.
func (a Autoscaler) Explore(maxPods MaxPodsFunc) Envelope {
	out := Envelope{Sizes: []int{a.Current}, Unique: true}
	for i := 0; i < len(out.Sizes); i++ {
		nexts := a.WithSize(out.Sizes[i]).NextSizes(maxPods(out.Sizes[i]))
		out.Unique = out.Unique && len(nexts) <= 1
		for _, n := range nexts {
			if !slices.Contains(out.Sizes, n) {
				out.Sizes = append(out.Sizes, n)
			}
		}
		slices.Sort(out.Sizes[i+1:])
	}
	return out
}

// WithSize returns the autoscaler's state after it has scaled to size.
func (a Autoscaler) WithSize(size int) Autoscaler {
	a.Current, a.highest = size, max(a.highest, size)
	return a
}

// SizeAfterSurges returns the size after the given number of syncs, if each sync sees the full
// surge running but not yet ready.
func (a Autoscaler) SizeAfterSurges(maxPods MaxPodsFunc, syncs int) int {
	for range syncs {
		a = a.Sync(Pods{Measured: maxPods(a.Current)})
	}
	return a.Current
}
