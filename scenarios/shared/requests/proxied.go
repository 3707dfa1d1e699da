package requests

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/trafficcheck"
	"reckon.dev/reckon/harness/model/podstop"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Proxied describes a run that may send requests through Traefik to simulated pods.
type Proxied struct {
	scenario.RequestSettings
	// Route is the kind of route that Traefik carries.
	Route routers.Kind
	// Objects holds the user's manifests. It is nil for a sample workload.
	Objects *userobjects.Set
	// Versions lists the versions of the workload.
	Versions []string
	// FirstStep is the step that follows those of StartSteps.
	FirstStep string
	// CreatesWorkload is set if the requests start only after the script's first move.
	CreatesWorkload bool
	Weights         []judge.Line
}

// AddTo is like Add, and also adds the count of failed requests and notes on the assumptions. It does
// nothing if the run sends no requests.
func (p Proxied) AddTo(out *judge.Prediction, limits map[string]float64) {
	if !p.UsesTraefik {
		return
	}
	window := series.Window{FirstStep: p.FirstStep, LastStep: stepCatchUp}
	total := series.Window{FirstStep: StepBaseline, LastStep: stepCatchUp} // it also covers the time between two steps
	periods := []trafficcheck.Period{BaselinePeriod(), {Name: "script", Window: window}, {Name: "total", Window: total, IncludesBounds: true}}
	errors, latency := Add(out, Options{Window: window, Limits: limits, Weights: p.Weights,
		Measure: trafficcheck.Measure{Title: "requests", Client: driver.HTTPClient, Versions: p.Versions, Periods: periods}})
	errors.Basis = []string{"the responses of Traefik to a client that does not retry"}
	host := trafficcheck.SharedHost{Client: driver.HTTPClient, Window: window, WorkPerRequest: p.WorkPerRequest}
	host.DiscountStalls(out.SeriesDefinitions, errors, latency)
	errors.InconclusiveReason, latency.InconclusiveReason = host.ErrorsDoubt(errors.Limit), host.LatencyDoubt(latency.Limit)
	if _, isSet := limits[judge.ErrorsGuard]; !isSet {
		errors.SkipReason = host.LostNodeExemption
	}
	out.CountRequests = func(set *series.Set) *judge.RequestCount {
		count := trafficcheck.CountRequests(set, driver.HTTPClient, total)
		if count != nil {
			count.Stalled = trafficcheck.SharedHost{Client: host.Client, Window: total, WorkPerRequest: host.WorkPerRequest}.StalledFailures(set)
		}
		return count
	}
	out.Notes = append(out.Notes[:len(out.Notes):len(out.Notes)], p.notes()...)
}

func (p Proxied) notes() []string {
	out := []string{fmt.Sprintf("Traefik carries %d real requests per second, and Reckon answers for the pods. It assumes that %s",
		p.RequestsPerSecond, p.describeShutdown())}
	if difference := routers.ThroughTraefik(p.Route).Difference; difference != "" {
		out = append(out, difference)
	}
	if p.CreatesWorkload {
		out = append(out, "requests start after the first move has created the workload, so the count does not cover that move")
	}
	return out
}

func (p Proxied) describeShutdown() string {
	serving, known := podstop.ServingTime(p.Objects.PodAnnotations(), p.StopSettings())
	text := fmt.Sprintf("a deleted pod keeps serving for %g s", serving.Seconds())
	if serving == 0 {
		text = "a deleted pod stops accepting requests at once"
	}
	if p.Shutdown == driver.OnTermExit {
		text += ", and drops those in flight"
	} else {
		text += ", and finishes those in flight"
	}
	if !known {
		return text + ". Its preStop hook does more than sleep; set the parameter preStop to the time that it takes"
	}
	return text + " (parameters preStop and shutdown)"
}

// ManifestPreStop returns for how long the preStop hook in the user's manifests delays SIGTERM.
func ManifestPreStop(objects *userobjects.Set) time.Duration {
	d, _ := podstop.ServingTime(objects.PodAnnotations(), podstop.Settings{Shutdown: podstop.Exit})
	return d
}
