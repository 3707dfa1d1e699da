package render

import (
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// fieldPath is the path of a field in a built object, with what is needed to find the same field in a
// patch or in the base, where list items may have other indexes.
type fieldPath []fieldStep

type fieldStep struct {
	// name is a key, or an index if isItem is set.
	name   string
	isItem bool
	// value is what the built object has here, or nil.
	value any
	// mergeKey is the field that identifies the item in its list, or "".
	mergeKey string
}

// mergeKeys lists, by the name of a list, the fields that may identify its items.
var mergeKeys = map[string][]string{
	"containers": {"name"}, "initContainers": {"name"}, "env": {"name"}, "volumes": {"name"}, "imagePullSecrets": {"name"},
	"volumeMounts": {"mountPath"}, "ports": {"containerPort", "port"}, "topologySpreadConstraints": {"topologyKey"},
	"args": {"name"}, "templates": {"templateName"},
}

func newFieldPath(object map[string]any, names []string) fieldPath {
	out := make(fieldPath, len(names))
	var parent any = object
	for i, name := range names {
		step := fieldStep{name: name}
		_, step.isItem = parent.([]any)
		step.value = tree.Get(parent, name)
		if item, ok := step.value.(map[string]any); ok && step.isItem {
			if at := slices.IndexFunc(mergeKeys[names[i-1]], func(key string) bool { return item[key] != nil }); at >= 0 {
				step.mergeKey = mergeKeys[names[i-1]][at]
			}
		}
		out[i], parent = step, step.value
	}
	return out
}

func (f fieldPath) names() []string {
	return lists.Map(f, func(step fieldStep) string { return step.name })
}

// in returns the part of the path that exists in a value, with that value's list indexes.
func (f fieldPath) in(value any) (path []string) {
	for _, step := range f {
		name := step.name
		if list, ok := value.([]any); ok && step.mergeKey != "" {
			name = strconv.Itoa(slices.IndexFunc(list, step.isSameItem))
		}
		var ok bool
		if value, ok = tree.At(value, []string{name}); !ok {
			break
		}
		path = append(path, name)
	}
	return path
}

// isSameItem reports whether a list item is the one at this step.
func (s fieldStep) isSameItem(item any) bool {
	if s.mergeKey == "" {
		return equal(s.value, item)
	}
	key, own := tree.Get(item, s.mergeKey), tree.Get(s.value, s.mergeKey)
	return equal(own, key)
}

// decides reports whether the patch sets or removes a field, and returns the path in the patch that does
// so. If partly is true, a change below the field counts too. Otherwise it changes the list indexes in
// field to those before the patch.
func (d patchDocument) decides(field fieldPath, mergesLists, partly bool) (path []string, ok bool) {
	if len(field) == 0 {
		return nil, false
	}
	operations, isJSON := d.content.([]any)
	if !isJSON {
		return mergeDecides(d.content, field, mergesLists)
	}
	for i, item := range slices.Backward(operations) {
		operation, _ := item.(map[string]any)
		if path, ok := operationDecides(operation, field, partly); ok {
			return append([]string{strconv.Itoa(i)}, path...), true
		}
	}
	return nil, false
}

// mergeDecides is decides for a strategic merge patch.
func mergeDecides(patch any, field fieldPath, mergesLists bool) (path []string, ok bool) {
	path = field.in(patch)
	if len(path) == len(field) { // a patch names its object, and does not set these
		return path, !slices.Contains([]string{"apiVersion", "kind", "metadata", "metadata.name"}, strings.Join(path, "."))
	}
	// The patch does not have the field. It still decides if it replaces something above it.
	for depth := range len(path) + 1 {
		switch value, _ := tree.At(patch, path[:depth]); value := value.(type) {
		case nil:
			return path, true
		case []any:
			if !mergesLists || field[depth].mergeKey == "" {
				return path, true
			}
		case map[string]any:
			if value["$patch"] == "replace" || value["$patch"] == "delete" {
				return path, true
			}
		}
	}
	return nil, false
}

// operationDecides is decides for one operation of a JSON 6902 patch.
func operationDecides(operation map[string]any, field fieldPath, partly bool) (path []string, ok bool) {
	op := tree.StringAt(operation, "op")
	target := strings.Split(tree.StringAt(operation, "path"), "/")[1:]
	for i := range target {
		target[i] = pointerUnescaper.Replace(target[i])
	}
	last, names := len(target)-1, field.names()
	switch {
	case op == "test" || last < 0:
		return nil, false
	case len(target) > len(field): // it changes something below the field
		isBelow := slices.Equal(target[:len(field)], names)
		return nil, isBelow && (partly || op != "remove" && tree.LeafCount(field[len(field)-1].value) == 1)
	case !slices.Equal(target[:last], names[:last]):
		return nil, false
	}
	step := &field[last]
	isTarget := target[last] == step.name
	if step.isItem && op != "replace" {
		index, _ := strconv.Atoi(step.name)
		at, _ := strconv.Atoi(target[last])
		switch {
		case target[last] == "-":
			isTarget = step.isSameItem(operation["value"])
		case op == "remove" && at <= index:
			step.name, isTarget = strconv.Itoa(index+1), false
		case op != "remove" && at < index:
			step.name = strconv.Itoa(index - 1)
		}
	}
	if _, hasValue := operation["value"]; isTarget && hasValue {
		return append([]string{"value"}, field[last+1:].in(operation["value"])...), true
	}
	return nil, isTarget
}
