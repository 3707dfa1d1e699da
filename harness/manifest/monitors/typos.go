package monitors

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/util/tree"
)

// The fields that Reckon reads. The Operator has many more, so another name is reported only if it is
// within maxTypos of one of these. Short names such as port are too close to valid ones.
var (
	specFields       = []string{"selector", "namespaceSelector", "jobLabel", "targetLabels", "podTargetLabels"}
	selectorFields   = []string{"matchLabels", "matchExpressions"}
	endpointFields   = []string{"interval", "targetPort", "relabelings", "metricRelabelings"}
	relabelingFields = []string{"sourceLabels", "separator", "targetLabel", "regex", "replacement", "action"}
)

const maxTypos = 2

// firstMisspelledField returns an error for a typo anywhere in a monitor's spec. list is the field
// that holds its endpoints.
func firstMisspelledField(spec map[string]any, list string) error {
	err := cmp.Or(misspelledField(spec, specFields), misspelledField(tree.MapAt(spec, "selector"), selectorFields))
	for _, e := range tree.MapsAt(spec, list) {
		err = cmp.Or(err, misspelledField(e, endpointFields))
		for _, r := range slices.Concat(tree.MapsAt(e, "relabelings"), tree.MapsAt(e, "metricRelabelings")) {
			err = cmp.Or(err, misspelledField(r, relabelingFields))
		}
	}
	return err
}

func misspelledField(fields map[string]any, known []string) error {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		i := slices.IndexFunc(known, func(want string) bool {
			return len(name) <= len(want)+maxTypos && suggest.Distance(strings.ToLower(name), strings.ToLower(want)) <= maxTypos
		})
		if i >= 0 && !slices.Contains(known, name) {
			return fmt.Errorf("unknown field %q, did you mean %q?", name, known[i])
		}
	}
	return nil
}
