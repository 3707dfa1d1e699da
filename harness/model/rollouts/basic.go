package rollouts

import (
	"cmp"
	"math"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/model/intorpercent"
)

// basic reports whether the canary has no traffic routing, so that pod counts set the weights.
func (s *Spec) basic() bool { return s.Routing == RoutingNone }

// surgeAndUnavailable returns maxSurge (rounded up) and maxUnavailable (rounded down) in pods. Both
// default to 25 %. If both are 0, one pod may be unavailable. utils/replicaset/replicaset.go:407
// (v1.8.2)
func (s *Spec) surgeAndUnavailable() (surge, unavailable int) {
	limit := func(pods, percent *int) intorpercent.IntOrPercent {
		return intorpercent.IntOrPercent{Value: ptr.Deref(cmp.Or(pods, percent), 25), Percent: pods == nil}
	}
	surge, unavailable = intorpercent.ResolveRollingUpdate(limit(s.MaxSurge, s.MaxSurgePercent),
		limit(s.MaxUnavailable, s.MaxUnavailablePercent), s.Replicas)
	return surge, min(unavailable, s.Replicas)
}

// MaxUnavailablePods returns maxUnavailable in pods.
func (s *Spec) MaxUnavailablePods() int {
	_, unavailable := s.surgeAndUnavailable()
	return unavailable
}

// BasicCanaryReplicaCounts returns the canary and stable ReplicaSet sizes for one reconcile without traffic
// routing. The sizes move towards the closest match for the weight, within maxSurge and
// maxUnavailable. utils/replicaset/canary.go:94 (v1.8.2)
func (r ReleaseRules) BasicCanaryReplicaCounts(v View) (canary, stable int) {
	b := basicCounts{v: v}
	b.surge, b.unavailable = v.Spec.surgeAndUnavailable()
	_, weight := r.replicasOrWeight(v)
	b.desiredCanary, b.desiredStable = ReplicaCountsNearestWeight(v.Spec.Replicas, weight, v.Spec.maxWeight(), b.surge)
	if !b.hasStable() {
		b.desiredCanary, b.desiredStable = v.Spec.Replicas, 0
	}
	b.scaleUp()
	if sizeOf(v.OtherReplicaSets...) > 0 {
		return b.canary, b.stable // older ReplicaSets scale down first
	}
	b.scaleDown()
	return b.canary, b.stable
}

type basicCounts struct {
	v                            View
	surge, unavailable           int
	desiredCanary, desiredStable int
	canary, stable               int
}

func (b *basicCounts) hasStable() bool {
	return b.v.StableReplicaSet != nil && (b.v.NewReplicaSet == nil || b.v.NewReplicaSet.Version != b.v.StableReplicaSet.Version)
}

// scaleUp gives the pods that maxSurge allows to the stable ReplicaSet first, then to the canary.
func (b *basicCounts) scaleUp() {
	spare := b.v.Spec.Replicas + b.surge - sizeOf(b.v.OtherReplicaSets...)
	if b.v.NewReplicaSet != nil {
		b.canary = b.v.NewReplicaSet.SpecReplicas
		spare -= b.canary
	}
	if b.hasStable() {
		b.stable = b.v.StableReplicaSet.SpecReplicas
		spare -= b.stable
		if more := min(spare, b.desiredStable-b.stable); more > 0 {
			b.stable += more
			spare -= more
		}
	}
	if more := min(spare, b.desiredCanary-b.canary); b.v.NewReplicaSet != nil && more > 0 {
		b.canary += more
	}
}

// scaleDown shrinks one ReplicaSet as far as maxUnavailable allows. Pods of the growing ReplicaSet
// count only if they are available.
func (b *basicCounts) scaleDown() {
	minimum := b.v.Spec.Replicas - b.unavailable
	growing := b.v.NewReplicaSet == nil || b.desiredCanary >= b.v.NewReplicaSet.SpecReplicas
	spare := forScaleDown(b.v.NewReplicaSet, !growing) + forScaleDown(b.v.StableReplicaSet, growing) - minimum
	if spare <= 0 {
		return
	}
	if !growing {
		b.canary = drained(b.v.NewReplicaSet, b.desiredCanary, spare, b.canary)
		b.canary, b.stable = b.within(b.v.NewReplicaSet, b.v.StableReplicaSet, b.canary, b.stable)
	} else if b.hasStable() {
		b.stable = drained(b.v.StableReplicaSet, b.desiredStable, spare, b.stable)
		b.stable, b.canary = b.within(b.v.StableReplicaSet, b.v.NewReplicaSet, b.stable, b.canary)
	}
}

// forScaleDown returns how many of a ReplicaSet's pods count as available when the controller
// decides how far it may scale down (upstream's GetReplicasForScaleDown).
// utils/replicaset/canary.go:432 (v1.8.2)
func forScaleDown(rs *ReplicaSet, ignoreAvailability bool) int {
	switch {
	case rs == nil:
		return 0
	case ignoreAvailability || rs.SpecReplicas < rs.Available:
		return rs.SpecReplicas
	}
	return rs.Available
}

func drained(rs *ReplicaSet, want, spare, now int) int {
	if rs != nil && rs.SpecReplicas > want {
		return max(want, rs.SpecReplicas-spare)
	}
	return now
}

// within adjusts the sizes of the shrinking and the other ReplicaSet so that together they respect
// maxSurge and maxUnavailable (upstream's adjustReplicaWithinLimits).
// utils/replicaset/canary.go:272 (v1.8.2)
func (b *basicCounts) within(drain, other *ReplicaSet, drainCount, otherCount int) (int, int) {
	maximum, minimum := b.v.Spec.Replicas+b.surge, b.v.Spec.Replicas-b.unavailable
	over := max(0, otherCount+drainCount-maximum)
	available := 0
	if drain != nil {
		available += min(drain.Available, drainCount)
	}
	if other != nil {
		otherCount -= over
		available += min(other.Available, otherCount)
		lost := max(0, other.Available-otherCount)
		otherCount += min(lost, max(0, minimum-available))
		drainCount -= max(0, otherCount+drainCount-maximum)
	}
	return drainCount, otherCount
}

// ReplicaCountsNearestWeight returns the canary and stable sizes whose ratio is closest to weight. The total
// is replicas, or one more if surge allows it. A tie goes to the first option, which has the larger
// canary. utils/replicaset/canary.go:188 (v1.8.2)
func ReplicaCountsNearestWeight(replicas, weight, maximum, surge int) (canary, stable int) {
	if replicas == 0 {
		return 0, 0
	}
	type option struct{ canary, total int }
	var options []option
	up, down := ReplicasForWeight(replicas, weight, maximum), replicas*weight/maximum
	zero := weight == maximum || weight == 0 || replicas == 1 && surge == 0
	if up < replicas || zero {
		options = append(options, option{up, replicas})
	}
	if !tied(weight, maximum, replicas) && (down != 0 || zero) {
		options = append(options, option{down, replicas})
	}
	if surge > 0 {
		options = append(options, option{up, replicas + 1})
		if !tied(weight, maximum, replicas+1) && (down != 0 || zero) {
			options = append(options, option{down, replicas + 1})
		}
	}
	if len(options) == 0 {
		return 0, replicas
	}
	best := options[0]
	off := func(o option) float64 {
		return math.Abs(float64(o.canary*maximum)/float64(o.total) - float64(weight))
	}
	for _, o := range options[1:] {
		if off(o) < off(best) {
			best = o
		}
	}
	return best.canary, best.total - best.canary
}

// tied reports whether the canary weight corresponds to exactly half a pod, so that rounding the
// pod count up or down is equally accurate.
func tied(weight, maximum, total int) bool {
	_, rest := math.Modf(float64(total) * (float64(weight) / float64(maximum)))
	return rest == 0.5
}

func sizeOf(sets ...ReplicaSet) int {
	n := 0
	for _, rs := range sets {
		n += rs.SpecReplicas
	}
	return n
}
