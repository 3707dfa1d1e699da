package render

import (
	"maps"
	"reflect"
	"slices"

	"reckon.dev/reckon/harness/util/yamledit"
)

// rereadInline returns values that are a part of a manifest, such as a ConfigMap of a HelmRelease,
// after the text of its file has changed from before to after.
func (v *values) rereadInline(before, after []byte) *values {
	out := *v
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

// carryOver returns value with the differences between before and after. value need not equal before,
// because Flux may have replaced placeholders in it.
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
