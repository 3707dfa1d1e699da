package rollouts

// restart evicts pods older than spec.restartAt and reports whether it did. It evicts up to
// maxUnavailable pods at a time, and at least one. The real controller picks pods by name, so the
// model supports only a Rollout with one version whose old pods are all available.
// rollout/restart.go:88 (v1.8.2)
func (p *reconciler) restart() bool {
	w := &p.m.world
	if w.PodsAwaitingRestart == 0 {
		return false
	}
	rs := find(w.ReplicaSets, w.TemplateVersion)
	_, unavailable := p.m.spec.surgeAndUnavailable()
	n := min(w.PodsAwaitingRestart, rs.Available-max(p.m.spec.Replicas, rs.SpecReplicas)+max(unavailable, 1))
	if n > 0 {
		w.PodsAwaitingRestart, rs.Available, p.rule = w.PodsAwaitingRestart-n, rs.Available-n, RuleRestart
	}
	return n > 0
}
