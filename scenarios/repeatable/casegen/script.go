package casegen

import (
	"math/rand/v2"
	"slices"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// ScriptFor returns a script for a Rollout that the table has not generated: a whole update, which one of the
// table's moves interrupts, a rollback, each failure that the Rollout can notice by itself, and an abort. The
// aborts come last, because they make some releases loop, which ends a script.
func (t *Table) ScriptFor(p statescript.Params, random *rand.Rand) statescript.Script {
	length := updateLength(p.Workload())
	interruptedUpdate := func(options []option) statescript.Script {
		start := proceed(1 + random.IntN(length))
		return slices.Concat(phrases("update"), start, options[random.IntN(len(options))].Moves)
	}
	byAbort := lists.IndexBy(t.movesForAnyWorkload(), func(o option) bool {
		return slices.ContainsFunc(o.Moves, func(m statescript.Move) bool { return m.Keyword == statescript.MoveAbort })
	})
	script := phrases("create")
	if tree.Field(p.Workload(), "spec", "paused") == true {
		script = append(script, phrases("resume")...)
	}
	script = slices.Concat(script, phrases("ready all"), proceed(1), interruptedUpdate(byAbort[false]),
		proceed(3*length), phrases("roll back, ready all, promote full, ready all, wait 1h"))
	if slices.ContainsFunc(p.Objects, func(o manifest) bool { return o.Kind() == "AnalysisTemplate" }) {
		script = slices.Concat(script, phrases("analysis fails, update"), proceed(2*length), phrases("analysis passes"))
	}
	if tree.Field(p.Workload(), "spec", "progressDeadlineAbort") == true {
		script = slices.Concat(script, phrases("update, wait 9h"))
	}
	return slices.Concat(script, interruptedUpdate(byAbort[true]))
}

// movesForAnyWorkload returns the options that interrupt an update, and neither need nor change a field.
func (t *Table) movesForAnyWorkload() []option {
	interrupting, _ := lists.Find(t.Features, func(f feature) bool { return f.InterruptsAnyWorkload })
	return lists.Filter(interrupting.Options, func(o option) bool {
		return len(o.Needs) == 0 && o.Edit == nil && o.Temporary == nil
	})
}
