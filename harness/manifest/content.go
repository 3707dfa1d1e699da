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

// MapsIn returns the maps in a list field.
func MapsIn(m map[string]any, field string) []map[string]any {
	items, _ := m[field].([]any)
	var out []map[string]any
	for _, item := range items {
		if entry, ok := item.(map[string]any); ok {
			out = append(out, entry)
		}
	}
	return out
}

// stringsIn returns the strings in a list.
func stringsIn(v any) []string {
	items, _ := v.([]any)
	var out []string
	for _, item := range items {
		if name, ok := item.(string); ok {
			out = append(out, name)
		}
	}
	return out
}
