package outcome

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/trafficcheck"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

const (
	// defaultWeightDelayLimit, in seconds, allows for istiod's replacement, its start on a busy machine,
	// and a proxy's longest backoff of 30 s.
	defaultWeightDelayLimit = 120
	// minDeliveryTime is how long the recording must go on after a write for its weights to count as lost.
	minDeliveryTime = 2 * time.Second

	seriesDelivered = "outcome.delivered-weights"
)

// addWeightDelayGuard adds GuardWeightDelay, and the delay of each weight.
func addWeightDelayGuard(p *judge.Prediction, o Options) {
	limit := judge.GuardLimit(o.Limits, GuardWeightDelay, defaultWeightDelayLimit)
	addGuard(p, GuardWeightDelay, map[string]float64{GuardWeightDelay: limit}, nil)
	writes := &series.Replay{Resources: []string{recording.ResourceVirtualServices},
		Decode: func(_ *recording.Object, v *series.ObjectView) (any, error) { return v.Spec.HTTP, nil }}
	p.SeriesDefinitions = append(p.SeriesDefinitions,
		series.Definition{Name: "outcome.routes", Description: "the routes of the VirtualServices", Replay: writes},
		series.Definition{Name: seriesDelivered, Unit: "%", Description: "the weights that the proxies received",
			Sample: &series.FromSample{MetricName: recording.DeliveredWeightMetric, TextLabels: []string{"proxy", "target", "route"}}})
	p.MeasureWeightDelays = func(set *series.Set) []judge.WeightDelay { return weightDelays(set, writes) }
	addSeries(p, func(set *series.Set) map[string]finding {
		_, isComplete := set.ResolveWindow(o.Window)
		return map[string]finding{GuardWeightDelay: findWeightDelay(weightDelays(set, writes), limit, set.End, isComplete)}
	})
}

// findWeightDelay returns the longest delay. A weight that never arrived counts as above any limit.
func findWeightDelay(delays []judge.WeightDelay, limit float64, end time.Duration, isComplete bool) (worst finding) {
	if len(delays) == 0 {
		return finding{skipReason: "no weight changed in a VirtualService route that the proxies receive"}
	}
	isOpen := false
	for _, d := range delays {
		f := finding{since: time.Duration(d.AtSec * float64(time.Second)), source: recording.ResourceVirtualServices + "/" + d.Route}
		switch waited := end - f.since; {
		case d.Seconds != nil:
			f.value, f.impact = *d.Seconds, fmt.Sprintf("proxies without the weights %s for %.1f s", d.Weights, *d.Seconds)
		case isComplete && waited >= minDeliveryTime:
			f.value, f.impact = max(waited.Seconds(), limit+1), fmt.Sprintf("proxies without the weights %s until the run ended", d.Weights)
		default:
			isOpen = true
		}
		if f.value > worst.value {
			worst = f
		}
	}
	if isOpen && worst.value <= limit {
		return finding{skipReason: "the recording ends before the last weight reached the proxies"}
	}
	return worst
}

// weightDelays returns each change of a route's weights with the time until all proxies had it. It
// leaves out the routes that no proxy ever received, such as those of a gateway.
func weightDelays(set *series.Set, writes *series.Replay) (out []judge.WeightDelay) {
	written := writtenWeights(set.ChangesOf(writes))
	delivered := deliveredWeights(pointsOf(set, seriesDelivered), written)
	proxies := map[string]bool{} // a proxy that received nothing still counts
	if set.ConnectionHistory != nil {
		for _, c := range set.ConnectionHistory.Connections {
			proxies[c.Proxy] = true
		}
	}
	for _, route := range slices.Sorted(maps.Keys(delivered)) {
		var followers []*series.Series
		for proxy := range proxies {
			followers = append(followers, cmp.Or(delivered[route][proxy], &series.Series{}))
		}
		out = append(out, trafficcheck.MeasureWeightDelays(route, written[route], followers, set.End)...)
	}
	slices.SortStableFunc(out, func(a, b judge.WeightDelay) int { return cmp.Compare(a.AtSec, b.AtSec) })
	return out
}

// writtenWeights returns the weights of each route as text, by "VIRTUALSERVICE/ROUTE".
func writtenWeights(changes []series.ObjectChange) map[string]*series.Series {
	out := map[string]*series.Series{}
	for _, c := range changes {
		seen := map[string]bool{} // like the proxies, use the first route of each name
		for _, route := range c.Decoded.([]series.HTTPRoute) {
			name, weights := c.Name+"/"+route.Name, map[string]float64{}
			if seen[name] || len(route.Route) == 0 {
				continue
			}
			for _, to := range route.Route {
				service, _, _ := strings.Cut(to.Destination.Host, ".")
				weights[cmp.Or(to.Destination.Subset, service)] += float64(to.Weight)
				if len(route.Route) == 1 {
					weights[cmp.Or(to.Destination.Subset, service)] = 100
				}
			}
			seen[name], out[name] = true, withWeights(out[name], c.Time, weights)
		}
	}
	return out
}

// deliveredWeights returns the weights that each proxy had as text, by written route and proxy.
func deliveredWeights(samples []series.Point, written map[string]*series.Series) map[string]map[string]*series.Series {
	type key struct{ route, proxy string }
	current, out := map[key]map[string]float64{}, map[string]map[string]*series.Series{}
	for _, sample := range samples {
		labels := strings.SplitN(sample.Value.Text, " ", 3)
		k := key{labels[2], labels[0]}
		if current[k] == nil {
			current[k] = map[string]float64{}
		}
		current[k][labels[1]] = sample.Value.Num
		route := k.route
		if dot := strings.LastIndexByte(route, '.'); written[route] == nil && dot >= 0 {
			route = route[:dot] // istiod appends the name of the match
		}
		if written[route] == nil {
			continue
		}
		if out[route] == nil {
			out[route] = map[string]*series.Series{}
		}
		s := out[route][k.proxy]
		if s != nil && s.Points[len(s.Points)-1].Time == sample.Time { // one push has a sample for each target
			s.Points = s.Points[:len(s.Points)-1]
		}
		out[route][k.proxy] = withWeights(s, sample.Time, current[k])
	}
	return out
}

// withWeights appends a text such as "canary 25 %, stable 75 %" to s, unless s ends with it. s may be nil.
func withWeights(s *series.Series, at time.Duration, weights map[string]float64) *series.Series {
	sum, parts := 0.0, []string{}
	targets := slices.Sorted(maps.Keys(weights))
	for _, target := range targets {
		sum += weights[target]
	}
	for _, target := range targets {
		if weights[target] > 0 {
			parts = append(parts, fmt.Sprintf("%s %.6g %%", target, 100*weights[target]/sum))
		}
	}
	s, text := cmp.Or(s, &series.Series{}), series.Text(strings.Join(parts, ", "))
	if n := len(s.Points); n == 0 || s.Points[n-1].Value != text {
		s.Points = append(s.Points, series.Point{Time: at, Value: text})
	}
	return s
}
