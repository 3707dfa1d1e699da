package runner

import "slices"

// stableOnlyRules returns the rules of the user's routes that lead only to the stable version, unless the
// parameters have removed what makes them fail.
func (p *RolloutPlan) stableOnlyRules() (zeroed, unweighted string) {
	user := p.paramSource
	if user == nil || p.Spec.Replicas == 0 || slices.Contains(user.OverriddenParams, "routing") {
		return "", ""
	}
	if !p.Spec.DynamicStableScale {
		return user.ZeroedRule, ""
	}
	return user.ZeroedRule, user.UnweightedRule
}

// losesStableOnlyRule reports whether such a rule has no backend in a lasting state. stable is the index of the
// version that the stable Service selects, or -1.
func (p *RolloutPlan) losesStableOnlyRule(l *trafficLoad, stable int) bool {
	zeroed, unweighted := p.stableOnlyRules()
	return l.isIdle && (zeroed != "" && l.weight == 100 || unweighted != "" && l.isEmpty(stable))
}

// stableOnlyWarnings names the rules, because neither the prediction nor a run shows all their harm.
func (p *RolloutPlan) stableOnlyWarnings() (out []string) {
	zeroed, unweighted := p.stableOnlyRules()
	if zeroed != "" {
		out = append(out, "at a canary weight of 100, all requests for "+zeroed+" fail, because the Gateway "+
			"API plugin sets "+
			"the weight of its only backend to 0. A run does not measure this; see the rule zero-weight of reckon check")
	}
	if unweighted != "" {
		out = append(out, unweighted+" bypasses the canary's weights, and keeps sending requests to the "+
			"stable pods while "+
			"dynamicStableScale removes them. Its load is not counted; see the rule unweighted-route of reckon check")
	}
	return out
}
