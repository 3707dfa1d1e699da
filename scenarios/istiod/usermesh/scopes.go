package usermesh

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// scopes finds the resources that give a sidecar other outbound configuration than its peers. It errs
// towards more scopes. Short host names, which differ in every namespace, do not make a scope.
type scopes struct {
	root string
	pods podIndex
	// services counts the Services and the hosts of ServiceEntries by namespace. "" counts all.
	services map[string]int
	// isSpecial holds the namespaces that see the mesh differently than others. "" stands for all.
	isSpecial map[string]bool
	// selectedBy lists the selectors that match a workload.
	selectedBy map[*workload][]string
	// ownSidecar and defaultSidecar hold the Sidecar resources with and without a selector.
	ownSidecar     map[*workload]*Object
	defaultSidecar map[string]*Object
}

func (l *loader) newScopes(meshed []*workload) *scopes {
	s := &scopes{root: l.Settings.RootNamespace, pods: newPodIndex(meshed), services: map[string]int{}, isSpecial: map[string]bool{},
		selectedBy: map[*workload][]string{}, ownSidecar: map[*workload]*Object{}, defaultSidecar: map[string]*Object{}}
	for _, field := range []string{"defaultServiceExportTo", "defaultVirtualServiceExportTo", "defaultDestinationRuleExportTo"} {
		s.addExports("", tree.StringsAt(fields{field: l.Settings.mesh(field)}, field))
	}
	for _, o := range l.byKind[kindService] {
		s.countService(o.GetNamespace())
		s.addExports(o.GetNamespace(), strings.FieldsFunc(o.GetAnnotations()["networking.istio.io/exportTo"],
			func(r rune) bool { return r == ',' || r == ' ' }))
	}
	definedIn := map[string]string{}
	byAge := slices.Clone(l.Objects)
	slices.SortStableFunc(byAge, l.compareAge)
	for _, o := range byAge {
		s.addResource(o)
		if kindOf(o.Content) != kindServiceEntry {
			continue
		}
		namespace := o.Content.GetNamespace()
		for _, host := range tree.StringsAt(o.Content.Object, "spec", "hosts") {
			s.countService(namespace)
			// A proxy prefers the definition in its own namespace.
			if other, ok := definedIn[host]; ok && other != namespace || strings.Contains(host, ".svc.") {
				s.isSpecial[namespace], s.isSpecial[cmp.Or(other, namespace)] = true, true
			}
			definedIn[host] = namespace
		}
	}
	return s
}

func (s *scopes) countService(namespace string) {
	s.services[""]++
	s.services[namespace]++
}

// addExports notes the namespaces to which an object in a namespace is limited.
func (s *scopes) addExports(namespace string, exportTo []string) {
	if slices.Contains(exportTo, "*") {
		return
	}
	for _, target := range exportTo {
		if target == "." {
			target = namespace
		}
		s.isSpecial[target] = true
	}
}

// addResource notes the namespaces and workloads that a resource treats specially.
func (s *scopes) addResource(o Object) {
	k, namespace, spec := kindOf(o.Content), o.Content.GetNamespace(), specOf(o.Content)
	selector := selectorOf(o)
	s.addExports(namespace, tree.StringsAt(spec, "exportTo"))
	isForeign := func(host string) bool { // the client's namespace has precedence for such a host
		return strings.Contains(host, ".") && !strings.Contains(host, "."+namespace+".svc.") || host == "*"
	}
	switch k.Kind {
	case "Sidecar":
		s.addSidecar(o, selector)
	case "DestinationRule":
		if len(selector) > 0 {
			s.addSelector(namespace, selector)
		} else if isForeign(tree.StringAt(spec, "host")) {
			s.isSpecial[namespace] = true
		}
	case "VirtualService":
		if gateways := tree.StringsAt(spec, "gateways"); len(gateways) == 0 || slices.Contains(gateways, "mesh") {
			s.isSpecial[namespace] = s.isSpecial[namespace] || slices.ContainsFunc(tree.StringsAt(spec, "hosts"), isForeign)
		}
		walk(spec, func(match fields) {
			if source := tree.StringAt(match, "sourceNamespace"); source != "" {
				s.isSpecial[source] = true
			}
			if labels := labelsAt(match, "sourceLabels"); len(labels) > 0 {
				s.addSelector("", labels)
			}
		})
	case "EnvoyFilter", "Telemetry", "WasmPlugin", "TrafficExtension", "ProxyConfig":
		switch {
		case k.Kind == "EnvoyFilter" && !slices.ContainsFunc(tree.MapsAt(spec, "configPatches"), mayPatchOutbound):
		case len(selector) == 0:
			s.isSpecial[namespace] = true
		case namespace == s.root:
			s.addSelector("", selector)
		default:
			s.addSelector(namespace, selector)
		}
	default:
		for _, parent := range tree.MapsAt(spec, "parentRefs") { // a consumer route
			if parent["kind"] == "ServiceEntry" ||
				parent["kind"] == "Service" && cmp.Or(tree.StringAt(parent, "namespace"), namespace) != namespace {
				s.isSpecial[namespace] = true
			}
		}
	}
}

func mayPatchOutbound(patch fields) bool {
	context := tree.StringAt(patch, "match", "context")
	return context != "SIDECAR_INBOUND" && context != "GATEWAY"
}

func (s *scopes) addSelector(namespace string, selector map[string]string) {
	for _, p := range s.pods.matching(namespace, selector) {
		if p.variant == 0 {
			s.selectedBy[p.workload] = append(s.selectedBy[p.workload], fmt.Sprint(namespace, selector))
		}
	}
}

// addSidecar notes where a Sidecar resource applies, unless an older one does.
func (s *scopes) addSidecar(o Object, selector map[string]string) {
	namespace := o.Content.GetNamespace()
	if len(selector) == 0 {
		s.defaultSidecar[namespace] = cmp.Or(s.defaultSidecar[namespace], &o)
		return
	}
	for _, p := range s.pods.matching(namespace, selector) {
		if p.variant == 0 {
			s.ownSidecar[p.workload] = cmp.Or(s.ownSidecar[p.workload], &o)
		}
	}
}

// sidecarOf returns the Sidecar resource that applies to a workload, or nil.
func (s *scopes) sidecarOf(w *workload) *Object {
	return cmp.Or(s.ownSidecar[w], s.defaultSidecar[w.namespace], s.defaultSidecar[s.root])
}

// imports returns the hosts that a workload's Sidecar resource imports, as NAMESPACE/HOST.
func (s *scopes) imports(w *workload) []string {
	var hosts []string
	if sidecar := s.sidecarOf(w); sidecar != nil {
		for _, listener := range tree.MapsAt(specOf(sidecar.Content), "egress") {
			hosts = append(hosts, tree.StringsAt(listener, "hosts")...)
		}
	}
	if len(hosts) == 0 {
		return []string{"*/*"}
	}
	return hosts
}

// idOf returns the id of a workload's scope.
func (s *scopes) idOf(w *workload) string {
	var namespace, sidecar string
	if s.isSpecial[""] || s.isSpecial[w.namespace] ||
		slices.ContainsFunc(s.imports(w), func(host string) bool { return strings.HasPrefix(host, "./") }) {
		namespace = w.namespace
	}
	if o := s.sidecarOf(w); o != nil {
		sidecar = o.String()
	}
	labels := w.variants[0]
	return manifest.DigestOf(namespace, sidecar, lists.Unique(slices.Sorted(slices.Values(s.selectedBy[w]))), w.proxyMetadata(),
		w.annotations[proxyConfigAnnotation], labels["istio-locality"], labels["topology.istio.io/network"])[:12]
}

// visibleServices estimates how many services a workload's proxy receives.
func (s *scopes) visibleServices(w *workload) int {
	total := 0
	for _, imported := range s.imports(w) {
		switch namespace, host, _ := strings.Cut(imported, "/"); {
		case host != "*":
			total++
		case namespace == "." || namespace == "*" && s.isSpecial[""]:
			total += s.services[w.namespace]
		default:
			total += s.services[strings.TrimPrefix(namespace, "*")]
		}
	}
	return min(total, s.services[""])
}
