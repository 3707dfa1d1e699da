package deployment

// recreate reconciles the Recreate strategy. It scales old ReplicaSets to 0, and scales up the new
// one once no old pod is left. recreate.go:29 (v1.37.2)
func (p *reconciler) recreate() {
	scaled := false
	for i := range p.ReplicaSets {
		if i != p.NewReplicaSetIndex && p.write(i, 0, RuleRecreateScaleDownOld) {
			scaled = true
		}
	}
	if scaled || p.oldPodsRunning() {
		return
	}
	if p.NewReplicaSetIndex == NoReplicaSetIndex {
		p.create()
		return
	}
	p.write(p.NewReplicaSetIndex, p.Spec.Replicas, RuleRecreateScaleUpNew)
}

// oldPodsRunning reports whether old pods exist. Terminating pods count, although status.replicas
// omits them. Failed and succeeded pods do not. recreate.go:99 (v1.37.2)
func (v *View) oldPodsRunning() bool {
	for i := range v.ReplicaSets {
		if i != v.NewReplicaSetIndex && (v.ReplicaSets[i].StatusReplicas > 0 || v.ReplicaSets[i].ExistingPods > 0) {
			return true
		}
	}
	return false
}
