package main

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"sync"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/tools/gatepower/mutate"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/upgradegate"
)

// printEntries prints what the gate reports for some of the mutations that a short trial catches.
func (b *bench) printEntries(ctx context.Context, w io.Writer, points []mutate.Point, mutations []int, n int) error {
	s := &search{bench: b, results: map[int]trial{}}
	if err := each(ctx, b, mutations, s.tryAlone); err != nil {
		return err
	}
	caught := lists.Filter(mutations, func(m int) bool { return s.results[m].outcome == judge.Fail })
	order := rand.New(rand.NewPCG(1, 0)).Perm(len(caught)) // the mutations are sorted by package
	return each(ctx, b, order[:min(n, len(order))], func(ctx context.Context, i int) error {
		cases := []*upgradegate.Case{s.results[caught[i]].generated}
		runs, err := b.shrink(ctx, cases, caught[i])
		if err != nil {
			return err
		}
		result, err := b.gate.Decide(upgradegate.GateRuns{}, cases, nil)
		text := fmt.Sprintf("\n%s (%d more runs)\n", points[caught[i]], runs)
		for _, e := range lists.Filter(result.Changes, changes.Entry.Fails) {
			text += fmt.Sprintf("  %s: %s\n    Needs: %s\n    Script of %d moves: %s\n", e.Effect, e.Summary,
				strings.Join(e.Needs, ", "), len(e.Script), strings.Join(e.Script, ", "))
		}
		fmt.Fprint(w, text)
		return err
	})
}

// shrink makes the runs that a default gate adds for one case, and counts them.
func (b *bench) shrink(ctx context.Context, cases []*upgradegate.Case, mutation int) (runs int, err error) {
	var mu sync.Mutex
	few := *b
	few.parallel = 2 // other mutations are being shrunk, too
	for err == nil {
		cells, _ := upgradegate.MoreRuns(cases, changes.Options{}, upgradegate.CasesWithin(b.gate.Component, 0))
		if len(cells) == 0 {
			break
		}
		runs += len(cells)
		err = each(ctx, &few, cells, func(ctx context.Context, cell plan.Cell) error {
			on := []int{mutation}
			if cell.Rerun.Of == cases[0].Old.Cell.Name {
				on = nil
			}
			return b.run(ctx, cell, "", on, func(run *engine.RunResult) error {
				mu.Lock()
				defer mu.Unlock()
				return cases[0].Add(cell, run)
			})
		})
	}
	return runs, err
}
