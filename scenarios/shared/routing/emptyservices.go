package routing

import (
	"maps"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording/series"
)

// prefixOutage starts the name of a series that is 1 during an outage. The rest is the outage's cause.
const prefixOutage = "routing.outage/"

// maxHandover is the longest time that the controller may take to switch an emptied Service to pods
// that are ready. It normally does so in its next reconcile, within milliseconds.
const maxHandover = 5 * time.Second

// OutageCause describes how an empty Service takes down a whole route, for Load.Outage.
func OutageCause(r *routers.Router, isCanary bool) string {
	role := "stable"
	if isCanary {
		role = "canary"
	}
	return "the " + role + " Service without a ready pod, which makes " + r.Title + " fail all requests"
}

// outageImpact returns the impact of the outage in a peak's state, if there is one.
func outageImpact(state map[string]float64) (judge.Impact, bool) {
	for _, name := range slices.Sorted(maps.Keys(state)) {
		if cause, ok := strings.CutPrefix(name, prefixOutage); ok && state[name] > 0 {
			return judge.Impact{Verb: judge.VerbLeave, Object: cause}, true
		}
	}
	return judge.Impact{}, false
}

// setOutage records the cause of the current outage, which is "" if there is none.
func (m *meter) setOutage(at *series.ObjectChange, cause string) {
	if m.outage != "" && m.outage != cause {
		m.out.set(prefixOutage+m.outage, at, series.Number(0))
	}
	if cause != "" {
		m.out.set(prefixOutage+cause, at, series.Number(1))
	}
	m.outage = cause
}

// routerOf returns the row of the router that carries a route on the user's cluster.
func (n *network) routerOf(r route) routers.Router {
	out := n.router
	if t := n.workload.Spec.Strategy.Canary.TrafficRouting; out.Kind == "" || t == nil || t.hasSeveralRouters() {
		out = routers.Of(n.kindOf(r))
		if in := n.ingresses[r.name]; r.kind == kindIngress && in != nil && in.annotation("service-upstream") == "true" {
			out = out.WithServiceUpstream()
		}
	}
	if in := n.ingresses[r.name]; r.kind == kindIngress && in != nil && n.hasDefaultBackend(in) {
		return out.WithDefaultBackend()
	}
	return out
}

// hasDefaultBackend reports whether an Ingress names a recorded Service other than the stable one as its
// default backend. Options.Router accounts for a Service that is only in the manifests.
func (n *network) hasDefaultBackend(in *ingress) bool {
	name := in.annotation("default-backend")
	return n.services[name] != nil && name != n.workload.Spec.Strategy.Canary.StableService
}

func (t *trafficRouting) hasSeveralRouters() bool {
	count := len(t.Plugins)
	for _, isSet := range []bool{t.Istio != nil, t.Nginx != nil, t.ALB != nil, t.SMI != nil, t.Traefik != nil} {
		if isSet {
			count++
		}
	}
	return count > 1
}

// kindOf returns the kind of router that a recorded route belongs to.
func (n *network) kindOf(r route) routers.Kind {
	switch r.kind {
	case kindVirtualService:
		return routers.Istio
	case kindTrafficSplit:
		return routers.SMI
	case kindGatewayRoute:
		return routers.GatewayAPI
	case kindTraefikService, kindIngressRoute:
		return routers.Traefik
	case kindIngress:
		if slices.ContainsFunc(r.destinations, destination.isCanaryIngress) {
			return routers.NGINX
		}
		if len(r.destinations) > 1 {
			return routers.ALB
		}
	}
	return routers.None
}

func (d destination) isCanaryIngress() bool { return d.ingress.CanaryBackend != "" }

// takesCanaryShare reports whether destination i of a route is the canary.
func (n *network) takesCanaryShare(r route, i int) bool {
	d := r.destinations[i]
	return n.isCanary(d.target) || d.bypassesService && i == 0 && len(r.destinations) > 1
}

// backendsOf returns the endpoints of a route's destinations, and the shares that its weights assign.
// A foreign destination has no endpoints, but is not empty.
func (n *network) backendsOf(r route) (endpoints []backend, shares []routers.Backend) {
	endpoints, shares = make([]backend, len(r.destinations)), make([]routers.Backend, len(r.destinations))
	sum := r.totalWeight()
	for i, d := range r.destinations {
		shares[i].IsCanary = d.isCanaryIngress() || n.takesCanaryShare(r, i)
		if d.weight > 0 {
			shares[i].Percent = 100 * d.weight / sum
		}
		if !n.isForeign(d) {
			endpoints[i] = n.resolve(d)
			shares[i].IsEmpty = endpoints[i].endpoints == 0
		}
	}
	return endpoints, shares
}

// isHandover reports whether the controller is about to switch an empty Service to other pods without
// waiting for anything, as at the end of an update whose last step is a weight of 100. A proxy batches
// changes, so it sees the new endpoints in place of the old ones, and never an empty Service.
func (n *network) isHandover(service string) bool {
	s, now := n.services[service], n.changes[n.current].Time
	if s == nil || n.workload.isWaiting() {
		return false
	}
	for _, c := range n.changes[n.current+1:] {
		if c.Time-now > maxHandover {
			break
		}
		switch o := c.Decoded.(type) {
		case serviceSelector:
			if c.Name == service && !maps.Equal(o, s.selector) {
				return true
			}
		case *podGroup:
			if was := n.pods[c.Name]; c.Resource == n.podResource && n.owns(o) && o.ready > 0 && (was == nil || was.ready < o.ready) {
				return false
			}
		case *workload:
			if was := &n.workload.Status; o.isWaiting() || o.Status.Abort != was.Abort || o.Status.CurrentPodHash != was.CurrentPodHash {
				return false
			}
		}
	}
	return false
}

// isWaiting reports whether a Rollout is at a pause, an analysis or an Experiment.
func (w *workload) isWaiting() bool {
	c := &w.Status.Canary
	return len(w.Status.PauseConditions) > 0 || c.CurrentStepAnalysisRunStatus != nil || c.CurrentExperiment != ""
}
