package routing

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// Resources returns the resources that decide a workload's traffic.
func Resources(w recording.Workload) []string { return append([]string{w.Resource()}, resources...) }

// Flows returns each destination's share of a workload's requests, given the current version of each
// object of Resources in its namespace. It reads Workload, EntryService and Router of o. Every pod,
// ReplicaSet and destination of the workload has a flow, even if it receives nothing.
//
// The routes carry equal parts of the traffic. If some split it, the others are left out.
func Flows(o Options, objects []recording.Object) ([]recording.RequestFlow, error) {
	changes, err := decodeAll(o.Workload, objects)
	if err != nil {
		return nil, err
	}
	h := newHistory(o.Workload, changes, 0)
	if h == nil {
		return nil, nil
	}
	n := o.newNetwork(h)
	for i := range h.changes {
		n.apply(i)
		n.applyRouting(&h.changes[i])
	}
	routes, _ := n.productionRoutes()
	if slices.ContainsFunc(routes, route.splits) {
		routes = lists.Filter(routes, route.splits)
	}
	var out []recording.RequestFlow
	for _, r := range routes {
		out = append(out, n.routeFlows(r, 100/float64(len(routes)))...)
	}
	if preview := n.workload.Spec.Strategy.BlueGreen.PreviewService; preview != "" {
		for _, f := range n.routeFlows(route{destinations: []destination{{target: target{service: preview}, weight: 1}}}, 100) {
			f.IsPreview = true
			out = append(out, f)
		}
	}
	for _, c := range h.changes {
		if g, ok := c.Decoded.(*podGroup); ok && h.owns(g) {
			idle := recording.RequestFlow{PodLabels: g.labels}
			if c.Resource == recording.ResourcePods {
				idle.Pod = c.Name
			}
			out = append(out, idle)
		}
	}
	services := slices.Sorted(maps.Keys(n.services))
	for i, f := range out {
		out[i].OtherServices = lists.Filter(services, func(name string) bool { return !hasLabels(f.PodLabels, n.services[name].selector) })
	}
	return out, nil
}

func decodeAll(w recording.Workload, objects []recording.Object) (out []series.ObjectChange, err error) {
	for _, o := range objects {
		var view series.ObjectView
		var decoded any
		if err = json.Unmarshal(o.Body, &view); err == nil {
			decoded, err = decode(w, &o, &view)
		}
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", o.Resource, o.Name, err)
		}
		out = append(out, series.ObjectChange{Type: o.Change, Resource: o.Resource, Namespace: o.Namespace, Name: o.Name, Decoded: decoded})
	}
	return out, nil
}

// routeFlows divides a percentage of the traffic between the ready endpoints of a route.
func (n *network) routeFlows(r route, percent float64) (out []recording.RequestFlow) {
	router := n.routerOf(r)
	backends, shares := n.backendsOf(r)
	router.Distribute(shares)
	for i, d := range r.destinations {
		if n.isForeign(d) {
			continue
		}
		f := recording.RequestFlow{Service: d.service, Ingress: d.ingress, Percent: percent / 100 * shares[i].Percent}
		if d.bypassesService {
			f.Service = n.commonService()
		}
		b := backends[i]
		if len(b.pods) == 0 {
			out = append(out, f)
		}
		for _, p := range slices.SortedFunc(slices.Values(b.pods), func(a, b *pod) int { return cmp.Compare(a.name, b.name) }) {
			toPod := f
			toPod.Pod, toPod.PodLabels, toPod.Percent = p.name, p.labels, f.Percent*float64(max(p.ready, 1))/b.endpoints
			out = append(out, toPod)
		}
	}
	return out
}

// commonService returns the first Service that selects the workload's pods and that its strategy does
// not restrict to one version, or "".
func (n *network) commonService() string {
	for _, name := range slices.Sorted(maps.Keys(n.services)) {
		if n.selectsWorkload[name] && !n.workload.namesService(name) {
			return name
		}
	}
	return ""
}
