package casegen

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// ordinaryLife returns the start of every script: the first deployment, a plain update through all steps and pauses,
// an abort, a rollback, and a change of size.
func ordinaryLife(workload manifest) statescript.Script {
	untilDone := proceed(3 * updateLength(workload))
	script := phrases("create")
	if tree.Field(workload, "spec", "paused") == true {
		script = append(script, phrases("resume")...)
	}
	script = slices.Concat(script, phrases("ready all"), proceed(2), phrases("update"), untilDone)
	if workload.Kind() == statescript.KindRollout {
		script = slices.Concat(script, unfinishedUpdate(workload),
			phrases("abort, ready all, roll back to 1, proceed, promote full, ready all"))
	} else {
		script = slices.Concat(script, phrases("roll back"), untilDone)
	}
	replicas := replicasOf(workload)
	return slices.Concat(script, phrases(fmt.Sprintf("scale %d, ready all, scale %d", replicas+1, replicas)))
}

// unfinishedUpdate returns an update of a Rollout up to its first pause. Without a pause, the last pod stays unready.
func unfinishedUpdate(rollout manifest) statescript.Script {
	strategy := tree.MapAt(rollout, "spec", "strategy")
	if tree.Field(strategy, "blueGreen", "autoPromotionEnabled") == false ||
		len(tree.Select(strategy, "canary.steps.*.pause", "blueGreen.autoPromotionSeconds")) > 0 {
		return phrases("update, ready all")
	}
	return append(phrases("update"), slices.Repeat(phrases("ready 1"), replicasOf(rollout)-1)...)
}

// ScriptFor returns a script for a Rollout that the table has not generated: its ordinary life, each failure that it
// can notice by itself, and two updates that moves of the table interrupt. One of those has an abort.
func (t *Table) ScriptFor(p statescript.Params, random *rand.Rand) statescript.Script {
	length := updateLength(p.Workload())
	script := ordinaryLife(p.Workload())
	if slices.ContainsFunc(p.Objects, func(o manifest) bool { return o.Kind() == "AnalysisTemplate" }) {
		script = slices.Concat(script, phrases("analysis fails, update"), proceed(2*length), phrases("analysis passes"))
	}
	if tree.Field(p.Workload(), "spec", "progressDeadlineAbort") == true {
		script = slices.Concat(script, phrases("update, wait 9h"))
	}
	byAbort := lists.IndexBy(t.movesForAnyWorkload(), func(o option) bool {
		return slices.ContainsFunc(o.Moves, func(m statescript.Move) bool { return m.Keyword == statescript.MoveAbort })
	})
	for _, options := range [][]option{byAbort[false], byAbort[true]} {
		script = slices.Concat(script, phrases("update"), proceed(1+random.IntN(length)),
			options[random.IntN(len(options))].Moves, proceed(2))
	}
	return script
}

// movesForAnyWorkload returns the options that interrupt an update, and neither need nor change a field.
func (t *Table) movesForAnyWorkload() []option {
	interrupting, _ := lists.Find(t.Features, func(f feature) bool { return f.InterruptsAnyWorkload })
	return lists.Filter(interrupting.Options, func(o option) bool {
		return len(o.Needs) == 0 && o.Edit == nil && o.Temporary == nil
	})
}
