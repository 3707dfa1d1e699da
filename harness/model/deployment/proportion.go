package deployment

import (
	"cmp"
	"slices"
)

// scalingEvent reports whether spec.replicas changed since an active ReplicaSet was last scaled.
// sync.go:538 (v1.37.2), :540 (v1.34.2)
func (v *View) scalingEvent() bool {
	return slices.ContainsFunc(v.ReplicaSets, func(r ReplicaSet) bool {
		return r.Replicas > 0 && r.DesiredReplicasAnnotation != NoAnnotation && r.DesiredReplicasAnnotation != v.Spec.Replicas
	})
}

// scale reconciles a Deployment that is paused or whose spec.replicas changed. It creates no
// ReplicaSet. sync.go:307 (v1.37.2)
func (p *reconciler) scale() {
	active, only := 0, NoReplicaSetIndex
	for i := range p.ReplicaSets {
		if p.ReplicaSets[i].Replicas > 0 {
			active, only = active+1, i
		}
	}
	switch {
	case active <= 1:
		p.scaleOnly(only)
	case p.saturated():
		// Upstream's FindActiveOrLatest leaves the old ReplicaSets sorted newest first.
		for i := len(p.ReplicaSets) - 1; i >= 0; i-- {
			if i != p.NewReplicaSetIndex && p.ReplicaSets[i].Replicas > 0 {
				p.write(i, 0, RuleNewReplicaSetSaturated)
			}
		}
	case !p.Spec.UsesRecreateStrategy:
		p.proportional()
	}
}

// scaleOnly scales the only active ReplicaSet to spec.replicas. If none is active, it scales the
// new ReplicaSet, or else the youngest. util/deployment_util.go:356 (v1.37.2), :357 (v1.34.2)
func (p *reconciler) scaleOnly(only int) {
	if only == NoReplicaSetIndex {
		only = p.NewReplicaSetIndex
		if only == NoReplicaSetIndex {
			only = len(p.ReplicaSets) - 1
		}
	}
	if only >= 0 {
		p.write(only, p.Spec.Replicas, RuleScaleOnlyActiveSet)
	}
}

// saturated reports whether the new ReplicaSet is fully scaled and available.
// util/deployment_util.go:848 (v1.37.2), :851 (v1.34.2)
func (v *View) saturated() bool {
	if v.NewReplicaSetIndex == NoReplicaSetIndex {
		return false
	}
	r, n := &v.ReplicaSets[v.NewReplicaSetIndex], v.Spec.Replicas
	return r.Replicas == n && r.DesiredReplicasAnnotation == n && r.Available == n
}

// proportional distributes a size change over the active ReplicaSets, largest first. The largest
// also gets the rounding remainder. A ReplicaSet that keeps its size still gets new annotations.
// sync.go:332 (v1.37.2)
func (p *reconciler) proportional() {
	allowed, total := 0, p.total()
	if p.Spec.Replicas > 0 {
		allowed = p.Spec.MaxTotalReplicas()
	}
	add := allowed - total
	from := len(p.out)
	p.appendActive(add)
	shares := p.out[from:]
	added := 0
	for i := range shares {
		n := p.proportion(shares[i].ReplicaSetIndex, add, added)
		shares[i].ToReplicas += n
		added += n
	}
	if add != 0 {
		shares[0].ToReplicas = max(0, shares[0].ToReplicas+add-added)
	}
	p.dropUnchanged(from)
}

// appendActive appends a write for each ReplicaSet with spec.replicas above 0, largest first. Ties
// go to the newer one when scaling up and to the older one when scaling down.
func (p *reconciler) appendActive(add int) {
	from := len(p.out)
	for i := len(p.ReplicaSets) - 1; i >= 0; i-- {
		if n := p.ReplicaSets[i].Replicas; n > 0 && (add != 0 || i != p.NewReplicaSetIndex) {
			p.out = append(p.out, ScaleWrite{i, n, n, RuleProportionalScaling})
		}
	}
	if add == 0 { // unsorted: old ones youngest first, then the new one
		if p.NewReplicaSetIndex != NoReplicaSetIndex && p.ReplicaSets[p.NewReplicaSetIndex].Replicas > 0 {
			n := p.ReplicaSets[p.NewReplicaSetIndex].Replicas
			p.out = append(p.out, ScaleWrite{p.NewReplicaSetIndex, n, n, RuleProportionalScaling})
		}
		return
	}
	// The controller orders ReplicaSets by size, then by age.
	// pkg/controller/controller_utils.go:1245, :1258 (v1.37.2)
	slices.SortFunc(p.out[from:], func(a, b ScaleWrite) int {
		byAge := cmp.Compare(a.ReplicaSetIndex, b.ReplicaSetIndex)
		if add > 0 {
			byAge = -byAge
		}
		return cmp.Or(cmp.Compare(b.FromReplicas, a.FromReplicas), byAge)
	})
}

// dropUnchanged removes writes that change neither the size nor the annotations. sync.go:407
// (v1.37.2), :412 (v1.34.2)
func (p *reconciler) dropUnchanged(from int) {
	kept := slices.DeleteFunc(p.out[from:], func(s ScaleWrite) bool {
		r := &p.ReplicaSets[s.ReplicaSetIndex]
		return s.FromReplicas == s.ToReplicas && r.DesiredReplicasAnnotation == p.Spec.Replicas &&
			r.MaxReplicasAnnotation == p.Spec.MaxTotalReplicas()
	})
	p.out = p.out[:from+len(kept)]
}

// proportion returns how many pods one ReplicaSet gains or loses in proportional scaling, capped at
// the pods not yet distributed. util/deployment_util.go:479 (v1.37.2), :480 (v1.34.2)
func (v *View) proportion(set, add, added int) int {
	if add == 0 || add == added {
		return 0
	}
	fraction := v.fraction(&v.ReplicaSets[set])
	if add > 0 {
		return min(fraction, add-added)
	}
	return max(fraction, add-added)
}

// fraction returns the size change that keeps a ReplicaSet's ratio to its max-replicas annotation.
// Halves round away from zero. util/deployment_util.go:501 (v1.37.2), :502 (v1.34.2)
func (v *View) fraction(r *ReplicaSet) int {
	if v.Spec.Replicas == 0 {
		return -r.Replicas
	}
	before := r.MaxReplicasAnnotation
	if before <= 0 {
		before = v.StatusReplicas
		if before == 0 {
			return 0
		}
	}
	return (2*r.Replicas*v.Spec.MaxTotalReplicas()+before)/(2*before) - r.Replicas
}
