package rules

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamledit"
)

const frozenRoutesRuleID findings.RuleID = "frozen-routes"

// selfHealFindings evaluates this rule, because both need the routed fields.
func init() { register(Rule{ID: frozenRoutesRuleID, Kinds: onlyRollouts}) }

// freezesIfIgnored reports whether Argo CD stops updating the field's list once it ignores the field.
func (f liveField) freezesIfIgnored() bool {
	return f.frozenList() != "" && manifest.SyncPolicyOf(f.object).KeepsIgnoredFields
}

// frozenRouteFindings warns about lists of routes that Argo CD no longer updates. It is not an error,
// because it depends on the release of Argo CD and harms only a later change.
func (w *reportBuilder) frozenRouteFindings(ro manifest.Object, fields []routedField) []Finding {
	var frozen []liveField
	for _, f := range fields {
		if f.isFrozen() {
			frozen = append(frozen, f.liveField)
		}
	}
	if len(frozen) == 0 {
		return w.hiddenRouteFindings(ro, fields)
	}
	names, o := frozenLists(frozen), frozen[0].object
	out := Finding{Object: ro, Related: lists.Map(frozen, func(f liveField) manifest.Object { return f.object }),
		Finding: findings.Finding{
			Rule: frozenRoutesRuleID, TriggerEvent: "a route changes in Git", Severity: findings.SeverityWarning,
			Summary: fmt.Sprintf("Application %s applies no change to %s%s: with %s, Argo CD keeps the whole live list if it ignores a field in it "+
				"(as of v3.5).", o.Application.GetName(), names[0], text.AndMore(len(names)), manifest.RespectIgnoreDifferences),
			Violations: lists.Map(names, func(name string) findings.Violation {
				return findings.Violation{BadOutcome: "a sync does not update " + name}
			}),
		}}
	options := tree.StringsAt(o.Application.Object, "spec", "syncPolicy", "syncOptions")
	field := fmt.Sprintf("spec.syncPolicy.syncOptions[%d]", slices.Index(options, manifest.RespectIgnoreDifferences))
	w.locate(&out.Finding, *o.Application, field)
	// Other ignored fields, such as an autoscaler's replicas, may need the option.
	if kinds := ignoredKinds(o); len(kinds) > 0 && lists.Count(kinds, hasRoutedLists) == len(kinds) &&
		!slices.ContainsFunc(fields, routedField.isHidden) {
		edit := render.Edit{Object: *o.Application, Field: field, Value: manifest.ApplyOutOfSyncOnly}
		if manifest.SyncPolicyOf(o).SkipsSyncedObjects {
			edit.Op = yamledit.Delete
		}
		out.Proposed = []Fix{{Description: "use " + manifest.ApplyOutOfSyncOnly + " without " +
			manifest.RespectIgnoreDifferences,
			Cost: "a commit that changes the route during an update resets its ignored fields until the " +
				"controller corrects that",
			Edits: []render.Edit{edit}}}
	}
	return []Finding{out}
}

func (f routedField) isFrozen() bool { return f.ignoring == manifest.Ignored && f.freezesIfIgnored() }

func (f routedField) isHidden() bool { return f.hiddenBy != "" }

// hiddenRouteFindings warns about lists of routes whose changes Argo CD does not see. A list in a custom resource
// has one field manager, so ignoring the controller's fields ignores the whole list (argo-rollouts#3854).
func (w *reportBuilder) hiddenRouteFindings(ro manifest.Object, fields []routedField) []Finding {
	hidden := lists.Filter(fields, routedField.isHidden)
	if len(hidden) == 0 {
		return nil
	}
	names := frozenLists(lists.Map(hidden, func(f routedField) liveField { return f.liveField }))
	app := *hidden[0].object.Application
	out := Finding{Object: ro, Proposed: narrowIgnoreFixes(fields), Finding: findings.Finding{
		Rule: frozenRoutesRuleID, TriggerEvent: "a route changes in Git", Severity: findings.SeverityWarning,
		Summary: fmt.Sprintf("After the first update, Application %s sees no change to %s%s: it ignores the fields "+
			"of %s, which then owns the whole list.",
			app.GetName(), names[0], text.AndMore(len(names)), hidden[0].hiddenBy),
		Violations: lists.Map(names, func(name string) findings.Violation {
			return findings.Violation{BadOutcome: "a change of " + name + " starts no sync"}
		}),
	}}
	out.Related = lists.Unique(lists.Map(fields, func(f routedField) manifest.Object { return f.object }))
	w.locate(&out.Finding, app, "spec.ignoreDifferences")
	return []Finding{out}
}

// narrowIgnoreFixes proposes to ignore the routed fields by their paths, in place of their field manager.
func narrowIgnoreFixes(fields []routedField) []Fix {
	first, _ := lists.Find(fields, routedField.isHidden)
	app, advice := *first.object.Application, "remove "+first.hiddenBy+" from managedFieldsManagers"
	var needed []liveField
	for _, f := range fields {
		if f.isDifference() || f.isHidden() {
			f.ignoring = manifest.IgnoreRulesOf(f.object).IgnoresPath(f.object.Object, f.path)
			needed = append(needed, f.liveField)
		}
	}
	i := slices.IndexFunc(tree.MapsAt(app.Object, "spec", "ignoreDifferences"), func(entry map[string]any) bool {
		return slices.Equal(tree.StringsAt(entry, "managedFieldsManagers"), []string{first.hiddenBy}) &&
			entry["jsonPointers"] == nil && entry["jqPathExpressions"] == nil
	})
	if i < 0 {
		return []Fix{{Description: advice + ", and ignore only the paths that it writes"}}
	}
	fix := ignoreRoutedFixes(needed, "the routed fields")[0]
	fix.Description = advice + ", and ignore only the paths that it writes, in Application " + app.GetName()
	fix.Risk = "the removed entry may cover other fields too"
	entry := fmt.Sprintf("spec.ignoreDifferences[%d]", i)
	fix.Edits = append(fix.Edits, render.Edit{Object: app, Op: yamledit.Delete, Field: entry})
	return []Fix{fix}
}
