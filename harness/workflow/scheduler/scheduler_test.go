package scheduler

import (
	"context"
	"slices"
	"testing"

	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

func TestOnlyPendingRepetitionsRun(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		repetitions func(plan.Cell) []int
		want        []int
	}{
		"all":   {nil, []int{1, 2}},
		"a few": {func(plan.Cell) []int { return []int{2, 5} }, []int{2, 5}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := &Suite{RepetitionNumbers: c.repetitions, RunCell: func(context.Context, plan.Cell, int) (*engine.RunResult, error) {
				return nil,
					nil
			}}
			s.Plan = &plan.Plan{Parallel: 1, Cells: []plan.Cell{{Name: "cell", Repetitions: 2}}}
			results, err := s.RunWithoutGinkgo(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			var got []int
			for _, r := range results {
				got = append(got, r.Repetition)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("runs %v, want %v", got, c.want)
			}
		})
	}
}
