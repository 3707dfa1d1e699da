package check

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/yamlpos"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/upgradenoop"
)

// PredictUpgradeEffects returns the Rollouts that a controller upgrade changes by itself, grouped by
// effect.
func PredictUpgradeEffects(f *manifest.Set, from, to string) []findings.UpgradeEffect {
	var out []findings.UpgradeEffect
	for _, t := range upgradenoop.PredictImpacts(f, from, to) {
		i := slices.IndexFunc(out, func(same findings.UpgradeEffect) bool {
			return same.Effect == string(t.Effect) && same.Reason == t.Reason
		})
		if i < 0 {
			i = len(out)
			out = append(out, findings.UpgradeEffect{Effect: string(t.Effect), Reason: t.Reason, Disruptive: t.IsDisruptive()})
		}
		out[i].Rollouts = append(out[i].Rollouts, rolloutOf(t.Rollout))
	}
	return out
}

// DiffRollouts returns the Rollouts that differ between two revisions of the manifests, grouped by
// identical changes. before and after are the check reports of the revisions, which show whether a
// change affects the findings.
func DiffRollouts(was, is *manifest.Set, before, after *findings.Report) []findings.EditedRollouts {
	then, now := byNameAndFile(was), byNameAndFile(is)
	all := maps.Clone(then)
	maps.Copy(all, now)
	worst := [2]map[string]string{outcomes(before), outcomes(after)}
	var out []findings.EditedRollouts
	for _, key := range slices.Sorted(maps.Keys(all)) {
		fields := differences(was, is, then[key], now[key])
		if len(fields) == 0 {
			continue
		}
		matters := worst[0][key] != worst[1][key]
		i := slices.IndexFunc(out, func(same findings.EditedRollouts) bool {
			return same.AffectsFindings == matters && slices.Equal(same.Fields, fields)
		})
		if i < 0 {
			i = len(out)
			out = append(out, findings.EditedRollouts{Fields: fields, AffectsFindings: matters})
		}
		out[i].Rollouts = append(out[i].Rollouts, rolloutOf(all[key]))
	}
	return out
}

func rolloutOf(o manifest.Object) findings.WorkloadRef {
	return findings.WorkloadRef{Name: nameOf(o), DeployedAs: o.DeployedAs, Manifest: findings.Location{File: o.File, Line: o.Line}}
}

// byNameAndFile indexes the Rollouts by name and file.
func byNameAndFile(f *manifest.Set) map[string]manifest.Object {
	out := map[string]manifest.Object{}
	for _, ro := range slices.Concat(f.Rollouts, f.DuplicateRollouts) {
		out[nameOf(ro)+" "+ro.File] = ro
	}
	return out
}

// outcomes returns each Rollout's findings as a string, keyed by name and file, so that two reports
// can be compared.
func outcomes(r *findings.Report) map[string]string {
	out := map[string]string{}
	for _, f := range slices.Concat(r.Findings, r.AcceptedFindings, r.Advisories) {
		out[f.WorkloadName+" "+f.Manifest.File] += fmt.Sprintln(f.Rule, f.Violations)
	}
	return out
}

// differences returns the changed fields of a Rollout, which may exist in only one revision.
func differences(was, is *manifest.Set, then, now manifest.Object) []findings.FieldChange {
	switch {
	case then.Unstructured == nil:
		return []findings.FieldChange{{Path: "the Rollout", New: "there"}}
	case now.Unstructured == nil:
		return []findings.FieldChange{{Path: "the Rollout", Old: "there"}}
	}
	out := diffValues(nil, then.Object, now.Object)
	if a, b := bounds(was, then), bounds(is, now); a != b {
		out = append(out, findings.FieldChange{Path: "the autoscaler's replica range", Old: a, New: b})
	}
	return out
}

func bounds(f *manifest.Set, ro manifest.Object) string {
	if by := f.AutoscalerFor(ro); by != nil {
		return fmt.Sprintf("%d to %d", by.MinReplicas, by.MaxReplicas)
	}
	return ""
}

// diffValues compares maps field by field, and other values as a whole.
func diffValues(path []string, was, is any) []findings.FieldChange {
	then, both := was.(map[string]any)
	now, mapping := is.(map[string]any)
	if !both || !mapping {
		if reflect.DeepEqual(was, is) {
			return nil
		}
		return []findings.FieldChange{{Path: yamlpos.JoinPath(path), Old: formatValue(was), New: formatValue(is)}}
	}
	var out []findings.FieldChange
	for _, name := range sets.List(sets.KeySet(then).Union(sets.KeySet(now))) {
		out = append(out, diffValues(append(slices.Clone(path), name), then[name], now[name])...)
	}
	return out
}

// formatValue returns a short form of v, or "" for nil.
func formatValue(v any) string {
	if v == nil {
		return ""
	}
	raw, err := json.Marshal(v)
	if err != nil {
		return fmt.Sprint(v)
	}
	var steps rolloutspec.Steps
	if _, list := v.([]any); list && json.Unmarshal(raw, &steps) == nil {
		return steps.String()
	}
	const upper = 60
	text, _ := v.(string)
	return cmp.Or(text, string(raw[:min(upper, len(raw))]))
}
