package scheduler

import (
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/workflow/plan"
)

// A queuedRun is one repetition of a task.
type queuedRun struct {
	*task
	repetition int
}

// An endedRun reports how long a run of a cell has taken.
type endedRun struct {
	cell     string
	duration time.Duration
}

// A backlog holds the runs of a queue that have yet to start.
type backlog struct {
	waiting []queuedRun
	// unfinished counts the runs of each cell that have not ended, and durations holds the time of one that has.
	unfinished map[string]int
	durations  map[string]time.Duration
}

// next returns the index of the run to start, or -1. A run that follows another one waits for its end, and lets later
// ones pass. It takes about as long, so among such runs the longest starts first.
func (b *backlog) next() int {
	next := -1
	followedTime := func(i int) time.Duration { return b.durations[b.waiting[i].cell.Follows.Cell] }
	for i, run := range b.waiting {
		switch followed := run.cell.Follows.Cell; {
		case followed == "" && next < 0:
			return i
		case b.unfinished[followed] == 0 && (next < 0 || followedTime(i) > followedTime(next)):
			next = i
		}
	}
	return next
}

// runQueue runs the cells of one queue of a batch.
func (r *Scheduler) runQueue(batch plan.Batch, q plan.Queue) {
	b := backlog{unfinished: map[string]int{}, durations: map[string]time.Duration{}}
	for _, c := range q.Cells {
		for _, n := range r.suite.repetitions(c) {
			b.waiting = append(b.waiting, queuedRun{r.taskOf(c), n})
			b.unfinished[c.Name]++
		}
	}
	ended := make(chan endedRun, len(b.waiting))
	for started := 0; started+len(b.waiting) > 0; {
		i := b.next()
		if i < 0 || started == q.ConcurrentRuns || len(ended) > 0 {
			run := <-ended
			b.unfinished[run.cell]--
			b.durations[run.cell] = run.duration
			started--
			continue
		}
		run := b.waiting[i]
		b.waiting = slices.Delete(b.waiting, i, i+1)
		if batch.BacksOff {
			r.pacer.backOff(run.ctx, func() int { return started - len(ended) })
		}
		r.start(batch, run, ended)
		started++
	}
}

// start executes a run in the background, and then reports to ended.
func (r *Scheduler) start(batch plan.Batch, run queuedRun, ended chan<- endedRun) {
	isAlone, done := !batch.HasOverlap(), func() {}
	if batch.IsPaced && !isAlone {
		isAlone, done = r.pacer.admit(run.ctx, run.cell)
	}
	go func() {
		begin := time.Now()
		attempt := recording.Attempt{Overlaps: !isAlone && run.cell.IsSensitiveToLoad()}
		r.finishOrDefer(run.task, r.run(run.task, run.repetition, attempt))
		done()
		ended <- endedRun{run.cell.Name, time.Since(begin)}
	}()
}
