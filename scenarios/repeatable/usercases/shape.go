package usercases

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

var (
	// podFields describe the pods. The controller copies them, and decides nothing by them.
	podFields = []string{"template", "selector", "labels", "annotations", "ports"}
	// keywordFields are those whose text is no name, but selects a behavior.
	keywordFields = []string{"kind", "scaleDown", "specRef", "type", "maxSurge", "maxUnavailable", "minAvailable"}
)

// shapeOf returns a text that is equal for objects that differ only in names and pod templates. It numbers the
// names, so that it keeps which of them are equal.
func shapeOf(objects []statescript.Manifest) string {
	w := shapeWriter{numbers: map[string]int{}}
	for _, o := range objects {
		if o.Kind() != "ServiceAccount" {
			w.write("", map[string]any(o))
		}
	}
	return w.String()
}

type shapeWriter struct {
	strings.Builder
	numbers map[string]int
}

func (w *shapeWriter) write(field string, value any) {
	w.WriteString(field + "(")
	defer w.WriteString(")")
	switch value := value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			isEphemeral := strings.HasSuffix(field, "Metadata") // such as canaryMetadata
			if isEphemeral || !slices.Contains(podFields, key) {
				w.write(key, value[key])
			}
		}
	case []any:
		for _, item := range value {
			w.write("", item)
		}
	case string:
		if slices.Contains(keywordFields, field) {
			w.WriteString(value)
			return
		}
		if w.numbers[value] == 0 {
			w.numbers[value] = len(w.numbers) + 1
		}
		fmt.Fprint(w, "#", w.numbers[value])
	default:
		fmt.Fprint(w, value)
	}
}
