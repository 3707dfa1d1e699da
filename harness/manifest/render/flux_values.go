package render

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/strvals"

	"reckon.dev/reckon/harness/manifest"
)

var causeOverriddenTarget = cause{manifest.RiskNone, "a targetPath of a HelmRelease has no effect",
	"Set the value in one place only. Flux merges spec.values last, although its documentation says otherwise."}

// referencedValues are the values of one entry of valuesFrom.
type referencedValues struct {
	*values
	// field is the path of the entry in the HelmRelease.
	field, targetPath string
}

// targetPathValues returns values that set one path, as helm --set does.
func targetPathValues(o manifest.Object, field string, ref valuesReference, text string) *values {
	target := ref.TargetPath
	parse := func(into map[string]any) error { return strvals.ParseInto(target+"="+text, into) }
	if ref.Literal { // unlike Helm's --set-literal, Flux accepts escaped dots in the path
		parse = func(into map[string]any) error {
			return strvals.ParseIntoFile(target+"=file", into, func([]rune) (any, error) { return text, nil })
		}
	} else if len(text) > 1 && strings.ContainsAny(text[:1], `"'`) && text[0] == text[len(text)-1] {
		parse = func(into map[string]any) error {
			return strvals.ParseIntoString(target+"="+text[1:len(text)-1], into)
		}
	}
	return &values{from: &file{name: o.File}, find: parameterFinder(target, o.FieldPosition(strings.Split(field, ".")...).Line),
		set: func(into map[string]any) error {
			if parse(into) != nil { // the parser's message may quote a secret
				return fmt.Errorf("the value for the targetPath %s cannot be set", target)
			}
			return nil
		}}
}

// orderFluxValues returns a HelmRelease's values in increasing precedence. It notes and leaves out each
// targetPath that Flux overrides.
func (p *planner) orderFluxValues(o manifest.Object, referenced []referencedValues, inline *values) []*values {
	merged := mergeAsFlux(referenced, inline)
	var files, targeted []*values
	for _, v := range referenced {
		switch {
		case v.targetPath == "":
			files = append(files, v.values)
		case v.isOverriddenIn(merged):
			p.reportFlux(o, causeOverriddenTarget.errorAt(v.field, "spec.values or a later entry of valuesFrom overrides %s", v.targetPath))
		default:
			targeted = append(targeted, v.values)
		}
	}
	return slices.Concat(files, []*values{inline}, targeted)
}

// mergeAsFlux merges values in the order of ChartValuesFromReferences (chartutil/values.go in
// github.com/fluxcd/pkg): the inline values before each targetPath, and once more at the end. A
// targetPath thus beats an inline value only if it writes into a map that the result still shares
// with the inline values.
func mergeAsFlux(referenced []referencedValues, inline *values) map[string]any {
	shared := cloneValue(inline.content).(map[string]any)
	out := map[string]any{}
	for _, v := range referenced {
		if v.targetPath == "" {
			out = loader.MergeMaps(out, cloneValue(v.content).(map[string]any))
			continue
		}
		out = loader.MergeMaps(out, shared)
		_ = v.set(out) // rendering reports the error
	}
	return loader.MergeMaps(out, shared)
}

// isOverriddenIn reports whether merged values have something else at the entry's targetPath.
func (v referencedValues) isOverriddenIn(merged map[string]any) bool {
	again := cloneValue(merged).(map[string]any)
	return v.set(again) == nil && !reflect.DeepEqual(again, merged)
}
