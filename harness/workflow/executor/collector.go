package executor

import (
	"errors"
	"sync"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/job"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/suite"
)

// A collector stores the recordings that a Job's pods send as runs of the campaign. A restarted
// shard can send a run twice. The first result counts, so that results cannot be cherry-picked.
type intake struct {
	owner *Executor

	mu      sync.Mutex
	awaited []*awaitedRun
}

type awaitedRun struct {
	suite.Result
	under *progress.ActiveRun
}

func newIntake(w *Executor, left []campaign.Left) *intake {
	in := &intake{owner: w}
	for _, l := range left {
		in.awaited = append(in.awaited, &awaitedRun{Result: suite.Result{Cell: l.Cell, Repetition: l.Repetition, Err: exit.ErrRunMissing}})
	}
	return in
}

func (in *intake) Say(text string) { in.owner.progress.Printf("%s", report.Visible(text)) }

func (in *intake) Complain(text string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.owner.progress.Pin("")
	progress.PrintError(in.owner.Err, text)
}

func (in *intake) Frame(f job.Frame) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, r := range in.awaited {
		if r.Cell.Name == f.Cell && r.Repetition == f.Repetition && errors.Is(r.Err, exit.ErrRunMissing) {
			in.take(r, f)
		}
	}
}

func (in *intake) take(r *awaitedRun, f job.Frame) {
	if r.under == nil {
		r.under = in.owner.progress.Start(r.Cell)
	}
	switch {
	case f.Begins():
		return
	case f.Error != "":
		r.Err = errors.New(f.Error)
	default:
		r.Outcome, r.Err = in.owner.engine.Adopt(r.Cell, r.Repetition, f.Recording)
	}
	in.owner.progress.End(r.under, r.Repetition, r.Outcome, r.Err)
}

// results returns one result for each expected run.
func (in *intake) results() []suite.Result {
	var out []suite.Result
	for _, r := range in.awaited {
		out = append(out, r.Result)
	}
	return out
}
