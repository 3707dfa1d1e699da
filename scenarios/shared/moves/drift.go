package moves

import (
	"fmt"
	"maps"
	"reflect"
	"strconv"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/quantity"
)

// differences returns the live value of each declared field that has changed, by path. As in Argo CD's
// diff, fields that only the live object has are no difference, but additional list items are.
func differences(path string, declared, live any) map[string]any {
	out := map[string]any{}
	switch declared := declared.(type) {
	case nil:
	case fields:
		now, _ := live.(fields)
		if path != "" {
			path += "."
		}
		for key, value := range declared {
			maps.Copy(out, differences(path+key, value, now[key]))
		}
	case []any:
		now, _ := live.([]any)
		if len(now) != len(declared) {
			return map[string]any{path: live}
		}
		for i, item := range declared {
			maps.Copy(out, differences(fmt.Sprintf("%s[%d]", path, i), item, now[i]))
		}
	default:
		if !isSameScalar(declared, live) {
			out[path] = live
		}
	}
	return out
}

// isSameScalar allows for what encoding changes: it omits zero values and normalizes quantities.
func isSameScalar(declared, live any) bool {
	if live == nil {
		return reflect.ValueOf(declared).IsZero()
	}
	a, b := fmt.Sprint(declared), fmt.Sprint(live)
	if a == b {
		return true
	}
	parsed, err := quantity.Parse(a)
	return err == nil && parsed.String() == b
}

// copyField gives the field at path the value that it has in from, and returns the changed value of to.
func copyField(to, from any, path []string) any {
	if len(path) == 0 {
		return from
	}
	switch to := to.(type) {
	case fields:
		source, _ := from.(fields)
		if value, isDeclared := to[path[0]]; isDeclared {
			to[path[0]] = copyField(value, source[path[0]], path[1:])
		} else if len(path) == 1 && source[path[0]] != nil {
			to[path[0]] = source[path[0]]
		}
	case []any:
		source, _ := from.([]any)
		for i := range min(len(to), len(source)) {
			if path[0] == manifest.EveryItem || path[0] == strconv.Itoa(i) {
				to[i] = copyField(to[i], source[i], path[1:])
			}
		}
	}
	return to
}
