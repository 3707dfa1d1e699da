package manifest

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/validation"

	"reckon.dev/reckon/harness/util/quantity"
	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// specTypes are the Go types of the specs in which a bad value would hide a finding, by API version and kind.
var specTypes = map[string]reflect.Type{
	"apps/v1 Deployment":           reflect.TypeFor[appsv1.DeploymentSpec](),
	"apps/v1 StatefulSet":          reflect.TypeFor[appsv1.StatefulSetSpec](),
	"v1 Service":                   reflect.TypeFor[corev1.ServiceSpec](),
	"v1 ResourceQuota":             reflect.TypeFor[corev1.ResourceQuotaSpec](),
	"v1 LimitRange":                reflect.TypeFor[corev1.LimitRangeSpec](),
	"v1 PersistentVolumeClaim":     reflect.TypeFor[corev1.PersistentVolumeClaimSpec](),
	argo + "/v1alpha1 Application": reflect.TypeFor[applicationSpec](),
}

// applicationSpec has the fields of an Application that SyncPolicyOf reads.
type applicationSpec struct {
	SyncPolicy struct {
		Automated struct {
			Enabled  bool `json:"enabled"`
			Prune    bool `json:"prune"`
			SelfHeal bool `json:"selfHeal"`
		} `json:"automated"`
		SyncOptions []string `json:"syncOptions"`
	} `json:"syncPolicy"`
}

// RejectedField returns a field of the spec for which the API server rejects a rendered object, and
// the reason. Both are empty if none is known. Placeholders are assumed to be valid.
func RejectedField(o Object) (field, reason string) {
	t := specTypes[o.GetAPIVersion()+" "+o.GetKind()]
	if t == nil || o.Object["sops"] != nil || o.StandInReleaseName != "" {
		return "", ""
	}
	if path, reason := rejectedValue(o.Object["spec"], t); reason != "" {
		return yamlpos.JoinPath(append([]string{"spec"}, path...)), reason
	}
	return "", ""
}

// rejectedValue compares a value with its API type, and returns the path from there to the first fault.
func rejectedValue(value any, t reflect.Type, above ...string) (path []string, reason string) {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch value := value.(type) {
	case []any:
		if t.Kind() != reflect.Slice {
			break
		}
		for i, item := range value {
			if path, reason := rejectedValue(item, t.Elem(), above...); reason != "" {
				return append([]string{strconv.Itoa(i)}, path...), reason
			}
		}
		return nil, ""
	case map[string]any:
		fields := jsonFields(t)
		if len(fields) == 0 && t.Kind() != reflect.Map {
			break
		}
		for _, name := range slices.Sorted(maps.Keys(value)) {
			below := fields[name]
			if t.Kind() == reflect.Map {
				below = t.Elem()
			} else if below == nil {
				continue
			}
			if path, reason := rejectedValue(value[name], below, append(above, name)...); reason != "" {
				return append([]string{name}, path...), reason
			}
		}
		return rejectedMapping(value, t)
	}
	return nil, rejectedLeaf(value, t, above)
}

var accessModes = []string{"ReadWriteOnce", "ReadWriteOncePod", "ReadOnlyMany", "ReadWriteMany"}

// rejectedLeaf returns why a value is not of a type, or "". above holds the keys that lead to it.
func rejectedLeaf(value any, t reflect.Type, above []string) string {
	text, isText := value.(string)
	_, isBool := value.(bool) // Kustomize reads yes and on as strings
	want := strictyaml.DescribeType(t)
	switch t {
	case reflect.TypeFor[resource.Quantity]():
		want = "a quantity such as 2, 500m or 4Gi"
		if quantity.IsExtreme(value) {
			return fmt.Sprintf("the value is %.60q, expected %s", value, quantity.Expected)
		}
	case reflect.TypeFor[intstr.IntOrString]():
		want = "an integer or a string"
	case reflect.TypeFor[corev1.PersistentVolumeAccessMode]():
		if !slices.Contains(accessModes, text) && !HasPlaceholder(value) {
			return "expected one of " + strings.Join(accessModes, ", ")
		}
	}
	if (isText || isBool) && t.Kind() == reflect.String {
		return ""
	}
	raw, _ := json.Marshal(value) // anything read from YAML can be marshalled
	if json.Unmarshal(raw, reflect.New(t).Interface()) == nil || MayBeSubstituted(value) {
		return ""
	}
	return fmt.Sprintf("the value is %.60s, expected %s", redact.Quote(above, string(raw)), want)
}

// MayBeSubstituted reports whether a value is a placeholder. YAML reads an unquoted {{ x }} as a map.
func MayBeSubstituted(value any) bool {
	fields, isMap := value.(map[string]any)
	for _, v := range fields {
		isMap = isMap && v == nil
	}
	return HasPlaceholder(value) || isMap && len(fields) == 1
}

// rejectedMapping is like rejectedValue for the constraints on fields that have the right types.
func rejectedMapping(fields map[string]any, t reflect.Type) (path []string, reason string) {
	switch t {
	case reflect.TypeFor[appsv1.DeploymentSpec](), reflect.TypeFor[appsv1.StatefulSetSpec]():
		if n, _ := fields["replicas"].(int64); n < 0 {
			return []string{"replicas"}, "the value is negative"
		}
	case reflect.TypeFor[metav1.LabelSelector]():
		labels := tree.MapAt(fields, "matchLabels")
		for _, name := range slices.Sorted(maps.Keys(labels)) {
			if text, _ := labels[name].(string); len(validation.IsValidLabelValue(text)) > 0 && !HasPlaceholder(text) {
				return []string{"matchLabels", name}, fmt.Sprintf("%q is not a valid label value", text)
			}
		}
	case reflect.TypeFor[appsv1.DeploymentStrategy]():
		if name, _ := fields["type"].(string); !slices.Contains([]string{"", "RollingUpdate", "Recreate"}, name) && !HasPlaceholder(name) {
			return []string{"type"}, fmt.Sprintf("the value is %q, expected RollingUpdate or Recreate", name)
		}
	case reflect.TypeFor[appsv1.RollingUpdateDeployment]():
		return rejectedRollingUpdate(fields)
	}
	return nil, ""
}

func rejectedRollingUpdate(fields map[string]any) (path []string, reason string) {
	zeros := 0
	for _, name := range []string{"maxSurge", "maxUnavailable"} {
		if fields[name] == nil || MayBeSubstituted(fields[name]) {
			continue
		}
		digits, isPercent := strings.CutSuffix(fmt.Sprint(fields[name]), "%")
		_, isText := fields[name].(string)
		switch n, err := strconv.ParseUint(digits, 10, 64); {
		case err != nil || isText && !isPercent:
			return []string{name}, fmt.Sprintf("the value is %#v, expected a number of pods or a percentage such as 25%%", fields[name])
		case isPercent && n > 100 && name == "maxUnavailable":
			return []string{name}, "the value is above 100%"
		case n == 0:
			zeros++
		}
	}
	if zeros == 2 {
		return []string{"maxUnavailable"}, "the value cannot be 0 if maxSurge is 0"
	}
	return nil, ""
}
