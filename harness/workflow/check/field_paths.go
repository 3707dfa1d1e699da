package check

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// foundValue is a value in a manifest, with its keys and list indexes.
type foundValue struct {
	path  []string
	value any
}

// fields returns the value if it is a map, or else nil.
func (v foundValue) fields() map[string]any {
	out, _ := v.value.(map[string]any)
	return out
}

// items returns the items of a list, or else the value itself.
func (v foundValue) items() []foundValue {
	if _, isList := v.value.([]any); isList {
		return v.children("*")
	}
	return []foundValue{v}
}

// children returns the entry with a key, or all entries or items for "*".
func (v foundValue) children(key string) (out []foundValue) {
	add := func(name string, value any) {
		if value != nil {
			out = append(out, foundValue{slices.Concat(v.path, []string{name}), value})
		}
	}
	if key != "*" {
		add(key, v.fields()[key])
		return out
	}
	for _, name := range slices.Sorted(maps.Keys(v.fields())) {
		add(name, v.fields()[name])
	}
	items, _ := v.value.([]any)
	for i, item := range items {
		add(strconv.Itoa(i), item)
	}
	return out
}

// valuesAt returns the values at a path such as "spec.http.*.route".
func valuesAt(content map[string]any, path string) []foundValue {
	found := []foundValue{{value: content}}
	for key := range strings.SplitSeq(path, ".") {
		var below []foundValue
		for _, v := range found {
			below = append(below, v.children(key)...)
		}
		found = below
	}
	return found
}

// namesAt returns a function that collects the non-empty strings at some paths.
func namesAt(paths ...string) func(map[string]any) []string {
	return func(content map[string]any) (names []string) {
		for _, path := range paths {
			for _, v := range valuesAt(content, path) {
				if name, _ := v.value.(string); name != "" {
					names = append(names, name)
				}
			}
		}
		return names
	}
}
