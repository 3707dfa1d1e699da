package usercases

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

var (
	// copiedFields are those of a workload that the controller only copies to its ReplicaSets.
	copiedFields = []string{"spec.template", "spec.selector", "metadata.annotations"}
	// unreadFields are those of any object that do not affect the controller.
	unreadFields = []string{"metadata.labels", "spec.ports"}
	// keywordFields hold text that selects a behavior, and not a name.
	keywordFields = []string{"kind", "scaleDown", "specRef", "type", "maxSurge", "maxUnavailable", "minAvailable",
		"duration", "interval", "initialDelay", "metricName", "podTemplateHashValue", "failureLimit",
		"inconclusiveLimit"}
)

// shapeOf returns a text that is equal for objects that differ only in names and pod templates. It numbers the
// names, so that it keeps which of them are equal.
func shapeOf(objects []statescript.Manifest) string {
	w := shapeWriter{numbers: map[string]int{}}
	for _, o := range objects {
		w.skipped = unreadFields
		if o.Kind() == statescript.KindRollout || o.Kind() == statescript.KindDeployment {
			w.skipped = slices.Concat(unreadFields, copiedFields)
		}
		if o.Kind() != "ServiceAccount" {
			w.write("", map[string]any(o))
		}
	}
	return w.String()
}

type shapeWriter struct {
	strings.Builder
	numbers map[string]int
	// skipped lists the paths to leave out of the current object.
	skipped []string
}

func (w *shapeWriter) write(field string, value any) {
	w.WriteString(field + "(")
	defer w.WriteString(")")
	switch value := value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			if !slices.Contains(w.skipped, field+"."+key) {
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
		if field == "host" { // it starts with the name of a Service
			value, _, _ = strings.Cut(value, ".")
		}
		if w.numbers[value] == 0 {
			w.numbers[value] = len(w.numbers) + 1
		}
		fmt.Fprint(w, "#", w.numbers[value])
	default:
		fmt.Fprint(w, value)
	}
}
