// Package fielddiff lists the fields that differ between two versions of an object, as reports show them.
package fielddiff

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/harness/util/yamlpos"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// Redacted returns the content of an object as a report may quote it.
func Redacted(o manifest.Object) map[string]any {
	content := render.CloneObject(o).Object
	redact.Object(content)
	return content
}

// Diff returns the innermost fields that differ between two values at path.
func Diff(path string, was, is any) (out []findings.FieldChange) {
	if JSON(was) == JSON(is) {
		return nil
	}
	oldFields, wasMap := was.(map[string]any)
	newFields, isMap := is.(map[string]any)
	if wasMap && isMap {
		for _, name := range sets.List(sets.KeySet(oldFields).Union(sets.KeySet(newFields))) {
			field := yamlpos.JoinPath([]string{name})
			if path != "" && !strings.HasPrefix(field, "[") {
				field = "." + field
			}
			out = append(out, Diff(path+field, oldFields[name], newFields[name])...)
		}
		return out
	}
	change := findings.FieldChange{Path: path, Old: formatValue(path, was), New: formatValue(path, is)}
	oldItems, wasList := was.([]any)
	newItems, isList := is.([]any)
	if wasList && isList && (change.Old == change.New || shortSteps(path, was) == "" || shortSteps(path, is) == "") {
		return diffLists(path, oldItems, newItems)
	}
	if slices.Equal(strings.Fields(change.Old), strings.Fields(change.New)) { // only the type or the spacing differs
		keepSpaces := strings.NewReplacer("  ", ` \u0020`) // reports collapse them
		change.Old, change.New = keepSpaces.Replace(JSON(was)), keepSpaces.Replace(JSON(is))
	}
	return []findings.FieldChange{change}
}

// orderOf precedes the path of a list whose items have changed places.
const orderOf = "the order of "

// diffLists matches the items by name if each has its own, and otherwise by position.
func diffLists(path string, was, is []any) (out []findings.FieldChange) {
	oldNames, oldItems := itemsByName(was)
	newNames, newItems := itemsByName(is)
	if len(oldItems) == len(was) && len(newItems) == len(is) {
		for _, name := range lists.Unique(slices.Concat(oldNames, newNames)) {
			out = append(out, Diff(path+"["+name+"]", oldItems[name], newItems[name])...)
		}
		isShared := func(name string) bool { return oldItems[name] != nil && newItems[name] != nil }
		if !slices.Equal(lists.Filter(oldNames, isShared), lists.Filter(newNames, isShared)) {
			out = append(out, findings.FieldChange{Path: orderOf + path, Old: strings.Join(oldNames, ", "),
				New: strings.Join(newNames, ", ")})
		}
		return out
	}
	// Without the common end, an inserted or deleted item does not shift the later ones.
	for len(was) > 0 && len(is) > 0 && JSON(was[len(was)-1]) == JSON(is[len(is)-1]) {
		was, is = was[:len(was)-1], is[:len(is)-1]
	}
	length := max(len(was), len(is))
	was, is = slices.Concat(was, make([]any, length-len(was))), slices.Concat(is, make([]any, length-len(is)))
	for i := range length {
		out = append(out, Diff(fmt.Sprintf("%s[%d]", path, i), was[i], is[i])...)
	}
	return out
}

// itemsByName returns the names of the items that have one, in order, and those items.
func itemsByName(items []any) (names []string, byName map[string]any) {
	byName = map[string]any{}
	for _, item := range items {
		fields, _ := item.(map[string]any)
		if name, ok := fields["name"].(string); ok {
			names, byName[name] = append(names, name), item
		}
	}
	return names, byName
}

// formatValue returns a short form of the value at path, or "" for nil.
func formatValue(path string, v any) string {
	if v == nil {
		return ""
	}
	if text, ok := v.(string); ok && strings.TrimSpace(text) != "" {
		return text
	}
	if steps := shortSteps(path, v); steps != "" {
		return steps
	}
	const maxLength = 60
	text := []rune(JSON(v))
	if len(text) > maxLength {
		return string(text[:maxLength]) + "…"
	}
	return string(text)
}

// shortSteps returns valid canary steps in their short form, and "" for any other value.
func shortSteps(path string, v any) string {
	var steps rolloutspec.Steps
	if path != "spec.strategy.canary.steps" || json.Unmarshal([]byte(JSON(v)), &steps) != nil {
		return ""
	}
	return steps.String()
}

func JSON(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		return fmt.Sprint(v)
	}
	return string(text)
}
