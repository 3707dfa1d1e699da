package manifest

import (
	"slices"

	"reckon.dev/reckon/harness/util/tree"
)

// Traefik's kinds of route.
const (
	KindTraefikService = "TraefikService"
	KindIngressRoute   = "IngressRoute"
)

// Traefik's API groups. Traefik 2.10 added TraefikGroup, and Traefik 3 removed OldTraefikGroup.
const (
	TraefikGroup    = "traefik.io"
	OldTraefikGroup = "traefik.containo.us"
)

// IsTraefikGroup reports whether an API group is one of Traefik's.
func IsTraefikGroup(group string) bool { return group == TraefikGroup || group == OldTraefikGroup }

// TraefikServiceName returns the name of the TraefikService in which a Rollout's weights are set, or "".
func TraefikServiceName(ro Object) string {
	return tree.StringAt(ro.Object, "spec", "strategy", "canary", "trafficRouting", "traefik", "weightedTraefikServiceName")
}

// TraefikServiceOf returns the TraefikService in which a Rollout's weights are set, or nil.
func (f *Set) TraefikServiceOf(ro Object) *Object {
	name := TraefikServiceName(ro)
	if name == "" {
		return nil
	}
	return f.Find(ro, Reference{Kind: KindTraefikService, Namespace: ro.GetNamespace(), Name: name})
}

// routesToTraefikService returns the IngressRoutes and TraefikServices that send traffic to a TraefikService.
func (f *Set) routesToTraefikService(o Object) []Object {
	return slices.DeleteFunc(slices.Clone(f.entryPoints.routes[[2]string{o.GetNamespace(), o.GetName()}]), func(route Object) bool {
		return !IsTraefikGroup(route.GroupVersionKind().Group)
	})
}
