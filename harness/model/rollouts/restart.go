package rollouts

// restart evicts pods that are older than spec.restartAt, as many at a time as maxUnavailable
// allows and one at least, and reports whether it did. The controller takes them by their names:
// the model knows a Rollout of one version only, whose old pods are all available.
// rollout/restart.go:88 (v1.8.2)
func (p *pass) restart() bool {
	w := &p.m.world
	if w.Stale == 0 {
		return false
	}
	rs := find(w.Sets, w.Template)
	_, unavailable := p.m.spec.fences()
	n := min(w.Stale, rs.Available-max(p.m.spec.Replicas, rs.Size)+max(unavailable, 1))
	if n > 0 {
		w.Stale, rs.Available, p.rule = w.Stale-n, rs.Available-n, RuleRestart
	}
	return n > 0
}
