package manifest

import (
	"cmp"
	"slices"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
)

// Traefik's API groups. Traefik 2.10 added TraefikGroup, and Traefik 3 removed OldTraefikGroup.
const (
	TraefikGroup    = "traefik.io"
	OldTraefikGroup = "traefik.containo.us"
)

// IsTraefikGroup reports whether an API group is one of Traefik's.
func IsTraefikGroup(group string) bool { return group == TraefikGroup || group == OldTraefikGroup }

// RoutesOf returns the objects of some kinds that a Rollout names in the settings of their routers.
func RoutesOf(ro Object, kinds ...string) []Reference {
	var r referenceCollector
	for _, layout := range lists.Map(kinds, routelayout.OfKind) {
		settings := layout.Settings(ro.Object)
		r.namespace = ro.GetNamespace()
		if routelayout.IsPlugin(layout.Router) {
			r.namespace = cmp.Or(tree.StringAt(settings, "namespace"), r.namespace)
		}
		for _, name := range layout.ObjectNames(settings) {
			r.add(layout.Kind, name)
		}
	}
	return r.out
}

// TraefikServiceOf returns the TraefikService in which a Rollout's weights are set, or nil.
func (f *Set) TraefikServiceOf(ro Object) *Object {
	if refs := RoutesOf(ro, routelayout.KindTraefikService); len(refs) > 0 {
		return f.Find(ro, refs[0])
	}
	return nil
}

// RoutesNaming returns the routes in a workload's namespace and environment that have a backend with a name.
func (f *Set) RoutesNaming(w Object, backend string) []Object {
	routes := lists.Unique(f.entryPoints.routes[[2]string{w.GetNamespace(), backend}])
	return lists.Filter(routes, func(route Object) bool {
		return f.sameEnvironment(route, w) && (w.IsUndeployed || !route.IsUndeployed)
	})
}

// routesToTraefikService returns the IngressRoutes and TraefikServices that send traffic to a TraefikService.
func (f *Set) routesToTraefikService(o Object) []Object {
	return slices.DeleteFunc(slices.Clone(f.entryPoints.routes[[2]string{o.GetNamespace(), o.GetName()}]), func(route Object) bool {
		return !IsTraefikGroup(route.GroupVersionKind().Group)
	})
}
