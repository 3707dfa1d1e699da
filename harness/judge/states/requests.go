package states

import (
	"maps"
	"slices"
	"strconv"

	"reckon.dev/reckon/harness/util/lists"
)

// One version makes more requests of a kind than the other if it makes requestFactor times as many, plus
// requestSlack, in each of requestRuns. The number of reconciles, and so of requests, varies with the order of watch
// events.
const (
	requestFactor = 3
	requestSlack  = 20
	requestRuns   = 3
)

// compareRequests compares the runs that have made the whole script. It leaves out the steps in which the versions
// have done different things, or a run has not counted its requests.
func compareRequests(old, new []Run, differences []Difference) *Difference {
	runsNeeded := requestRuns
	isWhole := func(r Run) bool { return !r.IsRerun && r.Failure == "" }
	if reference := old[0]; reference.IsLegacy {
		runsNeeded = legacyConfirmingRuns
		isWhole = func(r Run) bool { return r.legacyRequests != nil && len(r.Steps) == len(reference.Steps) }
	}
	old, new = lists.Filter(old, isWhole), lists.Filter(new, isWhole)
	if len(old) == 0 || len(new) == 0 {
		return nil
	}
	steps := StepsByNumber(slices.Concat(old, new))
	maps.DeleteFunc(steps, func(_ int, made []Step) bool {
		return len(made) < len(old)+len(new) || slices.ContainsFunc(made, func(s Step) bool {
			return s.PrecedesController || s.StartsFailing || s.Outcome != ""
		})
	})
	for _, d := range differences {
		if slices.ContainsFunc(d.Changes, Change.DecidesNextMoves) {
			delete(steps, d.Move)
		}
	}
	total := func(r Run) map[string]int { return r.requestsIn(steps) }
	oldTotals, newTotals := lists.Map(old, total), lists.Map(new, total)
	var changes []Change
	for _, request := range KeysOf(oldTotals[0], newTotals[0]) {
		count := func(totals map[string]int) int { return totals[request] }
		before, after := lists.Map(oldTotals, count), lists.Map(newTotals, count)
		if isSeveralTimes(before, after) || isSeveralTimes(after, before) {
			changes = append(changes, Change{RequestsObject, request, strconv.Itoa(before[0]), strconv.Itoa(after[0])})
		}
	}
	if len(changes) == 0 {
		return nil
	}
	return &Difference{MoveName: "the whole script", Changes: changes, Runs: min(len(old), len(new)),
		RunsNeeded: runsNeeded}
}

func (r Run) requestsIn(steps map[int][]Step) map[string]int {
	if r.IsLegacy {
		return r.legacyRequests
	}
	out := map[string]int{}
	for _, s := range lists.Filter(r.Steps, func(s Step) bool { return steps[s.Number] != nil }) {
		for request, n := range s.Requests {
			out[request] += n
		}
	}
	return out
}

func isSeveralTimes(more, fewer []int) bool {
	return slices.Min(more) >= requestFactor*slices.Max(fewer)+requestSlack
}
