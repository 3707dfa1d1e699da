package traefik

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
)

// entryService returns the Service that the clients of a workload without a router most likely use, or "".
func entryService(workload *unstructured.Unstructured, objects []*unstructured.Unstructured) string {
	canary := tree.MapAt(workload.Object, "spec", "strategy", "canary")
	labels := podLabels(workload, objects)
	var routed []string
	for _, o := range objects {
		routed = append(routed, backendNames(o)...)
	}
	// rank has one bit for each sign of an entry Service, the strongest first.
	rank := func(service *unstructured.Unstructured) (bits int) {
		isStable := service.GetName() == tree.StringAt(canary, "stableService") // the controller adds a hash to its selector
		for _, holds := range []bool{
			isStable || selects(service, labels), slices.Contains(routed, service.GetName()), !isStable,
			tree.StringAt(service.Object, "spec", "clusterIP") != "None",
		} {
			bits <<= 1
			if holds {
				bits |= 1
			}
		}
		return bits
	}
	candidates := slices.DeleteFunc(slices.Clone(objects), func(o *unstructured.Unstructured) bool {
		return !isPodService(o) || o.GetName() == tree.StringAt(canary, "canaryService")
	})
	if len(candidates) == 0 {
		return ""
	}
	slices.SortFunc(candidates, func(a, b *unstructured.Unstructured) int { return strings.Compare(a.GetName(), b.GetName()) })
	return slices.MaxFunc(candidates, func(a, b *unstructured.Unstructured) int { return rank(a) - rank(b) }).GetName()
}

// isPodService reports whether o is a Service whose endpoints are pods.
func isPodService(o *unstructured.Unstructured) bool {
	return o.GetKind() == kindService && tree.StringAt(o.Object, "spec", "type") != "ExternalName" && len(tree.MapAt(o.Object, "spec", "selector")) > 0
}

func podLabels(workload *unstructured.Unstructured, objects []*unstructured.Unstructured) fields {
	if referenced := find(objects, "Deployment", tree.StringAt(workload.Object, "spec", "workloadRef", "name")); referenced != nil {
		workload = referenced
	}
	return tree.MapAt(workload.Object, "spec", "template", "metadata", "labels")
}

func selects(service *unstructured.Unstructured, labels fields) bool {
	selector := tree.MapAt(service.Object, "spec", "selector")
	for key := range selector {
		if tree.StringAt(labels, key) != tree.StringAt(selector, key) {
			return false
		}
	}
	return true
}

// backendNames returns the Services to which an Ingress, a TraefikService or an HTTPRoute sends ordinary requests.
func backendNames(o *unstructured.Unstructured) (out []string) {
	var backends []fields
	switch o.GetKind() {
	case kindIngress, kindTraefikService:
		backends = routelayout.OfKind(o.GetKind()).BackendsIn(o.Object)
	case kindHTTPRoute:
		for _, rule := range ordinaryRules(o) {
			backends = append(backends, tree.MapsAt(rule, "backendRefs")...)
		}
	}
	for _, backend := range backends {
		if name := serviceName(backend); name != "" {
			out = append(out, name)
		}
	}
	return out
}

// serviceName returns the name of a backend, or "" if it is not a Service.
func serviceName(backend fields) string {
	if kind := tree.StringAt(backend, "kind"); kind != "" && kind != kindService || tree.StringAt(backend, "group") != "" {
		return ""
	}
	return tree.StringAt(backend, "name")
}

// ordinaryRules returns the rules of an HTTPRoute that need no particular header or query parameter.
func ordinaryRules(route *unstructured.Unstructured) []fields {
	isOrdinary := func(match fields) bool {
		return len(tree.MapsAt(match, "headers"))+len(tree.MapsAt(match, "queryParams")) == 0
	}
	return slices.DeleteFunc(tree.MapsAt(route.Object, "spec", "rules"), func(rule fields) bool {
		matches := tree.MapsAt(rule, "matches")
		return len(matches) > 0 && !slices.ContainsFunc(matches, isOrdinary)
	})
}
