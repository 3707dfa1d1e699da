package manifest

import (
	"cmp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// KindNamespace is the kind of the object that every namespaced object needs.
const KindNamespace = "Namespace"

// A referenceField is a field through which objects of some kinds name another object.
type referenceField struct {
	from []string
	// path leads to a name, to "NAMESPACE/NAME", or to a mapping with a name, and optionally a kind and a namespace.
	path            string
	to              string
	isClusterScoped bool
}

// referenceFields has the references on the path of a request or of a pod's start, apart from the backends of routes
// and the references in pods.
var referenceFields = []referenceField{
	{[]string{"HTTPRoute", "GRPCRoute", "TCPRoute", "TLSRoute", "UDPRoute"}, "spec.parentRefs.*", "Gateway", false},
	{[]string{"VirtualService"}, "spec.gateways.*", "Gateway", false},
	{[]string{"IngressRoute"}, "spec.routes.*.middlewares.*", "Middleware", false},
	{[]string{"Ingress"}, "spec.ingressClassName", "IngressClass", true},
	{[]string{"PersistentVolumeClaim"}, "spec.storageClassName", "StorageClass", true},
	{[]string{"PersistentVolumeClaim"}, "spec.volumeName", "PersistentVolume", true},
	{[]string{"StatefulSet"}, "spec.volumeClaimTemplates.*.spec.storageClassName", "StorageClass", true},
}

// referencesOf returns the edges for referenceFields.
func referencesOf(o Object, namespace string) (out []Edge) {
	for _, row := range referenceFields {
		if !slices.Contains(row.from, o.GetKind()) {
			continue
		}
		whole, _ := o.Whole() // an unreadable one has no references
		for _, node := range tree.SelectInLists(whole.Object, row.path) {
			to := Reference{Kind: cmp.Or(tree.StringAt(node.Map(), "kind"), row.to),
				Name:      tree.StringAt(node.Map(), "name"),
				Namespace: cmp.Or(tree.StringAt(node.Map(), "namespace"), namespace)}
			if name, isText := node.Value.(string); isText {
				to.Name = name
			}
			if prefix, name, isQualified := strings.Cut(to.Name, "/"); isQualified {
				to.Namespace, to.Name = prefix, name
			}
			if row.isClusterScoped {
				to.Namespace = ""
			}
			isMesh := o.GetKind() == "VirtualService" && (to.Name == "mesh" || strings.Contains(to.Name, "."))
			if to.Kind == row.to && to.Name != "" && !isMesh {
				out = append(out, Edge{Link: Link{Need: Need{Reference: to}}, From: o, In: o,
					Field: yamlpos.JoinPath(node.Path), IsRequired: true})
			}
		}
	}
	return out
}

// NamespaceEdge returns the edge from an object to its Namespace. It returns false if the object's deployer does not
// need a manifest for that, or is not known.
func NamespaceEdge(o Object) (Edge, bool) {
	name, deployer := o.GetNamespace(), o.Deployer()
	isBuiltIn := name == "" || name == metav1.NamespaceDefault || strings.HasPrefix(name, "kube-")
	if deployer == nil || o.IsUndeployed || isBuiltIn ||
		name == deployer.GetNamespace() || isUnknownName(name) || createsNamespace(*deployer, name) {
		return Edge{}, false
	}
	to := Need{Reference: Reference{Kind: KindNamespace, Name: name}}
	return Edge{Link: Link{Need: to}, From: o, In: o, Field: "metadata.namespace", IsRequired: true}, true
}

// createsNamespace reports whether an Application or a HelmRelease creates a namespace.
func createsNamespace(deployer Object, name string) bool {
	spec := tree.MapAt(deployer.Object, "spec")
	return tree.StringAt(spec, "destination", "namespace") == name &&
		slices.Contains(tree.StringsAt(spec, "syncPolicy", "syncOptions"), "CreateNamespace=true") ||
		spec["targetNamespace"] == name && tree.Field(spec, "install", "createNamespace") == true
}

// followInCluster returns the end of an edge to an object without a namespace, which any source may deploy.
func (g *Graph) followInCluster(e Edge) End {
	all := g.set.Definitions(e.Reference)
	if len(all) == 0 && e.Kind != KindNamespace { // a tool may have given it a namespace
		all = g.Namesakes(e)
	}
	if e.Kind == "StorageClass" { // a volume that was made by hand needs only the name
		for _, ref := range g.set.index().namesByKind["PersistentVolume"] {
			all = append(all, lists.Filter(g.set.Definitions(ref), func(o Object) bool {
				whole, _ := o.Whole() // an unreadable one has no class
				return tree.StringAt(whole.Object, "spec", "storageClassName") == e.Name
			})...)
		}
	}
	all = lists.Filter(all, func(o Object) bool { return nearness(&o, &e.From) >= 0 })
	if len(all) == 0 {
		return End{Gap: GapObject}
	}
	nearest := slices.MaxFunc(all, func(a, b Object) int {
		return cmp.Compare(nearness(&a, &e.From), nearness(&b, &e.From))
	})
	return End{Neighbor: Neighbor{Object: nearest, IsCertain: nearest.IsDeployedWith(e.From)}}
}
