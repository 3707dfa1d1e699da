package usermesh

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/harness/util/tree"
)

const (
	revisionLabel = "istio.io/rev"
	ingressClass  = "kubernetes.io/ingress.class"
)

// add adds an object to the inventory, unless it has one with that name.
func (l *loader) add(content *unstructured.Unstructured, location string) {
	if id := (objectID{kindOf(content), content.GetNamespace(), content.GetName()}); !l.added[id] {
		l.added[id], l.Objects = true, append(l.Objects, Object{Content: content, Location: location})
	}
}

// newObject returns an object with the given top-level fields, which may be nil.
func newObject(apiVersion, kind, namespace, name string, content fields) *unstructured.Unstructured {
	o := &unstructured.Unstructured{Object: fields{"apiVersion": apiVersion, "kind": kind}}
	maps.Copy(o.Object, content)
	o.SetNamespace(namespace)
	o.SetName(name)
	return o
}

// cleanCopy returns a copy of a user's object without its status, the metadata that a cluster adds, and
// the annotations of other tools, which may hold credentials. Misplaced top-level fields stay, so that
// the API server can reject them.
func cleanCopy(o manifest.Object) *unstructured.Unstructured {
	content := runtime.DeepCopyJSON(o.Object)
	delete(content, "metadata")
	delete(content, "status")
	out := newObject(o.GetAPIVersion(), o.GetKind(), o.GetNamespace(), o.GetName(), content)
	labels := o.GetLabels()
	if o.GetKind() != "Namespace" {
		delete(labels, revisionLabel) // istiod runs as the default revision, and ignores the objects of others
	}
	delete(labels, managedLabel) // istiod would replace the Service of a gateway
	if len(labels) > 0 {
		out.SetLabels(labels)
	}
	out.SetAnnotations(istioAnnotations(o.GetAnnotations()))
	return out
}

// istioAnnotations returns the annotations that istiod reads, or nil.
func istioAnnotations(all map[string]string) map[string]string {
	out := map[string]string{}
	for key, value := range all {
		switch {
		case key == proxyConfigAnnotation:
			out[key] = redact.MeshConfigText(value)
		case slices.Contains(ignoredAnnotations, key):
		case strings.Contains(key, "istio.io/"), key == ingressClass, strings.HasPrefix(key, "service.kubernetes.io/topology"):
			out[key] = value
		}
	}
	if len(out) == 0 {
		return nil
	}
	return out
}

// ignoredAnnotations only affect injection. Some hold containers with their environment.
var ignoredAnnotations = []string{"proxy.istio.io/overrides", "sidecar.istio.io/status", "sidecar.istio.io/userVolume",
	"sidecar.istio.io/userVolumeMount", revisionLabel}

// addConfiguration adds the Istio and Gateway API resources, and the Ingresses that Istio serves.
func (l *loader) addConfiguration() {
	var redacted, fetching []string
	for _, group := range slices.Sorted(maps.Keys(configKinds)) {
		for _, name := range configKinds[group] {
			for _, o := range l.byKind[kind{Group: group, Kind: name}] {
				if reason := l.whyNotLoaded(o); reason != "" {
					l.omit(o, "%s", reason)
					continue
				}
				content := cleanCopy(o)
				if name == "RequestAuthentication" && replaceKeySets(specOf(content)) {
					fetching = append(fetching, o.String())
				}
				if redact.MeshConfig(content.Object) {
					redacted = append(redacted, o.String())
				}
				l.add(content, o.Location())
				l.addCertificates(content)
				l.keepDefaultRevision(content)
			}
		}
	}
	l.note("Values that may be credentials were replaced by short digests in", redacted)
	l.note("JSON Web Key Sets are not fetched; placeholders replace them in", fetching)
	l.addIngresses()
	for _, crd := range l.byKind[kindCRD] {
		content := newObject(crd.GetAPIVersion(), crd.GetKind(), "", crd.GetName(), fields{"spec": crd.Object["spec"]})
		annotations := crd.GetAnnotations() // the bundle version, and the approval that the API server requires
		maps.DeleteFunc(annotations, func(key, _ string) bool {
			return !strings.HasPrefix(key, gatewayAPI) && !strings.HasPrefix(key, "api-approved")
		})
		content.SetAnnotations(annotations)
		walk(content.Object, func(schema fields) {
			if _, isText := schema["description"].(string); isText {
				delete(schema, "description")
			}
		})
		l.CRDs = append(l.CRDs, content)
	}
}

// keepDefaultRevision keeps a Gateway from inheriting the revision of its namespace.
func (l *loader) keepDefaultRevision(o *unstructured.Unstructured) {
	if kindOf(o) == kindGateway && l.namespaceLabels(o.GetNamespace())[revisionLabel] != "" {
		o.SetLabels(mergeLabels(o.GetLabels(), map[string]string{revisionLabel: "default"}))
	}
}

const reasonAmbient = "ambient mode is not supported; only sidecars and gateways are simulated"

// whyNotLoaded returns why an Istio or Gateway API resource cannot be evaluated, or "".
func (l *loader) whyNotLoaded(o manifest.Object) string {
	k, spec := kindOf(o.Unstructured), specOf(o.Unstructured)
	switch {
	case k == kindGateway && l.isWaypoint(o):
		return reasonAmbient
	case k == kindGateway && l.controllerOf(o) == "":
		return "the manifests do not define its GatewayClass " + tree.StringAt(spec, "gatewayClassName")
	case isGatewayAPI(k.Group):
		return l.whyCRDIsNeeded(o)
	}
	for _, target := range append(tree.MapsAt(spec, "targetRefs"), tree.MapAt(spec, "targetRef")) {
		gateway, found := l.byID[objectID{kindGateway, o.GetNamespace(), tree.StringAt(target, "name")}]
		if name := tree.StringAt(target, "kind"); name == "Service" || name == "ServiceEntry" ||
			name == "Gateway" && found && l.isWaypoint(gateway) {
			return "it applies to a waypoint, and " + reasonAmbient
		}
	}
	return ""
}

// addIngresses adds the Ingresses of Istio's class.
func (l *loader) addIngresses() {
	classes := []string{cmp.Or(l.Settings.meshString("ingressClass"), "istio")}
	for _, o := range l.byKind[kindIngressClass] {
		if tree.StringAt(o.Object, "spec", "controller") == "istio.io/ingress-controller" {
			classes = append(classes, o.GetName())
			l.add(cleanCopy(o), o.Location())
		}
	}
	for _, o := range l.byKind[kindIngress] {
		if slices.Contains(classes, cmp.Or(o.GetAnnotations()[ingressClass], tree.StringAt(o.Object, "spec", "ingressClassName"))) {
			l.add(cleanCopy(o), o.Location())
		}
	}
}

// objectsOf returns the inventory's objects of a kind.
func (l *loader) objectsOf(k kind) []Object {
	return lists.Filter(l.Objects, func(o Object) bool { return kindOf(o.Content) == k })
}

func (l *loader) namespaceLabels(name string) map[string]string {
	if o, ok := l.byID[objectID{kindNamespace, "", name}]; ok {
		return o.GetLabels()
	}
	return nil
}

// addNamespaces adds the user's Namespaces and those that other objects need.
func (l *loader) addNamespaces() {
	for _, o := range l.byKind[kindNamespace] {
		content := newObject("v1", "Namespace", "", o.GetName(), nil)
		labels := o.GetLabels() // Pod Security admission would reject the generated pods
		maps.DeleteFunc(labels, func(key, _ string) bool { return strings.HasPrefix(key, "pod-security.kubernetes.io/") })
		content.SetLabels(labels)
		content.SetAnnotations(istioAnnotations(o.GetAnnotations()))
		l.add(content, o.Location())
	}
	var generated []string
	for _, o := range l.Objects {
		if name := o.Content.GetNamespace(); name != "" && !l.added[objectID{kindNamespace, "", name}] {
			l.add(newObject("v1", "Namespace", "", name, nil), "")
			generated = append(generated, name)
		}
	}
	if l.Settings.mesh("discoverySelectors") != nil {
		for _, name := range slices.Sorted(slices.Values(generated)) {
			l.NotLoaded = append(l.NotLoaded, Omission{Object: "Namespace " + name,
				Reason: "it is not in the manifests, so the mesh config's discoverySelectors cannot match its labels"})
		}
	}
}

// replaceKeySets gives each JWT rule an inline key set, because istiod would download it from the
// issuer. The key's id is the address, so that a changed address is still a change.
func replaceKeySets(spec fields) (found bool) {
	for _, rule := range tree.MapsAt(spec, "jwtRules") {
		if rule["jwks"] != nil {
			continue
		}
		address := cmp.Or(tree.StringAt(rule, "jwksUri"), tree.StringAt(rule, "jwks_uri"), tree.StringAt(rule, "issuer"))
		address, _, _ = strings.Cut(address, "?")
		delete(rule, "jwksUri")
		delete(rule, "jwks_uri")
		rule["jwks"], found = fmt.Sprintf(`{"keys":[{"kty":"RSA","kid":%q,"e":"AQAB","n":"AQAB"}]}`, address), true
	}
	return found
}
