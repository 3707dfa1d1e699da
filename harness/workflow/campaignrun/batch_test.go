package campaignrun

import (
	"context"
	"errors"
	"testing"
	"time"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
)

func TestBatchDeadline(t *testing.T) {
	t.Parallel()
	now := time.Unix(100, 0)
	for name, c := range map[string]struct {
		cell                 string
		deadline             time.Time
		isStarted, isMissing bool
	}{
		"no deadline":           {"second", time.Time{}, true, false},
		"exempt":                {"first", now, true, false},
		"after the deadline":    {"second", now, false, true},
		"still running at that": {"second", now.Add(time.Millisecond), true, true},
	} {
		b := Batch{Runs: []campaign.PendingRun{{Cell: plan.Cell{Name: "first"}}, {Cell: plan.Cell{Name: "second"}}},
			Deadline: c.deadline, MinRuns: 1}
		isStarted := false
		run := b.withDeadline(func() time.Time { return now }, func(ctx context.Context, _ plan.Cell, _ int) (*engine.RunResult, error) {
			isStarted = true
			if _, isLimited := ctx.Deadline(); !isLimited {
				return &engine.RunResult{}, nil
			}
			<-ctx.Done()
			return &engine.RunResult{}, &engine.AbortError{Cause: context.Cause(ctx)}
		})
		_, err := run(t.Context(), plan.Cell{Name: c.cell}, 1)
		if isStarted != c.isStarted || errors.Is(err, exit.ErrRunMissing) != c.isMissing {
			t.Errorf("%s: started %t, error %v", name, isStarted, err)
		}
	}
}
