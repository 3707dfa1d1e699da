package traefik

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/util/tree"
)

// GeneratedKind returns the kind of the object that Reckon puts in front of the route, or "".
func (r Route) GeneratedKind() string {
	return map[routers.Kind]string{routers.None: kindIngress, routers.Traefik: kindIngressRoute, routers.GatewayAPI: "Gateway"}[r.Kind]
}

// HiddenSettings returns the sorted names of the settings of o that would change how a proxy handles
// requests, but that Traefik does not see. It omits hosts, paths and ports, which it never sees.
func (r Route) HiddenSettings(o *unstructured.Unstructured, objects []*unstructured.Unstructured) []string {
	isRoute := o.GetKind() == r.ObjectKind() && o.GetName() == r.Object || o.GetKind() == kindIngressRoute && r.Kind == routers.Traefik
	isBackend := o.GetKind() == kindService && (o.GetName() == r.Service || o.GetName() == r.CanaryService)
	if !isRoute && !isBackend {
		return nil
	}
	out := r.hiddenAnnotations(o)
	switch o.GetKind() {
	case kindIngress:
		out = append(out, keysExcept(tree.MapAt(o.Object, "spec"), "ingressClassName", "rules")...)
	case kindTraefikService:
		out = append(out, keysExcept(tree.MapAt(o.Object, "spec"), "weighted")...)
		out = append(out, keysExcept(tree.MapAt(o.Object, "spec", "weighted"), "services")...)
	case kindIngressRoute:
		out = append(out, keysExcept(tree.MapAt(o.Object, "spec"), "entryPoints", "ingressClassName", "routes")...)
		for _, route := range tree.MapsAt(o.Object, "spec", "routes") {
			out = append(out, keysExcept(route, "kind", "match", "priority", "services")...)
		}
	case kindHTTPRoute:
		for _, rule := range ordinaryRules(o) {
			out = append(out, keysExcept(rule, "name", "matches", "backendRefs")...)
		}
	}
	for _, backend := range r.backendsIn(o) {
		if r.carries(backend, objects) {
			out = append(out, keysExcept(backend, "group", "kind", "name", "namespace", "port", "weight")...)
		} else {
			out = append(out, "backend "+tree.StringAt(backend, "name"))
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// hiddenAnnotations returns the names, without their prefix, of the annotations for a proxy that are not allowed.
func (r Route) hiddenAnnotations(o *unstructured.Unstructured) (out []string) {
	for key := range o.GetAnnotations() {
		prefix, name, _ := strings.Cut(key, "/")
		isForProxy := prefix == r.annotationPrefix || strings.HasSuffix(prefix, "ingress.kubernetes.io") || prefix == "traefik.io"
		isAllowed := o.GetKind() == kindIngress && prefix == r.annotationPrefix && slices.Contains(allowedAnnotations, name)
		if isForProxy && !isAllowed {
			out = append(out, name)
		}
	}
	return out
}

func keysExcept(m fields, known ...string) []string {
	return slices.DeleteFunc(slices.Collect(maps.Keys(m)), func(key string) bool { return slices.Contains(known, key) })
}
