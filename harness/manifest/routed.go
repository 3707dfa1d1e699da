package manifest

import (
	"cmp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/quantity"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
)

// A RoutedRollout finds the routes and backends of one Rollout. The source is rollout/trafficrouting in Argo
// Rollouts v1.9.1, and the documentation of each plugin.
type RoutedRollout struct {
	Object
	Set *Set
	// Canary is spec.strategy.canary, or nil.
	Canary map[string]any
}

// Routed returns a Rollout of the set with its routes.
func (f *Set) Routed(ro Object) RoutedRollout {
	return RoutedRollout{ro, f, tree.MapAt(ro.Object, "spec", "strategy", "canary")}
}

// WeightedRouters are the traffic routers whose weights are in lists of an object that the user deploys.
var WeightedRouters = lists.Filter(routelayout.Table, routelayout.Layout.HasWeights)

// NamesAt returns the non-empty strings at some patterns.
func NamesAt(m map[string]any, patterns ...string) []string {
	return tree.Names(tree.Select(m, patterns...))
}

// backendNames returns the names by which a backend of any router refers to a Service, a subset or a virtual node.
func backendNames(backend map[string]any) []string {
	names := NamesAt(backend, "name")
	for _, router := range WeightedRouters {
		names = append(names, NamesAt(backend, router.BackendNames...)...)
	}
	return names
}

// SubsetNames returns the names of the subsets and virtual nodes in the settings of any router.
func SubsetNames(settings map[string]any) (names []string) {
	for _, router := range WeightedRouters {
		names = append(names, NamesAt(settings, router.Subsets...)...)
	}
	return names
}

// routeNames returns the names of the routes in an object that the controller edits.
func routeNames(router routelayout.Layout, settings map[string]any, object string) []string {
	if router.Router != "istio" {
		return NamesAt(settings, router.Rules...)
	}
	for _, vs := range append(tree.MapsAt(settings, "virtualServices"), tree.MapAt(settings, "virtualService")) {
		if ServiceNameOfHost(tree.StringAt(vs, "name")) == object {
			return tree.StringsAt(vs, "routes")
		}
	}
	return nil
}

// IsScaledToZero reports whether spec.replicas is 0.
func (r RoutedRollout) IsScaledToZero() bool {
	return tree.Field(r.Object.Object, ReplicasPath...) == int64(0)
}

// Services returns the names of the Services in the strategy.
func (r RoutedRollout) Services() []string {
	return NamesAt(tree.MapAt(r.Object.Object, "spec", "strategy"), "canary.stableService", "canary.canaryService",
		"canary.pingPong.pingService", "canary.pingPong.pongService", "blueGreen.activeService",
		"blueGreen.previewService")
}

// Find returns the objects with the given names.
func (r RoutedRollout) Find(kind, namespace string, names []string) (out []Object) {
	for _, name := range lists.Unique(names) {
		ref := Reference{Kind: kind, Namespace: cmp.Or(namespace, r.GetNamespace()), Name: name}
		if before, after, found := strings.Cut(name, "/"); found {
			ref.Namespace, ref.Name = before, after
		} else if parts := strings.Split(name, "."); kind == "VirtualService" && len(parts) > 1 {
			ref.Namespace, ref.Name = parts[1], parts[0]
		}
		if o := r.Set.Find(r.Object, ref); o != nil {
			out = append(out, *o)
		}
	}
	return out
}

// RouterObjects returns the objects in which a router sets the weights.
func (r RoutedRollout) RouterObjects(router routelayout.Layout) []Object {
	settings := router.Settings(r.Object.Object)
	if settings == nil {
		return nil
	}
	names := NamesAt(settings, router.Objects...)
	// The Gateway API plugin can also select routes by label, as with httpRouteSelector.
	selector := tree.MapAt(settings, strings.ToLower(strings.TrimSuffix(router.Kind, "Route"))+"RouteSelector")
	if router.Objects == nil || selector != nil {
		for _, o := range r.Set.DeployedWith(r.Object, router.Kind) {
			if router.Objects == nil || selectorMatches(selector, o.GetLabels()) {
				names = append(names, o.GetName())
			}
		}
	}
	return r.Find(router.Kind, tree.StringAt(settings, "namespace"), names)
}

// OwnBackends returns the backends of a route object whose weights the controller sets.
func (r RoutedRollout) OwnBackends(router routelayout.Layout, object string, content map[string]any) (out []tree.Node) {
	settings := router.Settings(r.Object.Object)
	own := slices.Concat(r.Services(), SubsetNames(settings))
	if router.Kind == "ServiceSplitter" {
		own = append(own, "stable", "canary") // the plugin's default subsets
	}
	isOwn := func(backend tree.Node) bool {
		return slices.ContainsFunc(backendNames(backend.Map()), func(name string) bool {
			return slices.Contains(own, ServiceNameOfHost(name))
		})
	}
	routes := routeNames(router, settings, object)
	for _, path := range router.Backends {
		for _, list := range tree.Select(content, strings.TrimSuffix(path, ".*")) {
			backends := []tree.Node{list}
			if list.Map() == nil {
				backends = list.Children()
			}
			backends = lists.Filter(backends, isOwn)
			// A list with only one of the two Services, such as a route to the canary for testers, has no split.
			// The Gateway API plugin sets the weight of the stable Service even there.
			isWeighted := len(backends) > 1 || router.Kind == "Route" ||
				router.Router == routelayout.GatewayAPIPlugin && slices.ContainsFunc(backends, r.isStableBackend)
			if isWeighted && isNamedRoute(content, list.Path, routes) {
				out = append(out, backends...)
			}
		}
	}
	return out
}

// isStableBackend reports whether a backend of a route is the stable Service or the stable subset.
func (r RoutedRollout) isStableBackend(backend tree.Node) bool {
	stable := NamesAt(r.Canary, "stableService", "trafficRouting.istio.destinationRule.stableSubsetName")
	return slices.ContainsFunc(backendNames(backend.Map()), func(name string) bool {
		return slices.Contains(stable, ServiceNameOfHost(name))
	})
}

// isNamedRoute reports whether a path in spec.http is in one of the named routes. Without names, and
// for other paths, every route counts.
func isNamedRoute(content map[string]any, path, names []string) bool {
	if len(names) == 0 || path[1] != "http" {
		return true
	}
	return slices.ContainsFunc(tree.Select(content, "spec.http.*.name"), func(name tree.Node) bool {
		text, _ := name.Value.(string)
		return name.Path[2] == path[2] && slices.Contains(names, text)
	})
}

// selectorMatches reports whether a label selector is valid and selects a set of labels.
func selectorMatches(selector map[string]any, set labels.Set) bool {
	parsed, err := ParseSelector(selector)
	return err == nil && parsed.Matches(set)
}

// ParseSelector converts a label selector from a manifest.
func ParseSelector(written map[string]any) (labels.Selector, error) {
	var selector metav1.LabelSelector
	if err := quantity.FromUnstructured(written, &selector); err != nil {
		return nil, err
	}
	return metav1.LabelSelectorAsSelector(&selector)
}

// SubsetService returns the Service that the Rollout's DestinationRule divides into subsets, or "".
func (r RoutedRollout) SubsetService() string {
	found := r.Find("DestinationRule", "", NamesAt(r.Canary, "trafficRouting.istio.destinationRule.name"))
	if len(found) == 0 {
		return ""
	}
	return ServiceNameOfHost(tree.StringAt(found[0].Object, "spec", "host"))
}

// IsHostOf reports whether a host name means a Service in the Rollout's namespace. If the manifests leave
// that namespace open, it may be any.
func (r RoutedRollout) IsHostOf(host, service string) bool {
	name, rest, _ := strings.Cut(host, ".")
	namespace, domain, _ := strings.Cut(rest, ".")
	isOpen := r.GetNamespace() == "default" && strings.HasPrefix(domain, "svc")
	return name == service && (rest == "" || namespace == r.GetNamespace() || isOpen)
}
