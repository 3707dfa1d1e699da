package check

import (
	"cmp"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/workflow/check/fielddiff"
	"reckon.dev/reckon/harness/workflow/check/rules"
	"reckon.dev/reckon/scenarios/argorollouts/upgradeidle"
)

// predictUpgradeEffects returns the Rollouts that a controller upgrade changes by itself, grouped by
// effect.
func predictUpgradeEffects(f *manifest.Set, from, to string) []findings.UpgradeEffect {
	var out []findings.UpgradeEffect
	for _, t := range upgradeidle.PredictImpacts(rolloutvalidation.Validator, f, from, to) {
		i := slices.IndexFunc(out, func(same findings.UpgradeEffect) bool {
			return same.Effect == string(t.Effect) && same.Reason == t.Reason
		})
		if i < 0 {
			i = len(out)
			out = append(out, findings.UpgradeEffect{Effect: string(t.Effect), Reason: t.Reason, Disruptive: t.IsDisruptive()})
		}
		out[i].Rollouts = append(out[i].Rollouts, rules.RefOf(t.Rollout))
	}
	return out
}

// diffSide holds the objects of one of two revisions.
type diffSide struct {
	*manifest.Set
	// absent is the value in a FieldChange for an object that only the other revision has.
	absent string
}

// diffRollouts returns the Rollouts that differ between two revisions of the manifests, grouped by
// identical changes, and the other workloads that were removed. before and after are the check reports
// of the revisions, which show whether a change affects the findings.
func diffRollouts(old, now *revision, before, after *findings.Report) []findings.EditedRollouts {
	was, is := diffSide{Set: old.Objects}, diffSide{Set: now.Objects}
	if old.isUnreadable || before.MayHideObjectsOf(after) {
		was.absent = findings.NotRendered
	}
	if after.MayHideObjectsOf(before) {
		is.absent = findings.NotRendered
	}
	pairs := after.PairWorkloads(before)
	changedNow, changedBefore := after.ChangedResults(before, pairs)
	var out []findings.EditedRollouts
	groups := map[string]int{}
	add := func(ro manifest.Object, fields []findings.FieldChange, matters bool) {
		if len(fields) == 0 {
			return
		}
		key := fmt.Sprintf("%t %q", matters, fields)
		if fields[0].Old == findings.Present && fields[0].New == "" { // each removed workload is named
			key += fmt.Sprint(rules.RefOf(ro))
		}
		i, seen := groups[key]
		if !seen {
			i, groups[key] = len(out), len(out)
			out = append(out, findings.EditedRollouts{Fields: fields, AffectsFindings: matters})
		}
		out[i].Rollouts = append(out[i].Rollouts, rules.RefOf(ro))
	}
	previous := slices.Concat(was.Rollouts, was.DuplicateRollouts)
	unpaired := rules.ByReference(previous)
	for _, ro := range slices.Concat(is.Rollouts, is.DuplicateRollouts) {
		from := pairs[rules.RefOf(ro)]
		add(ro, differences(was, is, unpaired[from], ro), changedNow.Has(rules.RefOf(ro)))
		delete(unpaired, from)
	}
	for _, ro := range previous {
		if _, removed := unpaired[rules.RefOf(ro)]; removed {
			add(ro, differences(was, is, ro, manifest.Object{}), changedBefore.Has(rules.RefOf(ro)))
		}
	}
	for _, o := range was.Objects() {
		isWorkload := o.GetKind() != "Rollout" && rules.HasPods(o)
		if !isWorkload || len(is.Definitions(rules.ReferenceTo(o))) >= len(was.Definitions(rules.ReferenceTo(o))) {
			continue
		}
		if rules.PreviousVersion(is.Set, was.Set, o).Unstructured == nil {
			add(o, differences(was, is, o, manifest.Object{}), changedBefore.Has(rules.RefOf(o)))
		}
	}
	return out
}

// differences returns the changed fields of a Rollout, which may exist in only one revision.
func differences(was, is diffSide, then, now manifest.Object) []findings.FieldChange {
	switch {
	case then.Unstructured == nil:
		return []findings.FieldChange{{Path: "the Rollout", Old: was.absent, New: findings.Present}}
	case now.Unstructured == nil:
		return []findings.FieldChange{{Path: "the " + then.GetKind(), Old: findings.Present, New: is.absent}}
	}
	out := fielddiff.Diff("", fielddiff.Redacted(then), fielddiff.Redacted(now))
	if a, b := bounds(was.Set, then), bounds(is.Set, now); a != b {
		out = append(out, findings.FieldChange{Path: "the autoscaler's replica range", Old: cmp.Or(a, was.absent), New: cmp.Or(b, is.absent)})
	}
	return out
}

func bounds(f *manifest.Set, ro manifest.Object) string {
	if by := f.AutoscalerFor(ro); by != nil {
		return fmt.Sprintf("%d to %d", by.MinReplicas, by.MaxReplicas)
	}
	return ""
}
