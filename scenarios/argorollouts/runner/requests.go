package runner

import (
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/shared/requests"
)

// proxyRoute returns the kind of route that Traefik carries, or an error if it cannot carry the Rollout's.
func (p *RolloutPlan) proxyRoute() (routers.Kind, error) {
	switch {
	case p.hasUserObjects():
		route, err := p.ObjectsToApply().ProxyRoute()
		if err != nil {
			return "", scenario.NewFieldError(scenario.RequestsParam, "%v", err)
		}
		return route.Kind, nil
	case p.RoutesBySubsets():
		return "", scenario.NewFieldError(scenario.RequestsParam,
			"Traefik cannot route by the subsets of Istio; set routing=services, or turn off requests")
	case p.IsBasicCanary():
		return routers.None, nil
	}
	return routers.NGINX, nil
}

// checkRequests rejects a run whose requests could not reach the Rollout.
func (p *RolloutPlan) checkRequests() error {
	if !p.Requests.UsesTraefik {
		return nil
	}
	if p.HasSidecar {
		return scenario.NewFieldError(scenario.RequestsParam, "Traefik cannot carry Istio routes, which withIstiod checks; use a separate run for each")
	}
	if err := requests.CheckReplicas(p.Requests, p.Spec.Replicas); err != nil {
		return err
	}
	_, err := p.proxyRoute()
	return err
}

// addRequests adds the count of failed requests and their guards to out, if the run sends any through Traefik.
func (p *RolloutPlan) addRequests(out *judge.Prediction, limits map[string]float64) {
	if !p.Requests.UsesTraefik {
		return
	}
	route, _ := p.proxyRoute() // checkRequests has reported any error
	run := requests.Proxied{RequestSettings: p.Requests, Route: route, Objects: p.ObjectsToApply(), Versions: p.Versions,
		FirstStep: p.DrillWindow().FirstStep, CreatesWorkload: p.SharedMoves.CreatesWorkload()}
	if run.CreatesWorkload {
		run.FirstStep = StepQuietPeriod
		if len(p.Script) > 1 {
			run.FirstStep = p.Script[1].Title
		}
	}
	if !p.IsBasicCanary() && !p.isBlueGreen() {
		run.Weights = []judge.Line{{Series: SeriesCanaryWeight, Label: "canary weight"}}
	}
	run.AddTo(out, limits)
}

// shortestQuietPeriod returns the time for which the step StepQuietPeriod lasts at least.
func (p *RolloutPlan) shortestQuietPeriod() time.Duration {
	if p.Fast {
		return scenario.FastQuietPeriod
	}
	return p.QuietPeriod
}

// traefikSettings returns the settings of the requests, with the user's value of allowEmptyServices.
func (p *RolloutPlan) traefikSettings() scenario.RequestSettings {
	out := p.Requests
	out.DropsEmptyServices = p.Router().DropsEmptyServices()
	return out
}
