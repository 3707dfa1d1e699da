package upgradegate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutstates"
)

// A Case is a generated test case with its runs on both versions.
type Case struct {
	// Number is the case's position among those of its seed, from 1.
	Number   int
	Params   rolloutstates.Params
	Old, New Side
	// rounds counts how often Reruns has chosen the case.
	rounds int
}

// A Side is a case on one version.
type Side struct {
	Cell plan.Cell
	Runs []states.Run
	// reruns is the number of the latest rerun cell.
	reruns int
}

// sideOf returns the side that a cell runs or reruns, or nil.
func (c *Case) sideOf(cell plan.Cell) *Side {
	switch cmp.Or(cell.Rerun.Of, cell.Name) {
	case c.Old.Cell.Name:
		return &c.Old
	case c.New.Cell.Name:
		return &c.New
	}
	return nil
}

// Add adds the run of one of the case's cells. run is nil if it has not taken place.
func (c *Case) Add(cell plan.Cell, run *engine.RunResult) error {
	side := c.sideOf(cell)
	side.reruns = max(side.reruns, cell.Rerun.Number)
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
	return states.Compare(c.Old.Runs, c.New.Runs, len(c.Params.Script))
}

const (
	// maxRounds is how often a case is rerun. A difference takes two rounds, and a race one or two.
	maxRounds = 5
	// casesPerField is the number of cases that confirm a difference in the same field at the same time.
	casesPerField = 2
)

// Reruns returns the cells to run next. It returns none once every case is decided, or cannot be.
//
// A case is first repeated once up to its last difference, which exposes most races and all that follows
// from them. A difference that stays is repeated until states.ConfirmingRuns runs of each version show
// it, unless another case has confirmed a difference in the same field.
func Reruns(cases []*Case) (out []plan.Cell) {
	comparisons := lists.Map(cases, (*Case).Compare)
	confirmed := confirmedFields(comparisons)
	confirming := map[string]int{}
	for i, c := range cases {
		d := comparisons[i].Difference
		moves, runs := len(c.Params.Script), 1
		switch {
		case c.rounds == maxRounds || comparisons[i].IsComplete || confirmed.covers(d):
			continue
		case d == nil: // a run is missing, or ended early
		case d.Runs < 2:
			moves, runs = comparisons[i].LastMove(), 2
		case confirming[fieldOf(d)] == casesPerField:
			continue
		default:
			confirming[fieldOf(d)]++
			moves, runs = d.Move, states.ConfirmingRuns
		}
		c.rounds++
		reached := moves
		if d != nil {
			reached = d.Move
		}
		for _, side := range []*Side{&c.Old, &c.New} {
			for range runs - lists.Count(side.Runs, func(r states.Run) bool { return len(r.Moves) > reached }) {
				out = append(out, side.rerun(c.Params, max(moves, 1)))
			}
		}
	}
	return out
}

// rerun returns a cell that repeats the first moves of the side's cell.
func (s *Side) rerun(params rolloutstates.Params, moves int) plan.Cell {
	s.reruns++
	cell := withFirstMoves(s.Cell, params, moves)
	cell.Rerun = plan.Rerun{Of: cell.Name, Number: s.reruns}
	cell.Name = fmt.Sprintf("%s rerun %d", cell.Name, s.reruns)
	cell.Repetitions = 1
	return cell
}

func withFirstMoves(cell plan.Cell, params rolloutstates.Params, moves int) plan.Cell {
	cell.ExpectedDurationSec *= float64(moves) / float64(len(params.Script))
	params.Script = params.Script[:moves]
	cell.Params, _ = json.Marshal(params) // they were planned from JSON
	return cell
}

// Shortened returns a copy of the case with at most the given number of moves, and the old version's runs.
func (c *Case) Shortened(moves int) *Case {
	moves = min(moves, len(c.Params.Script))
	out := &Case{Number: c.Number, Params: c.Params,
		Old: Side{Cell: withFirstMoves(c.Old.Cell, c.Params, moves), Runs: slices.Clone(c.Old.Runs)},
		New: Side{Cell: withFirstMoves(c.New.Cell, c.Params, moves)}}
	out.Params.Script = c.Params.Script[:moves]
	return out
}

// fieldOf returns the kind and the field in which a difference shows first.
func fieldOf(d *states.Difference) string {
	kind, _, _ := strings.Cut(d.Changes[0].Object, " ")
	return kind + " " + d.Changes[0].Field
}

// fieldSet holds results of fieldOf.
type fieldSet map[string]bool

func confirmedFields(comparisons []states.Comparison) fieldSet {
	out := fieldSet{}
	for _, c := range comparisons {
		if c.Difference.IsConfirmed() {
			out[fieldOf(c.Difference)] = true
		}
	}
	return out
}

// covers reports whether d needs no further run to count.
func (s fieldSet) covers(d *states.Difference) bool { return d != nil && d.Runs >= 2 && s[fieldOf(d)] }

// CaseResults returns the result of each case.
func CaseResults(cases []*Case) (out []gate.CaseResult) {
	comparisons := lists.Map(cases, (*Case).Compare)
	confirmed := confirmedFields(comparisons)
	for i, c := range cases {
		result := gate.CaseResult{Number: c.Number, Scenario: rolloutstates.Name, Provider: c.New.Cell.Provider,
			Features: c.Params.Features, Comparison: comparisons[i],
			IsConfirmed: confirmed.covers(comparisons[i].Difference)}
		for _, r := range slices.Concat(c.Old.Runs, c.New.Runs) {
			result.Failure = cmp.Or(result.Failure, r.Failure)
		}
		out = append(out, result)
	}
	return out
}
