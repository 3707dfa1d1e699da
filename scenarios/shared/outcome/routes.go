package outcome

import (
	"fmt"
	"maps"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

const seriesScriptRouteWrites = "outcome.script-route-writes"

func addLostRouteGuard(p *judge.Prediction, limits map[string]float64) {
	addGuard(p, GuardLostRoute, limits, nil)
	routes := &series.Replay{Resources: []string{recording.ResourceVirtualServices},
		Decode: func(_ *recording.Object, v *series.ObjectView) (any, error) {
			return lists.Map(v.Spec.HTTP, func(r series.HTTPRoute) string { return r.Name }), nil
		}}
	p.SeriesDefinitions = append(p.SeriesDefinitions,
		series.Definition{Name: "outcome.routes", Description: "the route names of each VirtualService", Replay: routes},
		series.Definition{Name: seriesScriptRouteWrites, Description: "resourceVersions of the script's writes to VirtualServices",
			Call: &series.FromCall{Resource: recording.ResourceVirtualServices, Value: func(c *recording.APICall) (series.Value, bool) {
				return series.Value{Num: float64(c.ResourceVersion)}, c.ResourceVersion > 0
			}}})
	addSeries(p, func(set *series.Set) map[string]finding {
		byScript := map[uint64]bool{}
		for _, write := range pointsOf(set, seriesScriptRouteWrites) {
			byScript[uint64(write.Value.Num)] = true
		}
		return map[string]finding{GuardLostRoute: findLostRoute(set.ChangesOf(routes), byScript, set.Steps)}
	})
}

// findLostRoute finds a route that the controller added and the script removed, and that is still
// missing at the end of that move. The controller sets a header or mirror route only while its step is
// the current one (reconcileTrafficRouting in rollout/trafficrouting.go, v1.8.2).
func findLostRoute(changes []series.ObjectChange, byScript map[uint64]bool, steps []series.ScriptStep) finding {
	added := map[string]bool{} // by description, as are the lost routes
	lost, previous := map[string]finding{}, map[string][]string{}
	for _, step := range steps {
		for ; len(changes) > 0 && changes[0].Time <= step.End; changes = changes[1:] {
			c := &changes[0]
			names, _ := c.Decoded.([]string)
			routes := lists.Map(names, func(name string) string { return fmt.Sprintf("the route %q of VirtualService %s", name, c.Name) })
			before, existed := previous[c.Name]
			for _, route := range routes {
				delete(lost, route)
				if existed && !slices.Contains(before, route) {
					added[route] = !byScript[c.ResourceVersion]
				}
			}
			for _, route := range before {
				if added[route] && byScript[c.ResourceVersion] && !slices.Contains(routes, route) {
					lost[route] = finding{value: 1, since: c.Time, source: c.Point(series.Value{}).SourceRef,
						impact: route + ", although its step counts as done"}
				}
			}
			previous[c.Name] = routes
		}
		if len(lost) > 0 {
			return lost[slices.Min(slices.Collect(maps.Keys(lost)))]
		}
	}
	return finding{}
}
