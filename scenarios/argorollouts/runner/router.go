package runner

import (
	"cmp"
	"fmt"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// Router returns the row of the router that carries the Rollout's traffic.
func (p *RolloutPlan) Router() routers.Router {
	return cmp.Or(p.UserRollout, p.paramSource).RouterFor(&p.Spec, p.Requests.UsesTraefik)
}

// isIdleAfter reports whether the controller has nothing to do after row i until pods become ready,
// time passes or the user acts. Row -1 is the initial one.
func (p *RolloutPlan) isIdleAfter(i int) bool {
	for i++; i < len(p.Rows); i++ {
		if p.Rows[i].Trigger != rollouts.TriggerOwnWrite {
			return true
		}
		if i == 0 || !hasSameLoad(&p.Rows[i-1], &p.Rows[i]) {
			return false
		}
	}
	return true
}

// routerWarnings returns a warning if the result may depend on an assumed setting of the router.
func (p *RolloutPlan) routerWarnings() []string {
	router := p.Router()
	if !router.IsAssumed {
		return nil
	}
	matters := p.Gap != nil
	p.forEachLoad(func(l *trafficLoad, _ bool) { matters = matters || l.hasEmptyService && l.isIdle })
	if !matters {
		return nil
	}
	return []string{fmt.Sprintf("%s. Without that option, Traefik drops the route and all traffic is lost for as long as the stable or the canary "+
		"Service has no ready pod. State yours with --set %s=true|false, or with the annotation %s",
		router.SettingNote, rolloutspec.AllowEmptyServicesParam, manifest.AllowEmptyServicesAnnotation)}
}
