package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// paramGroup holds the fields of a parameter that is too large for the main table, such as a
// manifest.
type paramGroup struct {
	Name   string
	Fields []pair
}

// maxInlineFields is the maximum number of rows that one parameter takes in the main table.
const maxInlineFields = 6

// paramTables converts a run's parameters to rows with one value each. The fields of nested values
// are named by their path, such as "probe.periodSeconds".
func paramTables(raw json.RawMessage) (rows []pair, groups []paramGroup) {
	var params map[string]any
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if decoder.Decode(&params) != nil {
		if text := strings.TrimSpace(string(raw)); text != "" {
			return []pair{{"parameters", text}}, nil
		}
		return nil, nil
	}
	for _, name := range slices.Sorted(maps.Keys(params)) {
		if fields := flattenParam(name, params[name]); len(fields) > maxInlineFields {
			groups = append(groups, paramGroup{name, fields})
		} else {
			rows = append(rows, fields...)
		}
	}
	return rows, groups
}

func flattenParam(path string, value any) []pair {
	var out []pair
	switch value := value.(type) {
	case nil:
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			out = append(out, flattenParam(path+"."+key, value[key])...)
		}
	case []any:
		for i, item := range value {
			out = append(out, flattenParam(fmt.Sprintf("%s[%d]", path, i), item)...)
		}
		if len(out) > 0 && !slices.ContainsFunc(value, isNested) {
			return []pair{{path, strings.Join(lists.Map(out, func(p pair) string { return p.Value }), ", ")}}
		}
	default:
		if text := fmt.Sprint(value); text != "" {
			return []pair{{path, text}}
		}
	}
	if len(out) == 0 {
		return []pair{{path, "(none)"}}
	}
	return out
}

func isNested(value any) bool {
	switch value.(type) {
	case map[string]any, []any:
		return true
	}
	return false
}

// paramName returns the name in an assignment NAME=VALUE.
func paramName(assignment string) string {
	name, _, _ := strings.Cut(assignment, "=")
	return name
}
