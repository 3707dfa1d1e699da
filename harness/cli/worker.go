package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/job"
	"reckon.dev/reckon/harness/workflow/plan"
)

// newWorker is what the pods of `run --on` run. It ends well whatever the verdicts are: a
// broken claim is a result, and nothing for Kubernetes to try again.
func newWorker(a *app) *cobra.Command {
	return &cobra.Command{
		Use: job.Verb + " ORDER...", Hidden: true, Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o, err := job.ParseOrder(args)
			if err != nil {
				return usage(err)
			}
			if o.Reckon != ownVersion() {
				return usage(fmt.Errorf("it has reckon %s, and the campaign is one of %s", ownVersion(), o.Reckon))
			}
			index, err := strconv.Atoi(a.Getenv(job.IndexVariable))
			if err != nil || index < 0 || index >= len(o.Shards) {
				return usage(fmt.Errorf("%s: expected 0 to %d", job.IndexVariable, len(o.Shards)-1))
			}
			a.quiet = true // a runtime may put a line of standard error into the middle of a long frame
			return a.workOff(cmd.Context(), o.Shards[index], o.Parallel)
		},
	}
}

// workOff runs a shard, and once more what was invalid.
func (a *app) workOff(ctx context.Context, left []campaign.Left, parallel int) error {
	results, err := os.MkdirTemp("", "results")
	if err != nil {
		return &exitError{ExitInvalid, err}
	}
	defer os.RemoveAll(results)
	frames := &job.Writer{Log: a.Out}
	for _, last := range []bool{false, true} {
		e, err := a.engine(results, false, a.newStatus())
		if err != nil {
			return usage(err)
		}
		e.Pod = fmt.Sprintf("pod %s on node %s", a.Getenv(job.PodVariable), a.Getenv(job.NodeVariable))
		if left, err = (&shift{Engine: e, frames: frames, last: last}).work(ctx, left, parallel); err != nil {
			return err
		}
	}
	return frames.Write(job.Frame{Last: true})
}

// A shift is one go at the runs of a shard.
type shift struct {
	*engine.Engine
	frames *job.Writer
	// last: invalid runs are handed out too.
	last bool
}

// errAgain is of a run that the next shift tries.
var errAgain = errors.New("to be run again")

func (s *shift) work(ctx context.Context, left []campaign.Left, parallel int) (again []campaign.Left, err error) {
	runs := suiteOf(left, parallel, s.run)
	for _, c := range runs.Plan.Cells {
		for _, r := range engine.Requests(c) {
			if !s.Builder.Cached(r) {
				return nil, usage(fmt.Errorf("it lacks %s", strings.TrimSpace(r.Component+" "+r.Version)))
			}
		}
	}
	s.Expect(runs.Plan.Cells)
	results, err := runs.All(ctx)
	if err = errors.Join(err, s.Close(context.WithoutCancel(ctx)), ctx.Err()); err != nil {
		return nil, &exitError{worst(codesOfFailure(ctx, err)), err}
	}
	for _, r := range results {
		if errors.Is(r.Err, errAgain) {
			again = append(again, campaign.Left{Cell: r.Cell, Repetition: r.Repetition})
		}
	}
	return again, nil
}

func (s *shift) run(ctx context.Context, c plan.Cell, repetition int) (*engine.Outcome, error) {
	frame := job.Frame{Cell: c.Name, Repetition: repetition}
	if err := s.frames.Write(frame); err != nil {
		return nil, err
	}
	out, err := buildAndRun(s.Engine)(ctx, c, repetition)
	if out != nil {
		defer os.RemoveAll(string(out.Dir))
	}
	if evicted := errors.Is(ctx.Err(), context.Canceled); evicted || !s.last && (err != nil || out.Run.Verdict.Outcome == judge.Invalid) {
		return nil, errAgain
	}
	if err == nil {
		frame.Recording, err = os.ReadFile(out.Dir.File(engine.RecordingFile))
	}
	if err != nil {
		frame.Error = err.Error()
	}
	return nil, s.frames.Write(frame)
}
