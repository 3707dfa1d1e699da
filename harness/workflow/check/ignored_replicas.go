package check

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
)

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
	if !manifest.IgnoresReplicas(o) {
		added = append(added, "ignoreDifferences for /spec/replicas")
		entry := map[string]any{"group": o.GroupVersionKind().Group, "kind": o.GetKind(), "name": o.GetName(),
			"jsonPointers": []any{"/spec/replicas"}}
		addItem("spec.ignoreDifferences", len(manifest.MapsIn(manifest.MapAt(app.Object, "spec"), "ignoreDifferences")), entry)
	}
	if options := manifest.SyncOptions(app); !slices.Contains(options, any(manifest.RespectIgnoreDifferences)) {
		added = append(added, "the sync option "+manifest.RespectIgnoreDifferences)
		addItem("spec.syncPolicy.syncOptions", len(options), manifest.RespectIgnoreDifferences)
	}
	fix.description = fmt.Sprintf("add %s to Application %s", strings.Join(added, " and "), app.GetName())
	return fix
}
