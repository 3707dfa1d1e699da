package manifest

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// RespectIgnoreDifferences makes Argo CD apply ignoreDifferences to syncs. Without it, they only affect the diff
// (https://argo-cd.readthedocs.io/en/stable/user-guide/sync-options/#respect-ignore-differences-configs).
const RespectIgnoreDifferences = "RespectIgnoreDifferences=true"

// SyncKeepsReplicas reports whether the Application that deploys a workload leaves spec.replicas alone.
func SyncKeepsReplicas(o Object) bool {
	return o.Application != nil && IgnoresReplicas(o) && slices.Contains(SyncOptions(*o.Application), any(RespectIgnoreDifferences))
}

// SyncOptions returns the sync options of an Application.
func SyncOptions(app Object) []any {
	options, _ := MapAt(app.Object, "spec", "syncPolicy")["syncOptions"].([]any)
	return options
}

// IgnoresReplicas reports whether an entry of the Application's ignoreDifferences covers the
// workload's spec.replicas.
func IgnoresReplicas(o Object) bool {
	return slices.ContainsFunc(MapsIn(MapAt(o.Application.Object, "spec"), "ignoreDifferences"), func(e map[string]any) bool {
		matches := func(field, value string) bool {
			is, _ := path.Match(StringAt(e, field), value) // a malformed pattern matches nothing
			return is
		}
		hasItem := func(field string, values ...string) bool {
			items, _ := e[field].([]any)
			return slices.ContainsFunc(items, func(item any) bool {
				text, _ := item.(string)
				return slices.Contains(values, strings.TrimSuffix(strings.TrimSpace(text), "?"))
			})
		}
		return matches("group", o.GroupVersionKind().Group) && matches("kind", o.GetKind()) &&
			cmp.Or(StringAt(e, "name"), o.GetName()) == o.GetName() &&
			cmp.Or(StringAt(e, "namespace"), o.GetNamespace()) == o.GetNamespace() &&
			(hasItem("jsonPointers", "/spec/replicas", "/spec") || hasItem("jqPathExpressions", ".spec.replicas", ".spec") ||
				hasItem("managedFieldsManagers", "kube-controller-manager"))
	})
}
