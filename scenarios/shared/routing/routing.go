// Package routing measures a workload's traffic from a recording, without a model of its controller.
//
// It replays the recorded routes, Services, EndpointSlices and pods in resourceVersion order. After
// each write it follows the route weights to the ready endpoints, and computes the load per pod, the
// traffic that has no ready endpoint, and the missing pods. It uses no clock, cluster or network.
package routing

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/scenarios/shared/timescale"
)

// Options selects what to measure.
type Options struct {
	Workload recording.Workload
	Window   series.Window
	// Guards lists the guards on production traffic.
	Guards []GuardAlias
	// Limits holds the user's limits by guard ID. An ID such as "overload/SERVICE" adds a guard.
	Limits map[string]float64
	// Services lists the Services that such an ID may name, in addition to those in the user's manifests.
	Services []string
	// EntryService optionally names the Service that clients use if no recorded route points to the workload.
	EntryService string
	// Demand specifies which changes of spec.replicas are changes of the traffic. If it is nil, all are.
	Demand Demand
	// Router is the row of the Rollout's router, which the recorded routes may only stand in for. If it
	// is zero, each route has the row of its own kind.
	Router routers.Router
	// HasSidecar is set if the run records what istiod delivers to a sidecar. It enables GuardNoHealthyUpstream.
	HasSidecar bool
	// RequestSettings holds the proxy's delay, the pods' shutdown, and whether Traefik carries real requests.
	scenario.RequestSettings
	// WarnsOfEarlyStops enables the warning about an EarlyStop. The recorded pods must state their preStop time.
	WarnsOfEarlyStops bool
	// ShortenedDelays lists the scale-down delays that the run shortens.
	ShortenedDelays []timescale.Shortened
}

// GuardAlias maps the name that a scenario gives a guard to the ID of the metric that it measures.
type GuardAlias struct{ Name, Metric string }

// decodeObject implements series.Replay.Decode.
func (o Options) decodeObject(obj *recording.Object, v *series.ObjectView) (any, error) {
	return decode(o.Workload, obj, v)
}

// AddGuards adds the guards of o, their series and the report on each Service to p. A guard that p
// already has keeps its predicted value.
func AddGuards(p *judge.Prediction, o Options) {
	replay := &series.Replay{
		Resources: append(Resources(o.Workload), recording.ResourceScaledObjects),
		Decode:    o.decodeObject,
		Run:       o.run,
	}
	defs := []series.Definition{{Name: seriesEntry, Description: "how production traffic reaches the pods", Replay: replay}}
	if o.Demand != nil {
		defs = append(defs, series.Definition{Name: SeriesDemand, Unit: "pods", Description: "pods that the traffic needs", Replay: replay})
	}
	add := func(g judge.Guard, m metric) {
		defs = append(defs, series.Definition{Name: g.Series, Unit: m.unit, Description: m.doc, Replay: replay})
		i := slices.IndexFunc(p.Guards, func(existing judge.Guard) bool { return existing.ID == g.ID })
		if i < 0 {
			i, p.Guards = len(p.Guards), append(p.Guards, g)
		}
		p.Guards[i].SkipReason = skipReason
	}
	for _, g := range o.Guards {
		add(NewGuard(g, o.Limits, o.Window), metrics[g.Metric])
	}
	for _, id := range slices.Sorted(maps.Keys(o.Limits)) {
		if metricID, target, ok := splitServiceGuard(id); ok {
			add(newServiceGuard(metricID, target, o), metrics[metricID])
		}
	}
	p.SeriesDefinitions = append(defs, p.SeriesDefinitions...) // first, so that other series can derive from them
	p.Services, p.MeasureRouting, p.RoutingWindow = o.Services, o.summarize, o.Window
	if _, requested := o.Limits[GuardNoHealthyUpstream]; requested || o.HasSidecar {
		addSidecarGuard(p, o, *replay)
	}
}

func skipReason(set *series.Set) string {
	if s, err := set.Get(seriesEntry); err == nil && len(s.Points) > 0 {
		return ""
	}
	return "the recording does not contain the workload and its pods or ReplicaSets"
}

// ServiceGuardDescriptions returns the guards on a single Service, for scenario.Definition.Guards.
func ServiceGuardDescriptions() map[string]string {
	const how = " of one Service, or of SERVICE/SUBSET; an unrouted Service is measured as if it received all traffic"
	return map[string]string{
		GuardOverload + scenario.PerServiceSuffix:          "load per ready endpoint" + how,
		GuardNoReadyPodTraffic + scenario.PerServiceSuffix: "percentage of traffic that finds no ready endpoint" + how,
	}
}

// splitServiceGuard splits an ID such as "overload/shop" or "overload/shop/canary" after the metric.
func splitServiceGuard(id string) (metricID, target string, ok bool) {
	metricID, target, ok = strings.Cut(id, "/")
	return metricID, target, ok && (metricID == GuardOverload || metricID == GuardNoReadyPodTraffic)
}

// CheckServiceGuards returns an error if a limit names a Service that is not in services.
func CheckServiceGuards(limits map[string]float64, services []string) error {
	for _, id := range slices.Sorted(maps.Keys(limits)) {
		_, target, ok := splitServiceGuard(id)
		switch name, _, _ := strings.Cut(target, "/"); {
		case !ok || slices.Contains(services, name):
		case len(services) == 0:
			return fmt.Errorf("guard %s: the workload has no Service; remove the guard, or add the Service to the manifests", id)
		default:
			return fmt.Errorf("guard %s: unknown Service %q%s; expected one of %s", id, name,
				suggest.DidYouMean(name, services), strings.Join(services, ", "))
		}
	}
	return nil
}

func newServiceGuard(metricID, target string, o Options) judge.Guard {
	g := NewGuard(GuardAlias{Name: metricID + "/" + target, Metric: metricID}, o.Limits, o.Window)
	g.Title += " (" + target + ")"
	g.Sentence, g.Basis = ServiceGuardDescriptions()[metricID+scenario.PerServiceSuffix], nil
	g.Impact = func(p judge.Peak) judge.Impact {
		if metricID == GuardOverload {
			return judge.Impact{Verb: judge.VerbRaise, Object: fmt.Sprintf("the load per pod of Service %s to %gx normal", target, tenths(p.Value))}
		}
		return judge.Impact{Verb: judge.VerbLeave, Object: "Service " + target + " without a ready endpoint"}
	}
	return g
}
