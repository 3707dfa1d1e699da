package manifest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// FieldWarning reports a field that has no effect although its author probably expects one.
type FieldWarning struct {
	// Field is a path such as "spec.strategy.canary.steps[1].setweight".
	Field string
	// Text is a sentence that names the field.
	Text string
}

// UnknownFields returns the fields that an object's kind does not have, if its fields are known. It returns none for
// an object exported from a cluster, because the API server has validated that object and may know newer fields.
func (o Object) UnknownFields() []FieldWarning {
	t := o.apiType()
	if o.IsExported() {
		return nil
	} else if t == nil {
		return unknownCustomFields(o)
	}
	o, _ = o.Whole() // invalid YAML is reported on its own
	fields := maps.Clone(o.Object)
	delete(fields, "sops") // decryption removes it
	return UnknownFields(fields, t, nil)
}

// IsExported reports whether an object of any kind comes from a cluster.
func (o Object) IsExported() bool { return o.ExportedFromCluster || o.GetUID() != "" }

// FieldWarnings returns the unknown and the duplicated fields of an object that was not exported.
func (o Object) FieldWarnings() []FieldWarning {
	if o.IsExported() {
		return nil
	}
	out := o.UnknownFields()
	if s, ok := AsAutoscaler(o); ok && s.Target.Name == "" && out == nil {
		const field = "spec.scaleTargetRef.name"
		out = append(out, FieldWarning{field, field + " is not set, so this autoscaler is ignored"})
	}
	if o.duplicates != nil {
		out = append(out, *o.duplicates...)
	}
	return out
}

// FormatFieldWarnings returns the field warnings of objects that were read from files, each with its file
// and line.
func FormatFieldWarnings(objects ...Object) []string {
	var out []string
	for _, o := range objects {
		for _, w := range o.FieldWarnings() {
			out = append(out, fmt.Sprintf("%s:%d: %s: %s", o.File, o.FieldPosition(yamlpos.SplitPath(w.Field)...).Line, o, w.Text))
		}
	}
	return out
}

// apiTypes are the Go types of the objects that bear on a release, by API version and kind.
var apiTypes = func() map[[2]string]reflect.Type {
	out := map[[2]string]reflect.Type{{"keda.sh/v1alpha1", "ScaledObject"}: reflect.TypeFor[scaledObject]()}
	for version, objects := range map[string][]runtime.Object{
		argo + "/v1alpha1": {&v1alpha1.Rollout{}},
		"v1": {&corev1.Pod{}, &corev1.Service{}, &corev1.ConfigMap{}, &corev1.Secret{}, &corev1.PersistentVolumeClaim{},
			&corev1.ServiceAccount{}, &corev1.Namespace{}, &corev1.ResourceQuota{}, &corev1.LimitRange{}},
		"apps/v1": {&appsv1.Deployment{}, &appsv1.StatefulSet{}, &appsv1.DaemonSet{},
			&appsv1.ReplicaSet{}},
		"batch/v1":             {&batchv1.Job{}, &batchv1.CronJob{}},
		"autoscaling/v1":       {&autoscalingv1.HorizontalPodAutoscaler{}},
		"autoscaling/v2":       {&autoscalingv2.HorizontalPodAutoscaler{}},
		"policy/v1":            {&policyv1.PodDisruptionBudget{}},
		"networking.k8s.io/v1": {&networkingv1.Ingress{}, &networkingv1.NetworkPolicy{}},
		rbac + "/v1": {&rbacv1.Role{}, &rbacv1.ClusterRole{}, &rbacv1.RoleBinding{},
			&rbacv1.ClusterRoleBinding{}},
	} {
		for _, o := range objects {
			t := reflect.TypeOf(o).Elem()
			out[[2]string{version, t.Name()}] = t
		}
	}
	return out
}()

func (o Object) apiType() reflect.Type { return apiTypes[[2]string{o.GetAPIVersion(), o.GetKind()}] }

// scaledObject lists the fields of KEDA's ScaledObject down to those of its spec
// (https://keda.sh/docs/latest/reference/scaledobject-spec/).
type scaledObject struct {
	metav1.TypeMeta `json:",inline"`
	Metadata        metav1.ObjectMeta `json:"metadata"`
	Spec            struct {
		ScaleTargetRef struct {
			autoscalingv2.CrossVersionObjectReference `json:",inline"`
			EnvSourceContainerName                    string `json:"envSourceContainerName"`
		} `json:"scaleTargetRef"`
		PollingInterval       int32           `json:"pollingInterval"`
		InitialCooldownPeriod int32           `json:"initialCooldownPeriod"`
		CooldownPeriod        int32           `json:"cooldownPeriod"`
		IdleReplicaCount      int32           `json:"idleReplicaCount"`
		MinReplicaCount       int32           `json:"minReplicaCount"`
		MaxReplicaCount       int32           `json:"maxReplicaCount"`
		Fallback              json.RawMessage `json:"fallback"`
		Advanced              json.RawMessage `json:"advanced"`
		Triggers              json.RawMessage `json:"triggers"`
	} `json:"spec"`
	Status json.RawMessage `json:"status"`
}

// UnknownFields compares the value at a path with its API type. Unlike a strict decoder, it knows the
// fields that were possible at each place and can suggest one.
func UnknownFields(value any, t reflect.Type, path []string) []FieldWarning {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	var out []FieldWarning
	switch value := value.(type) {
	case []any:
		for i := 0; i < len(value) && t.Kind() == reflect.Slice; i++ {
			out = append(out, UnknownFields(value[i], t.Elem(), append(path, strconv.Itoa(i)))...)
		}
	case map[string]any:
		fields := jsonFields(t)
		if len(fields) == 0 { // a map, or a type that decodes itself
			return nil
		}
		for name, below := range value {
			if fieldType := fields[name]; fieldType != nil {
				out = append(out, UnknownFields(below, fieldType, append(path, name))...)
			} else if !strings.HasPrefix(name, "$") { // a directive of a strategic merge patch
				out = append(out, unknownField(path, name, slices.Sorted(maps.Keys(fields))))
			}
		}
		slices.SortFunc(out, func(a, b FieldWarning) int {
			return cmp.Or(strings.Compare(a.Field, b.Field), strings.Compare(a.Text, b.Text)) // redacted keys are equal
		})
	}
	return out
}

func unknownField(path []string, name string, known []string) FieldWarning {
	field := yamlpos.JoinPath(append(path, redact.Key(path, name)))
	return FieldWarning{field, "unknown field " + field + " is ignored" + suggest.DidYouMean(name, known)}
}

// jsonFieldCache maps a reflect.Type to the result of jsonFields.
var jsonFieldCache sync.Map

// jsonFields returns the types of a struct's fields by their JSON names.
func jsonFields(t reflect.Type) map[string]reflect.Type {
	if t.Kind() != reflect.Struct {
		return nil
	}
	if cached, ok := jsonFieldCache.Load(t); ok {
		return cached.(map[string]reflect.Type)
	}
	out := map[string]reflect.Type{}
	for field := range t.Fields() {
		switch name, _, _ := strings.Cut(field.Tag.Get("json"), ","); {
		case name == "" && field.Anonymous:
			maps.Copy(out, jsonFields(field.Type))
		case name != "" && name != "-":
			out[name] = field.Type
		}
	}
	jsonFieldCache.Store(t, out)
	return out
}

// findDuplicates records the keys that occur twice in the object's text.
func (o *Object) findDuplicates() {
	if o.apiType() == nil || o.GetUID() != "" {
		return
	}
	text, above := o.textRef.parse()
	var out []FieldWarning
	for _, path := range text.DuplicateKeyPaths(above...) {
		field := yamlpos.JoinPath(path)
		out = append(out, FieldWarning{field, "field " + field + " is set twice; only the last value counts"})
	}
	if out != nil {
		o.duplicates = &out
	}
}
