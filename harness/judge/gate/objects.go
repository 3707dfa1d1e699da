package gate

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
)

// mergeEffects combines the effects of all phases of an upgrade, worst first. An object is untouched
// only if no phase changed it.
func mergeEffects(all []judge.ObjectEffect) []judge.ObjectEffect {
	touched := map[[2]string]bool{}
	for _, e := range all {
		if e.Severity != judge.SeverityUntouched {
			touched[[2]string{e.Kind, e.Name}] = true
		}
	}
	out := lists.Filter(lists.Unique(all), func(e judge.ObjectEffect) bool {
		return e.Severity != judge.SeverityUntouched || !touched[[2]string{e.Kind, e.Name}]
	})
	order := []judge.Severity{judge.SeverityDisrupted, judge.SeverityNotTested, judge.SeverityChanged, judge.SeverityUntouched}
	slices.SortStableFunc(out, func(a, b judge.ObjectEffect) int {
		return slices.Index(order, a.Severity) - slices.Index(order, b.Severity)
	})
	return out
}

// CountObjects counts the objects of effects, by kind if all have the same: "3 StatefulSets", "10 objects".
func CountObjects(effects []judge.ObjectEffect) string {
	noun := "object"
	if kinds := lists.Unique(lists.Map(effects, func(e judge.ObjectEffect) string { return e.Kind })); len(kinds) == 1 {
		noun = kinds[0]
	}
	objects := lists.Unique(lists.Map(effects, func(e judge.ObjectEffect) [2]string { return [2]string{e.Kind, e.Name} }))
	return plural.Count(len(objects), noun)
}

// summarizeEffects returns "10 objects: 3 restarted, 2 revised, 5 untouched".
func summarizeEffects(effects []judge.ObjectEffect) string {
	groups := lists.GroupBy(effects, func(e judge.ObjectEffect) string { return e.Effect })
	counts := lists.Map(groups, func(g []judge.ObjectEffect) string { return fmt.Sprintf("%d %s", len(g), g[0].Effect) })
	return CountObjects(effects) + ": " + strings.Join(counts, ", ")
}
