package upgradegate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"

	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/repeatable/casegen"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// A Case is a test case whose states are compared, with its runs on both versions.
type Case struct {
	// Number is the case's position among those of its seed, from 1.
	Number   int
	Params   statescript.Params
	Old, New Side
	// rounds counts how often Reruns has chosen the case.
	rounds int
	// variants holds the smaller cases that were run to shrink this one, by their parameters.
	variants map[string]*Case
	// compared caches the result of Compare for comparedRuns runs.
	compared     states.Comparison
	comparedRuns int
}

// A Side is a case on one version.
type Side struct {
	Cell plan.Cell
	Runs []states.Run
	// reruns is the number of the latest rerun cell.
	reruns int
}

func (s *Side) longestRun() states.Run {
	return slices.MaxFunc(s.Runs, func(a, b states.Run) int { return len(a.Moves) - len(b.Moves) })
}

// sideOf returns the side that one of the case's cells belongs to.
func (c *Case) sideOf(cell plan.Cell) *Side {
	if cell.Role.Side == plan.SideOld {
		return &c.Old
	}
	return &c.New
}

// Add adds the run of one of the case's cells. run is nil if it has not taken place.
func (c *Case) Add(cell plan.Cell, run *engine.RunResult) error {
	side := c.sideOf(cell)
	side.reruns = max(side.reruns, cell.Rerun.Number)
	if cell.Rerun.IsVariant {
		side = c.addVariant(paramsOf(cell)).sideOf(cell)
	}
	if run == nil || run.Run.SeriesSet == nil { // it has no recording
		return nil
	}
	read, err := readStates(run)
	side.Runs = append(side.Runs, read)
	return err
}

func readStates(run *engine.RunResult) (states.Run, error) {
	f, err := os.Open(run.Dir.FilePath(engine.RecordingFile))
	if err != nil {
		return states.Run{}, err
	}
	defer f.Close()
	return states.ReadRun(f, run.Run.Verdict, run.Run.SeriesSet)
}

// Compare compares the runs so far.
func (c *Case) Compare() states.Comparison {
	if runs := len(c.Old.Runs) + len(c.New.Runs); runs != c.comparedRuns {
		c.compared, c.comparedRuns = states.Compare(c.Old.Runs, c.New.Runs, len(c.Params.Script)), runs
	}
	return c.compared
}

func (c *Case) forGrouping() changes.Case {
	out := changes.Case{Number: c.Number, Fields: casegen.FieldsOf(c.Params), Comparison: c.Compare()}
	out.Problems = lists.Filter(out.Problems, func(d states.Difference) bool {
		harm := d.Changes[0]
		return harm.Object != states.GuardsObject || c.Params.IsControllerAtFault(harm.Field, d.Move)
	})
	return out
}

func caseNumbered(cases []*Case, number int) *Case {
	found, _ := lists.Find(cases, func(c *Case) bool { return c.Number == number })
	return found
}

// rerun returns a new cell that is like the side's, with other parameters.
func (s *Side) rerun(own, params statescript.Params) plan.Cell {
	s.reruns++
	cell := withParams(s.Cell, own, params)
	cell.Rerun = plan.Rerun{Of: cell.Name, Number: s.reruns}
	cell.Name = fmt.Sprintf("%s rerun %d", cell.Name, s.reruns)
	cell.Repetitions = 1
	return cell
}

func withParams(cell plan.Cell, own, params statescript.Params) plan.Cell {
	cell.ExpectedDurationSec *= float64(len(params.Script)) / float64(len(own.Script))
	cell.Params, _ = json.Marshal(params) // they were planned from JSON
	return cell
}

// firstMoves returns the case's parameters with the start of its script, which has at least one move.
func (c *Case) firstMoves(moves int) statescript.Params {
	out := c.Params
	out.Script = out.Script[:min(max(moves, 1), len(out.Script))]
	return out
}

// Shortened returns a copy of the case with at most the given number of moves, and the old version's runs.
func (c *Case) Shortened(moves int) *Case {
	params := c.firstMoves(moves)
	return &Case{Number: c.Number, Params: params,
		Old: Side{Cell: withParams(c.Old.Cell, c.Params, params), Runs: slices.Clone(c.Old.Runs)},
		New: Side{Cell: withParams(c.New.Cell, c.Params, params)}}
}

func caseResults(cases []*Case) (out []gate.CaseResult) {
	for _, c := range cases {
		result := gate.CaseResult{Number: c.Number, Scenario: c.New.Cell.Scenario, Provider: c.New.Cell.Provider,
			Features: c.Params.Features, Comparison: c.Compare()}
		runs := slices.Concat(c.Old.Runs, c.New.Runs)
		result.HasNoPods = result.IsComplete && !slices.ContainsFunc(runs, states.Run.HasPods)
		for _, r := range runs {
			result.Failure = cmp.Or(result.Failure, r.Failure)
		}
		out = append(out, result)
	}
	return out
}
