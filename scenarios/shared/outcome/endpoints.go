package outcome

import (
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// findNoEndpoints checks whether all of the workload's production Services end without a ready endpoint. A
// router that sends traffic to the canary may need none of them.
func (t *timeline) findNoEndpoints() finding {
	if why := t.whyEndIsUnknown([]string{recording.ResourcePods, recording.ResourceServices}); why != "" {
		return finding{skipReason: why}
	}
	var empty []string
	var since time.Duration
	source, hasEndpoints := "", false
	for _, service := range t.Intent.Services {
		points := pointsOf(t.set, routing.EndpointsSeries(service))
		for len(points) > 0 && points[len(points)-1].Time > t.in.To {
			points = points[:len(points)-1]
		}
		if len(points) == 0 {
			continue
		}
		last := points[len(points)-1]
		empty, hasEndpoints = append(empty, service), hasEndpoints || last.Value.Num > 0
		if last.Time >= since {
			since, source = last.Time, last.SourceRef
		}
	}
	if len(empty) == 0 {
		return finding{skipReason: "no Service of the user's manifests selected a pod of the workload"}
	}
	w := t.moments[len(t.moments)-1].workload
	out := noEndpointsFinding(empty, !hasEndpoints && w != nil && replicas(w) > 0 && w.Status.Canary.Weights.Canary.Weight == 0)
	out.since, out.source = max(since, t.in.From), source
	return out
}

func noEndpointsFinding(services []string, areEmpty bool) finding {
	switch {
	case !areEmpty:
		return finding{}
	case len(services) == 1:
		return finding{value: 1, impact: "Service " + services[0] + " without endpoints at the end"}
	}
	return finding{value: 1, impact: "the Services " + strings.Join(services, " and ") + " without endpoints at the end"}
}
