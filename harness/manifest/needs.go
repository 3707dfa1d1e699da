package manifest

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// A Need is an object, or a key in one, without which a pod does not start.
type Need struct {
	Reference
	// Key is the key of a ConfigMap or Secret, or "" for the object itself.
	Key string
}

// podReferences lists the maps in a pod spec that name an object, with the field that holds the name.
var podReferences = []struct{ kind, pattern, nameField string }{
	{"ConfigMap", "containers.*.envFrom.*.configMapRef", "name"},
	{"ConfigMap", "containers.*.env.*.valueFrom.configMapKeyRef", "name"},
	{"ConfigMap", "volumes.*.configMap", "name"},
	{"ConfigMap", "volumes.*.projected.sources.*.configMap", "name"},
	{"Secret", "containers.*.envFrom.*.secretRef", "name"},
	{"Secret", "containers.*.env.*.valueFrom.secretKeyRef", "name"},
	{"Secret", "volumes.*.secret", "secretName"},
	{"Secret", "volumes.*.projected.sources.*.secret", "name"},
	{"PersistentVolumeClaim", "volumes.*.persistentVolumeClaim", "claimName"},
}

// PodNeeds returns the ServiceAccount, claims, ConfigMaps, Secrets and keys that the pods of a workload,
// Job or CronJob need. It leaves out optional references, and image pull secrets, which a kubelet skips if
// they are missing.
func (f *Set) PodNeeds(w Object) (out []Need) {
	spec := tree.MapAt(f.PodTemplate(w), "spec")
	if w.GetKind() == "CronJob" {
		spec = tree.MapAt(w.Object, "spec", "jobTemplate", "spec", "template", "spec")
	}
	add := func(kind, name, key string) {
		out = append(out, Need{Reference{Kind: kind, Namespace: w.GetNamespace(), Name: name}, key})
	}
	if name := ServiceAccountOf(spec); name != "" && name != "default" {
		add("ServiceAccount", name, "")
	}
	pod := map[string]any{"volumes": spec["volumes"], "containers": slices.Concat(tree.ListAt(spec, "initContainers"), tree.ListAt(spec, "containers"))}
	for _, r := range podReferences {
		for _, node := range tree.SelectInLists(pod, r.pattern) {
			name := tree.StringAt(node.Map(), r.nameField)
			if name == "" || node.Map()["optional"] == true {
				continue
			}
			add(r.kind, name, "")
			for _, item := range append(tree.MapsAt(node.Map(), "items"), node.Map()) {
				add(r.kind, name, tree.StringAt(item, "key"))
			}
		}
	}
	return lists.Unique(out)
}

// EnvironmentNeeds returns the ConfigMaps, Secrets and keys from which a workload's containers get variables.
func (f *Set) EnvironmentNeeds(w Object) (out []Need) {
	containers := map[string]any{"containers": tree.ListAt(f.PodTemplate(w), "spec", "containers")}
	for _, r := range podReferences {
		for _, node := range tree.SelectInLists(containers, r.pattern) {
			ref := Reference{Kind: r.kind, Namespace: w.GetNamespace(), Name: tree.StringAt(node.Map(), r.nameField)}
			out = append(out, Need{ref, tree.StringAt(node.Map(), "key")})
		}
	}
	return out
}

// ServiceAccountOf returns the ServiceAccount that a pod spec names, also in the deprecated field, or "".
func ServiceAccountOf(spec map[string]any) string {
	return cmp.Or(tree.StringAt(spec, "serviceAccountName"), tree.StringAt(spec, "serviceAccount"))
}

// Keys returns the keys of a ConfigMap or Secret, also of an encrypted one. It returns false if the
// object cannot be parsed.
func (o Object) Keys() (sets.Set[string], bool) {
	whole, err := o.Whole()
	out := sets.New[string]()
	for _, field := range []string{"data", "stringData", "binaryData"} {
		out = out.Union(sets.KeySet(tree.MapAt(whole.Object, field)))
	}
	return out, err == nil
}

// hashSuffix matches the hash that Kustomize's generators append to a name, or a checksum from a chart.
var hashSuffix = regexp.MustCompile(`-([2456789bcdfghkmt]{10}|[0-9a-f]{8,64})$`)

// WithoutHash returns the name of a generated ConfigMap or Secret without the hash of its content.
func WithoutHash(name string) string { return hashSuffix.ReplaceAllString(name, "") }

// LocalBackends returns the Services in a route's own namespace to which it sends traffic.
func LocalBackends(route Object) (out []Reference) {
	if !isEntryKind(route.GetKind()) {
		return nil
	}
	foreign := sets.New[string]()
	for node := range tree.All(route.Object["spec"]) {
		fields, _ := node.(map[string]any)
		namespace := cmp.Or(tree.StringAt(fields, "namespace"), route.GetNamespace())
		if kind := cmp.Or(tree.StringAt(fields, "kind"), "Service"); kind != "Service" || namespace != route.GetNamespace() {
			foreign.Insert(tree.StringAt(fields, "name"))
		}
		if host := strings.Split(tree.StringAt(fields, "destination", "host"), "."); len(host) > 1 && host[1] != route.GetNamespace() {
			foreign.Insert(host[0])
		}
	}
	for _, name := range sets.List(sets.New(appendBackends(nil, "", route.Object["spec"])...).Difference(foreign)) {
		out = append(out, Reference{Kind: "Service", Namespace: route.GetNamespace(), Name: name})
	}
	return out
}

// MayGenerate reports whether the object is a custom resource that may create a ConfigMap or Secret, because
// it contains its name.
func (o Object) MayGenerate(name, namespace string) bool {
	group := o.GroupVersionKind().Group
	isCustom := strings.Contains(group, ".") && !strings.HasSuffix(group, ".k8s.io") && group != "argoproj.io"
	if !isCustom || cmp.Or(o.GetNamespace(), namespace) != namespace {
		return false
	}
	whole, _ := o.Whole() // the name of an unreadable one still counts
	for value := range tree.All(whole.Object) {
		if value == name {
			return true
		}
	}
	return false
}
