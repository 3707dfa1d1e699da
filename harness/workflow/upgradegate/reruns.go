package upgradegate

import (
	"maps"
	"slices"

	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/plan"
)

const (
	// maxRounds is how often a case is rerun. A change takes three rounds, and intermittent harm five.
	maxRounds = 12
	// maxRestarts is how often a case is run again because a run has failed.
	maxRestarts = 2
	// maxOpenEntries limits the entries that are confirmed. Further ones would add nothing to a gate that has failed.
	maxOpenEntries = 8
	// stepsPerRerun limits the steps of one rerun, so that several reruns can execute side by side.
	stepsPerRerun = 6
)

// Reruns returns the cells to run next. It returns none once every case is decided, or cannot be.
func Reruns(cases []*Case, o changes.Options) (out []plan.Cell) {
	entries, _ := changes.Group(lists.Map(cases, (*Case).forGrouping), o)
	open := lists.Filter(entries, func(e changes.Entry) bool { return e.Fails() || len(e.Demands()) > 0 })
	demands := slices.Concat(lists.Map(open[:min(len(open), maxOpenEntries)], changes.Entry.Demands)...)
	for _, c := range cases {
		desired := map[int]int{}
		for _, d := range lists.Filter(demands, func(d changes.Demand) bool { return d.Case == c.Number }) {
			desired[d.Step] = max(desired[d.Step], d.Runs)
		}
		isRestart := !c.Compare().IsComplete && c.rounds < maxRestarts
		if isRestart || len(desired) > 0 && c.rounds < maxRounds {
			c.rounds++
			out = append(out, c.satisfy(desired)...)
		}
	}
	return out
}

// satisfy returns the cells that complete the case, or else those after which each step has the desired number of runs
// on both versions.
func (c *Case) satisfy(desired map[int]int) []plan.Cell {
	switch {
	case c.Old.source == "":
		return c.rerunBoth()
	case len(desired) == 0 || c.New.source == "":
		return []plan.Cell{c.New.rerun(plan.Follows{Cell: c.Old.source})}
	}
	return slices.Concat(c.repeat(&c.Old, desired), c.repeat(&c.New, desired))
}

// repeat returns the reruns of one side. The step 0 stands for the whole script.
func (c *Case) repeat(side *Side, desired map[int]int) (out []plan.Cell) {
	for range desired[0] - lists.Count(side.Runs, func(r states.Run) bool { return !r.IsRerun && r.Failure == "" }) {
		out = append(out, side.rerun(plan.Follows{Cell: c.Old.source}))
	}
	made := states.StepsByNumber(side.Runs)
	var steps []int
	for _, step := range slices.Sorted(maps.Keys(desired)) {
		if missing := desired[step] - len(made[step]) - len(out); step > 0 && missing > 0 {
			steps = append(steps, slices.Repeat([]int{step}, missing)...)
		}
	}
	// A controller that starts also notices what it does not watch, so both versions must start at the same moment.
	byNew := states.StepsByNumber(c.New.Runs)
	isEarly := func(step int) bool { return len(byNew[step]) > 0 && byNew[step][0].PrecedesController }
	for some := range slices.Chunk(steps, stepsPerRerun) {
		cell := side.rerun(plan.Follows{Cell: side.source, Steps: some, EarlySteps: lists.Filter(some, isEarly)})
		cell.ExpectedDurationSec = min(cell.ExpectedDurationSec, float64(len(some))*repeatedStepSeconds)
		out = append(out, cell)
	}
	return out
}

// repeatedStepSeconds is the time of a step, with its restore and the start of the controller.
const repeatedStepSeconds = 2.5
