package routing

import (
	"cmp"
	"math"
	"slices"

	"reckon.dev/reckon/harness/recording"
)

// backend is a destination with its current ready endpoints.
type backend struct {
	pods      []*pod
	endpoints float64
	// hash is the pod template hash that the destination selects, if any.
	hash string
}

// resolve returns the ready endpoints of a destination.
func (n *network) resolve(d destination) backend {
	selector, defined := n.subsetLabels(d.target)
	if d.hash != "" {
		selector = map[string]string{recording.RolloutHashLabel: d.hash}
	}
	out := backend{hash: selector[recording.RolloutHashLabel]}
	add := func(p *pod, endpoints int) {
		if endpoints > 0 && hasLabels(p.labels, selector) {
			out.pods, out.endpoints = append(out.pods, p), out.endpoints+float64(endpoints)
		}
	}
	switch s := n.services[d.service]; {
	case !defined:
	case d.bypassesService || d.subset != "" && s == nil: // the host of a subset may be unrecorded, or a ServiceEntry
		for _, p := range n.pods {
			if p.isOwned {
				add(p, p.ready)
			}
		}
	case s != nil:
		out.hash = cmp.Or(out.hash, s.selector[recording.RolloutHashLabel])
		for p, m := range s.members {
			add(p, m.endpoints)
		}
	}
	return out
}

// targetLoad is the production traffic of one Service or subset at one moment.
type targetLoad struct {
	busiest           Share
	noEndpointPercent float64
}

// measure returns the production traffic in total and by target, without Load.Replicas.
//
// How traffic is divided between routes is unknown, so each route is measured as if it carried all of
// it, and the worst one counts. If some routes split the traffic, the others are side entrances: they
// must have endpoints, but add no load.
func (n *network) measure(routes []route) (Load, map[target]targetLoad) {
	total := Load{ReadyPods: n.resolve(destination{bypassesService: true}).endpoints, ServingPods: math.Inf(1)}
	targets := map[target]targetLoad{}
	hasSplit := slices.ContainsFunc(routes, route.splits)
	for _, r := range routes {
		addsLoad := r.splits() || !hasSplit
		l, byTarget := n.measureRoute(r)
		total.NoEndpointPercent = max(total.NoEndpointPercent, l.NoEndpointPercent)
		total.Outage = cmp.Or(total.Outage, l.Outage)
		if addsLoad {
			total.Busiest, total.Canary = busier(total.Busiest, l.Busiest), busier(total.Canary, l.Canary)
			total.ServingPods = min(total.ServingPods, l.ServingPods)
		}
		for t, got := range byTarget {
			worst := targets[t]
			worst.noEndpointPercent = max(worst.noEndpointPercent, got.noEndpointPercent)
			if addsLoad {
				worst.busiest = busier(worst.busiest, got.busiest)
			}
			targets[t] = worst
		}
	}
	return total, targets
}

// measureRoute sends all traffic through one route. A pod behind several destinations gets the sum of
// their shares. An outage loses all traffic, but the load stays what the weights assign.
func (n *network) measureRoute(r route) (l Load, targets map[target]targetLoad) {
	router := n.routerOf(r)
	backends, shares := n.backendsOf(r)
	outage := router.Outage(shares)
	if outage < 0 {
		router.Distribute(shares)
	}
	percents := make([]float64, len(r.destinations))
	var serving []*pod
	lostByHash := map[string]float64{}
	for i, d := range r.destinations {
		if shares[i].Percent == 0 || n.isForeign(d) {
			backends[i] = backend{}
			continue
		}
		percents[i] = shares[i].Percent
		if backends[i].endpoints == 0 {
			lostByHash[backends[i].hash] += percents[i]
			l.NoEndpointPercent += percents[i]
		}
		for _, p := range backends[i].pods {
			if p.percent == 0 {
				serving, l.ServingPods = append(serving, p), l.ServingPods+float64(max(p.ready, 1))
			}
			p.percent += percents[i] / backends[i].endpoints
		}
	}
	l.Busiest, targets = busiestOf(serving), map[target]targetLoad{}
	for i, d := range r.destinations {
		b, got := backends[i], targetLoad{}
		got.busiest = busiestOf(b.pods)
		if percents[i] > 0 && b.endpoints == 0 {
			got = targetLoad{Share{Percent: lostByHash[b.hash]}, percents[i]}
			l.Busiest = busier(l.Busiest, got.busiest)
		}
		if n.takesCanaryShare(r, i) {
			l.Canary = Share{percents[i], b.endpoints}
		}
		if d.bypassesService || n.isForeign(d) {
			continue
		}
		for _, t := range slices.Compact([]target{d.target, {service: d.service}}) {
			targets[t] = targetLoad{busier(targets[t].busiest, got.busiest), targets[t].noEndpointPercent + got.noEndpointPercent}
		}
	}
	for _, p := range serving {
		p.percent = 0
	}
	if outage >= 0 && l.NoEndpointPercent < 100 {
		n.addOutage(&l, targets, r.destinations[outage], OutageCause(&router, shares[outage].IsCanary))
	}
	return l, targets
}

// addOutage makes an empty destination lose all traffic, unless the proxy never sees that it is empty.
func (n *network) addOutage(l *Load, targets map[target]targetLoad, empty destination, cause string) {
	if n.outage == "" && n.isHandover(empty.service) {
		return
	}
	l.NoEndpointPercent, l.Outage = 100, cause
	if !empty.bypassesService {
		targets[empty.target] = targetLoad{targets[empty.target].busiest, 100}
	}
}

// busiestOf returns the pods with the highest share of the traffic, and the sum of their shares.
func busiestOf(pods []*pod) (out Share) {
	highest := 0.0
	for _, p := range pods {
		if p.percent > highest {
			highest, out.Pods = p.percent, 0
		}
		if p.percent == highest {
			out.Pods += float64(max(p.ready, 1))
		}
	}
	const precision = 1e9 // rounding errors must not push a value over its limit
	out.Percent = math.Round(highest*out.Pods*precision) / precision
	return out
}
