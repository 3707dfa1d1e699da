package manifest

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/podspec"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
)

// This file decides what may create an object that has no manifest.

// A secretGenerator is a kind that creates exactly one Secret.
type secretGenerator struct {
	// names are the paths of the Secret's name. The first with a value counts.
	names []string
	// keys returns the keys of the Secret, or nil if the manifest does not show them all.
	keys func(spec map[string]any) []string
}

func (s secretGenerator) nameIn(whole Object) string {
	return cmp.Or(tree.Names(tree.Select(whole.Object, s.names...))...)
}

var secretGenerators = map[string]secretGenerator{
	// https://external-secrets.io/latest/api/externalsecret/
	"ExternalSecret": {[]string{"spec.target.name", "metadata.name"}, func(spec map[string]any) []string {
		target := tree.MapAt(spec, "target")
		if spec["dataFrom"] != nil || target["template"] != nil || target["creationPolicy"] == "Merge" {
			return nil
		}
		return tree.Names(tree.Select(spec, "data.*.secretKey"))
	}},
	// https://github.com/bitnami-labs/sealed-secrets#sealedsecrets-as-templates-for-secrets
	"SealedSecret": {[]string{"metadata.name"}, func(spec map[string]any) []string {
		entries := tree.Select(spec, "encryptedData.*", "template.data.*")
		return lists.Map(entries, func(n tree.Node) string { return n.Path[len(n.Path)-1] })
	}},
	// https://cert-manager.io/docs/usage/certificate/
	"Certificate": {[]string{"spec.secretName"}, func(map[string]any) []string { return nil }},
}

// providers holds the custom resources of one namespace.
type providers struct {
	// generators holds the secretGenerators by the name of their Secret.
	generators map[string][]Object
	// mentions holds all other custom resources by each string in their spec, and names by their own name.
	mentions, names map[string][]Object
}

func (g *Graph) providersIn(namespace string) *providers {
	if read := g.providers()[namespace]; read != nil {
		return read()
	}
	return &providers{}
}

// groupProviders returns for each namespace a function that reads its providers once.
func (g *Graph) groupProviders() map[string]func() *providers {
	out := map[string]func() *providers{}
	for namespace, all := range lists.IndexBy(lists.Filter(g.set.Objects(), mayCreateObjects), g.namespaceOf) {
		out[namespace] = sync.OnceValue(func() *providers { return readProviders(all) })
	}
	return out
}

// mayCreateObjects reports whether an object is a custom resource that does more than refer to others.
func mayCreateObjects(o Object) bool {
	group := o.GroupVersionKind().Group
	isCustom := strings.Contains(group, ".") && !strings.HasSuffix(group, ".k8s.io") || isGateway(o)
	return o.GetKind() == "HelmRelease" || isCustom && !isKnownKind(o.GroupVersionKind()) &&
		!routelayout.OfKind(o.GetKind()).LeadsToServices() && !OwnsPods(o)
}

func readProviders(all []Object) *providers {
	out := &providers{map[string][]Object{}, map[string][]Object{}, map[string][]Object{}}
	for _, o := range all {
		whole, _ := o.Whole() // the name of an unreadable one still counts
		if generator, ok := secretGenerators[o.GetKind()]; ok {
			name := generator.nameIn(whole)
			out.generators[name] = append(out.generators[name], o)
			continue
		}
		out.names[o.GetName()] = append(out.names[o.GetName()], o)
		for value := range tree.All(whole.Object["spec"]) {
			if text, ok := value.(string); ok {
				out.mentions[text] = append(out.mentions[text], o)
			}
		}
	}
	return out
}

// followToGenerator returns the end of an edge whose object has no manifest.
func (g *Graph) followToGenerator(e Edge) End {
	end := End{Gap: GapObject}
	if e.Kind != podspec.KindSecret {
		return end
	}
	for _, o := range g.providersIn(e.Namespace).generators[e.Name] {
		n, ok := g.set.Neighbor(e.From, g.set.index().referenceTo(o))
		if !ok || n.Unstructured != o.Unstructured {
			continue
		}
		whole, _ := o.Whole() // an unreadable one shows no keys
		keys := secretGenerators[o.GetKind()].keys(tree.MapAt(whole.Object, "spec"))
		if e.Key == "" || len(keys) == 0 || slices.Contains(keys, e.Key) {
			return End{Neighbor: n}
		}
		end = End{Neighbor: n, Gap: GapKey}
	}
	return end
}

// NamesBeside returns the names of the objects of a kind in the namespace and the environment of from, including
// those of generated Secrets. It returns nil if the namespace has more than limit such objects.
func (g *Graph) NamesBeside(from Object, kind string, limit int) []string {
	if len(g.set.index().names[Reference{Kind: kind, Namespace: g.namespaceOf(from)}]) > limit {
		return nil
	}
	out := lists.Map(g.set.Neighbors(from, kind), func(n Neighbor) string { return n.GetName() })
	if kind == podspec.KindSecret {
		out = append(out, slices.Sorted(maps.Keys(g.providersIn(g.namespaceOf(from)).generators))...)
	}
	return out
}

// MayBeCreated reports whether the files have something that may create the missing object of an edge: a part that
// is not rendered, a custom resource or a StatefulSet. Charts and operators start the names of what they create with
// their own name, unless their settings state the whole name.
func (g *Graph) MayBeCreated(e Edge) bool {
	if e.From.PartialReason != "" || g.mayComeFromElsewhere(e) {
		return true
	}
	if e.Kind == KindNamespace && slices.ContainsFunc(g.set.Objects(), func(o Object) bool {
		return o.Deployer() != nil && createsNamespace(*o.Deployer(), e.Name)
	}) {
		return true
	}
	isNear := func(o Object) bool { return nearness(&o, &e.From) >= 0 }
	local, global := g.providersIn(cmp.Or(e.Namespace, g.set.index().namespace)), g.providersIn(g.set.index().namespace)
	if e.Kind != KindNamespace &&
		slices.ContainsFunc(slices.Concat(local.mentions[e.Name], global.mentions[e.Name]), isNear) {
		return true
	}
	for name, all := range local.names {
		if isNamedAfter(e.Name, name) && slices.ContainsFunc(all, isNear) {
			return true
		}
	}
	isOwner := func(n Neighbor) bool { return strings.Contains(e.Name, "-"+n.GetName()+"-") }
	if e.Kind == podspec.KindClaim && slices.ContainsFunc(g.set.Neighbors(e.From, "StatefulSet"), isOwner) {
		return true
	}
	return slices.ContainsFunc(g.set.Unrendered, e.mayLeadInto)
}

// mayLeadInto reports whether a source that is not rendered may have the object of the edge.
func (e Edge) mayLeadInto(u UnrenderedSource) bool {
	switch chart := path.Base(u.Chart); {
	case e.Kind == KindNamespace:
		return u.Namespace == e.Name || u.Chart == "" && u.Risk != RiskNone
	case u.Namespace != "" && e.Namespace != "" && u.Namespace != e.Namespace:
		return false
	case u.Chart == "":
		// Sources that are not known may also deploy an object that seems to have no deployer, and what it needs.
		return u.Risk == RiskBroken || u.Risk == RiskExternal && (u.Namespace != "" || e.From.Deployer() == nil)
	default:
		return isNamedAfter(e.Name, chart) || isNamedAfter(e.Name, path.Base(u.Name)) ||
			e.Namespace == "" && isNamedAfter(chart, e.Name)
	}
}

// isNamedAfter reports whether a name contains another one between hyphens.
func isNamedAfter(name, creator string) bool { return strings.Contains("-"+name+"-", "-"+creator+"-") }

// copierPrefixes start the annotations of the controllers that copy objects into other namespaces.
var copierPrefixes = []string{"reflector.v1.k8s.emberstack.com/", "replicator.v1.mittwald.de/", "kubed.appscode.com/"}

// mayComeFromElsewhere reports whether the files have the object of an edge with a namespace that is chosen at
// deployment, or with an annotation that has it copied.
func (g *Graph) mayComeFromElsewhere(e Edge) bool {
	isOpen := func(namespace string) bool { return namespace == "" || namespace == metav1.NamespaceDefault }
	hasCopier := func(value any) bool {
		fields, _ := value.(map[string]any)
		return slices.ContainsFunc(slices.Collect(maps.Keys(fields)), func(key string) bool {
			return slices.ContainsFunc(copierPrefixes, func(prefix string) bool {
				return strings.HasPrefix(key, prefix)
			})
		})
	}
	return slices.ContainsFunc(g.Namesakes(e), func(o Object) bool {
		isApplied := o.Deployer() != nil || e.From.Deployer() == nil
		isSameUnit := o.RenderingID != "" && o.IsDeployedWith(e.From)
		if isApplied && !isSameUnit && (isOpen(o.GetNamespace()) || isOpen(e.Namespace)) {
			return true
		}
		whole, _ := o.Whole() // an unreadable one still has its own annotations
		return slices.ContainsFunc(slices.Collect(tree.All(whole.Object)), hasCopier)
	})
}

// Namesakes returns the objects in any namespace and environment that are or create an object with the kind and
// the name of an edge.
func (g *Graph) Namesakes(e Edge) (out []Object) {
	for _, ref := range g.set.index().namesByKind[e.Kind] {
		if ref.Name == e.Name {
			out = append(out, g.set.Definitions(ref)...)
		}
	}
	if e.Kind == podspec.KindSecret {
		for _, read := range g.providers() {
			out = append(out, read().generators[e.Name]...)
		}
	}
	slices.SortStableFunc(out, func(a, b Object) int { // a base may be deployed to several namespaces
		return cmp.Or(cmp.Compare(a.Location(), b.Location()), cmp.Compare(g.namespaceOf(a), g.namespaceOf(b)))
	})
	return out
}
