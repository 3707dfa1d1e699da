package upgradegate

import (
	"slices"

	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/plan"
)

// maxRounds is how often a case is rerun. A change takes one or two rounds, and so does a race.
const maxRounds = 5

// A demand asks for runs of one case.
type demand struct {
	// runs is how many runs of each version must reach the move with the number reached.
	runs, reached int
	// moves is the length of the script of each new run.
	moves int
}

// Reruns returns the cells to run next. It returns none once every case is decided, or cannot be.
//
// The shortest cases that show an unexpected change are repeated once. If the change stays and too few
// cases show it, one of them is repeated until states.ConfirmingRuns runs of each version do.
func Reruns(cases []*Case, o changes.Options) (out []plan.Cell) {
	demands := map[int][]demand{}
	entries, _ := changes.Group(lists.Map(cases, (*Case).forGrouping), o)
	for _, e := range lists.Filter(entries, changes.Entry.IsUndecided) {
		open := lists.Filter(e.Evidence, func(o changes.Occurrence) bool {
			return caseNumbered(cases, o.Case).rounds < maxRounds
		})
		unrepeated := lists.Filter(open, func(o changes.Occurrence) bool { return o.Runs < 2 })
		missing := changes.ConfirmingCases - (len(open) - len(unrepeated))
		for _, o := range unrepeated[:min(len(unrepeated), missing)] {
			demands[o.Case] = append(demands[o.Case], demand{2, o.Move, caseNumbered(cases, o.Case).lastEffectOf(o)})
		}
		if len(unrepeated) == 0 && len(open) > 0 {
			o := open[0]
			demands[o.Case] = append(demands[o.Case], demand{states.ConfirmingRuns, o.Move, o.Move})
		}
	}
	for _, c := range cases {
		if moves := len(c.Params.Script); !c.Compare().IsComplete && len(demands[c.Number]) == 0 {
			demands[c.Number] = []demand{{1, moves, moves}} // a run is missing, or ended early
		}
		if len(demands[c.Number]) > 0 && c.rounds < maxRounds {
			c.rounds++
			out = slices.Concat(out, c.satisfy(&c.Old, demands[c.Number]), c.satisfy(&c.New, demands[c.Number]))
		}
	}
	return out
}

// lastEffectOf returns the last move whose difference can follow from an occurrence. If that is a race, one
// rerun up to there explains all of them.
func (c *Case) lastEffectOf(o changes.Occurrence) int {
	last := o.Move
	if slices.ContainsFunc(o.Changes, states.Change.Diverges) {
		for _, d := range c.Compare().Later {
			if d.FollowsDivergence {
				last = max(last, d.Move)
			}
		}
	}
	return last
}

// satisfy returns as many reruns of a side as it needs to meet the demands.
func (c *Case) satisfy(side *Side, demands []demand) (out []plan.Cell) {
	slices.SortFunc(demands, func(a, b demand) int { return b.moves - a.moves })
	for _, d := range demands {
		existing := lists.Count(side.Runs, func(r states.Run) bool { return len(r.Moves) > d.reached })
		for range d.runs - existing - len(out) {
			out = append(out, side.rerun(c.Params, c.firstMoves(d.moves)))
		}
	}
	return out
}
