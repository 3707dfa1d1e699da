package render

import (
	"maps"
	"reflect"
	"slices"

	"helm.sh/helm/v4/pkg/strvals"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/yamledit"
)

// rereadInline returns values that are a part of a manifest, such as an Application or a HelmRelease,
// after the text of its file has changed from before to after.
func (v *values) rereadInline(before, after []byte) *values {
	out := *v
	if v.set != nil {
		out.set = v.rereadParameter(before, after)
	}
	for _, name := range slices.Sorted(maps.Keys(v.content)) {
		line := v.find(name).Line
		for _, f := range yamledit.FieldsAt(before, line) {
			if above := f.Path[:len(f.Path)-1]; f.Path[len(above)] == name {
				out.content, _ = carryOver(v.content, yamledit.ValueAt(before, line, above), yamledit.ValueAt(after, line, above)).(map[string]any)
				return &out
			}
		}
	}
	return &out
}

// rereadParameter returns the setter of an Application's Helm parameter in the changed text.
func (v *values) rereadParameter(before, after []byte) func(into map[string]any) error {
	line := v.find().Line
	for _, f := range yamledit.FieldsAt(before, line) {
		old, _ := f.Value.(map[string]any)
		if old["name"] == nil || !endsWithIndex(f.Path) {
			continue
		}
		list := map[string]any{"all": yamledit.ValueAt(after, line, f.Path[:len(f.Path)-1])}
		for _, now := range manifest.MapsIn(list, "all") {
			switch {
			case !equal(now["name"], old["name"]):
			case equal(now, old):
				return v.set
			case now["forceString"] == true:
				return func(into map[string]any) error {
					return strvals.ParseIntoString(text(now["name"])+"="+text(now["value"]), into)
				}
			default:
				return func(into map[string]any) error {
					return strvals.ParseInto(text(now["name"])+"="+text(now["value"]), into)
				}
			}
		}
		return nil
	}
	return v.set
}

// carryOver returns value with the differences between before and after. value need not equal before,
// because an ApplicationSet or Flux may have replaced placeholders in it.
func carryOver(value, before, after any) any {
	if reflect.DeepEqual(before, after) {
		return value
	}
	switch after := after.(type) {
	case map[string]any:
		current, _ := value.(map[string]any)
		old, _ := before.(map[string]any)
		out := map[string]any{}
		maps.Copy(out, current)
		for name := range old {
			delete(out, name)
		}
		for name, below := range after {
			out[name] = carryOver(current[name], old[name], below)
		}
		return out
	case []any:
		out := make([]any, len(after))
		for i, item := range after {
			out[i] = carryOver(nil, nil, item)
		}
		return out
	case int:
		return float64(after) // as Helm reads numbers
	}
	return after
}
