package manifest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"reckon.dev/reckon/harness/util/podspec"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// An Edge is a reference of one object to another, such as of a route to a backend, or of a pod to what it needs.
type Edge struct {
	Link
	// From is the referring object, or the owner of the pods. In is the object that has the reference, at Field.
	From, In Object
	Field    string
	// DetailField is the field of the Port or the Subset.
	DetailField string
	// Use is how a pod consumes the object.
	Use podspec.Use
	// IsRequired is unset if pods start without the object.
	IsRequired bool
}

// A Link is what an Edge leads to. It has at most one of a key, a port and a subset.
type Link struct {
	Need
	// Port is the number or the name of a Service's port, and Subset the name of one of Istio's subsets.
	Port, Subset string
}

// A Gap is the part of a Link that does not exist.
type Gap int

// The gaps. GapNone is also for a part that the files do not show.
const (
	GapNone Gap = iota
	GapObject
	GapKey
	GapPort
	GapSubset
)

// An End is where an Edge leads. Its Neighbor is the object that has, lacks or creates the linked part. It is unset
// for GapObject.
type End struct {
	Neighbor
	Gap Gap
}

// EdgesFrom returns the edges of an object, or of the pods that it owns. The edge to an object precedes those to its
// parts. Pods that are stopped, and references that are optional or have a placeholder, have no edges.
func (g *Graph) EdgesFrom(o Object) []Edge {
	out := backendsOf(o, g.namespaceOf(o))
	if OwnsPods(o) && !g.PodsOf(o).IsStopped() {
		out = g.needsOf(g.PodsOf(o))
	}
	out = append(out, referencesOf(o, g.namespaceOf(o))...)
	return slices.DeleteFunc(out, func(e Edge) bool {
		return isUnknownName(e.Key) || HasPlaceholder([]any{e.Namespace, e.Name, e.Port, e.Subset}) ||
			slices.ContainsFunc([]string{e.Namespace, e.Name, e.Port, e.Subset}, isUnknownName)
	})
}

// isUnknownName reports whether a name has a placeholder. Those in capitals are left out, because keys look like them.
func isUnknownName(name string) bool {
	return strings.ContainsAny(name, "${<%@#") || strings.HasPrefix(name, "__") || strings.Contains(name, "PLACEHOLDER")
}

func (g *Graph) needsOf(p *Pods) (out []Edge) {
	for _, r := range p.References() {
		isPullSecret := r.Kind == podspec.KindSecret && r.Use == podspec.UseSetting
		isBuiltIn := isDefaultAccount(r) || r.Kind == podspec.KindConfigMap && r.Name == "kube-root-ca.crt" ||
			r.Kind == podspec.KindPriorityClass && strings.HasPrefix(r.Name, "system-")
		if isBuiltIn || !r.IsRequired() && !isPullSecret || p.hasClaimTemplate(r.Volume) {
			continue
		}
		to := Reference{Kind: r.Kind, Namespace: g.namespaceOf(p.Owner), Name: r.Name}
		if r.Kind == podspec.KindPriorityClass || r.Kind == podspec.KindRuntimeClass {
			to.Namespace = ""
		}
		out = append(out, Edge{Link: Link{Need: Need{to, r.Key}}, From: p.Owner, In: p.Source,
			Field: p.Field("spec." + r.Field), Use: r.Use, IsRequired: r.IsRequired()})
	}
	return out
}

// hasClaimTemplate reports whether a StatefulSet replaces a volume with a claim of its own.
func (p *Pods) hasClaimTemplate(volume string) bool {
	return slices.Contains(tree.Names(tree.Select(p.OwnerSpec, "volumeClaimTemplates.*.metadata.name")), volume)
}

// backendsOf returns the edges of a route, or nil for another object.
func backendsOf(route Object, namespace string) (out []Edge) {
	layout := routelayout.OfKind(route.GetKind())
	if !layout.LeadsToServices() {
		return nil
	}
	whole, _ := route.Whole() // an unreadable one has no backends
	for _, node := range tree.SelectInLists(whole.Object, layout.Backends...) {
		to, field := backendReference(node.Map(), namespace)
		if to.Name == "" {
			continue
		}
		pathOf := func(field ...string) string { return yamlpos.JoinPath(slices.Concat(node.Path, field)) }
		e := Edge{Link: Link{Need: Need{Reference: to}}, From: route, In: route, Field: pathOf(field...),
			IsRequired: true}
		ports := tree.Select(node.Map(), layout.BackendPorts...)
		if len(ports) > 0 && ports[0].Value == albActionPort {
			continue
		}
		out = append(out, e)
		if len(ports) > 0 && to.Kind == "Service" {
			port := e
			port.Port, port.DetailField = fmt.Sprint(ports[0].Value), pathOf(ports[0].Path...)
			out = append(out, port)
		}
		e.Subset, e.DetailField = tree.StringAt(node.Map(), "destination", "subset"), pathOf("destination", "subset")
		if e.Subset != "" {
			out = append(out, e)
		}
	}
	return out
}

// albActionPort marks a backend of an Ingress that names an annotation, and no Service.
const albActionPort = "use-annotation"

// backendReference returns the Service or TraefikService of a backend, and the path of its name. It returns no name
// for anything else, such as an external host or a service of another of Traefik's providers.
func backendReference(backend map[string]any, namespace string) (Reference, []string) {
	if host := tree.StringAt(backend, "destination", "host"); host != "" {
		parts := strings.Split(host, ".")
		if len(parts) > 2 && parts[2] == "svc" {
			namespace = parts[1]
		} else if len(parts) > 1 && parts[1] != namespace {
			return Reference{}, nil
		}
		return Reference{Kind: "Service", Namespace: namespace, Name: parts[0]}, []string{"destination", "host"}
	}
	out := Reference{Kind: cmp.Or(tree.StringAt(backend, "kind"), "Service"), Name: tree.StringAt(backend, "name"),
		Namespace: cmp.Or(tree.StringAt(backend, "namespace"), namespace)}
	isCore := slices.Contains([]string{"", "core"}, tree.StringAt(backend, "group"))
	if !isCore || out.Kind != "Service" && out.Kind != routelayout.KindTraefikService {
		return Reference{}, nil
	}
	return out, []string{"name"}
}

// Follow returns where an edge leads.
func (g *Graph) Follow(e Edge) End {
	if e.Namespace == "" {
		return g.followInCluster(e)
	}
	target, exists := g.set.Neighbor(e.From, e.Reference)
	if !exists {
		return g.followToGenerator(e)
	}
	end := End{Neighbor: target}
	switch {
	case e.Key != "":
		// An object without keys is often filled in the cluster.
		if keys, isKnown := target.Keys(); isKnown && keys.Len() > 0 && !keys.Has(e.Key) {
			end.Gap = GapKey
		}
	case e.Port != "":
		isLinked := func(p corev1.ServicePort) bool { return e.Port == p.Name || e.Port == fmt.Sprint(p.Port) }
		if ports := PortsOf(target.Object); len(ports) > 0 && !slices.ContainsFunc(ports, isLinked) {
			end.Gap = GapPort
		}
	case e.Subset != "":
		return g.followToSubset(e, end)
	}
	return end
}

// followToSubset returns GapSubset if the Service has DestinationRules, and none has the subset.
func (g *Graph) followToSubset(e Edge, service End) End {
	end := service
	for _, rule := range g.set.destinationRules[[2]string{e.Namespace, e.Name}] {
		n, ok := g.set.Neighbor(e.From, g.set.index().referenceTo(rule))
		if !ok {
			continue
		}
		if slices.Contains(tree.Names(tree.Select(n.Object.Object, "spec.subsets.*.name")), e.Subset) {
			return service
		}
		end = End{Neighbor: n, Gap: GapSubset}
	}
	return end
}

// PortsOf returns the ports of a Service. It returns nil if they do not limit where requests go, as for an external
// name, and if one is invalid or has a placeholder.
func PortsOf(service Object) []corev1.ServicePort {
	var spec corev1.ServiceSpec
	written := tree.MapAt(service.Object, "spec")
	if written["type"] == string(corev1.ServiceTypeExternalName) ||
		ConvertUnstructured(map[string]any{"ports": written["ports"]}, &spec) != nil ||
		slices.ContainsFunc(spec.Ports, func(p corev1.ServicePort) bool { return isUnknownName(p.Name) }) {
		return nil
	}
	return spec.Ports
}

// IsToObject reports whether the link leads to an object, and not to a part of one.
func (l Link) IsToObject() bool { return l.Key == "" && l.Port == "" && l.Subset == "" }
