package workloadscript

import (
	"time"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// intentOf returns what the script and the manifests ask for. steps names the step of each move.
func intentOf(s scenarioParams, steps []string) outcome.Intent {
	p := s.scriptParams()
	out := p.Script.Intent(steps, s.origin().UserObjects(), p.Manifests)
	if set, ok := s.(*statefulParams); ok {
		out.HasPartition = out.HasPartition || set.Partition > 0
	}
	if deadline, ok := progressDeadline(s); ok {
		out.OutlastsDeadline = p.Script.WaitsLongerThan(deadline, p.QuietPeriod.AsTimeDuration())
	}
	return out
}

// progressDeadline returns the progress deadline of a Deployment. A StatefulSet has none.
func progressDeadline(s scenarioParams) (d time.Duration, ok bool) {
	p, ok := s.(*deploymentParams)
	if !ok {
		return 0, false
	}
	return outcome.ProgressDeadline(p.ProgressDeadlineSeconds), true
}

// shortener returns a scenario's ShortenTimes. Shortening does not preserve the sum of the waits, so it
// keeps the real durations if that sum decides whether an update outlasts its progress deadline.
func shortener[P scenarioParams](defaults func() P) func(P, scenario.ShorteningInput) P {
	mayMissDeadline := func(s P) bool {
		deadline, ok := progressDeadline(s)
		return ok && s.scriptParams().Script.MayMissDeadline(deadline, s.scriptParams().QuietPeriod.AsTimeDuration())
	}
	return func(params P, in scenario.ShorteningInput) P {
		short := workload.Shortener(defaults)(params, in)
		if mayMissDeadline(short) != mayMissDeadline(params) {
			return params
		}
		return short
	}
}
