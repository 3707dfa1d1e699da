package workloadscript

import (
	"cmp"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/trafficcheck"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/requests"
)

// checkRequests rejects a run whose requests could not reach the workload.
func checkRequests(s scenarioParams) error {
	settings := s.RequestSettings()
	replicas, _ := s.size()
	if err := cmp.Or(settings.Check(), requests.CheckReplicas(settings, replicas)); err != nil {
		return err
	}
	if set := s.origin().UserObjects(); set != nil && settings.UsesTraefik {
		if _, err := set.ProxyRoute(); err != nil {
			return scenario.NewFieldError(scenario.RequestsParam, "%v", err)
		}
	}
	return nil
}

// addRequestGuards adds the guards on real requests. all is the whole script, and serving the part of it in
// which the workload exists.
func (b guardBuilder) addRequestGuards(out *judge.Prediction, all, serving series.Window) {
	script := b.scriptParams().Script
	if p, ok := b.scenarioParams.(*deploymentParams); ok && p.SendsRequests(b.in.Capabilities) && !p.UserObjects().RunsRealImages() {
		periods := []trafficcheck.Period{requests.BaselinePeriod(), {Name: "script", Window: all}}
		requests.Add(out, requests.Options{Window: all, Limits: b.in.Guards,
			Measure: trafficcheck.Measure{Title: "requests", Client: driver.HTTPClient, Versions: possibleVersions(script), Periods: periods}})
		return
	}
	requests.Proxied{RequestSettings: b.RequestSettings(), Route: routers.None, Objects: b.origin().UserObjects(),
		Versions: possibleVersions(script), FirstStep: serving.FirstStep, CreatesWorkload: script.CreatesWorkload()}.AddTo(out, b.in.Guards)
}

// hasSampleService reports whether the run creates a Service for a sample workload, so that Traefik can reach it.
func hasSampleService(s scenarioParams) bool {
	return s.RequestSettings().UsesTraefik && s.origin().UserObjects() == nil
}
