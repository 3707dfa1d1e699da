package campaignrun

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/job"
	"reckon.dev/reckon/harness/workflow/plan"
)

// RunShard runs one shard inside a Job's pod and writes the recordings to log as frames. It retries
// each invalid run once. newEngine creates the engine for each attempt.
func RunShard(ctx context.Context, log io.Writer, left []campaign.PendingRun, parallel int,
	newEngine func(results string) (*engine.Engine, error)) error {
	results, err := os.MkdirTemp("", "results")
	if err != nil {
		return &exit.Error{Code: exit.CodeInvalid, Err: err}
	}
	defer os.RemoveAll(results)
	frames := &job.FrameWriter{Log: log}
	for _, last := range []bool{false, true} {
		e, err := newEngine(results)
		if err != nil {
			return exit.UsageError(err)
		}
		if left, err = (&attempt{Engine: e, frames: frames, last: last}).runAll(ctx, left, parallel); err != nil {
			return err
		}
	}
	return frames.Write(job.Frame{IsLast: true})
}

// An attempt runs the pending runs of a worker pod once. Runs that end as invalid are repeated in a
// second attempt.
type attempt struct {
	*engine.Engine
	frames *job.FrameWriter
	// last is true for the final attempt, which reports invalid runs instead of retrying them.
	last bool
}

// errRetry marks a run that the next attempt repeats.
var errRetry = errors.New("the run will be retried")

func (s *attempt) runAll(ctx context.Context, left []campaign.PendingRun, parallel int) (again []campaign.PendingRun, err error) {
	runs := suiteForRuns(left, parallel, s.run)
	for _, c := range runs.Plan.Cells {
		for _, r := range engine.BuildRequests(c) {
			if !s.Builder.IsCached(r) {
				return nil, exit.UsageError(fmt.Errorf("the image does not contain %s", strings.TrimSpace(r.Component+" "+r.Version)))
			}
		}
	}
	s.RegisterUpcomingCells(runs.Plan.Cells)
	results, err := runs.RunWithoutGinkgo(ctx)
	if err = errors.Join(err, s.Close(context.WithoutCancel(ctx)), ctx.Err()); err != nil {
		return nil, &exit.Error{Code: exit.MostSevereCode(exit.CodesForEnvironmentFailure(ctx, err)), Err: err}
	}
	for _, r := range results {
		if errors.Is(r.Err, errRetry) {
			again = append(again, campaign.PendingRun{Cell: r.Cell, Repetition: r.Repetition})
		}
	}
	return again, nil
}

func (s *attempt) run(ctx context.Context, c plan.Cell, repetition int) (*engine.RunResult, error) {
	frame := job.Frame{Cell: c.Name, Repetition: repetition}
	if err := s.frames.Write(frame); err != nil {
		return nil, err
	}
	out, err := NewBuildAndRunFunc(s.Engine)(ctx, c, repetition)
	if out != nil {
		defer os.RemoveAll(string(out.Dir))
	}
	if err == nil && out.NeedsRepeat() && ctx.Err() == nil { // the scheduler repeats it
		return out, nil
	}
	if evicted := errors.Is(ctx.Err(), context.Canceled); evicted || !s.last && (err != nil || out.Run.Verdict.Outcome == judge.Invalid) {
		return nil, errRetry
	}
	if err == nil {
		frame.Recording, err = os.ReadFile(out.Dir.FilePath(engine.RecordingFile))
	}
	if err != nil {
		frame.Error = err.Error()
	}
	return nil, s.frames.Write(frame)
}
