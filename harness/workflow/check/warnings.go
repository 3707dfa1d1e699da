package check

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
)

// warnings returns the unknown and duplicated fields of workloads, autoscalers and
// PodDisruptionBudgets. Objects that share a line of a chart share one warning.
func (w *reportBuilder) warnings(f *manifest.Set) []findings.Warning {
	objects := slices.Concat(f.Rollouts, f.DuplicateRollouts, f.Workloads, f.AutoscalersAndPDBs)
	found := make([][]findings.Warning, len(objects))
	w.Progress.For("looking for unknown fields", len(objects), func(i int) {
		for _, field := range objects[i].FieldWarnings() {
			at := w.LocateField(objects[i], field.Field)
			found[i] = append(found[i],
				findings.Warning{Location: findings.Location{File: at.File, Line: max(at.Line, 1)},
					Text: fmt.Sprintf("%s: %s", objects[i].GetKind(), field.Text)})
		}
	})
	return lists.Unique(slices.Concat(found...))
}
