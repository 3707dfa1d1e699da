package main

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/tools/gatepower/mutate"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/upgradegate"
)

// printEntries prints what the gate reports for some of the mutations that a short trial catches.
func (b *bench) printEntries(ctx context.Context, w io.Writer, points []mutate.Point, mutations []int, n int) error {
	s := &search{bench: b, points: points, results: map[int]trial{}}
	if err := each(ctx, b, mutations, s.tryAlone); err != nil {
		return err
	}
	caught := lists.Filter(mutations, func(m int) bool { return s.results[m].outcome == judge.Fail })
	order := rand.New(rand.NewPCG(1, 0)).Perm(len(caught)) // the mutations are sorted by package
	return each(ctx, b, order[:min(n, len(order))], func(ctx context.Context, i int) error {
		generated := s.results[caught[i]].generated
		runs, err := b.shrink(ctx, generated)
		if err != nil {
			return err
		}
		result, err := b.gate.Decide(upgradegate.GateRuns{}, []*upgradegate.Case{generated.Case}, nil)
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
func (b *bench) shrink(ctx context.Context, r *caseRuns) (runs int, err error) {
	budget := upgradegate.CasesWithin(b.gate.Component, 0)
	for err == nil {
		cells, _ := upgradegate.MoreRuns([]*upgradegate.Case{r.Case}, b.gate.Releases(), budget)
		if len(cells) == 0 {
			break
		}
		runs += len(cells)
		err = r.runAll(ctx, b, cells)
	}
	return runs, err
}
