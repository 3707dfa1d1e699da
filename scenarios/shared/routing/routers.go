package routing

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/routelayout"
)

// target is a Service, or a subset of one.
type target struct{ service, subset string }

// String returns the target as it appears in a guard ID.
func (t target) String() string {
	if t.subset == "" {
		return t.service
	}
	return t.service + "/" + t.subset
}

// destination is a weighted target of a route.
type destination struct {
	target
	weight float64
	// bypassesService makes the destination the workload's own pods, or those with the given hash.
	bypassesService bool
	hash            string
	// ingress is set for the backends of an NGINX Ingress.
	ingress recording.IngressPath
}

// route is one way in which traffic enters, such as a path of an Ingress.
type route struct {
	// kind and name identify the object that defines the route.
	kind, name   string
	destinations []destination
	// isManaged is true if the workload's strategy names the route.
	isManaged bool
}

// splits reports whether the route is one by which the workload's traffic is divided.
func (r route) splits() bool { return r.isManaged || len(r.destinations) > 1 }

// totalWeight returns the sum of the weights, in which a negative one counts as 0.
func (r route) totalWeight() (sum float64) {
	for _, d := range r.destinations {
		sum += max(d.weight, 0)
	}
	return sum
}

// serviceName returns the name of the Service in namespace that an Istio host refers to. It returns
// any other host unchanged.
func serviceName(host, namespace string) string {
	name, domain, _ := strings.Cut(host, ".")
	if domain == namespace || strings.HasPrefix(domain+".", namespace+".svc.") {
		return name
	}
	return host
}

// Kinds of route objects.
const (
	kindVirtualService = "VirtualService"
	kindIngress        = "Ingress"
	kindTrafficSplit   = "TrafficSplit"
	kindTraefikService = routelayout.KindTraefikService
	kindIngressRoute   = routelayout.KindIngressRoute
	kindGatewayRoute   = "Gateway API route"
)

// writes reports whether the router sets its weights in objects of a kind.
func (t *trafficRouting) writes(kind string) bool {
	switch kind {
	case kindVirtualService:
		return t.Istio != nil
	case kindIngress:
		return t.Nginx != nil || t.ALB != nil
	case kindTrafficSplit:
		return t.SMI != nil
	case kindTraefikService, kindIngressRoute:
		return t.Traefik != nil
	}
	_, hasPlugin := t.Plugins[routelayout.GatewayAPIPlugin]
	return hasPlugin
}

// routeObject is an object that defines routes on its own. router is nil if the workload has none.
type routeObject interface {
	// routes returns the object's routes, without header and mirror routes.
	routes(name, namespace string, router *trafficRouting) []route
}

type trafficSplit struct {
	Backends []struct {
		Service string
		Weight  resource.Quantity // a number, or a string such as "500m" in v1alpha1
	}
}

func (s *trafficSplit) routes(name, _ string, _ *trafficRouting) []route {
	out := route{kind: kindTrafficSplit, name: name}
	for _, b := range s.Backends {
		out.destinations = append(out.destinations, destination{target: target{service: b.Service}, weight: float64(b.Weight.MilliValue())})
	}
	return []route{out}
}

// gatewayRoute is an HTTPRoute or a GRPCRoute.
type gatewayRoute struct {
	Rules []struct {
		Matches     []gatewayMatch
		BackendRefs []struct {
			Name, Namespace string
			Weight          *float64
		}
	}
}

type gatewayMatch struct{ Headers, QueryParams []struct{} }

func (g *gatewayRoute) routes(name, namespace string, _ *trafficRouting) (out []route) {
	for _, rule := range g.Rules {
		if len(rule.Matches) > 0 && !slices.ContainsFunc(rule.Matches, func(m gatewayMatch) bool { return len(m.Headers)+len(m.QueryParams) == 0 }) {
			continue
		}
		next := route{kind: kindGatewayRoute, name: name}
		for _, b := range rule.BackendRefs {
			to := target{service: serviceName(b.Name+"."+cmp.Or(b.Namespace, namespace), namespace)}
			next.destinations = append(next.destinations, destination{target: to, weight: ptr.Deref(b.Weight, 1)})
		}
		out = append(out, next)
	}
	return out
}

type virtualService struct{ HTTP, TCP, TLS []istioRoute }

type istioRoute struct {
	Name  string
	Match []istioMatch
	Route []struct {
		Destination struct{ Host, Subset string }
		Weight      float64
	}
}

type istioMatch struct{ Headers, QueryParams map[string]struct{} }

// isOptIn reports whether only requests with a certain header or query parameter take the route.
func (r istioRoute) isOptIn() bool {
	return len(r.Match) > 0 && !slices.ContainsFunc(r.Match, func(m istioMatch) bool { return len(m.Headers)+len(m.QueryParams) == 0 })
}

func (v *virtualService) routes(name, namespace string, router *trafficRouting) (out []route) {
	for _, list := range [][]istioRoute{v.HTTP, v.TCP, v.TLS} {
		for _, r := range list {
			next := route{kind: kindVirtualService, name: name, isManaged: router.splitsRoute(name, r.Name)}
			if router.createsRoute(r.Name) || r.isOptIn() && !next.isManaged {
				continue
			}
			for _, d := range r.Route {
				to := target{serviceName(d.Destination.Host, namespace), d.Destination.Subset}
				next.destinations = append(next.destinations, destination{target: to, weight: d.Weight})
			}
			if len(next.destinations) == 1 { // Istio ignores the weight of a sole destination
				next.destinations[0].weight = 100
			}
			out = append(out, next)
		}
	}
	return out
}

// createsRoute reports whether a route belongs to a setHeaderRoute or setMirrorRoute step.
func (t *trafficRouting) createsRoute(name string) bool {
	return t != nil && slices.Contains(t.ManagedRoutes, struct{ Name string }{name})
}

// splitsRoute reports whether the Rollout lists a route of a VirtualService.
func (t *trafficRouting) splitsRoute(virtualService, name string) bool {
	return t.hasReference(virtualService, func(routes []string) bool { return slices.Contains(routes, name) })
}

// splitsSoleRoute reports whether the Rollout names a VirtualService without listing its only route.
func (t *trafficRouting) splitsSoleRoute(virtualService string) bool {
	return t.hasReference(virtualService, func(routes []string) bool { return len(routes) == 0 })
}

func (t *trafficRouting) hasReference(virtualService string, match func(routes []string) bool) bool {
	lists := func(ref virtualServiceRef) bool {
		refName, _, _ := strings.Cut(ref.Name, ".") // may be NAME.NAMESPACE
		return refName == virtualService && match(ref.Routes)
	}
	return t != nil && t.Istio != nil && (lists(t.Istio.VirtualService) || slices.ContainsFunc(t.Istio.VirtualServices, lists))
}

type ingress struct {
	annotations    map[string]string
	DefaultBackend ingressBackend
	Rules          []struct {
		Host string
		HTTP struct {
			Paths []struct {
				Path    string
				Backend ingressBackend
			}
		}
	}
}

type ingressBackend struct{ Service ingressService }

type ingressService struct {
	Name string
	Port struct {
		Name   string
		Number int
	}
}

// backends returns the Service for each host and path. The default backend has the empty key.
func (in *ingress) backends() map[string]ingressService {
	out := map[string]ingressService{"": in.DefaultBackend.Service}
	for _, rule := range in.Rules {
		for _, p := range rule.HTTP.Paths {
			out[rule.Host+" "+p.Path] = p.Backend.Service
		}
	}
	maps.DeleteFunc(out, func(_ string, service ingressService) bool { return service.Name == "" })
	return out
}

// annotation returns an annotation with any prefix, because NGINX and ALB let users choose it.
func (in *ingress) annotation(name string) string {
	for _, key := range slices.Sorted(maps.Keys(in.annotations)) {
		if strings.HasSuffix(key, "/"+name) {
			return in.annotations[key]
		}
	}
	return ""
}

// canaryPercent returns the share of an NGINX canary Ingress, and false for any other Ingress.
func (in *ingress) canaryPercent() (float64, bool) {
	weight, _ := strconv.Atoi(in.annotation("canary-weight")) // 0 if unset
	total, _ := strconv.Atoi(in.annotation("canary-weight-total"))
	return min(100, 100*float64(max(weight, 0))/float64(max(total, 100))), in.annotation("canary") == "true"
}

// albDestinations returns the target groups of the ALB action that replaces a backend, if there is one.
func (in *ingress) albDestinations(backend string) (out []destination) {
	var action struct {
		ForwardConfig struct{ TargetGroups []statusWeight }
	}
	if json.Unmarshal([]byte(in.annotation("actions."+backend)), &action) != nil {
		return nil
	}
	for _, g := range action.ForwardConfig.TargetGroups {
		if g.ServiceName != "" { // others are named by ARN
			out = append(out, destination{target: target{service: g.ServiceName}, weight: g.Weight})
		}
	}
	return out
}

// ALBWeight returns the weight of a Service in the ALB action that replaces a backend, given the
// annotations of an Ingress.
func ALBWeight(annotations map[string]string, backend, service string) (weight float64, ok bool) {
	in := ingress{annotations: annotations}
	for _, d := range in.albDestinations(backend) {
		if d.service == service {
			return d.weight, true
		}
	}
	return 0, false
}

// ingressRoutes returns a route for each backend. An NGINX canary Ingress takes its share from the
// backends with the same host and path.
func ingressRoutes(all map[string]*ingress) (out []route) {
	names := slices.Sorted(maps.Keys(all))
	canaries := map[string]destination{}
	for _, name := range names {
		if percent, isCanary := all[name].canaryPercent(); isCanary {
			for path, service := range all[name].backends() {
				canaries[path] = destination{target: target{service: service.Name}, weight: percent, ingress: recording.IngressPath{
					CanaryBackend: service.Name + "-" + cmp.Or(service.Port.Name, strconv.Itoa(service.Port.Number))}}
			}
		}
	}
	for _, name := range names {
		if _, isCanary := all[name].canaryPercent(); isCanary {
			continue
		}
		backends := all[name].backends()
		for _, path := range slices.Sorted(maps.Keys(backends)) {
			canary, hasCanary := canaries[path]
			main := recording.IngressPath{Name: name, Service: backends[path].Name}
			main.Host, main.Path, _ = strings.Cut(path, " ")
			to := all[name].albDestinations(main.Service)
			if to == nil {
				to = []destination{{target: target{service: main.Service}, weight: 100 - canary.weight, ingress: main}}
			}
			if hasCanary {
				main.CanaryBackend = canary.ingress.CanaryBackend
				canary.ingress = main
				to = append(to, canary)
			}
			out = append(out, route{kind: kindIngress, name: name, destinations: to})
		}
	}
	return out
}
