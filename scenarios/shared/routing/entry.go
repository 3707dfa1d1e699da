package routing

import (
	"maps"
	"path"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// network is the state of a workload's namespace during a replay.
type network struct {
	*endpoints
	entryService, namespace string
	workload                *workload
	load                    simulatedLoad
	routeObjects            map[string]routeObject // by resource/name
	destinationRules        map[string]*destinationRule
	ingresses               map[string]*ingress
	// router is Options.Router.
	router routers.Router
	// outage is Load.Outage of the latest measurement.
	outage string
}

func (o Options) newNetwork(h *history) network {
	return network{endpoints: newEndpoints(h), entryService: o.EntryService, router: o.Router, routeObjects: map[string]routeObject{},
		destinationRules: map[string]*destinationRule{}, ingresses: map[string]*ingress{}}
}

// applyRouting applies a change, and reports whether it can affect the routes.
func (n *network) applyRouting(c *series.ObjectChange) bool {
	switch o := c.Decoded.(type) {
	case *workload:
		n.workload, n.namespace = o, c.Namespace
		if c.Type == recording.Deleted {
			o.Spec.Replicas = new(0)
		}
	case routeObject:
		store(n.routeObjects, c.Resource+"/"+c.Name, c, o)
	case *destinationRule:
		store(n.destinationRules, c.Name, c, o)
	case *ingress:
		store(n.ingresses, c.Name, c, o)
	case simulatedLoad:
		n.load = o
	case serviceSelector:
	default:
		return false
	}
	return true
}

func store[T any](objects map[string]T, key string, c *series.ObjectChange, o T) {
	objects[key] = o
	if c.Type == recording.Deleted {
		delete(objects, key)
	}
}

// productionRoutes returns the routes of the workload's production traffic, and a sentence that says
// where they come from. If the workload has a router, only its kind of route counts: a mesh also
// splits the requests that an Ingress sends to the stable Service.
func (n *network) productionRoutes() (routes []route, entry string) {
	router := n.workload.Spec.Strategy.Canary.TrafficRouting
	for _, key := range slices.Sorted(maps.Keys(n.routeObjects)) {
		routes = append(routes, n.routeObjects[key].routes(path.Base(key), n.namespace, router)...)
	}
	routes = lists.Filter(append(routes, ingressRoutes(n.ingresses)...), func(r route) bool {
		return (router == nil || router.writes(r.kind)) && n.isProduction(r)
	})
	only := func(d destination) []route {
		d.weight = 100
		return []route{{destinations: []destination{d}}}
	}
	switch active := n.workload.Spec.Strategy.BlueGreen.ActiveService; {
	case router != nil && len(routes) == 0:
		return []route{n.statusRoute()},
			"Traffic is assumed to follow the weights in the Rollout's status, because the router's objects were not recorded."
	case len(routes) > 0:
		sources := lists.Unique(lists.Map(routes, func(r route) string { return r.kind + " " + r.name }))
		return routes, "Traffic follows " + strings.Join(sources, ", ") + "."
	case active != "":
		return only(n.serviceOrHash(active, n.workload.Status.BlueGreen.ActiveSelector)),
			"Traffic is assumed to enter through the active Service " + active + "."
	case n.entryService != "":
		return only(n.serviceOrHash(n.entryService, n.workload.Status.StableRS)),
			"Traffic is assumed to enter through Service " + n.entryService + "."
	}
	return only(destination{bypassesService: true}), "Traffic is assumed to spread evenly over all ready pods."
}

// isProduction reports whether a route points to the workload, not only to its preview or canary, and
// whether the recording has the objects that are needed to follow it.
func (n *network) isProduction(r route) bool {
	reaches, isPreview := r.isManaged, !r.isManaged
	strategy := &n.workload.Spec.Strategy
	for _, d := range r.destinations {
		if d.subset != "" && !n.recorded[recording.ResourceDestinationRules] ||
			d.subset == "" && d.service != "" && !n.recorded[recording.ResourceServices] {
			return false
		}
		reaches = reaches || n.isWorkloadService(d.service)
		isPreview = isPreview && (d.service == strategy.BlueGreen.PreviewService || n.isCanary(d.target))
	}
	return reaches && r.totalWeight() > 0 && (!isPreview || strategy.Canary.PingPong.PingService != "")
}

func (n *network) isWorkloadService(name string) bool {
	if n.selectsWorkload[name] || n.workload.namesService(name) {
		return true
	}
	router := n.workload.Spec.Strategy.Canary.TrafficRouting
	if router == nil || router.Istio == nil {
		return false
	}
	rule := n.destinationRules[router.Istio.DestinationRule.Name]
	return rule != nil && serviceName(rule.Host, n.namespace) == name
}

// isForeign reports whether a destination leads to pods that the recording cannot have: it is a host
// outside the namespace, or the Service of another workload that was not recorded.
func (n *network) isForeign(d destination) bool {
	if n.isWorkloadService(d.service) {
		return false
	}
	s := n.services[d.service]
	return strings.Contains(d.service, ".") || s != nil && s.exists && !n.selectsPods[d.service]
}

func (n *network) isCanary(t target) bool {
	if router := n.workload.Spec.Strategy.Canary.TrafficRouting; t.subset != "" && router != nil && router.Istio != nil &&
		t.subset == router.Istio.DestinationRule.CanarySubsetName {
		return true
	}
	_, canary := n.workload.canaryServices()
	return canary != "" && t.service == canary
}

// statusRoute returns the weights in a Rollout's status. The canary is the first destination.
func (n *network) statusRoute() route {
	stable, canary := n.workload.canaryServices()
	status := &n.workload.Status
	w := status.Canary.Weights
	if w == nil || w.Canary.Weight+w.Stable.Weight == 0 && len(w.Additional) == 0 {
		d := n.serviceOrHash(stable, status.StableRS)
		d.weight = 100
		return route{destinations: []destination{n.serviceOrHash(canary, ""), d}}
	}
	var out route
	for i, s := range append([]statusWeight{w.Canary, w.Stable}, w.Additional...) {
		if s.ServiceName == "" && i < 2 {
			s.ServiceName = []string{canary, stable}[i]
		}
		d := n.serviceOrHash(s.ServiceName, s.PodTemplateHash)
		d.weight = s.Weight
		out.destinations = append(out.destinations, d)
	}
	return out
}

// serviceOrHash returns a Service as a destination, or the pods with a hash if no such Service can be
// in the recording.
func (n *network) serviceOrHash(service, hash string) destination {
	if service != "" && n.recorded[recording.ResourceServices] {
		return destination{target: target{service: service}}
	}
	return destination{bypassesService: true, hash: hash}
}

// subsetLabels returns the labels of a subset, and false if no DestinationRule defines it.
func (n *network) subsetLabels(t target) (map[string]string, bool) {
	if t.subset == "" {
		return nil, true
	}
	for _, name := range slices.Sorted(maps.Keys(n.destinationRules)) {
		rule := n.destinationRules[name]
		i := slices.IndexFunc(rule.Subsets, func(s series.Subset) bool { return s.Name == t.subset })
		if i >= 0 && serviceName(rule.Host, n.namespace) == t.service {
			return rule.Subsets[i].Labels, true
		}
	}
	return nil, false
}
