package check

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/yamlpos"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/upgradenoop"
)

// UpgradeEffects returns the Rollouts that a controller upgrade changes by itself, grouped by
// effect.
func Touched(f *manifest.Fleet, from, to string) []findings.Touched {
	var out []findings.Touched
	for _, t := range upgradenoop.Touches(f, from, to) {
		i := slices.IndexFunc(out, func(same findings.Touched) bool { return same.Effect == string(t.Effect) && same.Why == t.Why })
		if i < 0 {
			i = len(out)
			out = append(out, findings.Touched{Effect: string(t.Effect), Why: t.Why, Disturbs: t.Disturbs()})
		}
		out[i].Rollouts = append(out[i].Rollouts, rolloutOf(t.Rollout))
	}
	return out
}

// EditedRollouts returns the Rollouts that differ between two revisions of the manifests, grouped
// by identical changes. It uses the reports to decide whether a change affects the findings.
func Edited(was, is *manifest.Fleet, before, after *findings.Report) []findings.Edited {
	then, now := byPlace(was), byPlace(is)
	all := maps.Clone(then)
	maps.Copy(all, now)
	worst := [2]map[string]string{outcomes(before), outcomes(after)}
	var out []findings.Edited
	for _, key := range slices.Sorted(maps.Keys(all)) {
		fields := differences(was, is, then[key], now[key])
		if len(fields) == 0 {
			continue
		}
		matters := worst[0][key] != worst[1][key]
		i := slices.IndexFunc(out, func(same findings.Edited) bool { return same.Matters == matters && slices.Equal(same.Fields, fields) })
		if i < 0 {
			i = len(out)
			out = append(out, findings.Edited{Fields: fields, Matters: matters})
		}
		out[i].Rollouts = append(out[i].Rollouts, rolloutOf(all[key]))
	}
	return out
}

func rolloutOf(o manifest.Object) findings.Rollout {
	return findings.Rollout{Name: nameOf(o), Manifest: findings.Place{File: o.File, Line: o.Line}}
}

// byNameAndFile indexes the Rollouts by name and file.
func byPlace(f *manifest.Fleet) map[string]manifest.Object {
	out := map[string]manifest.Object{}
	for _, ro := range slices.Concat(f.Rollouts, f.Twins) {
		out[nameOf(ro)+" "+ro.File] = ro
	}
	return out
}

// outcomes returns each Rollout's findings as comparable text.
func outcomes(r *findings.Report) map[string]string {
	out := map[string]string{}
	for _, f := range slices.Concat(r.Findings, r.Accepted, r.Aside) {
		out[f.Rollout+" "+f.Manifest.File] += fmt.Sprintln(f.Situation, f.Harms)
	}
	return out
}

// differences returns the changed fields of a Rollout, which may exist in only one revision.
func differences(was, is *manifest.Fleet, then, now manifest.Object) []findings.Field {
	switch {
	case then.Unstructured == nil:
		return []findings.Field{{Path: "the Rollout", Is: "there"}}
	case now.Unstructured == nil:
		return []findings.Field{{Path: "the Rollout", Was: "there"}}
	}
	out := differ(nil, then.Object, now.Object)
	if a, b := bounds(was, then), bounds(is, now); a != b {
		out = append(out, findings.Field{Path: "its autoscaler's bounds", Was: a, Is: b})
	}
	return out
}

func bounds(f *manifest.Fleet, ro manifest.Object) string {
	if by := f.Scaler(ro); by != nil {
		return fmt.Sprintf("%d to %d", by.Least, by.Most)
	}
	return ""
}

// diffValues compares maps field by field, and other values as a whole.
func differ(path []string, was, is any) []findings.Field {
	then, both := was.(map[string]any)
	now, mapping := is.(map[string]any)
	if !both || !mapping {
		if reflect.DeepEqual(was, is) {
			return nil
		}
		return []findings.Field{{Path: yamlpos.Join(path), Was: written(was), Is: written(is)}}
	}
	all := maps.Clone(then)
	maps.Copy(all, now)
	var out []findings.Field
	for _, name := range slices.Sorted(maps.Keys(all)) {
		out = append(out, differ(append(slices.Clone(path), name), then[name], now[name])...)
	}
	return out
}

// formatValue returns a short form of v, or "" for nil.
func written(v any) string {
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
	const most = 60
	return cmp.Or(text(v), string(raw[:min(most, len(raw))]))
}

func text(v any) string {
	s, _ := v.(string)
	return s
}
