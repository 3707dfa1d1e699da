package scheduler_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// RunWithoutGinkgo can run several plans in one process.
func TestRunAllCanBeCalledRepeatedly(t *testing.T) {
	t.Parallel()
	broken := errors.New("broken")
	for range 2 {
		prepared := 0
		s := &scheduler.Suite{
			Plan:    &plan.Plan{Parallel: 2, Cells: []plan.Cell{{Name: "a", Repetitions: 2}, {Name: "b", Repetitions: 1}}},
			Prepare: func(_ context.Context, cells []plan.Cell) error { prepared = len(cells); return nil },
			RunCell: func(_ context.Context, c plan.Cell, repetition int) (*engine.RunResult, error) {
				if c.Name == "b" {
					return nil, broken
				}
				return &engine.RunResult{}, nil
			},
		}
		results, err := s.RunWithoutGinkgo(t.Context())
		if err != nil || prepared != 2 {
			t.Fatalf("%v, %d cells prepared", err, prepared)
		}
		var got []string
		for _, r := range results {
			got = append(got, fmt.Sprintf("%s %d %t", r.Cell.Name, r.Repetition, errors.Is(r.Err, broken)))
		}
		if want := []string{"a 1 false", "a 2 false", "b 1 true"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestRunAllStopsIfPrepareFails(t *testing.T) {
	t.Parallel()
	missing := errors.New("missing")
	s := &scheduler.Suite{
		Plan:    &plan.Plan{Parallel: 1, Cells: []plan.Cell{{Name: "a", Repetitions: 1}}},
		Prepare: func(context.Context, []plan.Cell) error { return missing },
		RunCell: func(context.Context, plan.Cell, int) (*engine.RunResult, error) {
			t.Error("it was run")
			return nil, nil
		},
	}
	if _, err := s.RunWithoutGinkgo(t.Context()); !errors.Is(err, missing) {
		t.Errorf("got %v", err)
	}
}
