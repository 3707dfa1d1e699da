package main

import (
	"context"
	"errors"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/upgradegate"
)

// A trial is the gate's decision on one case.
type trial struct {
	outcome judge.Outcome
	reason  string
	// move is the first move after which a generated case differs, or 0.
	move int
	// generated holds the runs of such a case.
	generated *upgradegate.Case
}

func trialOf(result report.GateResult) trial {
	out := trial{outcome: result.Outcome}
	for _, c := range result.Cells {
		if c.Class != gate.Unchanged && len(c.Reasons) > 0 {
			out.reason = c.Cell + ": " + c.Reasons[0]
		}
		if c.Difference != nil {
			out.move = max(c.Difference.Move, 1)
		}
	}
	return out
}

// try runs the first moves of a case with mutations. With one mutation, it also makes the gate's reruns.
func (b *bench) try(ctx context.Context, c *testCase, moves int, mutations []int) (trial, error) {
	if c.generated == nil {
		return b.tryCell(ctx, c, mutations)
	}
	c.mu.Lock()
	shortened := c.generated.Shortened(moves)
	c.mu.Unlock()
	cases := []*upgradegate.Case{shortened}
	for cells := []plan.Cell{shortened.New.Cell}; len(cells) > 0; cells = upgradegate.Reruns(cases, changes.Options{}) {
		for _, cell := range cells {
			on := mutations
			if cell.Rerun.Of == shortened.Old.Cell.Name {
				on = nil
			}
			err := b.run(ctx, cell, "", on, func(run *engine.RunResult) error {
				if on != nil {
					return shortened.Add(cell, run)
				}
				c.mu.Lock()
				defer c.mu.Unlock()
				return errors.Join(c.generated.Add(cell, run), shortened.Add(cell, run))
			})
			if err != nil {
				return trial{}, err
			}
		}
		if d := shortened.Compare().Difference; len(mutations) > 1 || d != nil && d.Runs >= b.confirmingRuns {
			break
		}
	}
	result, err := b.gate.Decide(upgradegate.GateRuns{}, cases, nil)
	out := trialOf(result)
	out.generated = shortened
	if d := shortened.Compare().Difference; d != nil && d.Runs >= b.confirmingRuns {
		out.outcome = judge.Fail
	}
	return out, err
}

// tryCell is try for a cell of a drill.
func (b *bench) tryCell(ctx context.Context, c *testCase, mutations []int) (out trial, err error) {
	err = b.run(ctx, c.cell, "", mutations, func(run *engine.RunResult) error {
		var mutated []report.RunData
		if run != nil {
			mutated = append(mutated, run.Run)
		}
		result, err := b.gate.Decide(upgradegate.GateRuns{plan.SideOld: {c.recorded}, plan.SideNew: mutated}, nil, nil)
		out = trialOf(result)
		return err
	})
	return out, err
}
