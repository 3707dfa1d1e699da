package manifest

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// This file finds the rules of routes that lead only to a Rollout's stable version, and so can lose all their pods.

// A RouteRule is one list of backends in a route object.
type RouteRule struct {
	Route    Object
	Backends tree.Node
}

// String returns a description such as "rules[1] of HTTPRoute cart".
func (r RouteRule) String() string {
	path := r.Backends.Path
	return fmt.Sprintf("%s of %s %s", yamlpos.JoinPath(path[1:len(path)-1]), r.Route.GetKind(), r.Route.GetName())
}

// ZeroedRules returns the rules of the Rollout's HTTPRoutes that have only the stable Service. The Gateway API
// plugin gives each reference to it the weight 100 minus the canary's (pkg/plugin/httproute.go:22-48, v0.15.0),
// and the specification forwards no request to a backend with weight 0.
func (r RoutedRollout) ZeroedRules() (out []RouteRule) {
	if tree.StringAt(r.Canary, "canaryService") == "" || r.IsScaledToZero() {
		return nil
	}
	for _, route := range r.RouterObjects(routelayout.OfKind(routelayout.KindHTTPRoute)) {
		for _, list := range backendLists(route) {
			if backends := list.Children(); len(backends) > 0 &&
				lists.Count(backends, r.isStableBackend) == len(backends) {
				out = append(out, RouteRule{route, list})
			}
		}
	}
	return out
}

// backendLists returns the lists of backends in a route object, one for each of its rules.
func backendLists(o Object) []tree.Node {
	patterns := lists.Map(routelayout.OfKind(o.GetKind()).Backends, func(path string) string {
		return strings.TrimSuffix(path, ".*")
	})
	return tree.Select(o.Object, patterns...)
}

// UnweightedRule returns a rule that keeps sending requests to the stable pods while dynamicStableScale removes
// them. Only the router's own kinds count: another proxy may send its requests through the router.
func (r RoutedRollout) UnweightedRule() (rule RouteRule, found bool) {
	if r.Canary["dynamicStableScale"] != true || r.Canary["pingPong"] != nil || r.IsScaledToZero() {
		return rule, false
	}
	services := NamesAt(r.Canary, "stableService")
	if service := r.SubsetService(); service != "" {
		services = []string{service}
	}
	for _, service := range services {
		for _, route := range r.Set.RoutesNaming(r.Object, service) {
			router := routelayout.OfKind(route.GetKind())
			if route.GetKind() == routelayout.KindIngressRoute {
				router = routelayout.OfRouter("traefik")
			}
			if !router.HasWeights() || router.Settings(r.Object.Object) == nil {
				continue
			}
			weighted := r.weightedBackends(router, route)
			isUnweighted := func(backend tree.Node) bool {
				return r.isStableBackend(backend) && backend.Map()["weight"] != int64(0) && r.leadsTo(backend, service) &&
					!slices.ContainsFunc(weighted, func(own tree.Node) bool { return slices.Equal(own.Path, backend.Path) })
			}
			for _, list := range backendLists(route) {
				if slices.ContainsFunc(list.Children(), isUnweighted) {
					return RouteRule{route, list}, true
				}
			}
		}
	}
	return rule, false
}

// weightedBackends returns the backends of any route object whose weights the controller sets.
func (r RoutedRollout) weightedBackends(router routelayout.Layout, route Object) []tree.Node {
	// Compare names too: a reference with a namespace does not find an object whose manifest has none.
	names := lists.Map(NamesAt(router.Settings(r.Object.Object), router.Objects...), ServiceNameOfHost)
	names = append(names, lists.Map(r.RouterObjects(router), Object.GetName)...)
	if route.GetKind() != router.Kind || !slices.Contains(names, route.GetName()) {
		return nil
	}
	return r.OwnBackends(router, route.GetName(), route.Object)
}

// leadsTo reports whether a backend is a Service in the Rollout's namespace.
func (r RoutedRollout) leadsTo(backend tree.Node, service string) bool {
	b := backend.Map()
	if host := tree.StringAt(b, "destination", "host"); host != "" {
		return r.IsHostOf(host, service)
	}
	return b["name"] == service && (b["kind"] == nil || b["kind"] == "Service") &&
		(b["namespace"] == nil || b["namespace"] == r.GetNamespace())
}
