// Package scheduler schedules a plan's cells as Ginkgo specs, one spec per cell. Ginkgo provides label
// and version filters, timeouts, cleanup on interrupt and JUnit output.
package scheduler

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/onsi/ginkgo/v2"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// Suite runs a plan's cells with the plan's parallelism. Ginkgo runs its specs sequentially, and
// each spec waits for runs that execute concurrently in the background.
type Suite struct {
	Plan *plan.Plan
	// Prepare, if set, is called with the selected cells before the first one runs.
	Prepare func(ctx context.Context, cells []plan.Cell) error
	// SelectCells, if set, selects a subset of the cells that match the filters.
	SelectCells func(cells []plan.Cell) ([]plan.Cell, error)
	// RunCell runs one repetition of a cell. It is called once more, with no other run in progress, if its
	// result needs a repeat.
	RunCell RunFunc
	// RepetitionNumbers, if set, returns the repetition numbers to run for a cell. It must return
	// Cell.Repetitions numbers. By default, they count up from 1.
	RepetitionNumbers func(c plan.Cell) []int
	// Timeout, if set, returns the time limit for one run of a cell. The default is three times the
	// expected duration plus five minutes, and four times that for a repeatable run.
	Timeout func(c plan.Cell) time.Duration
}

// RunFunc runs one repetition of a cell. It returns an error if there is no verdict.
type RunFunc func(ctx context.Context, c plan.Cell, repetition int) (*engine.RunResult, error)

// Result is the result of one repetition of a cell.
type Result struct {
	Cell       plan.Cell
	Repetition int
	Outcome    *engine.RunResult
	Err        error
}

// ErrNoCellSelected means that the filters excluded every cell.
var ErrNoCellSelected = errors.New("no cell was selected")

// RegisterSpecs declares one spec for each cell. It must be called from a function
// that runs before RunSpecs, never from an importable package's variables
// (onsi/ginkgo#1206). The results are complete when RunSpecs has returned.
func (s *Suite) RegisterSpecs(ctx context.Context) *Scheduler {
	runs, timeout := newScheduler(ctx, s), ginkgo.SpecTimeout(s.specTimeout())
	ginkgo.Describe(s.Plan.Drill, func() {
		for _, cell := range s.Plan.Cells {
			body := func(ctx ginkgo.SpecContext) { spec(ctx, runs, cell) }
			ginkgo.It(cell.Name, Decorations(cell), timeout, body)
		}
	})
	return runs
}

// Decorations returns a spec's grace period, its labels (scenario, provider and component versions) and
// its semantic version constraints.
func Decorations(c plan.Cell) []any {
	labels := ginkgo.Labels{c.Scenario, c.Provider}
	out := []any{ginkgo.GracePeriod(time.Minute)}
	for component, version := range c.Versions {
		if dir, _ := scenario.SplitVersion(version); dir == "" {
			labels = append(labels, component+"-"+version)
			out = append(out, ginkgo.ComponentSemVerConstraint(component, "= "+strings.TrimPrefix(version, "v")))
		}
	}
	return append(out, labels)
}

// runTimeout returns the time limit for one run. It only stops hung runs and is not a performance
// check.
func (s *Suite) runTimeout(c plan.Cell) time.Duration {
	if s.Timeout != nil {
		return s.Timeout(c)
	}
	limit := 3*c.ExpectedDuration() + 5*time.Minute
	if c.IsRepeatable() { // it gives the same result on a slow machine, and detects by itself that it hangs
		return 4 * limit
	}
	return limit
}

// repetitions returns the repetition numbers to run for a cell.
func (s *Suite) repetitions(c plan.Cell) []int {
	if s.RepetitionNumbers != nil {
		return s.RepetitionNumbers(c)
	}
	out := make([]int, c.Repetitions)
	for i := range out {
		out[i] = i + 1
	}
	return out
}

// specTimeout returns the Ginkgo timeout of each spec. It is long enough for all runs of the plan,
// because the runs that a spec waits for may be scheduled last.
func (s *Suite) specTimeout() time.Duration {
	total := time.Minute
	for _, c := range s.Plan.Cells {
		total += 2 * time.Duration(c.Repetitions) * (s.runTimeout(c) + time.Minute) // each may be repeated alone
	}
	return total
}

func spec(ctx ginkgo.SpecContext, runs *Scheduler, cell plan.Cell) {
	if runs.otherShards[cell.Name] {
		ginkgo.Skip("the cell belongs to another shard")
	}
	results := runs.wait(ctx, cell)
	for _, r := range results {
		if r.Err == nil {
			ginkgo.AddReportEntry(fmt.Sprintf("verdict %d", r.Repetition), string(r.Outcome.Run.Verdict.Outcome),
				ginkgo.ReportEntryVisibilityFailureOrVerbose)
		}
	}
	if failures := failuresOf(results); len(failures) > 0 {
		ginkgo.Fail(strings.Join(failures, "\n"))
	}
}

// failuresOf describes the runs that did not pass or left something behind.
func failuresOf(results []Result) []string {
	var failures []string
	for _, r := range results {
		if r.Outcome != nil && r.Outcome.CleanupErr != nil { // A failed cleanup fails the spec even if the run passed.
			failures = append(failures, r.Outcome.CleanupErr.Error())
		}
		if r.Err != nil {
			failures = append(failures, r.Err.Error())
			continue
		}
		if v := r.Outcome.Run.Verdict; v.Outcome != judge.Pass {
			failures = append(failures, fmt.Sprintf("%s: %s", v.Outcome, strings.Join(v.Reasons, "; ")))
		}
	}
	return failures
}
