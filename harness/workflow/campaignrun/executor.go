// Package campaignrun runs campaigns. It starts, resumes and merges them, runs their cells on this
// machine or in a Kubernetes Job, and writes the campaign's HTML page.
package campaignrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// Options are the user's choices for one command.
type Options struct {
	// ResultsDir is the directory for runs and campaigns.
	ResultsDir string
	// KeepAfterRun leaves each cluster running after its run. For a campaign in a Kubernetes Job, it keeps
	// the finished Job.
	KeepAfterRun bool
	// Parallel is the number of concurrent runs; 0 means the planned number.
	Parallel int
	// FailOn must match the campaign that is resumed, unless it is empty.
	FailOn judge.FailOn
	// RealImages must match it too, because no stored file may make Reckon run the user's images.
	RealImages bool
	// Requests is set by --requests. A campaign that is resumed must have been started with it.
	Requests bool
	// JUnitPath is the file for Ginkgo's JUnit report. If PrintGinkgoOutput is set, Ginkgo's own output
	// is printed.
	JUnitPath         string
	PrintGinkgoOutput bool
	// LabelFilter, SemVerFilter and Shard select the cells of a new campaign.
	LabelFilter, SemVerFilter, Shard string
	// Job configures a Kubernetes Job in which a new campaign runs. It takes effect only if it
	// names a kubeconfig context.
	Job campaign.JobSpec
	// JobNamespaceFlag is the name of the flag that sets Job.Namespace, for error messages.
	JobNamespaceFlag string
	// Kubeconfig and TrustFile are repeated in the command that resumes a campaign in a Job.
	Kubeconfig, TrustFile string
}

// Hooks holds the callbacks through which an Executor prints results and checks its environment. The
// CLI provides them.
type Hooks struct {
	// BeforeBuild is called before the components of cells are built.
	// showsPredictions is false for a test, whose answers come only from runs.
	BeforeBuild func(cells []plan.Cell, showsPredictions bool)
	// PrintResults prints a campaign's results and returns the command's error. page is the path
	// of the campaign's HTML page, resumeHint says how to run what remains and may be empty, and codes
	// are exit codes that apply to the whole campaign.
	PrintResults func(results []scheduler.Result, page, resumeHint string, codes ...int) error
	// PrintTest replaces PrintResults for the campaign of a test. page may be empty.
	PrintTest func(t *TestResult, page, resumeHint string) error
	// OpenCluster connects to the trusted cluster in which a Job is to run.
	OpenCluster func(context.Context, trust.AccessRequest) (*trust.Access, error)
	// RequireLinux returns an error if this machine cannot run cells.
	RequireLinux func() error
}

// An Executor runs, resumes or merges one campaign.
type Executor struct {
	// Stderr receives warnings and errors.
	Stderr io.Writer

	flags    Options
	hooks    Hooks
	engine   *engine.Engine
	progress *progress.Tracker
	parts    map[string]engine.Artifacts
	campaign *campaign.Campaign
	// done holds the runs that were completed before the campaign was resumed or merged.
	done     []campaign.CompletedRun
	followed *followedRuns
	// keepsClusters is set while KeepClusters applies.
	keepsClusters bool
}

// New returns an Executor that runs cells with e and reports their progress to tracker.
func New(e *engine.Engine, tracker *progress.Tracker, stderr io.Writer, o Options, hooks Hooks) *Executor {
	e.OnProgress = tracker.ReportStep
	return &Executor{Stderr: stderr, flags: o, hooks: hooks, engine: e, progress: tracker,
		parts: map[string]engine.Artifacts{}, followed: &followedRuns{byCell: map[string]followedRun{}}}
}

// RunPlanFunc runs every cell of a plan, as Executor.RunPlan does.
type RunPlanFunc func(context.Context, *plan.Plan) ([]scheduler.Result, []int, error)

// RunPlan runs every cell of a plan without saving a campaign. Besides the results, it returns exit
// codes for problems outside the verdicts: an interruption or an incomplete cleanup. If a build fails,
// it returns that error unchanged.
func (x *Executor) RunPlan(ctx context.Context, p *plan.Plan) ([]scheduler.Result, []int, error) {
	every := campaign.Manifest{Plan: p, SelectedCells: plan.CellNames(p.Cells)}
	x.progress.BeginCampaign(every.RunCount(), every.AllRuns(), p.ConcurrentRuns(), campaign.LoadDurations(x.flags.ResultsDir))
	s := x.newSuite(p)
	s.Prepare = x.prepare
	return x.runSuite(ctx, s)
}

// newSuite returns a suite that runs the cells of p and reports their progress.
func (x *Executor) newSuite(p *plan.Plan) *scheduler.Suite {
	if x.flags.KeepAfterRun { // each concurrent run may keep a cluster
		p.Parallel = max(p.Parallel, 1)
	}
	return &scheduler.Suite{
		Plan: p,
		RunCell: func(ctx context.Context, c plan.Cell, repetition int) (*engine.RunResult, error) {
			under := x.progress.StartRun(c)
			var out *engine.RunResult
			c, err := x.followed.withCheckpoints(c)
			if err == nil {
				out, err = x.engine.Run(ctx, c, x.parts[c.Name], repetition)
			}
			x.followed.add(c, repetition, out)
			x.progress.EndRun(under, repetition, out, err)
			return out, err
		},
	}
}

// createCampaign writes the manifest of a new campaign, and locks it.
func (x *Executor) createCampaign(m campaign.Manifest, cells []plan.Cell) (*campaign.Campaign, error) {
	m.StartTime, m.ReckonVersion, m.Drill = x.engine.Clock.Now(), x.engine.ReckonVersion, absDrillPath(m.Drill)
	c, err := campaign.CreateAndLock(x.flags.ResultsDir, m, cells)
	if err != nil {
		return nil, &exit.Error{Code: exit.CodeInvalid, Err: err}
	}
	if c.Test != nil { // If the command is killed, the answers of an earlier test must not remain the latest.
		x.storeScorecard(&TestResult{manifest: &c.Manifest})
	}
	return c, nil
}

// begin starts a new campaign.
func (x *Executor) begin(m campaign.Manifest, cells []plan.Cell) error {
	c, err := x.createCampaign(m, cells)
	if err != nil {
		return err
	}
	x.setCampaign(c, c.AllRuns(), m.Plan.Parallel)
	return nil
}

// beginAndPrepare returns a Suite.Prepare function that saves a new campaign with the selected cells
// and then builds their components.
func (x *Executor) beginAndPrepare(m campaign.Manifest) func(context.Context, []plan.Cell) error {
	return func(ctx context.Context, cells []plan.Cell) error {
		if err := x.begin(m, cells); err != nil {
			return err
		}
		return x.prepare(ctx, cells)
	}
}

// setCampaign makes c the current campaign and starts tracking the runs in left.
func (x *Executor) setCampaign(c *campaign.Campaign, left []campaign.PendingRun, parallel int) {
	x.campaign, x.engine.CampaignID = c, c.ID
	cells, _ := campaign.GroupRunsByCell(left)
	remaining := &plan.Plan{Parallel: parallel, Cells: cells}
	parallel = remaining.ConcurrentRuns()
	if c.Job != nil {
		parallel = c.Job.Shards * x.runsPerPod()
	}
	x.progress.BeginCampaign(c.RunCount(), left, parallel, campaign.LoadDurations(x.flags.ResultsDir))
	if c.Job == nil && (c.Test != nil || remaining.Batches()[0].IsPaced) {
		x.progress.FollowPace(remaining.Pace())
	}
	if c.Gate != nil && c.Gate.Cases != nil {
		x.progress.OmitSteps()
	}
	if c.Test != nil {
		x.progress.ShowAnswers(func(cell string, v judge.Verdict) string { return labelForRun(c.Test.Scorecard, cell, v) })
	}
	summary := x.progress.Summary()
	if len(left) == c.RunCount() && len(c.DeferredCells()) > 0 {
		summary += "; a problem adds a run of the old state"
	}
	x.progress.Printf("%s %s: %s", c.Noun(), c.ID, summary)
}

// absDrillPath returns the absolute path of a drill file. Other drill names are returned unchanged.
func absDrillPath(drill string) string {
	if info, err := os.Stat(drill); err == nil && info.Mode().IsRegular() && drills.IsFile(drill) {
		if path, err := filepath.Abs(drill); err == nil {
			return path
		}
	}
	return drill
}

// prepare builds the components of all cells before any run starts, so that an unavailable version
// is reported before a cluster is created.
func (x *Executor) prepare(ctx context.Context, cells []plan.Cell) error {
	x.engine.RegisterUpcomingCells(cells)
	x.hooks.BeforeBuild(cells, x.campaign == nil || x.campaign.Test == nil)
	if err := prepareNodeImages(ctx, x.engine, cells); err != nil {
		return err
	}
	return x.buildComponents(ctx, cells)
}

// buildComponents builds what the cells need, once for all that need the same.
func (x *Executor) buildComponents(ctx context.Context, cells []plan.Cell) error {
	needs := func(c plan.Cell) string {
		return fmt.Sprint(c.Provider, c.Versions, c.UpgradeVersions, c.PluginPaths, engine.BuildRequests(c))
	}
	for _, same := range lists.GroupBy(cells, needs) {
		parts, err := x.engine.BuildComponents(ctx, same[0])
		if err != nil {
			return err
		}
		for _, c := range same {
			x.parts[c.Name] = parts
		}
	}
	return nil
}

// close removes the clusters that runs shared. It returns exit.CodeCleanupFailed if that fails.
func (x *Executor) close(ctx context.Context) []int {
	err := x.engine.Close(context.WithoutCancel(ctx))
	x.progress.SetStatusLine("")
	if err == nil {
		return nil
	}
	fmt.Fprintf(x.Stderr, "reckon: %v\n", err)
	return []int{exit.CodeCleanupFailed}
}

// A suiteRun executes a suite, with or without Ginkgo.
type suiteRun func(context.Context) ([]scheduler.Result, error)

func withGinkgo(s *scheduler.Suite, o scheduler.Options) suiteRun {
	return func(ctx context.Context) ([]scheduler.Result, error) { return s.RunWithGinkgo(ctx, o) }
}

// runAndReport runs a suite and reports the whole campaign, including earlier runs.
func (x *Executor) runAndReport(ctx context.Context, run suiteRun) error {
	results, err := ignoringSIGPIPE(func() ([]scheduler.Result, error) { return run(ctx) })
	codes := x.close(ctx)
	if x.campaign != nil {
		defer x.campaign.Unlock()
	}
	switch {
	case errors.Is(err, scheduler.ErrNoCellSelected):
		return err
	case err != nil:
		if ctx.Err() != nil {
			x.printResumeHint(nil)
		}
		return exit.WrapBuildError(ctx, err)
	}
	if ctx.Err() != nil && !x.flags.KeepAfterRun { // An interrupt counts even if all runs had already finished.
		progress.PrintError(x.Stderr, "interrupted")
		codes = append(codes, exit.CodeAborted)
	}
	return x.report(results, codes...)
}

// report writes the campaign's page and prints the results, together with those of earlier runs.
func (x *Executor) report(results []scheduler.Result, codes ...int) error {
	all := x.withEarlierRuns(results)
	if x.campaign.Test != nil {
		return x.reportTest(all, x.resumeHint(results), codes)
	}
	return x.hooks.PrintResults(all, x.writePage(report.CampaignPage{}, all), x.resumeHint(results), codes...)
}

// withEarlierRuns returns results together with the runs that were completed before the campaign was
// resumed or merged, sorted in plan order.
func (x *Executor) withEarlierRuns(results []scheduler.Result) []scheduler.Result {
	all := slices.Clone(results)
	for _, r := range x.done {
		all = append(all, scheduler.Result{Cell: r.Cell, Repetition: r.Repetition, Outcome: &engine.RunResult{Dir: r.Dir, Run: r.Report}})
	}
	position := map[string]int{}
	for i, name := range x.campaign.SelectedCells {
		position[name] = i
	}
	slices.SortStableFunc(all, func(a, b scheduler.Result) int {
		return cmp.Or(position[a.Cell.Name]-position[b.Cell.Name], a.Repetition-b.Repetition)
	})
	return all
}

// printResumeHint prints the command that resumes the campaign, if any runs remain.
func (x *Executor) printResumeHint(results []scheduler.Result) {
	if hint := x.resumeHint(results); hint != "" {
		progress.PrintError(x.Stderr, hint)
	}
}

// resumeHint returns a message with the command that resumes the campaign, or "" if no runs remain.
func (x *Executor) resumeHint(results []scheduler.Result) string {
	if x.campaign == nil {
		return ""
	}
	left := x.campaign.RunCount() - len(x.done)
	for _, r := range results {
		if r.Outcome != nil && campaign.IsFinalOutcome(r.Outcome.Run.Verdict.Outcome) {
			left--
		}
	}
	if left == 0 {
		return ""
	}
	in := ""
	if x.flags.ResultsDir != resolve.DefaultResultsDir {
		in = fmt.Sprintf(" --results %s", x.flags.ResultsDir)
	}
	if x.flags.RealImages {
		in += " " + plan.RealImagesFlag
	}
	if f := x.flags; x.campaign.Job != nil && f.Kubeconfig != "" {
		in += " --kubeconfig " + f.Kubeconfig
	}
	if f := x.flags; x.campaign.Job != nil && f.TrustFile != trust.DefaultFile {
		in += " --trust " + f.TrustFile
	}
	return fmt.Sprintf("%d of %d runs are left; continue with `reckon %s --resume %s%s`", left,
		x.campaign.RunCount(), x.campaign.Subcommand(), x.campaign.ID, in)
}

// suiteOptions returns the Ginkgo options without the cell filters.
func (x *Executor) suiteOptions() scheduler.Options {
	o := scheduler.Options{JUnitPath: x.flags.JUnitPath}
	if x.flags.PrintGinkgoOutput {
		o.Output = x.Stderr
	}
	return o
}

// Run starts a new campaign with the cells that the filters and the shard select, and prints its
// results.
func (x *Executor) Run(ctx context.Context, m campaign.Manifest) error {
	s, f, options := x.newSuite(m.Plan), x.flags, x.suiteOptions()
	options.LabelFilter, options.SemVerFilter = f.LabelFilter, f.SemVerFilter
	if f.Job.KubeContext != "" {
		cells, err := s.FilteredCells(ctx, options)
		if err != nil {
			return err
		}
		return x.startInJob(ctx, m, cells)
	}
	if f.Shard != "" {
		shard, err := plan.ParseShard(f.Shard)
		if err != nil {
			return exit.UsageError(fmt.Errorf("--shard: %w", err))
		}
		m.ShardInfo = &campaign.ShardInfo{}
		s.SelectCells = selectShard(shard, m.ShardInfo)
	}
	s.Prepare = x.beginAndPrepare(m)
	return x.runAndReport(ctx, withGinkgo(s, options))
}

// ignoringSIGPIPE calls run with SIGPIPE caught. Otherwise a reader that closes the progress pipe
// would kill the process before it cleans up.
func ignoringSIGPIPE(run func() ([]scheduler.Result, error)) ([]scheduler.Result, error) {
	broken := make(chan os.Signal, 1)
	signal.Notify(broken, syscall.SIGPIPE)
	defer signal.Stop(broken)
	return run()
}

// JudgedRuns returns the runs that have a verdict, and their directories. It includes runs whose
// report could not be written.
func JudgedRuns(results []scheduler.Result) (runs []report.RunData, dirs []engine.RunDir) {
	for _, r := range results {
		if r.Outcome != nil && r.Outcome.Run.Verdict.Outcome != "" {
			runs, dirs = append(runs, r.Outcome.Run), append(dirs, r.Outcome.Dir)
		}
	}
	return runs, dirs
}

// PrintRunErrors prints the error and the cleanup failure of each run. Runs that were interrupted
// before they started are only counted.
func PrintRunErrors(stderr io.Writer, results []scheduler.Result) {
	notStarted := 0
	for _, r := range results {
		_, aborted := errors.AsType[*engine.AbortError](r.Err)
		if aborted && r.Outcome == nil {
			notStarted++
			continue
		}
		if r.Err != nil && !errors.Is(r.Err, exit.ErrRunMissing) {
			progress.PrintError(stderr, fmt.Sprintf("%s, run %d: %v", r.Cell.Name, r.Repetition, r.Err))
		}
		if r.Outcome != nil && r.Outcome.CleanupErr != nil {
			progress.PrintError(stderr, fmt.Sprintf("%s, run %d: %v", r.Cell.Name, r.Repetition, r.Outcome.CleanupErr))
		}
	}
	if notStarted > 0 {
		fmt.Fprintf(stderr, "reckon: %d of %d runs were not started\n", notStarted, len(results))
	}
}

// selectShard returns a function that splits cells into shards and returns those of the given shard.
// That function also stores the shard's number and the names of all cells in part.
func selectShard(shard plan.Shard, part *campaign.ShardInfo) func([]plan.Cell) ([]plan.Cell, error) {
	return func(cells []plan.Cell) ([]plan.Cell, error) {
		dealt, err := plan.SplitIntoShards(cells, shard.Total)
		if err != nil {
			return nil, fmt.Errorf("--shard %s: %w", shard, err)
		}
		part.Shard, part.AllCellNames = shard, plan.CellNames(cells)
		return dealt[shard.Number-1], nil
	}
}

// runSuite runs every cell of s and prints each run's errors. Besides the results, it returns exit
// codes for an interruption or an incomplete cleanup.
func (x *Executor) runSuite(ctx context.Context, s *scheduler.Suite) ([]scheduler.Result, []int, error) {
	out, err := ignoringSIGPIPE(func() ([]scheduler.Result, error) { return s.RunWithoutGinkgo(ctx) })
	var codes []int
	if !x.keepsClusters {
		codes = x.close(ctx)
	}
	if err != nil {
		return nil, codes, err
	}
	PrintRunErrors(x.Stderr, out)
	for _, r := range out {
		for _, code := range exit.CodesForResult(r) {
			if code == exit.CodeAborted || code == exit.CodeCleanupFailed {
				codes = append(codes, code)
			}
		}
	}
	if ctx.Err() != nil {
		codes = append(codes, exit.CodeAborted)
	}
	return out, codes, nil
}

// FormatReportPath returns the line that gives the path of a run's report, or states that none could be
// written, for example because the disk is full.
func FormatReportPath(dir engine.RunDir) string {
	if _, err := os.Stat(dir.FilePath(engine.HTMLFile)); err != nil {
		return fmt.Sprintf("report: could not be written to %s", dir)
	}
	return "report: " + dir.FilePath(engine.HTMLFile)
}
