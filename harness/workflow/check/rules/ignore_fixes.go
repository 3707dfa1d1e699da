package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamledit"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// liveField is a field that a controller writes in an object that a GitOps tool deploys.
type liveField struct {
	object manifest.Object
	path   []string
	// addedItem is the name of the list item at path, if the controller adds that item.
	addedItem string
	// ignoring tells whether the tool ignores the field.
	ignoring manifest.Ignoring
}

// canIgnoreReplicas reports whether a workload's deployer has a setting that keeps the live replica
// count. A Helm upgrade has none.
func canIgnoreReplicas(o manifest.Object) bool {
	return o.Deployer() != nil && !manifest.SyncToolOf(o).UpgradesRelease
}

// ignoreReplicasFix returns the fix that makes a workload's deployer keep the live spec.replicas.
func ignoreReplicasFix(o manifest.Object) Fix {
	field := liveField{object: o, path: manifest.ReplicasPath, ignoring: manifest.IgnoreRulesOf(o).IgnoresReplicas(o)}
	cost := "changes to spec.replicas in Git no longer take effect"
	if !manifest.SyncPolicyOf(o).KeepsIgnoredFields && slices.ContainsFunc(ignoredKinds(o), hasRoutedLists) {
		cost += ", nor do changes to the lists of routes or subsets in which the Application ignores a field"
	}
	return ignoreFix([]liveField{field}, "/spec/replicas", manifest.RespectIgnoreDifferences, cost)
}

// ignoredKinds returns the kinds in the ignoreDifferences of an object's Application.
func ignoredKinds(o manifest.Object) []string {
	if o.Application == nil {
		return nil
	}
	return manifest.NamesAt(o.Application.Object, "spec.ignoreDifferences.*.kind")
}

// hasRoutedLists reports whether Argo Rollouts writes into the lists of a kind of custom resource.
func hasRoutedLists(kind string) bool {
	return kind == "DestinationRule" || routelayout.OfKind(kind).HasWeights()
}

// frozenList returns the list that Argo CD never updates if it keeps the field's live value, or "". It
// copies the live values of a custom resource with a JSON merge patch, which replaces whole lists
// (controller/sync.go:508, v3.5.1).
func (f liveField) frozenList() string {
	list := f.listPath()
	if list == nil || f.object.Application == nil {
		return ""
	}
	return fmt.Sprintf("%s of %s %s", yamlpos.JoinPath(list), f.object.GetKind(), f.object.GetName())
}

// listPath returns the path of the outermost list that holds the field, or nil.
func (f liveField) listPath() []string {
	i := slices.IndexFunc(f.path, isListIndex)
	if i < 0 {
		return nil
	}
	return f.path[:i]
}

// frozenLists returns the distinct results of frozenList.
func frozenLists(fields []liveField) []string {
	return lists.Filter(lists.Unique(lists.Map(fields, liveField.frozenList)), func(list string) bool { return list != "" })
}

// applyDoubt returns why an apply may not reset the autoscaler's count, or "".
func (o podOwner) applyDoubt() string {
	return cmp.Or(o.removedAutoscalerAPI(), ignoredReplicasDoubt(o.Object), helmPatchDoubt(o.Object))
}

// helmPatchDoubt returns a sentence if Helm itself may upgrade a Rollout client-side, or else "".
func helmPatchDoubt(o manifest.Object) string {
	isPatchedByHelm := manifest.SyncToolOf(o).UpgradesRelease && !manifest.SyncPolicyOf(o).AppliesServerSide
	if o.GetKind() != "Rollout" || !isPatchedByHelm {
		return ""
	}
	return "This assumes Helm 4 with server-side apply, or a tool that applies the chart's output. " +
		"Helm 3 resets a Rollout's count only when the value changes."
}

// ignoredReplicasDoubt returns a sentence if a rule that Reckon cannot evaluate may keep the live
// spec.replicas of a workload, or else "".
func ignoredReplicasDoubt(o manifest.Object) string {
	if manifest.SyncPolicyOf(o).KeepsIgnoredFields && manifest.IgnoreRulesOf(o).IgnoresReplicas(o) == manifest.MaybeIgnored {
		return "A jq expression in ignoreDifferences may prevent that, but Reckon cannot evaluate it."
	}
	return ""
}

// argoCDSettingsNote returns a sentence if an object's Application suggests that it relies on rules in
// an argocd-cm that is not among the files, or else "".
func argoCDSettingsNote(o manifest.Object) string {
	if o.Application != nil && o.ArgoCD == nil && manifest.SyncPolicyOf(o).KeepsIgnoredFields {
		return " If ignoreDifferences in argocd-cm prevents that, pass that ConfigMap as another path."
	}
	return ""
}

// ignoreFix returns the fix that adds the missing settings to the deployers of the fields, which
// what describes. syncOption is the option with which Argo CD spares the fields in a sync.
func ignoreFix(fields []liveField, what, syncOption, cost string) Fix {
	fix := Fix{Cost: cost}
	var descriptions []string
	for _, same := range lists.GroupBy(fields, func(f liveField) *manifest.Object { return f.object.Deployer() }) {
		deployer := *same[0].object.Deployer()
		var added []string
		add := func(description, list string, items []any) {
			if len(items) > 0 {
				added, fix.Edits = append(added, description), append(fix.Edits, prependItems(deployer, list, items)...)
			}
		}
		byObject := lists.GroupBy(lists.Filter(same, func(f liveField) bool { return f.ignoring != manifest.Ignored }),
			func(f liveField) string { return f.object.String() })
		switch deployer.GetKind() {
		case "Application":
			add("ignoreDifferences for "+what, "spec.ignoreDifferences", lists.Map(byObject, argoIgnoreEntry))
			if !slices.Contains(tree.StringsAt(deployer.Object, "spec", "syncPolicy", "syncOptions"), syncOption) {
				add("the sync option "+syncOption, "spec.syncPolicy.syncOptions", []any{syncOption})
			}
		case "HelmRelease":
			add("driftDetection.ignore for "+what, "spec.driftDetection.ignore", lists.Map(byObject, fluxIgnoreEntry))
		default:
			add("spec.ignore for "+what, "spec.ignore", lists.Map(byObject, fluxIgnoreEntry))
			fix.Cost = cost + "; it needs kustomize-controller 1.9 or later"
			fix.Risk = "kustomize-controller rejects spec.ignore before 1.9"
		}
		descriptions = append(descriptions, fmt.Sprintf("add %s to %s %s", strings.Join(added, " and "), deployer.GetKind(), deployer.GetName()))
	}
	fix.Description = strings.Join(descriptions, ", and ")
	return fix
}

// prependItems returns the edits that add items to a list, which may be missing.
func prependItems(o manifest.Object, list string, items []any) []render.Edit {
	path := yamlpos.SplitPath(list)
	last := len(path) - 1
	if existing, _ := tree.MapAt(o.Object, path[:last]...)[path[last]].([]any); len(existing) == 0 {
		return []render.Edit{{Object: o, Field: list, Value: items}}
	}
	return lists.Map(items, func(item any) render.Edit {
		return render.Edit{Object: o, Op: yamledit.Insert, Field: list + "[0]", Value: item}
	})
}

// argoIgnoreEntry returns an entry of ignoreDifferences for fields of one object. Fields in lists get
// jq expressions, which stay right when items move.
func argoIgnoreEntry(fields []liveField) any {
	o := fields[0].object
	entry := map[string]any{"group": o.GroupVersionKind().Group, "kind": o.GetKind(), "name": o.GetName()}
	for _, f := range fields {
		key, value := "jsonPointers", jsonPointer(f.path)
		if slices.ContainsFunc(f.path, isListIndex) {
			key, value = "jqPathExpressions", f.jqPath()
		}
		values, _ := entry[key].([]any)
		entry[key] = lists.Unique(append(values, value))
	}
	return entry
}

// fluxIgnoreEntry returns an ignore rule of Flux for fields of one object. A JSON pointer cannot name
// an item that a controller adds, and server-side apply owns a selector as a whole, so the rule then
// covers the parent.
func fluxIgnoreEntry(fields []liveField) any {
	o := fields[0].object
	paths := lists.Map(fields, func(f liveField) string {
		if last := len(f.path) - 1; f.addedItem != "" || f.path[last] == podTemplateHashLabel {
			return jsonPointer(f.path[:last])
		}
		return jsonPointer(f.path)
	})
	var outermost []any
	for _, path := range lists.Unique(paths) {
		if !slices.ContainsFunc(paths, func(parent string) bool { return strings.HasPrefix(path, parent+"/") }) {
			outermost = append(outermost, path)
		}
	}
	return map[string]any{"paths": outermost, "target": map[string]any{"kind": o.GetKind(), "name": o.GetName()}}
}

func jsonPointer(path []string) string {
	return "/" + strings.Join(lists.Map(path, strings.NewReplacer("~", "~0", "/", "~1").Replace), "/")
}

// jqPath returns an expression for the field in every item of its lists.
func (f liveField) jqPath() string {
	var out strings.Builder
	for _, key := range f.path {
		switch {
		case isListIndex(key):
			out.WriteString("[]")
		case strings.ContainsAny(key, "-./"):
			fmt.Fprintf(&out, "[%q]", key)
		default:
			out.WriteString("." + key)
		}
	}
	if f.addedItem != "" {
		fmt.Fprintf(&out, " | select(.name == %q)", f.addedItem)
	}
	return out.String()
}

func isListIndex(key string) bool {
	_, err := strconv.Atoi(key)
	return err == nil
}
