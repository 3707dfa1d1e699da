package rollouts

import (
	"cmp"
	"slices"
	"strconv"
)

// scale sizes the ReplicaSets of a canary Rollout (upstream's reconcileCanaryReplicaSets). It
// handles the stable, new and old ReplicaSets in that order, and stops after the first change.
// rollout/canary.go:433 (v1.8.2)
func (p *reconciler) scale() bool {
	if p.start.Status.Inconclusive { // haltProgress, rollout/context.go:134 (v1.8.2)
		return false
	}
	p.removeDeadlines()
	return p.scaleStable() || p.scaleNew() || p.scaleOthers()
}

// live returns the mutable ReplicaSet that the snapshot rs was copied from.
func (p *reconciler) live(rs *ReplicaSet) *ReplicaSet { return find(p.m.world.ReplicaSets, rs.Version) }

// removeDeadlines cancels the scale-down of ReplicaSets that are in use again.
// rollout/replicaset.go:100 (v1.8.2)
func (p *reconciler) removeDeadlines() {
	v := p.view()
	if v.NewReplicaSet != nil && !p.delaysAbort(v) {
		p.live(v.NewReplicaSet).ScaleDownDeadline = nil
	}
	if v.StableReplicaSet != nil && (v.NewReplicaSet == nil || v.StableReplicaSet.Version != v.NewReplicaSet.Version) {
		p.live(v.StableReplicaSet).ScaleDownDeadline = nil
	}
}

func (p *reconciler) resize(rs *ReplicaSet, size int) bool {
	live := p.live(rs)
	p.annotateDesiredReplicas(live)
	if live.SpecReplicas == size {
		return false
	}
	p.event(EventScalingReplicaSet, rs.Version, " from ", strconv.Itoa(live.SpecReplicas), " to ", strconv.Itoa(size))
	live.SpecReplicas = size
	if size == 0 && !p.delaysAbort(p.view()) {
		live.ScaleDownDeadline = nil
	}
	return true
}

// annotateDesiredReplicas sets the desired-replicas annotation, which accompanies every resize.
// rollout/sync.go:371 (v1.8.2)
func (p *reconciler) annotateDesiredReplicas(live *ReplicaSet) {
	live.DesiredReplicasAnnotation = &p.m.spec.Replicas // an edit replaces the spec, so the value is constant
}

// scaleStable sizes the stable ReplicaSet from the previous reconcile's weights, so that traffic
// moves away before pods are removed. rollout/canary.go:98 (v1.8.2)
func (p *reconciler) scaleStable() bool {
	v := p.view()
	if v.StableReplicaSet == nil || (v.NewReplicaSet != nil && v.NewReplicaSet.Version == v.StableReplicaSet.Version) {
		return false
	}
	_, stable := p.rules.counts(v, v.Status.weights())
	return p.resize(v.StableReplicaSet, stable)
}

// scaleNew sizes the new ReplicaSet and reports whether its size changed (upstream's
// reconcileNewReplicaSet). rollout/replicaset.go:119 (v1.8.2)
func (p *reconciler) scaleNew() bool {
	v := p.view()
	if v.NewReplicaSet == nil && p.rules.ScalesPreviousCanary && v.Spec.BlueGreen == nil && !v.Status.FullyPromoted() {
		v.NewReplicaSet = find(p.start.ReplicaSets, v.Status.CurrentVersion)
	}
	if v.NewReplicaSet == nil {
		return false
	}
	size := p.newSize(v)
	if p.delaysAbort(v) {
		keep, down := p.abortDelay(v)
		if keep {
			return false
		}
		if down {
			size = 0
		}
	}
	return p.resize(v.NewReplicaSet, size)
}

func (p *reconciler) newSize(v View) int {
	if v.Spec.BlueGreen != nil {
		return v.previewSize()
	}
	size, _ := p.rules.counts(v, p.newStatus.weights())
	return size
}

// delaysAbort reports whether an aborted canary keeps its pods for abortScaleDownDelaySeconds
// (upstream's shouldDelayScaleDownOnAbort). rollout/replicaset.go:187 (v1.8.2)
func (p *reconciler) delaysAbort(v View) bool {
	if !p.aborted() || v.StableReplicaSet == nil || v.Spec.basic() {
		return false
	}
	_, never, set := v.Spec.abortDelay()
	return !never && (!v.Spec.DynamicStableScale || set)
}

// abortDelay decides whether to keep an aborted canary or scale it down. The delay starts once the
// stable ReplicaSet is fully available. The controller does not wait for a deadline beyond the
// resync period. rollout/replicaset.go:133 (v1.8.2)
func (p *reconciler) abortDelay(v View) (keep, down bool) {
	rs, now := p.live(v.NewReplicaSet), p.m.world.NowSeconds
	if p.rules.AbortDelaySyncsReplicas && (rs.ScaleDownDeadline == nil || *rs.ScaleDownDeadline > now) {
		p.annotateDesiredReplicas(rs)
	}
	if rs.ScaleDownDeadline != nil {
		return *rs.ScaleDownDeadline > now && *rs.ScaleDownDeadline-now < defaultResync, *rs.ScaleDownDeadline <= now
	}
	full := v.StableReplicaSet.Available == v.Spec.Replicas
	if p.rules.AbortDelayAllowsSurplusPods {
		full = v.StableReplicaSet.Available >= v.Spec.Replicas
	}
	if full {
		seconds, _, _ := v.Spec.abortDelay()
		at := now + seconds
		rs.ScaleDownDeadline = &at
	}
	return true, false
}

// scaleOthers takes old ReplicaSets down, newest first, as far as availability allows.
// rollout/canary.go:168 (v1.8.2)
func (p *reconciler) scaleOthers() bool {
	v := p.view()
	if len(v.OtherReplicaSets) == 0 {
		return false
	}
	others := p.others(v)
	scaled, ok := p.removeUnhealthy(v.OtherReplicaSets)
	if !ok {
		return false
	}
	var cleaned PodsByVersion
	if scaled {
		cleaned = byVersion(p.m.world.ReplicaSets, (*ReplicaSet).size, nil)
	}
	_, unavailable := v.Spec.surgeAndUnavailable()
	spare := p.start.podCounts().Available - (v.Spec.Replicas - unavailable)
	if spare <= 0 {
		return false // upstream reports no scaling, even if it removed unhealthy pods
	}
	for _, rs := range others {
		if spare <= 0 {
			break
		}
		live := p.live(&rs)
		if !v.Spec.basic() && p.referenced(rs.Version) || live.SpecReplicas == 0 {
			continue
		}
		was, size := live.SpecReplicas, max(0, live.SpecReplicas-spare)
		if !v.Spec.basic() {
			size = p.otherSize(v, live)
		}
		if size == was {
			// The controller does not write a ReplicaSet that keeps its size, so its
			// desired-replicas annotation goes stale. rollout/canary.go:235 (v1.8.2)
			continue
		}
		if was != rs.SpecReplicas {
			p.sizesAfterCleanup = cleaned
		}
		p.resize(&rs, size)
		spare -= was - size
		scaled = true
	}
	return scaled
}

// others returns the ReplicaSets that are neither new nor stable but still have pods, newest first.
func (p *reconciler) others(v View) []ReplicaSet {
	out := slices.DeleteFunc(slices.Clone(v.OtherReplicaSets), func(rs ReplicaSet) bool { return rs.SpecReplicas <= 0 })
	slices.SortStableFunc(out, func(a, b ReplicaSet) int { return cmp.Compare(b.Revision, a.Revision) })
	return out
}

// removeUnhealthy scales each old ReplicaSet down to its available pods, and reports whether any
// changed. ok is false if a status still counts pods that were scaled down, which ends the scaling of
// old ReplicaSets in this reconcile. rollout/replicaset.go:250 (v1.8.2)
func (p *reconciler) removeUnhealthy(others []ReplicaSet) (scaled, ok bool) {
	for _, rs := range others { // oldest first
		if rs.SpecReplicas == 0 {
			continue
		}
		if rs.Available > rs.SpecReplicas {
			return scaled, false
		}
		if rs.Available < rs.SpecReplicas && p.resize(&rs, rs.Available) {
			scaled = true
		}
	}
	return scaled, true
}

// otherSize returns the desired size of an old ReplicaSet. It is 0 for a version that was never
// promoted. A former stable version keeps its size during its scale-down delay.
// rollout/replicaset.go:282 (v1.8.2)
func (p *reconciler) otherSize(v View, rs *ReplicaSet) int {
	if !v.Status.FullyPromoted() && rs.ScaleDownDeadline == nil || v.Spec.DynamicStableScale {
		return 0
	}
	return p.delayedSize(rs, rs.SpecReplicas)
}

// referenced reports whether traffic may still reach version (isReplicaSetReferenced).
// rollout/replicaset.go:321 (v1.8.2), :397 (v1.9.2)
func (p *reconciler) referenced(version string) bool {
	s, w := &p.start.Status, &p.m.world
	names := append(make([]string, 0, 6), s.StableVersion, s.CurrentVersion)
	if s.HasWeights {
		names = append(names, s.Weights.CanaryVersion, s.Weights.StableVersion)
	}
	if p.m.spec.Routing == RoutingServices && !p.m.spec.PingPong {
		names = append(names, w.CanaryService.Selector, w.StableService.Selector)
	} else if p.rules.SubsetReferenceKeepsPods {
		names = append(names, w.Subsets.Canary, w.Subsets.Stable)
	}
	return slices.Contains(names, version)
}
