// Package chaos runs chaos sweeps. A sweep records a script without faults, and then repeats it with
// one fault at each of the controller's writes. All runs are cells of one campaign.
package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// A Runner runs the cells of a sweep. *executor.Executor implements it.
type Runner interface {
	RunBatch(context.Context, campaignrun.Batch) ([]scheduler.Result, []int, error)
	Options() campaignrun.Options
	Now() time.Time
	ReckonVersion() string
	Printf(format string, args ...any)
}

// minCases is the number of cases that run however short the budget is, so that every command makes
// progress. It is two so that one case whose fault has no effect does not make the sweep inconclusive.
const minCases = 2

// sweep is the state of a sweep whose campaign this process has locked.
type sweep struct {
	*campaign.Campaign
	runner  Runner
	results string
	// priority names cases that run first, regardless of the budget.
	priority []string
	// deadline is the end of the budget. It is zero if there is no budget.
	deadline time.Time

	// reference holds the completed undisturbed runs, and undisturbed their contents.
	reference   []campaign.CompletedRun
	undisturbed []chaos.Run
	// runs holds the completed runs of the cases, by cell name.
	runs map[string]chaos.Run
	// tried holds the cells that this process has scheduled. It schedules none twice.
	tried map[string]bool
	// codes are the exit codes for problems outside the cases' results.
	codes []int
	// obstacle says why the sweep could not derive its cases, or which shards are missing.
	obstacle string
}

func newSweep(r Runner, c *campaign.Campaign) *sweep {
	return &sweep{Campaign: c, runner: r, results: r.Options().ResultsDir,
		runs: map[string]chaos.Run{}, tried: map[string]bool{}}
}

func readRecording(r campaign.CompletedRun) (chaos.Run, error) {
	f, err := os.Open(r.Dir.FilePath(engine.RecordingFile))
	if err != nil {
		return chaos.Run{}, err
	}
	defer f.Close()
	return chaos.ReadRun(f, r.Report.Verdict)
}

// Start runs a new sweep, or the shard of it that the runner's options select. m comes from Plan.
func Start(ctx context.Context, r Runner, m campaign.Manifest) (Result, error) {
	s, err := create(r, m)
	if err != nil {
		return Result{}, err
	}
	return s.run(ctx)
}

func create(r Runner, m campaign.Manifest) (*sweep, error) {
	o := r.Options()
	if o.Shard != "" {
		shard, err := plan.ParseShard(o.Shard)
		if shard.Total > campaign.MaxChaosShards {
			err = fmt.Errorf("expected at most %d shards, got %d", campaign.MaxChaosShards, shard.Total)
		}
		if err != nil {
			return nil, exit.UsageError(fmt.Errorf("--shard: %w", err))
		}
		m.ShardInfo = &campaign.ShardInfo{Shard: shard}
		m.Plan.Cells[0].Name += " on shard " + shard.String()
	}
	if o.Job.KubeContext != "" {
		m.Job = &o.Job
	}
	m.StartTime, m.ReckonVersion = r.Now(), r.ReckonVersion()
	c, err := campaign.CreateAndLock(o.ResultsDir, m, m.Plan.Cells)
	if err != nil {
		return nil, invalid(err)
	}
	return newSweep(r, c), nil
}

// ResumeOptions replace the options that a sweep has saved. A nil field keeps the saved value.
type ResumeOptions struct {
	Budget          *time.Duration
	RequireComplete *bool
}

// Resume runs what remains of the named sweep.
func Resume(ctx context.Context, r Runner, name string, o ResumeOptions) (Result, error) {
	s, err := open(ctx, r, name)
	if err != nil {
		return Result{}, err
	}
	if o.Budget != nil {
		s.Chaos.Budget = *o.Budget
	}
	if o.RequireComplete != nil {
		s.Chaos.RequireComplete = *o.RequireComplete
	}
	return s.run(ctx)
}

// open locks a sweep's campaign and loads its completed runs.
func open(ctx context.Context, r Runner, name string) (*sweep, error) {
	c, err := campaign.ResumeChaos(r.Options().ResultsDir, name)
	if err != nil {
		return nil, exit.WrapResumeError(err)
	}
	r.Printf("campaign %s: loading the finished runs", c.ID)
	s := newSweep(r, c)
	_, err = exit.CallInterruptibly(ctx, func() (struct{}, error) {
		done, _, err := c.PartitionRuns(s.results)
		return struct{}{}, errors.Join(err, s.add(done))
	})
	if err != nil {
		c.Unlock()
		return nil, exit.WrapResumeError(err)
	}
	return s, nil
}

// add reads completed runs.
func (s *sweep) add(done []campaign.CompletedRun) error {
	for _, r := range done {
		run, err := readRecording(r)
		if err != nil {
			return invalid(fmt.Errorf("cannot read the recording in %s: %w", r.Dir, err))
		}
		run.Link = campaign.RunLink(s.Dir(s.results), r.Dir)
		if isUndisturbed(r.Cell) {
			s.reference, s.undisturbed = append(s.reference, r), append(s.undisturbed, run)
		} else {
			s.runs[r.Cell.Name] = run
		}
	}
	return nil
}

// run completes the undisturbed runs and the cases, writes the reports and unlocks the campaign.
func (s *sweep) run(ctx context.Context) (Result, error) {
	defer s.Unlock()
	if s.Chaos.Budget > 0 {
		s.deadline = s.runner.Now().Add(s.Chaos.Budget)
	}
	s.Plan.Parallel = cmp.Or(s.runner.Options().Parallel, s.Overrides.Parallel, DefaultParallel)
	if err := s.runUndisturbed(ctx); err != nil {
		return Result{}, err
	}
	if s.checkUndisturbed() {
		if err := s.runCases(ctx); err != nil {
			return Result{}, err
		}
	}
	if ctx.Err() != nil {
		s.codes = append(s.codes, exit.CodeAborted)
	}
	return s.finish()
}

func (s *sweep) runUndisturbed(ctx context.Context) error {
	if s.Chaos.Cases != nil && len(s.undisturbed) >= undisturbedRuns {
		return nil
	}
	return s.runBatch(ctx, time.Time{}, lists.Filter(s.AllRuns(), func(p campaign.PendingRun) bool {
		return isUndisturbed(p.Cell) && !slices.ContainsFunc(s.reference, func(r campaign.CompletedRun) bool {
			return r.Cell.Name == p.Cell.Name && r.Repetition == p.Repetition
		})
	}))
}

// checkUndisturbed reports whether cases can be compared with the undisturbed runs. If not, it
// records why.
func (s *sweep) checkUndisturbed() bool {
	if len(s.undisturbed) < undisturbedRuns {
		s.obstacle = "the undisturbed runs did not finish"
		return false
	}
	if err := chaos.CheckUndisturbed(s.undisturbed); err != nil {
		s.obstacle = fmt.Sprintf("%v; see %s", err, s.reference[0].Dir.FilePath(engine.HTMLFile))
		return false
	}
	return true
}

// planCases derives the cases from the undisturbed runs, and adds those that keep accepts to the campaign.
func (s *sweep) planCases(keep func(chaos.Case) bool) error {
	selected, err := selectFaults(s.Chaos.Faults)
	if err != nil {
		return exit.UsageError(err)
	}
	cases := lists.Filter(deriveCases(injectionPoints(s.undisturbed), selected, s.Chaos.Seed), keep)
	s.Chaos.Cases = append(append([]chaos.Case{}, s.Chaos.Cases...), cases...)
	_, err = s.schedule(lists.Map(cases, func(c chaos.Case) attempt { return attempt{Case: c} }))
	return err
}

// runCases runs the cases within the budget. Reruns are exempt from it, so that every failure that
// was seen is also checked.
func (s *sweep) runCases(ctx context.Context) error {
	if s.Chaos.Cases == nil {
		err := s.planCases(func(c chaos.Case) bool {
			return s.ShardInfo == nil || shardOf(c, s.ShardInfo.Shard.Total) == s.ShardInfo.Shard
		})
		if err != nil {
			return err
		}
		s.runner.Printf("the undisturbed runs give %s", plural.Count(len(s.Chaos.Cases), "case"))
	}
	for ctx.Err() == nil && !slices.Contains(s.codes, exit.CodeCleanupFailed) {
		_, next := s.evaluate()
		next = lists.Filter(next, func(a attempt) bool { return !s.tried[a.cellName()] })
		if len(next) == 0 {
			break
		}
		deadline := s.deadline
		urgent := lists.Filter(next, func(a attempt) bool { return a.rerun > 0 || slices.Contains(s.priority, a.cellName()) })
		if len(urgent) > 0 {
			next, deadline = urgent, time.Time{}
		} else if !deadline.IsZero() {
			s.runner.Printf("%s of the budget of %s is left; the first %d cases always finish",
				max(0, deadline.Sub(s.runner.Now())).Round(time.Second), s.Chaos.Budget, minCases)
		}
		runs, err := s.schedule(next)
		if err != nil {
			return err
		}
		if err := s.runBatch(ctx, deadline, runs); err != nil {
			return err
		}
	}
	return nil
}

// evaluate returns the cases with their results so far, and the next attempt of each case that needs one.
func (s *sweep) evaluate() (cases []chaos.Case, next []attempt) {
	for _, c := range s.Chaos.Cases {
		for a, needed := (attempt{Case: c}), true; needed; a.rerun++ {
			run, done := s.runs[a.cellName()]
			if !done {
				next = append(next, a)
				break
			}
			c.AddRun(s.undisturbed, run)
			a.resyncAfter, needed = c.NeedsRerun()
		}
		cases = append(cases, c)
	}
	return cases, next
}

// schedule returns the runs of the attempts, and adds their cells to the campaign if they are new.
func (s *sweep) schedule(attempts []attempt) ([]campaign.PendingRun, error) {
	var added []plan.Cell
	var runs []campaign.PendingRun
	for _, a := range attempts {
		cells := s.Plan.CellsNamed([]string{a.cellName()})
		if len(cells) == 0 {
			cell, err := a.cell(s.Plan.Cells[0])
			if err != nil {
				return nil, exit.UsageError(err)
			}
			cells, added = []plan.Cell{cell}, append(added, cell)
		}
		runs = append(runs, campaign.PendingRun{Cell: cells[0], Repetition: 1})
	}
	return runs, invalid(s.Extend(s.results, added...))
}

func (s *sweep) runBatch(ctx context.Context, deadline time.Time, runs []campaign.PendingRun) error {
	if len(runs) == 0 {
		return nil
	}
	began := s.runner.Now()
	results, codes, err := s.runner.RunBatch(ctx,
		campaignrun.Batch{Campaign: s.Campaign, Done: s.reference, Runs: runs, Deadline: deadline, MinRuns: minCases})
	if err != nil {
		return err
	}
	s.codes = append(s.codes, codes...)
	s.Chaos.WallSeconds += s.runner.Now().Sub(began).Seconds()
	for _, r := range runs {
		s.tried[r.Cell.Name] = true
	}
	var done []campaign.CompletedRun
	for _, r := range results {
		switch missing := errors.Is(r.Err, exit.ErrRunMissing); {
		case r.Err == nil && campaign.IsFinalOutcome(r.Outcome.Run.Verdict.Outcome):
			done = append(done, campaign.CompletedRun{Cell: r.Cell, Repetition: r.Repetition, Dir: r.Outcome.Dir, Report: r.Outcome.Run})
		case ctx.Err() == nil && (!missing || deadline.IsZero()):
			s.codes = append(s.codes, exit.CodeInvalid)
		}
	}
	if err := s.add(done); err != nil {
		return err
	}
	return invalid(s.Extend(s.results))
}

// invalid marks err as a failure of the environment. It returns nil if err is nil.
func invalid(err error) error {
	if err == nil {
		return nil
	}
	return &exit.Error{Code: exit.CodeInvalid, Err: err}
}
