package statefulset

// update deletes old-revision pods from the highest ordinal down to the partition. Later reconciles
// recreate them. stateful_set_control.go:732
func (p *reconciler) update() {
	if !p.rules.MaxUnavailableGateEnabled {
		p.updateOne()
		return
	}
	unavailable, broken := 0, 0
	for _, s := range p.replicas[p.rules.budgetStart(p.set.Spec):] {
		if p.rules.blocksProgress(s.pod) {
			unavailable++
			if p.old(s) {
				broken++
			}
		}
	}
	budget := p.rules.MaxUnavailableOf(p.set.Spec) - unavailable
	twoPhases := p.rules.ReplacesUnavailableFirst && !p.set.Spec.ordered()
	if budget <= 0 && (!twoPhases || broken == 0) {
		p.wait("%d of %d allowed unavailable pods", unavailable, p.rules.MaxUnavailableOf(p.set.Spec))
		return
	}
	if twoPhases {
		p.updateDown(ReasonOutdatedAndUnavailable, len(p.replicas), func(s slot) bool { return p.old(s) && !s.pod.Available })
		p.updateDown(ReasonOutdatedRevision, budget, func(s slot) bool { return p.old(s) && s.pod.Available })
		return
	}
	p.updateDown(ReasonOutdatedRevision, budget, p.old)
}

// updateOne deletes the highest old-revision pod, even an unavailable one, unless a higher pod is
// unavailable. stateful_set_control.go:749
func (p *reconciler) updateOne() {
	for i := len(p.replicas) - 1; i >= p.set.Spec.partition(); i-- {
		s := p.replicas[i]
		if p.old(s) {
			p.delete(s, ReasonOutdatedRevision)
			return
		}
		if p.rules.blocksProgress(s.pod) {
			p.wait("ordinal %d to be available", s.ordinal)
			return
		}
	}
}

// updateDown deletes at most n matching pods for the update, from the highest ordinal down.
// stateful_set_control.go:882, :899, :919
func (p *reconciler) updateDown(why ActionReason, n int, match func(slot) bool) {
	for i := len(p.replicas) - 1; i >= p.set.Spec.partition() && n > 0; i-- {
		if s := p.replicas[i]; match(s) {
			p.delete(s, why)
			n--
		}
	}
}

// old reports whether the update still has to delete the pod.
func (p *reconciler) old(s slot) bool { return s.pod.Revision != p.set.Template && !s.pod.Terminating }

func (p *reconciler) delete(s slot, why ActionReason) {
	p.do(Delete, s, why, p.batch)
	p.updated++
}
