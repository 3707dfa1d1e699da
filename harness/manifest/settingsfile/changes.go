package settingsfile

import (
	"encoding/json"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/util/lists"
)

// changesSince describes each entry that s adds to old or removes from it. Comments and layout do not count.
func (s Settings) changesSince(old Settings) (out []string) {
	was, now := old.entries(), s.entries()
	for _, entry := range now {
		if !slices.Contains(was, entry) {
			out = append(out, "adds "+entry)
		}
	}
	for _, entry := range was {
		if !slices.Contains(now, entry) {
			out = append(out, "removes "+entry)
		}
	}
	isReordered := !slices.Equal(s.Values, old.Values) || !slices.Equal(listEntries("", s.Assume), listEntries("", old.Assume))
	if len(out) == 0 && isReordered { // in these lists, later entries override earlier ones
		return []string{"changes the order of values or assume"}
	}
	return out
}

func (s Settings) entries() []string {
	return slices.Concat(mapEntries("rules", s.Rules), listEntries("accept", s.Accept), listEntries("exclude", s.Exclude),
		mapEntries("limits", s.Limits), listEntries("assume", s.Assume), mapEntries("versions", s.Versions), listEntries("values", s.Values))
}

func mapEntries[V any](field string, values map[string]V) []string {
	return lists.Map(sortedKeys(values), func(key string) string { return fmt.Sprintf("%s.%s: %v", field, key, values[key]) })
}

func listEntries[T any](field string, items []T) []string {
	return lists.Map(items, func(item T) string {
		text, _ := json.Marshal(item) // it was decoded from JSON
		return field + ": " + string(text)
	})
}
