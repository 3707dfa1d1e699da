package usermesh

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
)

// A proxy receives a cluster for each service that it can see, so the size of all configuration grows
// with the square of the mesh. These limits count such pairs of a sidecar and a service.
const (
	// maxPairsForAll is the size up to which every sidecar receives its whole configuration.
	maxPairsForAll = 5000
	// pairsPerService limits the size of a larger mesh, unless that is less than minPairs.
	pairsPerService = 40
	minPairs        = 20000
)

// inboundOnlyLabel selects the generated Sidecar resource of an inbound-only proxy.
const inboundOnlyLabel = "reckon.dev/inbound-only"

// chooseProxies lists a proxy for each workload in the mesh, and decides which are inbound-only.
func (l *loader) chooseProxies() {
	slices.SortFunc(l.workloads, func(a, b *workload) int { return cmp.Compare(a.key(), b.key()) })
	meshed := lists.Filter(l.workloads, func(w *workload) bool { return w.proxy != "" })
	for _, w := range meshed {
		w.addInjectedLabels()
	}
	l.assignPodIPs()
	scopes := l.newScopes(meshed)
	isSmall := len(meshed)*scopes.services[""] <= maxPairsForAll
	budget, representatives := max(minPairs, pairsPerService*scopes.services[""]), map[string]int{}
	forced := map[string]bool{}
	for _, name := range l.options.FullProxies {
		forced[name] = true
	}
	for i, w := range meshed {
		p := Proxy{Name: w.key(), Type: w.proxy, Namespace: w.namespace, Workload: w.name, Pod: w.podName(0), IP: w.ips[0],
			ServiceAccount: w.serviceAccount(), Labels: w.variants[0], Annotations: w.annotations, Metadata: w.proxyMetadata(),
			Location: w.location}
		if w.proxy == Sidecar {
			p.Scope = scopes.idOf(w)
			first, isRepresented := representatives[p.Scope]
			cost := scopes.visibleServices(w)
			switch {
			case !isRepresented && (isSmall || cost <= budget):
				representatives[p.Scope], budget = i, budget-cost
			case isSmall || forced[p.Name]:
			case isRepresented:
				p.InboundOnly = true
				l.Proxies[first].Represents++
			default:
				p.InboundOnly = true
				l.NotLoaded = append(l.NotLoaded, Omission{Object: "outbound configuration of " + p.Name, Location: w.location,
					Reason: "too many proxies with different settings see most of the mesh; pass fewer namespaces at a time"})
			}
		}
		if p.InboundOnly {
			p.Labels[inboundOnlyLabel] = l.addInboundOnlySidecar(w.namespace, scopes.sidecarOf(w))
		}
		l.Proxies = append(l.Proxies, p)
	}
	if n := lists.Count(l.Proxies, func(p Proxy) bool { return p.InboundOnly }); n > 0 {
		l.Notes = append(l.Notes, fmt.Sprintf("%d of %d proxies receive only their inbound configuration; "+
			"the outbound configuration is fetched once for proxies to which the same resources apply", n, len(l.Proxies)))
	}
}

func (w *workload) serviceAccount() string {
	return cmp.Or(w.spec.ServiceAccountName, w.spec.DeprecatedServiceAccount, "default")
}

// addInjectedLabels adds the labels that Istio's injector sets.
func (w *workload) addInjectedLabels() {
	for i, labels := range w.variants {
		injected := map[string]string{
			"service.istio.io/canonical-name": cmp.Or(labels["app.kubernetes.io/name"], labels["app"],
				strings.TrimRight(fmt.Sprintf("%.63s", w.name), "-.")),
			"service.istio.io/canonical-revision": cmp.Or(labels["app.kubernetes.io/version"], labels["version"], "latest"),
		}
		if w.proxy == Sidecar {
			injected["security.istio.io/tlsMode"] = "istio"
		}
		w.variants[i] = mergeLabels(injected, labels)
	}
}

// addInboundOnlySidecar adds a Sidecar resource that imports no service and otherwise equals the user's,
// which may be nil. It returns the value of inboundOnlyLabel that selects it.
func (l *loader) addInboundOnlySidecar(namespace string, own *Object) string {
	name, spec := "reckon-inbound-only", fields{}
	if own != nil {
		name += "-" + manifest.DigestOf(own.String())[:8]
		maps.Copy(spec, runtime.DeepCopyJSON(specOf(own.Content)))
	}
	spec["workloadSelector"], spec["egress"] = fields{"labels": fields{inboundOnlyLabel: name}}, []any{fields{"hosts": []any{"~/*"}}}
	l.add(newObject(networking+"/v1beta1", kindSidecar.Kind, namespace, name, fields{"spec": spec}), "")
	return name
}

// FullProxies returns the value of Options.FullProxies with which two versions of a repository must both
// be loaded again, so that their proxies can be compared by name. It is empty for small meshes.
//
// The result names the proxies that need their outbound configuration on both sides: one for each pair
// of an old and a new scope. If an added or removed object took the address of another, it also names
// the addresses that both sides must reserve.
func FullProxies(before, after *Inventory) []string {
	old := map[string]Proxy{}
	for _, p := range before.Proxies {
		old[p.Name] = p
	}
	var out []string
	covered := map[[2]string]bool{}
	for _, p := range after.Proxies {
		if was, ok := old[p.Name]; ok && (!was.InboundOnly || !p.InboundOnly) {
			covered[[2]string{was.Scope, p.Scope}] = true
			if was.InboundOnly != p.InboundOnly {
				out = append(out, p.Name)
			}
		}
	}
	for _, p := range after.Proxies {
		was, ok := old[p.Name]
		if pair := [2]string{was.Scope, p.Scope}; ok && !covered[pair] && was.Scope != p.Scope {
			covered[pair], out = true, append(out, p.Name)
		}
	}
	return append(out, reservations(before.addresses, after.addresses)...)
}
