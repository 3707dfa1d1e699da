package deployment

// recreate reconciles the Recreate strategy. It scales old ReplicaSets to 0, and scales up the new
// one once no old pod is left. recreate.go:29 (v1.37.2)
func (p *reconciler) recreate() {
	scaled := false
	for i := range p.Sets {
		if i != p.New && p.write(i, 0, RuleRecreateDown) {
			scaled = true
		}
	}
	if scaled || p.oldPodsRunning() {
		return
	}
	if p.New == NoSet {
		p.create()
		return
	}
	p.write(p.New, p.Spec.Replicas, RuleRecreateUp)
}

// oldPodsRunning reports whether old pods exist. Terminating pods count, although status.replicas
// omits them. Failed and succeeded pods do not. recreate.go:99 (v1.37.2)
func (v *View) oldPodsRunning() bool {
	for i := range v.Sets {
		if i != v.New && (v.Sets[i].Pods > 0 || v.Sets[i].Running > 0) {
			return true
		}
	}
	return false
}
