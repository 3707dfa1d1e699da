package requests

import (
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/trafficcheck"
	"reckon.dev/reckon/harness/recording/series"
)

// GuardDescriptions maps the ids of the guards on requests to their descriptions.
func GuardDescriptions() map[string]string {
	return map[string]string{
		judge.ErrorsGuard:  "percentage of real requests that fail in any one second",
		judge.LatencyGuard: "p99 latency of real requests in any one second, in milliseconds from each request's scheduled send time",
	}
}

// Options describes the requests of a run.
type Options struct {
	// Measure names the client and the versions, and the rows of the request table.
	trafficcheck.Measure
	// Window is the part of the run that the guards cover.
	Window series.Window
	// Limits holds the user's limits by guard ID.
	Limits map[string]float64
	// ErrorLimit is the default limit on failed requests, in percent.
	ErrorLimit float64
	// Weights are drawn beside each version's share of the requests.
	Weights []judge.Line
}

// Add adds the series, guards, table and charts about requests to out. The charts come first, because
// they show the impact on users. The caller may complete the two guards until it adds another.
func Add(out *judge.Prediction, o Options) (errors, latency *judge.Guard) {
	out.SeriesDefinitions = append(out.SeriesDefinitions, series.RequestDefinitions(o.Client, o.Versions...)...)
	out.TrafficMeasures = append(out.TrafficMeasures, o.Measure)
	out.Chart.Panels = append(judge.RequestPanels(o.Client, o.Versions, o.Weights...), out.Chart.Panels...)
	errorGuard, latencyGuard := judge.RequestGuards(o.Client, GuardDescriptions(), o.Limits, o.ErrorLimit, o.Window)
	n := len(out.Guards)
	out.Guards = append(out.Guards, errorGuard, latencyGuard)
	return &out.Guards[n], &out.Guards[n+1]
}

// BaselinePeriod returns the row of the request table for StepBaseline.
func BaselinePeriod() trafficcheck.Period {
	return trafficcheck.Period{Name: "before", Window: series.Window{FirstStep: StepBaseline, LastStep: StepBaseline}}
}
