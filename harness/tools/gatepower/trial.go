package main

import (
	"cmp"
	"context"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/upgradegate"
)

// A trial is the gate's decision on one case.
type trial struct {
	outcome judge.Outcome
	reason  string
	// move is the first move after which a generated case differs unexpectedly, or 0.
	move int
	// generated holds the runs of such a case.
	generated *caseRuns
}

func trialOf(result report.GateResult) trial {
	out := trial{outcome: result.Outcome}
	for _, c := range result.Cells {
		if c.Class != gate.Unchanged && len(c.Reasons) > 0 {
			out.reason = c.Cell + ": " + c.Reasons[0]
		}
	}
	for _, e := range result.Changes {
		if !e.IsExpected() && (out.move == 0 || e.Example.Move < out.move) {
			out.move = e.Example.Move
		}
	}
	return out
}

// caseRuns makes the runs of a generated case with some mutations.
type caseRuns struct {
	*upgradegate.Case
	mutations []int
	// checkpoints holds those of each cell that has run.
	checkpoints map[string][]recording.Checkpoint
}

// runAll runs cells in order.
func (r *caseRuns) runAll(ctx context.Context, b *bench, cells []plan.Cell) error {
	for _, cell := range cells {
		mutations := r.mutations
		if cell.Role.Side == plan.SideOld {
			mutations = nil
		}
		cell.Checkpoints = cell.Follows.Select(r.checkpoints[cell.Follows.Cell])
		err := b.run(ctx, cell, "", mutations, func(run *engine.RunResult) (err error) {
			if len(cell.Follows.Steps) == 0 {
				r.checkpoints[cell.Name], err = run.Dir.ReadCheckpoints()
			}
			return cmp.Or(err, r.Add(cell, run))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// try runs the first moves of a case with mutations. With one mutation, it also makes the gate's reruns.
func (b *bench) try(ctx context.Context, c *testCase, moves int, mutations []int) (trial, error) {
	if c.generated == nil {
		return b.tryCell(ctx, c, mutations)
	}
	first := c.checkpoints[:min(moves, len(c.checkpoints))]
	runs := &caseRuns{Case: c.generated.Shortened(moves), mutations: mutations,
		checkpoints: map[string][]recording.Checkpoint{c.generated.Old.Cell.Name: first}}
	cases := []*upgradegate.Case{runs.Case}
	for cells := []plan.Cell{runs.New.Cell}; ; {
		if err := runs.runAll(ctx, b, cells); err != nil {
			return trial{}, err
		}
		result, err := b.gate.Decide(upgradegate.GateRuns{}, cases, nil)
		out := trialOf(result)
		out.generated = runs
		if err != nil || out.outcome != judge.OutcomeInconclusive || len(mutations) > 1 {
			return out, err
		}
		cells = upgradegate.Reruns(cases, b.gate.Releases())
		if len(cells) == 0 {
			return out, nil
		}
	}
}

// tryCell is try for a cell of a drill.
func (b *bench) tryCell(ctx context.Context, c *testCase, mutations []int) (out trial, err error) {
	err = b.run(ctx, c.cell, "", mutations, func(run *engine.RunResult) error {
		sides := upgradegate.GateRuns{plan.SideOld: {c.recorded}, plan.SideNew: {run.Run}}
		result, err := b.gate.Decide(sides, nil, nil)
		out = trialOf(result)
		return err
	})
	return out, err
}
