package usermesh

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// A resource that reaches no proxy cannot show a difference. That is expected of an unused resource, but
// it also happens when Istio's resources are kept apart from the applications.

// selectorOf returns the labels of the pods to which an Istio resource is limited.
func selectorOf(o Object) map[string]string {
	spec := specOf(o.Content)
	return mergeLabels(labelsAt(spec, "workloadSelector", "labels"), labelsAt(spec, "workloadSelector", "matchLabels"),
		labelsAt(spec, "selector", "matchLabels"))
}

// appliesToSidecars reports whether an Istio resource may configure the sidecars of its namespace.
func appliesToSidecars(o Object) bool {
	k, spec := kindOf(o.Content), specOf(o.Content)
	gateways := tree.StringsAt(spec, "gateways")
	return strings.HasSuffix(k.Group, ".istio.io") && k != kindIstioGateway && spec["targetRefs"] == nil && spec["targetRef"] == nil &&
		(len(gateways) == 0 || slices.Contains(gateways, "mesh"))
}

// addMissingClients generates sidecars in the namespaces that have Istio resources and no workload: one
// for each selector. It notes the selectors that match nothing in other namespaces.
func (l *loader) addMissingClients() {
	pods, root := newPodIndex(l.workloads), l.Settings.RootNamespace
	hasSidecar := slices.ContainsFunc(l.workloads, func(w *workload) bool { return w.proxy == Sidecar })
	var generated, unmatched []string
	for _, o := range lists.Filter(l.Objects, appliesToSidecars) {
		namespace, selector := o.Content.GetNamespace(), selectorOf(o)
		if kindOf(o.Content) == kindServiceEntry { // its selector chooses endpoints
			clear(selector)
		}
		scope := namespace
		if namespace == root {
			scope = ""
		}
		switch {
		case len(selector) > 0 && len(pods.matching(scope, selector)) > 0:
		case l.namespaceLabels(namespace)[dataplaneLabel] == "ambient":
			l.NotLoaded = append(l.NotLoaded, Omission{Object: o.String(), Location: o.Location, Reason: reasonAmbient})
		case namespace == root && !hasSidecar, namespace != root && len(pods[[3]string{namespace}]) == 0:
			w := &workload{namespace: namespace, name: "client", location: o.Location, proxy: Sidecar,
				variants: []map[string]string{selector}}
			if len(selector) > 0 {
				w.name += "-" + manifest.DigestOf(selector)[:6]
			}
			if !l.workloadNames[w.key()] {
				l.claimName(w, "")
				generated = append(generated, w.key())
			}
		case len(selector) > 0:
			unmatched = append(unmatched, o.String())
		}
	}
	l.note("Sidecars were generated for namespaces that have Istio resources and no workload in the manifests", generated)
	l.note("These resources select no workload in the manifests, and so have no effect", unmatched)
}

// checkHosts reports the rules and routes for Services that are not in the manifests. If no Service of
// that namespace is, the manifests are incomplete.
func (l *loader) checkHosts() {
	known, namespaces := map[string]bool{}, map[string]bool{}
	for _, o := range l.objectsOf(kindService) {
		known[qualifyHost(o.Content.GetName(), o.Content.GetNamespace())], namespaces[o.Content.GetNamespace()] = true, true
	}
	for _, o := range l.objectsOf(kindServiceEntry) {
		for _, host := range tree.StringsAt(specOf(o.Content), "hosts") {
			known[qualifyHost(host, o.Content.GetNamespace())] = true
		}
	}
	var unused []string
	for _, o := range slices.Concat(l.objectsOf(kindDestinationRule), l.objectsOf(kindVirtualService)) {
		hosts := append(tree.StringsAt(specOf(o.Content), "hosts"), tree.StringAt(specOf(o.Content), "host"))
		for _, host := range lists.Filter(hosts, func(host string) bool { return host != "" && appliesToSidecars(o) }) {
			host = qualifyHost(host, o.Content.GetNamespace())
			switch parts := strings.Split(host, "."); {
			case known[host] || parts[0] == "*" || len(parts) != 5 || !strings.HasSuffix(host, ".svc.cluster.local"):
			case host == "kubernetes.default.svc.cluster.local" || parts[1] == l.Settings.RootNamespace:
			case namespaces[parts[1]]:
				unused = append(unused, o.String())
			default:
				l.NotLoaded = append(l.NotLoaded, Omission{Object: fmt.Sprintf("Service %s/%s", parts[1], parts[0]), Location: o.Location,
					Reason: fmt.Sprintf("%s needs it, but the manifests have no Service of that namespace", o)})
				known[host] = true
			}
		}
	}
	l.note("These resources name a Service that is not in the manifests", unused)
}
