// Package tree reads and walks decoded JSON and YAML: values made of map[string]any, []any and
// scalars. A value of any other type is a leaf. A path holds map keys and decimal list indexes.
package tree

import (
	"iter"
	"maps"
	"slices"
	"strconv"
)

// All yields a value and every value below it, parents first. The order of a map's entries is not
// specified. The caller may delete entries from a map that it receives, which skips them.
func All(value any) iter.Seq[any] {
	return func(yield func(any) bool) { walk(value, yield) }
}

// walk returns false as soon as yield does.
func walk(value any, yield func(any) bool) bool {
	if !yield(value) {
		return false
	}
	switch v := value.(type) {
	case map[string]any:
		for _, below := range v {
			if !walk(below, yield) {
				return false
			}
		}
	case []any:
		for _, item := range v {
			if !walk(item, yield) {
				return false
			}
		}
	}
	return true
}

// SortedKeys returns the sorted keys of each map in turn. The result is never nil.
func SortedKeys(all ...map[string]any) []string {
	out := []string{}
	for _, m := range all {
		out = append(out, slices.Sorted(maps.Keys(m))...)
	}
	return out
}

// ValuesByKey returns the values of a map in the order of their keys. The result is never nil.
func ValuesByKey(m map[string]any) []any {
	out := make([]any, 0, len(m))
	for _, key := range SortedKeys(m) {
		out = append(out, m[key])
	}
	return out
}

// At returns the value at a path, and whether it exists.
func At(value any, path []string) (any, bool) {
	for _, name := range path {
		switch v := value.(type) {
		case map[string]any:
			below, ok := v[name]
			if !ok {
				return nil, false
			}
			value = below
		case []any:
			i, err := strconv.Atoi(name)
			if err != nil || i < 0 || i >= len(v) {
				return nil, false
			}
			value = v[i]
		default:
			return nil, false
		}
	}
	return value, true
}

// Get returns the value at a path, or nil.
func Get(value any, path ...string) any {
	value, _ = At(value, path)
	return value
}

// ExistingDepth returns how many elements of a path exist in an object.
func ExistingDepth(object map[string]any, path []string) int {
	depth := len(path)
	for ; depth > 0; depth-- {
		if _, ok := At(object, path[:depth]); ok {
			break
		}
	}
	return depth
}

// ReplaceAt applies change to the value at a path, in place, and returns the root.
func ReplaceAt(value any, path []string, change func(any) any) any {
	if len(path) == 0 {
		return change(value)
	}
	switch v := value.(type) {
	case map[string]any:
		v[path[0]] = ReplaceAt(v[path[0]], path[1:], change)
	case []any:
		if i, err := strconv.Atoi(path[0]); err == nil && i < len(v) {
			v[i] = ReplaceAt(v[i], path[1:], change)
		}
	}
	return value
}

// Merge returns base with the entries of over, merging nested maps. It modifies neither.
func Merge(base, over map[string]any) map[string]any {
	out := make(map[string]any, len(base)+len(over))
	maps.Copy(out, base)
	for key, value := range over {
		below, isMap := out[key].(map[string]any)
		if above, ok := value.(map[string]any); ok && isMap {
			value = Merge(below, above)
		}
		out[key] = value
	}
	return out
}

// LeafCount returns the number of leaves in a value, at least 1.
func LeafCount(value any) int {
	n := 0
	switch v := value.(type) {
	case map[string]any:
		for _, below := range v {
			n += LeafCount(below)
		}
	case []any:
		for _, item := range v {
			n += LeafCount(item)
		}
	}
	return max(n, 1)
}
