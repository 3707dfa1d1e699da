package kustomize

import (
	"maps"
	"reflect"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
)

// kinds lists API types of one group and version.
type kinds struct {
	group, version string
	objects        []any
}

var (
	rolloutKinds = []kinds{{"argoproj.io", "v1alpha1", []any{v1alpha1.Rollout{}, v1alpha1.Experiment{},
		v1alpha1.AnalysisTemplate{}, v1alpha1.ClusterAnalysisTemplate{}, v1alpha1.AnalysisRun{}}}}
	builtinKinds = []kinds{
		{"apps", "v1", []any{appsv1.Deployment{}, appsv1.StatefulSet{}, appsv1.DaemonSet{}, appsv1.ReplicaSet{}}},
		{"batch", "v1", []any{batchv1.Job{}, batchv1.CronJob{}}},
		{"", "v1", []any{corev1.Pod{}, corev1.PodTemplate{}, corev1.Service{}, corev1.ServiceAccount{}}},
	}
)

// schema returns an OpenAPI document that tells Kustomize which lists to merge, from the patch tags
// of the API types. Lists inside list items, such as a container's env, merge only if nested is set.
// They do not in the schema that Argo Rollouts publishes with its documentation.
func schema(nested bool, all ...[]kinds) map[string]any {
	definitions := map[string]any{}
	for _, some := range all {
		for _, k := range some {
			for _, object := range k.objects {
				t := reflect.TypeOf(object)
				definitions[k.group+"."+k.version+"."+t.Name()] = map[string]any{
					"type": "object", "properties": mergedLists(t, nested),
					"x-kubernetes-group-version-kind": []any{map[string]any{"group": k.group, "version": k.version, "kind": t.Name()}},
				}
			}
		}
	}
	return map[string]any{"definitions": definitions}
}

// mergedLists returns the schemas of those fields of a struct that are or contain a merged list.
func mergedLists(t reflect.Type, nested bool) map[string]any {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	out := map[string]any{}
	if t.Kind() != reflect.Struct {
		return out
	}
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		key := field.Tag.Get("patchMergeKey")
		switch {
		case name == "" && field.Anonymous:
			maps.Copy(out, mergedLists(field.Type, nested))
		case name == "" || name == "-" || name == "status" || name == "metadata":
		case field.Type.Kind() != reflect.Slice:
			if below := mergedLists(field.Type, nested); len(below) > 0 {
				out[name] = map[string]any{"type": "object", "properties": below}
			}
		case key != "":
			items := map[string]any{"type": "object"}
			if nested {
				items["properties"] = mergedLists(field.Type.Elem(), nested)
			}
			out[name] = map[string]any{"type": "array", "items": items,
				"x-kubernetes-patch-merge-key": key, "x-kubernetes-patch-strategy": field.Tag.Get("patchStrategy")}
		}
	}
	return out
}
