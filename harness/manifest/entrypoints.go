package manifest

import (
	"cmp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
)

// isEntryKind reports whether objects of a kind send clients' traffic to Services.
func isEntryKind(kind string) bool { return routelayout.OfKind(kind).ServiceKey != "" }

// entryPoints indexes the objects through which traffic reaches pods.
type entryPoints struct {
	// services is keyed like Set.pdbs, by one label of each Service's selector.
	services map[[3]string][]Object
	// routes is keyed by the namespace and name of each Service that a route sends traffic to.
	routes map[[2]string][]Object
}

func indexEntryPoints(all []Object, namespace string) entryPoints {
	out := entryPoints{map[[3]string][]Object{}, map[[2]string][]Object{}}
	for _, o := range all {
		switch kind := o.GetKind(); {
		case kind == "Service" && isLoadedKind(o):
			if keys := pdbKeys(o, tree.MapAt(o.Object, "spec", "selector"))[1:]; len(keys) > 0 {
				key := slices.MinFunc(keys, func(a, b [3]string) int { return len(out.services[a]) - len(out.services[b]) })
				out.services[key] = append(out.services[key], o)
			}
		case isEntryKind(kind):
			for _, name := range appendBackends(nil, "", o.Object["spec"]) {
				key := [2]string{cmp.Or(o.GetNamespace(), namespace), name}
				out.routes[key] = append(out.routes[key], o)
			}
		}
	}
	return out
}

// appendBackends appends the names of the Services in a route's value, which is stored under key.
func appendBackends(names []string, key string, value any) []string {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			names = appendBackends(names, key, item)
		}
	case map[string]any:
		if key == "destination" {
			return append(names, ServiceNameOfHost(tree.StringAt(v, "host")))
		}
		if key != "" && slices.ContainsFunc(routelayout.Table, func(l routelayout.Layout) bool { return l.ServiceKey == key }) {
			return append(names, tree.StringAt(v, "name"))
		}
		for field, child := range v {
			names = appendBackends(names, field, child)
		}
	}
	return names
}

// ServiceNameOfHost returns the first label of a host name, such as "cart" for "cart.shop.svc".
func ServiceNameOfHost(host string) string {
	name, _, _ := strings.Cut(host, ".")
	return name
}

// TrafficEntersStableService reports whether clients reach a canary Rollout through its stableService,
// and not through a Service that selects all its pods. That is so if the stable Service is the only one
// that is exposed, apart from the canary Service, or if the manifests have no other way to the pods.
func (f *Set) TrafficEntersStableService(ro Object) bool {
	canary := tree.MapAt(ro.Object, "spec", "strategy", "canary")
	stableName, canaryName := tree.StringAt(canary, "stableService"), tree.StringAt(canary, "canaryService")
	if stableName == "" {
		return false
	}
	isRouted := func(name string) bool {
		return slices.ContainsFunc(f.entryPoints.routes[[2]string{ro.GetNamespace(), name}],
			func(route Object) bool { return f.sameEnvironment(route, ro) })
	}
	exists, exposed, hasOtherWay := false, isRouted(stableName), isRouted(canaryName) || ro.PartialReason != ""
	for _, service := range f.servicesSelecting(ro) {
		kind := tree.StringAt(service.Object, "spec", "type")
		isExposed := kind == "LoadBalancer" || kind == "NodePort" || isRouted(service.GetName())
		switch name := service.GetName(); {
		case name == stableName:
			exists, exposed = true, isExposed
		case name == canaryName:
			hasOtherWay = hasOtherWay || isExposed
		case isExposed:
			return false
		default:
			hasOtherWay = true
		}
	}
	return exposed || exists && !hasOtherWay
}

// servicesSelecting returns the Services whose selectors match a workload's pod template.
func (f *Set) servicesSelecting(w Object) []Object {
	labels := pdbKeys(w, tree.MapAt(f.PodTemplate(w), "metadata", "labels"))
	var out []Object
	for _, key := range labels {
		for _, service := range f.entryPoints.services[key] {
			selector := pdbKeys(service, tree.MapAt(service.Object, "spec", "selector"))
			if !slices.ContainsFunc(selector, func(k [3]string) bool { return !slices.Contains(labels, k) }) && f.sameEnvironment(service, w) {
				out = append(out, service)
			}
		}
	}
	return out
}
