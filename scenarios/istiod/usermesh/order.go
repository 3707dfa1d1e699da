package usermesh

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// Istio orders objects by creation time, then by name, then by namespace (configCompareByCreationTime in
// pilot/pkg/model/config.go). An API server sets the time itself, in seconds. Objects that are created
// one at a time in the order of their names therefore have that order, however long it takes. An object
// that must come after one with a greater name goes into a later wave.

// prerequisites are the kinds whose creation time does not matter, in the order in which to create them.
var prerequisites = []kind{kindNamespace, kindServiceAccount, kindSecret, kindConfigMap, kindPod, kindEndpointSlice}

func compareNames(a, b Object) int {
	return cmp.Or(cmp.Compare(a.Content.GetName(), b.Content.GetName()), cmp.Compare(a.Content.GetNamespace(), b.Content.GetNamespace()),
		cmp.Compare(a.Content.GetKind(), b.Content.GetKind()), cmp.Compare(a.Content.GetAPIVersion(), b.Content.GetAPIVersion()))
}

// compareAge orders objects as Istio does in the user's cluster. Those without a creation time are
// new. Generated Sidecar resources come first, because they must win.
func (l *loader) compareAge(a, b Object) int {
	created := func(o Object) int64 {
		own, ok := l.byID[objectID{kindOf(o.Content), o.Content.GetNamespace(), o.Content.GetName()}]
		if !ok && kindOf(o.Content) == kindSidecar {
			return math.MinInt64
		} else if !ok {
			return math.MaxInt64
		}
		if at := own.GetCreationTimestamp(); !at.IsZero() {
			return at.Unix()
		}
		return math.MaxInt64
	}
	if order := cmp.Compare(created(a), created(b)); order != 0 {
		return order
	}
	return compareNames(a, b)
}

// conflictKeys returns a value for each thing that an object may compete for with others.
func conflictKeys(o *unstructured.Unstructured) []string {
	k, spec := kindOf(o), specOf(o)
	prefixed := func(prefix string, hosts []string) []string {
		return lists.Map(hosts, func(host string) string { return prefix + qualifyHost(host, o.GetNamespace()) })
	}
	switch {
	case k == kindService:
		return prefixed("host ", []string{o.GetName()})
	case k == kindServiceEntry:
		keys := prefixed("host ", slices.Concat(tree.StringsAt(spec, "hosts"), tree.StringsAt(spec, "addresses")))
		for _, port := range tree.MapsAt(spec, "ports") {
			if spec["addresses"] == nil && !slices.Contains([]any{"HTTP", "HTTP2", "GRPC", "HTTPS", "TLS"}, port["protocol"]) {
				keys = append(keys, fmt.Sprint("port ", port["number"]))
			}
		}
		return keys
	case k == kindVirtualService:
		return prefixed("route ", tree.StringsAt(spec, "hosts"))
	case k == kindDestinationRule:
		return prefixed("rule ", []string{tree.StringAt(spec, "host")})
	case k == kindIstioGateway:
		var keys []string
		for _, server := range tree.MapsAt(spec, "servers") {
			port := tree.MapAt(server, "port")
			keys = append(keys, prefixed(fmt.Sprint("server ", port["number"]), tree.StringsAt(server, "hosts"))...)
		}
		return keys
	case spec["parentRefs"] != nil:
		var keys []string
		for _, parent := range tree.MapsAt(spec, "parentRefs") {
			hosts := tree.StringsAt(spec, "hostnames")
			if len(hosts) == 0 {
				hosts = []string{"*.*"}
			}
			keys = append(keys, prefixed(fmt.Sprint("parent ", parent["name"]), hosts)...)
		}
		return keys
	}
	selector := selectorOf(Object{Content: o})
	if k == kindSidecar && len(selector) > 0 || k.Kind == "EnvoyFilter" || k.Kind == "WasmPlugin" {
		selector = nil // different selectors may match the same pods
	}
	return []string{fmt.Sprint(k, o.GetNamespace(), selector)}
}

// podKeys returns a conflict key for each pod that a Service selects. The oldest Service of a pod's
// port decides how the sidecar handles that port.
func podKeys(o *unstructured.Unstructured, pods podIndex) []string {
	selector := labelsAt(specOf(o), "selector")
	if kindOf(o) != kindService || len(selector) == 0 {
		return nil
	}
	return lists.Map(pods.matching(o.GetNamespace(), selector), func(p pod) string { return fmt.Sprintf("pod %p %d", p.workload, p.variant) })
}

// compareHosts orders two Services as Istio does for a pod if they are equally old (SetServiceTargets in
// pilot/pkg/model/context.go): "web-canary." comes before "web.", unlike their names.
func compareHosts(a, b Object) int {
	if kindOf(a.Content) != kindService || kindOf(b.Content) != kindService {
		return 0
	}
	return cmp.Compare(a.Content.GetName()+".", b.Content.GetName()+".")
}

// qualifyHost returns the full name for a short host name.
func qualifyHost(host, namespace string) string {
	if host == "*" || manifest.ServiceNameOfHost(host) != host {
		return host
	}
	return host + "." + namespace + ".svc.cluster.local"
}

// orderObjects sorts the objects for creation. It uses as few waves as keep the order of age among
// objects that may conflict.
func (l *loader) orderObjects() {
	rank := func(o Object) int {
		if i := slices.Index(prerequisites, kindOf(o.Content)); i >= 0 {
			return i
		}
		return len(prerequisites)
	}
	slices.SortFunc(l.Objects, l.compareAge)
	youngest, pods := map[string]Object{}, newPodIndex(l.workloads)
	for i := range l.Objects {
		o := &l.Objects[i]
		if rank(*o) < len(prerequisites) {
			continue
		}
		keys := append(conflictKeys(o.Content), podKeys(o.Content, pods)...)
		for _, key := range keys {
			if older, ok := youngest[key]; ok {
				o.Wave = max(o.Wave, older.Wave+max(0, compareNames(older, *o), compareHosts(older, *o)))
			}
		}
		for _, key := range keys {
			youngest[key] = *o
		}
	}
	slices.SortFunc(l.Objects, func(a, b Object) int { return cmp.Or(rank(a)-rank(b), a.Wave-b.Wave, compareNames(a, b)) })
}
