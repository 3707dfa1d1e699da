package check

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
	"reckon.dev/reckon/harness/util/yamlpos"
)

const selfHealRuleID findings.RuleID = "self-heal"

func init() { register(Rule{ID: selfHealRuleID, Kinds: onlyRollouts}) }

// isHealed reports whether the deployer resets the field as soon as the controller has written it. A
// field that only the live object has is no difference, unless server-side apply would remove it.
func (f routedField) isHealed() bool {
	return manifest.SyncPolicyOf(f.object).SelfHeals && f.isDifference() && f.ignoring != manifest.Ignored
}

func (f routedField) isDifference() bool {
	return f.differs || f.isAtomic && manifest.SyncPolicyOf(f.object).AppliesServerSide
}

// isResetBySyncs reports whether an automatic sync of another change resets the field. Client-side apply
// merges maps, but overwrites the lists of custom resources.
func (f routedField) isResetBySyncs() bool {
	policy, isIgnored := manifest.SyncPolicyOf(f.object), f.ignoring == manifest.Ignored
	isOverwritten := f.isDifference() || policy.Replaces || slices.ContainsFunc(f.path, isListIndex)
	isSkipped := policy.SkipsSyncedObjects && (isIgnored || !f.isDifference())
	isKept := isIgnored && policy.KeepsIgnoredFields
	return policy.SyncsEveryCommit && isOverwritten && !isSkipped && !isKept
}

// selfHealFindings reports the Rollouts whose Services or routes Argo CD or Flux resets.
func (w *reportBuilder) selfHealFindings(f *manifest.Set) (out []ruleFinding) {
	for _, ro := range slices.Concat(f.Rollouts, f.DuplicateRollouts) {
		if ro.InvalidReason != "" {
			continue
		}
		r := newRoutedRollout(f, ro)
		if plugins := r.unknownPlugins(); len(plugins) > 0 && manifest.SyncPolicyOf(ro).SelfHeals {
			w.markPartial(ro, "self-heal is not checked for the weights of the plugin "+strings.Join(plugins, " and "))
		}
		var reset []routedField
		for _, field := range r.fields() {
			switch {
			case !field.isHealed() && !field.isResetBySyncs():
			case field.ignoring == manifest.MaybeIgnored:
				w.markPartial(ro, "self-heal is not checked, because ignoreDifferences has a jq expression or a field manager "+
					"that Reckon cannot evaluate")
			default:
				reset = append(reset, field)
			}
		}
		if len(reset) > 0 {
			out = append(out, w.selfHealFinding(ro, reset))
		}
	}
	return out
}

// selfHealFinding returns an error about the fields that are reset continually, or else a warning about
// those that syncs reset. Its fixes cover all of them.
func (w *reportBuilder) selfHealFinding(ro manifest.Object, reset []routedField) ruleFinding {
	severity, worst := findings.SeverityError, lists.Filter(reset, routedField.isHealed)
	if len(worst) == 0 {
		severity, worst = findings.SeverityWarning, reset
	}
	first, deployer := worst[0], worst[0].object.Deployer()
	names := lists.Unique(lists.Map(worst, routedField.String))
	summary := fmt.Sprintf("During an update, %s %s keeps resetting %s%s, so %s.", deployer.GetKind(), deployer.GetName(),
		names[0], text.AndMore(len(names)), first.role.harm)
	if severity == findings.SeverityWarning {
		summary = fmt.Sprintf("A sync of Application %s during an update resets %s%s, so %s until the controller corrects that.",
			deployer.GetName(), names[0], text.AndMore(len(names)), first.role.harm)
	}
	if !first.differs && first.isDifference() {
		summary += " Server-side apply removes what the controller adds there."
	}
	if first.ignoring == manifest.NotIgnored {
		summary += argoCDSettingsNote(first.object)
	}
	out := ruleFinding{workload: ro, proposed: selfHealFixes(reset), Finding: findings.Finding{
		Rule: selfHealRuleID, TriggerEvent: "it is updated", Severity: severity, Summary: summary,
		Violations:       lists.Map(names, func(name string) findings.Violation { return findings.Violation{BadOutcome: "a sync resets " + name} }),
		AcceptAnnotation: first.object.GetAnnotations()[findings.AcceptAnnotation],
	}}
	out.related = lists.Unique(lists.Map(reset, func(f routedField) manifest.Object { return f.object }))
	w.locate(&out.Finding, first.object, yamlpos.JoinPath(first.path))
	return out
}

// String returns a description such as "the weights of VirtualService cart".
func (f routedField) String() string {
	return fmt.Sprintf("%s of %s %s", f.role.name, f.object.GetKind(), f.object.GetName())
}

func selfHealFixes(reset []routedField) []proposedFix {
	what := strings.Join(lists.Unique(lists.Map(reset, func(f routedField) string { return f.role.name })), " and ")
	out := []proposedFix{ignoreFix(lists.Map(reset, func(f routedField) liveField { return f.liveField }), what,
		"changes to these fields in Git no longer take effect")}
	if slices.ContainsFunc(reset, func(f routedField) bool { return f.object.Deployer().GetKind() != "Kustomization" }) {
		return out
	}
	// Older releases of Flux can only skip whole objects.
	fix := proposedFix{cost: "Flux creates them, but applies no later change to them"}
	var names []string
	for _, o := range lists.Unique(lists.Map(reset, func(f routedField) manifest.Object { return f.object })) {
		names = append(names, o.GetKind()+" "+o.GetName())
		fix.edits = append(fix.edits, render.Edit{Object: o, Field: "metadata.annotations[" + manifest.FluxApplyPolicyKey + "]", Value: "IfNotPresent"})
	}
	fix.description = fmt.Sprintf("annotate %s with %s: IfNotPresent", strings.Join(names, " and "), manifest.FluxApplyPolicyKey)
	return append(out, fix)
}
