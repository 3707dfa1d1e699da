package rollouts

// restart evicts pods older than spec.restartAt and reports whether it did. It evicts up to
// maxUnavailable pods at a time, and at least one. The real controller picks pods by name, so the
// model supports only a Rollout with one version whose old pods are all available.
// rollout/restart.go:88 (v1.8.2)
func (p *reconciler) restart() bool {
	w := &p.m.world
	if w.Stale == 0 {
		return false
	}
	rs := find(w.Sets, w.Template)
	_, unavailable := p.m.spec.surgeAndUnavailable()
	n := min(w.Stale, rs.Available-max(p.m.spec.Replicas, rs.Size)+max(unavailable, 1))
	if n > 0 {
		w.Stale, rs.Available, p.rule = w.Stale-n, rs.Available-n, RuleRestart
	}
	return n > 0
}
