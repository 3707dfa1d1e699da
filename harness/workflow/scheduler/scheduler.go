package scheduler

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// Scheduler executes the selected cells of a Suite with a pool of workers, grouped by cluster.
type Scheduler struct {
	suite *Suite
	ctx   context.Context
	// otherShards holds the names of the cells that match the filters but that Suite.SelectCells left
	// to other machines.
	otherShards map[string]bool
	pacer       *pacer

	mu    sync.Mutex
	tasks map[string]*task
	order []*task
	// deferred holds the results of the runs that have yet to be repeated alone.
	deferred []Result
	done     sync.WaitGroup
}

// task tracks the runs of one cell. Its context is canceled when Ginkgo ends the cell's spec.
type task struct {
	cell    plan.Cell
	ctx     context.Context
	stop    context.CancelCauseFunc
	left    int
	results []Result
	done    chan struct{}
}

func newScheduler(ctx context.Context, s *Suite) *Scheduler {
	return &Scheduler{suite: s, ctx: ctx, pacer: newPacer(), otherShards: map[string]bool{}, tasks: map[string]*task{}}
}

// choose queues the cells that pass Ginkgo's filters and Suite.SelectCells. preview comes from
// PreviewSpecs. The error is ErrNoCellSelected or comes from Suite.SelectCells.
func (r *Scheduler) choose(preview ginkgo.Report) error {
	selected := map[string]bool{}
	for _, spec := range preview.SpecReports {
		selected[spec.LeafNodeText] = !spec.State.Is(types.SpecStateSkipped | types.SpecStatePending)
	}
	left := slices.DeleteFunc(slices.Clone(r.suite.Plan.Cells), func(c plan.Cell) bool { return !selected[c.Name] })
	if len(left) == 0 {
		return ErrNoCellSelected
	}
	chosen := left
	if r.suite.SelectCells != nil {
		var err error
		if chosen, err = r.suite.SelectCells(left); err != nil {
			return err
		}
	}
	names := sets.New(plan.CellNames(chosen)...)
	for _, cell := range left {
		if names.Has(cell.Name) {
			r.add(cell)
		} else {
			r.otherShards[cell.Name] = true
		}
	}
	return nil
}

// chosen returns the queued cells.
func (r *Scheduler) chosen() []plan.Cell {
	return lists.Map(r.order, func(t *task) plan.Cell { return t.cell })
}

// startWorkers runs the queued cells in the background.
func (r *Scheduler) startWorkers() {
	chosen := plan.Plan{Parallel: r.suite.Plan.Parallel, Cells: r.chosen()}
	r.done.Go(func() {
		for _, batch := range chosen.Batches() {
			var queues sync.WaitGroup
			for _, q := range batch.Queues {
				queues.Go(func() { r.runQueue(batch, q) })
			}
			queues.Wait()
			r.repeatAlone()
		}
	})
}

// finishOrDefer stores a result, unless the run has to be repeated alone.
func (r *Scheduler) finishOrDefer(t *task, result Result) {
	if result.Err != nil || !result.Outcome.NeedsRepeat() || t.ctx.Err() != nil {
		r.finish(t, result)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.deferred = append(r.deferred, result)
}

// repeatAlone repeats the deferred runs one at a time. Their results are final. No run may be in progress.
func (r *Scheduler) repeatAlone() {
	for _, first := range r.deferred {
		t := r.taskOf(first.Cell)
		r.finish(t, r.run(t, first.Repetition, recording.Attempt{RepeatReason: first.Outcome.Run.Verdict.WhyRepeat()}))
	}
	r.deferred = nil
}

func (r *Scheduler) taskOf(c plan.Cell) *task {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.tasks[c.Name]
}

func (r *Scheduler) add(c plan.Cell) {
	t := &task{cell: c, left: len(r.suite.repetitions(c)), done: make(chan struct{})}
	t.ctx, t.stop = context.WithCancelCause(r.ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.tasks[c.Name], r.order = t, append(r.order, t)
}

func (r *Scheduler) run(t *task, repetition int, attempt recording.Attempt) Result {
	result := Result{Cell: t.cell, Repetition: repetition}
	if cause := context.Cause(t.ctx); cause != nil {
		result.Err = &engine.AbortError{Cause: cause}
		return result
	}
	limit := r.suite.runTimeout(t.cell)
	ctx, cancel := context.WithTimeoutCause(t.ctx, limit, fmt.Errorf("the run took longer than its limit of %s", limit))
	defer cancel()
	cell := t.cell
	cell.Attempt = attempt
	result.Outcome, result.Err = r.suite.RunCell(ctx, cell, repetition)
	return result
}

func (r *Scheduler) finish(t *task, result Result) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t.results = append(t.results, result)
	t.left--
	if t.left == 0 {
		slices.SortFunc(t.results, func(a, b Result) int { return cmp.Compare(a.Repetition, b.Repetition) })
		t.stop(nil)
		close(t.done)
	}
}

// wait returns the results of all repetitions of a cell. If Ginkgo ends the spec on a timeout or
// interrupt, it cancels the cell's runs and waits for their teardown. Other cells continue.
func (r *Scheduler) wait(ctx context.Context, c plan.Cell) []Result {
	t := r.taskOf(c)
	select {
	case <-t.done:
	case <-ctx.Done():
		t.stop(context.Cause(ctx))
		<-t.done
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return t.results
}

// Results waits for all runs and returns their results in cell order.
func (r *Scheduler) Results() []Result {
	r.done.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []Result
	for _, t := range r.order {
		out = append(out, t.results...)
	}
	return out
}
