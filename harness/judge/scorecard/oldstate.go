package scorecard

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/util/lists"
)

// DeferredCells returns the cells that run only if NeededOldCells lists them. An upgrade has none, because it also
// compares runs without harm.
func (p Plan) DeferredCells() sets.Set[string] {
	out := sets.New[string]()
	if p.From != "" {
		return out
	}
	runs := p.Runs()
	out.Insert(lists.Map(runs, func(t PlannedRun) string { return t.OldCell })...)
	return out.Delete(lists.Map(runs, func(t PlannedRun) string { return t.Cell })...).Delete("")
}

// NeededOldCells returns the cells of the old state that decide whether the harm in some runs is new.
func NeededOldCells(plan Plan, runs []Run) sets.Set[string] {
	f := filler{runsByCell: lists.IndexBy(runs, func(r Run) string { return r.Cell })}
	countsAsNew := func(h harm) bool { return h.answer == Unsafe || h.answer == Caution }
	out := sets.New[string]()
	for _, row := range plan.Rows {
		for _, e := range row.Questions {
			judged := f.runsOf(row.WorkloadRef, e, Column{})
			outcomes := outcomesOf(e, judged) // those of the runs come first
			for i, t := range judged {
				if t.OldCell != "" && (t.hasNotStarted() || slices.ContainsFunc(outcomes[i].harms, countsAsNew)) {
					out.Insert(t.OldCell)
				}
			}
		}
	}
	return out
}
