package deployment

// Reconcile returns the writes of one reconcile, in order. deployment_controller.go:574 (v1.37.2),
// :590 (v1.34.2)
//
// A reconcile sees one snapshot of all ReplicaSets, plus its own writes. A write conflict ends it.
func Reconcile(v View) []ScaleWrite { return AppendReconcile(nil, &v) }

// AppendReconcile is like Reconcile, but appends the writes to out.
func AppendReconcile(out []ScaleWrite, v *View) []ScaleWrite {
	p := reconciler{View: v, out: out, first: len(out)}
	switch {
	case v.Spec.Paused, v.scalingEvent():
		p.scale()
	case v.Spec.UsesRecreateStrategy:
		p.recreate()
	default:
		p.rolling()
	}
	return p.out
}

// reconciler holds the state of one reconcile of a Deployment (upstream's syncDeployment).
type reconciler struct {
	*View
	out   []ScaleWrite
	first int // index in out of the first write of this reconcile

	created bool // this reconcile created the new ReplicaSet
	size    int  // initial size of the created ReplicaSet
}

// replicas returns a ReplicaSet's size, including this reconcile's writes.
func (p *reconciler) replicas(set int) int {
	for i := len(p.out) - 1; i >= p.first; i-- {
		if p.out[i].ReplicaSetIndex == set {
			return p.out[i].ToReplicas
		}
	}
	return p.ReplicaSets[set].Replicas
}

// write scales a ReplicaSet if that changes its size.
// sync.go:407 (v1.37.2), :403 (v1.34.2)
func (p *reconciler) write(set, to int, why Rule) bool {
	from := p.replicas(set)
	if from == to {
		return false
	}
	p.out = append(p.out, ScaleWrite{set, from, to, why})
	return true
}

// create records the creation of the new ReplicaSet. Its size may be 0. sync.go:220 (v1.37.2)
func (p *reconciler) create() {
	p.created, p.size = true, p.newSize(0)
	p.out = append(p.out, ScaleWrite{NoReplicaSetIndex, 0, p.size, RuleCreateReplicaSet})
}

// newSetCounts returns the new ReplicaSet's size and available pods.
func (p *reconciler) newSetCounts() (size, available int) {
	if p.NewReplicaSetIndex == NoReplicaSetIndex {
		return p.size, 0 // a create response has no status
	}
	return p.replicas(p.NewReplicaSetIndex), p.ReplicaSets[p.NewReplicaSetIndex].Available
}

// total returns the sum of spec.replicas of all ReplicaSets, including this reconcile's writes.
func (p *reconciler) total() int {
	sum := 0
	if p.created {
		sum = p.size
	}
	for i := range p.ReplicaSets {
		sum += p.replicas(i)
	}
	return sum
}

// newSize returns the size that maxSurge allows for the new ReplicaSet. It counts desired pods, so
// pods awaiting deletion do not limit it. util/deployment_util.go:817 (v1.37.2), :820 (v1.34.2)
func (p *reconciler) newSize(now int) int {
	if p.Spec.UsesRecreateStrategy {
		return p.Spec.Replicas
	}
	room := p.Spec.MaxTotalReplicas() - p.total()
	if room <= 0 {
		return now
	}
	return now + min(room, p.Spec.Replicas-now)
}

// rolling reconciles a rolling update. After creating the new ReplicaSet, it continues with the old
// ones. rolling.go:31 (v1.37.2)
func (p *reconciler) rolling() {
	if p.NewReplicaSetIndex == NoReplicaSetIndex {
		p.create()
	}
	if !p.scaleNew() {
		p.scaleOld()
	}
}

// scaleNew scales the new ReplicaSet towards spec.replicas and reports whether its size changed
// (upstream's reconcileNewReplicaSet). rolling.go:68 (v1.37.2)
func (p *reconciler) scaleNew() bool {
	size, _ := p.newSetCounts()
	if p.NewReplicaSetIndex == NoReplicaSetIndex || size == p.Spec.Replicas {
		return false // a just-created ReplicaSet already has the size from newSize
	}
	if size > p.Spec.Replicas {
		return p.write(p.NewReplicaSetIndex, p.Spec.Replicas, RuleScaleNewReplicaSet)
	}
	return p.write(p.NewReplicaSetIndex, p.newSize(size), RuleScaleNewReplicaSet)
}

// scaleOld scales the old ReplicaSets down as far as maxUnavailable allows (upstream's
// reconcileOldReplicaSets). Unavailable new pods reduce how far the old ReplicaSets may shrink.
// rolling.go:86 (v1.37.2)
func (p *reconciler) scaleOld() {
	size, available := p.newSetCounts()
	total := p.total()
	if total == size {
		return
	}
	maximum := total - p.Spec.MinAvailable() - (size - available)
	if maximum <= 0 || !p.cleanUnhealthy(maximum) {
		return
	}
	p.scaleDown()
}

// cleanUnhealthy removes up to maximum unavailable pods from old ReplicaSets, oldest first. It
// stops at a ReplicaSet with more available than desired pods, where upstream computes a negative
// count and drops the resulting error. Earlier writes remain. rolling.go:155 (v1.37.2)
func (p *reconciler) cleanUnhealthy(maximum int) bool {
	done := 0
	for i := range p.ReplicaSets {
		if done >= maximum {
			break
		}
		size := p.ReplicaSets[i].Replicas
		if i == p.NewReplicaSetIndex || size == 0 || size == p.ReplicaSets[i].Available {
			continue
		}
		n := min(maximum-done, size-p.ReplicaSets[i].Available)
		if n < 0 {
			return false
		}
		p.write(i, size-n, RuleCleanupUnhealthyPods)
		done += n
	}
	return true
}

// scaleDown shrinks old ReplicaSets, oldest first, by the number of available pods above
// MinAvailable. It ignores available pods of ReplicaSets already scaled to 0. rolling.go:193
// (v1.37.2)
func (p *reconciler) scaleDown() {
	_, spare := p.newSetCounts()
	spare -= p.Spec.MinAvailable()
	for i := range p.ReplicaSets {
		if i != p.NewReplicaSetIndex && p.ReplicaSets[i].Replicas > 0 {
			spare += p.ReplicaSets[i].Available
		}
	}
	for i := range p.ReplicaSets {
		if spare <= 0 {
			return
		}
		size := p.replicas(i)
		if i == p.NewReplicaSetIndex || size == 0 {
			continue
		}
		n := min(size, spare)
		p.write(i, size-n, RuleScaleDownOldReplicaSets)
		spare -= n
	}
}
