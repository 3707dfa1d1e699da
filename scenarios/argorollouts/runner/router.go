package runner

import (
	"cmp"
	"fmt"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// Router returns the row of the router that carries the Rollout's traffic.
func (p *RolloutPlan) Router() routers.Router {
	return cmp.Or(p.UserRollout, p.paramSource).RouterFor(&p.Spec, p.Requests.UsesTraefik)
}

// traefikSettings returns the settings of the requests, with the user's value of allowEmptyServices.
func (p *RolloutPlan) traefikSettings() scenario.RequestSettings {
	out := p.Requests
	out.DropsEmptyServices = p.Router().DropsEmptyServices()
	return out
}

// routeThroughRouter splits the traffic between the canary and the stable Service as the router does.
func (l *trafficLoad) routeThroughRouter(canary, stable, weight int) {
	backends := [...]routers.Backend{
		{Percent: float64(max(0, 100-weight-l.experiment.Weight())), IsEmpty: l.isEmpty(stable)},
		{Percent: float64(weight), IsEmpty: l.isEmpty(canary), IsCanary: true},
	}
	l.hasEmptyService = l.replicas > 0 && (backends[0].IsEmpty || backends[1].IsEmpty)
	if l.hasEmptyService && l.router != nil {
		if i := l.router.Outage(backends[:]); i < 0 {
			l.router.Distribute(backends[:])
		} else if l.isIdle && backends[i].Percent < 100 {
			l.outage = routing.OutageCause(l.router, backends[i].IsCanary)
		}
	}
	l.weight = backends[1].Percent
	l.assign(stable, int(backends[0].Percent))
	l.assign(canary, int(backends[1].Percent))
}

// isEmpty reports whether a Service that selects a version has no available pod. -1 selects all versions.
func (l *trafficLoad) isEmpty(version int) bool {
	if version < 0 {
		return l.totalAvailable() == 0
	}
	return l.available[version] == 0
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
