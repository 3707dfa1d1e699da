package manifest

// MapAt returns the map at a path in a manifest, or nil.
func MapAt(m map[string]any, path ...string) map[string]any {
	for _, field := range path {
		m, _ = m[field].(map[string]any)
	}
	return m
}

// StringAt returns the string at a path in a manifest, or "".
func StringAt(m map[string]any, path ...string) string {
	last := len(path) - 1
	s, _ := MapAt(m, path[:last]...)[path[last]].(string)
	return s
}

// StringsAt returns the strings in the list at a path in a manifest.
func StringsAt(m map[string]any, path ...string) []string {
	last := len(path) - 1
	return itemsOfType[string](MapAt(m, path[:last]...)[path[last]])
}

// MapsIn returns the maps in a list field.
func MapsIn(m map[string]any, field string) []map[string]any {
	return itemsOfType[map[string]any](m[field])
}

// itemsOfType returns the items of a decoded list that have type T.
func itemsOfType[T any](list any) []T {
	items, _ := list.([]any)
	var out []T
	for _, item := range items {
		if typed, ok := item.(T); ok {
			out = append(out, typed)
		}
	}
	return out
}
