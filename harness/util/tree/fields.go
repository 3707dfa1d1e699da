package tree

// The functions in this file follow map keys only, never list indexes. They treat a value of the wrong
// type as absent, and do not copy what they return.

// Field returns the value below a sequence of map keys, or nil.
func Field(m map[string]any, keys ...string) any {
	var value any = m
	for _, key := range keys {
		parent, _ := value.(map[string]any)
		value = parent[key]
	}
	return value
}

// MapAt returns the map below a sequence of keys, or nil.
func MapAt(m map[string]any, keys ...string) map[string]any {
	out, _ := Field(m, keys...).(map[string]any)
	return out
}

// StringAt returns the string below a sequence of keys, or "".
func StringAt(m map[string]any, keys ...string) string {
	out, _ := Field(m, keys...).(string)
	return out
}

// ListAt returns the list below a sequence of keys, or nil.
func ListAt(m map[string]any, keys ...string) []any {
	out, _ := Field(m, keys...).([]any)
	return out
}

// StringsAt returns the strings in the list below a sequence of keys.
func StringsAt(m map[string]any, keys ...string) []string {
	return itemsOfType[string](ListAt(m, keys...))
}

// MapsAt returns the maps in the list below a sequence of keys.
func MapsAt(m map[string]any, keys ...string) []map[string]any {
	return itemsOfType[map[string]any](ListAt(m, keys...))
}

func itemsOfType[T any](items []any) (out []T) {
	for _, item := range items {
		if typed, ok := item.(T); ok {
			out = append(out, typed)
		}
	}
	return out
}
