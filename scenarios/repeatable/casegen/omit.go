package casegen

import (
	"slices"
	"strings"

	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// withoutFields returns a copy of a case in which no object and no patch has a field whose path ends with one of ends.
func withoutFields(p statescript.Params, ends []string) statescript.Params {
	if len(ends) == 0 {
		return p
	}
	out := deepCopy(p)
	for _, o := range out.Objects {
		if removeFields(o, "", ends) {
			dropEmpty(o)
		}
	}
	for _, m := range out.Script {
		removeFields(m.Patch, "", ends)
	}
	return out
}

// hasAnyOf reports whether the option sets such a field.
func (c choice) hasAnyOf(ends []string) bool {
	return len(ends) > 0 && slices.ContainsFunc(deepCopy(objectsOf([]choice{c})), func(o manifest) bool {
		return removeFields(o, "", ends)
	})
}

// removeFields reports whether it has removed a field. The path of a field leaves out the positions in lists.
func removeFields(members map[string]any, path string, ends []string) (found bool) {
	for key, value := range members {
		if slices.ContainsFunc(ends, func(end string) bool { return strings.HasSuffix(path+"."+key, "."+end) }) {
			delete(members, key)
			found = true
			continue
		}
		items, _ := value.([]any)
		for _, item := range append(slices.Clone(items), value) {
			nested, _ := item.(map[string]any)
			found = removeFields(nested, path+"."+key, ends) || found
		}
	}
	return found
}
