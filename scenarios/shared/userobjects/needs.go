package userobjects

import (
	"encoding/base64"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/harness/util/tree"
)

var (
	// keptSecretTypes are the types for which the API server accepts any value, and no controller adds one.
	keptSecretTypes = []corev1.SecretType{corev1.SecretTypeOpaque, corev1.SecretTypeTLS, corev1.SecretTypeBasicAuth, corev1.SecretTypeSSHAuth}
	// syncAnnotationGroups control how an object is applied and pruned. Other annotations may hold a copy of it.
	syncAnnotationGroups = []string{"argocd.argoproj.io", "kustomize.toolkit.fluxcd.io", "helm.sh"}
)

// redactConfig reduces a ConfigMap or Secret to its keys. A short digest replaces each value, so that a
// changed value changes the object. A Secret gets digests only if it is immutable, because nothing else in
// Kubernetes reacts to such a change.
func (s *Set) redactConfig(o *unstructured.Unstructured) {
	s.withhold(Title(o), fields{"kind": o.GetKind(), "type": o.Object["type"],
		"data": o.Object["data"], "binaryData": o.Object["binaryData"], "stringData": o.Object["stringData"]})
	written := manifest.Object{Unstructured: o}
	values, _ := written.Data() // encrypted values are not compared
	keys, _ := written.Keys()
	data := fields{}
	for key := range keys {
		value := redact.NoValue
		if o.GetKind() == "ConfigMap" || o.Object["immutable"] == true {
			value = redact.Placeholder([]string{values[key], tree.StringAt(o.Object, "binaryData", key)})
		}
		if manifest.HasPlaceholder(key) && len(validation.IsConfigMapKey(key)) > 0 {
			key = redact.Placeholder(key)
		}
		data[key] = encodeValue(o, value)
	}
	maps.DeleteFunc(tree.MapAt(o.Object, "metadata", "annotations"), func(name string, _ any) bool {
		group, _, _ := strings.Cut(name, "/")
		return !slices.Contains(syncAnnotationGroups, group)
	})
	maps.DeleteFunc(o.Object, func(field string, _ any) bool {
		return !slices.Contains([]string{"apiVersion", "kind", "metadata", "immutable", "type"}, field)
	})
	if !slices.Contains(keptSecretTypes, corev1.SecretType(tree.StringAt(o.Object, "type"))) {
		delete(o.Object, "type")
	}
	if len(data) > 0 {
		s.Redact(o, "data", data, judge.ReasonRedacted)
	}
}

func encodeValue(o *unstructured.Unstructured, value string) string {
	if o.GetKind() == "Secret" {
		return base64.StdEncoding.EncodeToString([]byte(value))
	}
	return value
}

// generateNeeds generates the objects that the pods need and the manifests do not contain. It also adds the
// needed keys to an object that has none, because another tool fills such an object.
func (s *Set) generateNeeds(needs []manifest.Need) {
	isEmpty := map[*unstructured.Unstructured]bool{}
	for _, need := range needs {
		if len(validation.IsDNS1123Subdomain(need.Name)) > 0 {
			continue // a placeholder, which no object can have as its name
		}
		stub := New("v1", need.Kind, need.Name, nil)
		if need.Kind == "PersistentVolumeClaim" { // the access mode that restricts the pods least
			stub.Object["spec"] = fields{"accessModes": []any{string(corev1.ReadWriteMany)}}
		}
		s.Add(stub, ReasonMissing)
		o := s.Find(need.Kind, need.Name)
		isEmpty[o] = isEmpty[o] || o.Object["data"] == nil
		if isEmpty[o] && len(validation.IsConfigMapKey(need.Key)) == 0 {
			data := fields{need.Key: encodeValue(o, redact.NoValue)}
			maps.Copy(data, tree.MapAt(o.Object, "data"))
			s.Redact(o, "data", data, ReasonMissing)
		}
	}
}
