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
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/repeatable/casegen"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// A Case is a test case whose states are compared, with its runs on both versions. The old version makes its script
// once. That run is the reference, and all others start each move from the state that it had.
type Case struct {
	// Number is the case's position among those of its seed, from 1.
	Number   int
	Params   statescript.Params
	Old, New Side
	// failure says why a run has not reached the end of the script, if one has not.
	failure string
	// rounds counts how often Reruns has chosen the case.
	rounds int
	// variants holds the smaller cases that were run to shrink this one, by their parameters.
	variants map[string]*Case
	// compared caches the result of Compare.
	compared *states.Comparison
}

// A Side is a case on one version.
type Side struct {
	Cell plan.Cell
	Runs []states.Run
	// source names the cell whose run has the states from which single steps are repeated.
	source string
	// reruns is the number of the latest rerun cell.
	reruns int
}

// sideOf returns the side that one of the case's cells belongs to.
func (c *Case) sideOf(cell plan.Cell) *Side {
	if cell.Role.Side == plan.SideOld {
		return &c.Old
	}
	return &c.New
}

// Add adds the run of one of the case's cells, after the run that it follows. run is nil if it has not taken place.
func (c *Case) Add(cell plan.Cell, run *engine.RunResult) error {
	side := c.sideOf(cell)
	side.reruns = max(side.reruns, cell.Rerun.Number)
	if cell.Rerun.IsVariant {
		c = c.addVariant(paramsOf(cell))
	}
	if run == nil || run.Run.SeriesSet == nil { // it has no recording
		return nil
	}
	read, err := readStates(run)
	if err == nil {
		c.addRun(cell, run.Run.Header.Repetition, read)
	}
	return err
}

func readStates(run *engine.RunResult) (states.Run, error) {
	f, err := os.Open(run.Dir.FilePath(engine.RecordingFile))
	if err != nil {
		return states.Run{}, err
	}
	defer f.Close()
	v := run.Run.Verdict
	read, err := states.ReadRun(f, v, run.Run.SeriesSet)
	hasExited := len(read.Steps) > 0 && read.Steps[len(read.Steps)-1].Outcome == recording.ControllerExited
	if read.Failure == "" && !campaign.IsFinalOutcome(v.Outcome) && !hasExited {
		read.Failure = cmp.Or(append(slices.Clone(v.Reasons), "the run has ended early")...)
	}
	return read, err
}

// addRun leaves out a run that has started its moves from other states than those of the reference.
func (c *Case) addRun(cell plan.Cell, repetition int, run states.Run) {
	side, follows := c.sideOf(cell), cell.Follows.Cell
	run.IsRerun = len(cell.Follows.Steps) > 0
	c.failure, c.compared = cmp.Or(run.Failure, c.failure), nil
	switch isWhole := !run.IsRerun && run.Failure == "" && repetition <= 1; {
	case run.IsLegacy && c.Old.source == "":
	case run.IsLegacy, follows == "" && side == &c.New:
		return
	case follows == "" && isWhole:
		c.Old.source, c.Old.Runs, c.New.source, c.New.Runs = cell.Name, nil, "", nil
	case cmp.Or(follows, cell.Name) != c.Old.source && follows != c.New.source, c.Old.source == "":
		return
	case side == &c.New && !run.IsRerun && repetition <= 1 && (isWhole || c.New.source == ""):
		c.New.source = cell.Name
	}
	side.Runs = append(side.Runs, run)
}

// Compare compares the runs so far.
func (c *Case) Compare() states.Comparison {
	if c.compared == nil {
		c.compared = new(states.Compare(c.Old.Runs, c.New.Runs))
	}
	return *c.compared
}

// forGrouping returns the comparison of the case, without the problems of both versions that its script has caused.
func (c *Case) forGrouping() changes.Case {
	out := changes.Case{Number: c.Number, Fields: casegen.FieldsOf(c.Params), Comparison: c.Compare()}
	out.Problems = lists.Filter(out.Problems, func(d states.Difference) bool {
		made := c.madeMoves(d.Move)
		return made.IsControllerAtFault(d.Harm[0].Guarantee)
	})
	return out
}

// madeMoves returns the case with the moves that the reference has made up to a step, or all of them for the step 0.
func (c *Case) madeMoves(last int) statescript.Params {
	out := c.Params
	reference := c.Old.Runs[0]
	if reference.IsLegacy {
		out.Script = out.Script[:cmp.Or(min(last, len(out.Script)), len(out.Script))]
		return out
	}
	out.Script, out.Upgrades = nil, false
	for _, step := range reference.Steps {
		var m statescript.Move
		_ = json.Unmarshal(step.Script, &m) // the run has written it
		if step.Number == last || step.Outcome != recording.MoveSkipped && (last == 0 || step.Number < last) {
			out.Script = append(out.Script, m)
		}
	}
	return out
}

func caseNumbered(cases []*Case, number int) *Case {
	found, _ := lists.Find(cases, func(c *Case) bool { return c.Number == number })
	return found
}

// rerun returns a new cell that is like the side's.
func (s *Side) rerun(follows plan.Follows) plan.Cell {
	s.reruns++
	cell := s.Cell
	cell.Rerun, cell.Follows = plan.Rerun{Of: cell.Name, Number: s.reruns}, follows
	cell.Name = fmt.Sprintf("%s rerun %d", cell.Name, s.reruns)
	cell.Repetitions = 1
	return cell
}

// rerunBoth returns the cells of a new reference, and of a run of the new version that follows it.
func (c *Case) rerunBoth() []plan.Cell {
	reference := c.Old.rerun(plan.Follows{})
	return []plan.Cell{reference, c.New.rerun(plan.Follows{Cell: reference.Name})}
}

func caseResults(cases []*Case) []gate.CaseResult {
	return lists.Map(cases, func(c *Case) gate.CaseResult {
		out := gate.CaseResult{Number: c.Number, Scenario: c.New.Cell.Scenario, Provider: c.New.Cell.Provider,
			Features: c.Params.Features, Comparison: c.Compare(), Failure: c.failure}
		runs := slices.Concat(c.Old.Runs, c.New.Runs)
		out.HasNoPods = out.IsComplete && !slices.ContainsFunc(runs, states.Run.HasPods)
		switch {
		case len(c.Old.Runs) == 0:
			out.Failure = cmp.Or(out.Failure, "the old version has no complete run")
		case len(c.New.Runs) == 0:
			out.Failure = cmp.Or(out.Failure, "the new version has no run")
		}
		if out.FirstEnding != "" {
			out.MissingMoves += len(c.Params.Script.Certain()) - 1
		}
		return out
	})
}

// Shortened returns a copy of the case with the first steps of its reference, and no other run.
func (c *Case) Shortened(steps int) *Case {
	out := &Case{Number: c.Number, Params: c.Params, Old: c.Old, New: Side{Cell: c.New.Cell}}
	out.Old.Runs = nil
	if c.Old.source != "" {
		reference := c.Old.Runs[0]
		reference.Steps = reference.Steps[:min(steps, len(reference.Steps))]
		out.Old.Runs = []states.Run{reference}
	}
	return out
}
