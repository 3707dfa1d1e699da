package campaignrun

import (
	"errors"
	"sync"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/job"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// A collector receives recordings from the pods of a Kubernetes Job and stores them as runs of the
// campaign. A restarted pod can send the same run again. Only the first result is kept, so that a
// retry cannot replace a failure.
type collector struct {
	owner *Executor

	mu       sync.Mutex
	expected []*expectedRun
}

type expectedRun struct {
	scheduler.Result
	active *progress.ActiveRun
}

func newCollector(x *Executor, left []campaign.PendingRun) *collector {
	in := &collector{owner: x}
	for _, l := range left {
		in.expected = append(in.expected,
			&expectedRun{Result: scheduler.Result{Cell: l.Cell, Repetition: l.Repetition, Err: exit.ErrRunMissing}})
	}
	return in
}

func (in *collector) ReportStatus(text string) { in.owner.progress.Printf("%s", report.Sanitize(text)) }

func (in *collector) ReportProblem(text string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.owner.progress.SetStatusLine("")
	progress.PrintError(in.owner.Stderr, text)
}

func (in *collector) Frame(f job.Frame) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, r := range in.expected {
		if r.Cell.Name == f.Cell && r.Repetition == f.Repetition && errors.Is(r.Err, exit.ErrRunMissing) {
			in.store(r, f)
		}
	}
}

func (in *collector) store(r *expectedRun, f job.Frame) {
	if r.active == nil {
		r.active = in.owner.progress.StartRun(r.Cell)
	}
	switch {
	case f.IsStart():
		return
	case f.Error != "":
		r.Err = errors.New(f.Error)
	default:
		r.Outcome, r.Err = in.owner.engine.ImportRun(r.Cell, r.Repetition, f.Recording)
		in.owner.followed.add(r.Cell, r.Repetition, r.Outcome)
	}
	in.owner.progress.EndRun(r.active, r.Repetition, r.Outcome, r.Err)
}

// results returns one result for each expected run.
func (in *collector) results() []scheduler.Result {
	return lists.Map(in.expected, func(r *expectedRun) scheduler.Result { return r.Result })
}

// missing returns the expected runs that have no result yet.
func (in *collector) missing() (out []campaign.PendingRun) {
	for _, r := range in.expected {
		if errors.Is(r.Err, exit.ErrRunMissing) {
			out = append(out, campaign.PendingRun{Cell: r.Cell, Repetition: r.Repetition})
		}
	}
	return out
}
