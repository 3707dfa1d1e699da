package check

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
)

// respectOption makes Argo CD apply ignoreDifferences to syncs. Without it, they only affect the diff
// (https://argo-cd.readthedocs.io/en/stable/user-guide/sync-options/#respect-ignore-differences-configs).
const respectOption = "RespectIgnoreDifferences=true"

// syncKeepsReplicas reports whether the Application that deploys a workload leaves spec.replicas alone.
func syncKeepsReplicas(o manifest.Object) bool {
	return o.Application != nil && ignoresReplicas(o) && slices.Contains(syncOptions(*o.Application), any(respectOption))
}

func syncOptions(app manifest.Object) []any {
	options, _ := manifest.MapAt(app.Object, "spec", "syncPolicy")["syncOptions"].([]any)
	return options
}

// ignoresReplicas reports whether an entry of the Application's ignoreDifferences covers the
// workload's spec.replicas.
func ignoresReplicas(o manifest.Object) bool {
	return slices.ContainsFunc(manifest.MapsIn(manifest.MapAt(o.Application.Object, "spec"), "ignoreDifferences"), func(e map[string]any) bool {
		matches := func(field, value string) bool {
			is, _ := path.Match(manifest.StringAt(e, field), value) // a malformed pattern matches nothing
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
			cmp.Or(manifest.StringAt(e, "name"), o.GetName()) == o.GetName() &&
			cmp.Or(manifest.StringAt(e, "namespace"), o.GetNamespace()) == o.GetNamespace() &&
			(hasItem("jsonPointers", "/spec/replicas", "/spec") || hasItem("jqPathExpressions", ".spec.replicas", ".spec") ||
				hasItem("managedFieldsManagers", "kube-controller-manager"))
	})
}

// ignoreReplicasFix returns the fix that adds the missing half, or both halves, of the setting to the
// workload's Application.
func ignoreReplicasFix(o manifest.Object) proposedFix {
	app := *o.Application
	var added []string
	fix := proposedFix{cost: "changes to spec.replicas in Git no longer take effect"}
	addItem := func(field string, length int, item any) {
		edit := render.Edit{Object: app, Field: field, Value: []any{item}}
		if length > 0 {
			edit = render.Edit{Object: app, Op: render.EditInsert, Field: field + "[0]", Value: item}
		}
		fix.edits = append(fix.edits, edit)
	}
	if !ignoresReplicas(o) {
		added = append(added, "ignoreDifferences for /spec/replicas")
		entry := map[string]any{"group": o.GroupVersionKind().Group, "kind": o.GetKind(), "name": o.GetName(),
			"jsonPointers": []any{"/spec/replicas"}}
		addItem("spec.ignoreDifferences", len(manifest.MapsIn(manifest.MapAt(app.Object, "spec"), "ignoreDifferences")), entry)
	}
	if options := syncOptions(app); !slices.Contains(options, any(respectOption)) {
		added = append(added, "the sync option "+respectOption)
		addItem("spec.syncPolicy.syncOptions", len(options), respectOption)
	}
	fix.description = fmt.Sprintf("add %s to Application %s", strings.Join(added, " and "), app.GetName())
	return fix
}
