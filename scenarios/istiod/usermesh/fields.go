package usermesh

import (
	"fmt"
	"maps"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"reckon.dev/reckon/harness/util/tree"
)

// labelsAt returns the map of strings at a path.
func labelsAt(m fields, path ...string) map[string]string {
	out := map[string]string{}
	for key, value := range tree.MapAt(m, path...) {
		out[key] = fmt.Sprint(value)
	}
	return out
}

func specOf(o *unstructured.Unstructured) fields { return tree.MapAt(o.Object, "spec") }

// walk calls visit for each map in a value, outer ones first.
func walk(value any, visit func(fields)) {
	if m, isMap := value.(fields); isMap {
		visit(m)
	}
	for _, child := range (tree.Node{Value: value}).Children() {
		walk(child.Value, visit)
	}
}

// mergeLabels returns a new map with all the labels or annotations. Later ones win.
func mergeLabels(all ...map[string]string) map[string]string {
	out := map[string]string{}
	for _, m := range all {
		maps.Copy(out, m)
	}
	return out
}

func toFields(typed any) fields {
	out, _ := runtime.DefaultUnstructuredConverter.ToUnstructured(typed) // API types always convert
	return out
}
