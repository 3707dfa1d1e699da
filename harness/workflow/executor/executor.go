// Package executor runs campaigns. It starts, resumes and merges them, runs their cells on this
// machine or in a Kubernetes Job, and writes the campaign's HTML page.
package executor

import (
	"bytes"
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
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/harness/workflow/lookup"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/suite"
)

// Options are the user's choices for one command.
type Options struct {
	// Results is the directory for runs and campaigns.
	Results string
	// Keep leaves each cluster up after its run, or leaves the Job.
	Keep bool
	// Parallel is the number of concurrent runs; 0 means the planned number.
	Parallel int
	// JUnit is the file for Ginkgo's JUnit report. If Ginkgo is set, Ginkgo's own output is
	// printed.
	JUnit  string
	Ginkgo bool
	// LabelFilter, SemVerFilter and Shard select the cells of a new campaign.
	LabelFilter, SemVerFilter, Shard string
	// Pods runs a new campaign in a Job, if its Context is set.
	Pods campaign.Pods
	// Kubeconfig and TrustFile are repeated in the command that resumes a campaign in a Job.
	Kubeconfig, TrustFile string
}

// Hooks are the functions that the calling command provides.
type Hooks struct {
	// BeforeBuild is called before the components of cells are built.
	BeforeBuild func(cells []plan.Cell)
	// PrintResults prints a campaign's results and returns the command's error. page is the path
	// of the campaign's HTML page, and codes are exit codes that apply to the whole campaign.
	PrintResults func(results []suite.Result, page string, codes ...int) error
	// OpenCluster connects to the trusted cluster in which a Job is to run.
	OpenCluster func(context.Context, trust.Wish) (*trust.Access, error)
	// RequireLinux returns an error if this machine cannot run cells.
	RequireLinux func() error
}

// An Executor runs, resumes or merges one campaign.
type Executor struct {
	// Err receives warnings and errors.
	Err io.Writer

	flags    Options
	hooks    Hooks
	engine   *engine.Engine
	progress *progress.Tracker
	parts    map[string]engine.Parts
	campaign *campaign.Campaign
	// done are the runs that earlier commands completed.
	done []campaign.Run
}

// New returns an Executor that runs cells with e and reports their progress to tracker.
func New(e *engine.Engine, tracker *progress.Tracker, stderr io.Writer, o Options, hooks Hooks) *Executor {
	e.Progress = tracker.Step
	return &Executor{Err: stderr, flags: o, hooks: hooks, engine: e, progress: tracker, parts: map[string]engine.Parts{}}
}

// RunPlanFunc runs every cell of a plan, as Executor.RunPlan does.
type RunPlanFunc func(context.Context, *plan.Plan) ([]suite.Result, []int, error)

// RunPlan runs every cell of a plan without saving a campaign. It returns the results and the exit
// codes that no verdict implies: an interruption or an incomplete cleanup. A build error is
// returned unchanged.
func (w *Executor) RunPlan(ctx context.Context, p *plan.Plan) ([]suite.Result, []int, error) {
	every := campaign.Manifest{Plan: p}
	for _, c := range p.Cells {
		every.Chosen = append(every.Chosen, c.Name)
	}
	w.progress.Begin(every.Runs(), every.All(), p.Parallel, campaign.Earlier(w.flags.Results))
	s := w.suite(p)
	s.Prepare = w.prepare
	return w.all(ctx, s)
}

// newSuite returns a suite that runs the cells of p and reports their progress.
func (w *Executor) suite(p *plan.Plan) *suite.Suite {
	return &suite.Suite{
		Plan: p,
		Run: func(ctx context.Context, c plan.Cell, repetition int) (*engine.Outcome, error) {
			under := w.progress.Start(c)
			out, err := w.engine.Run(ctx, c, w.parts[c.Name], repetition)
			w.progress.End(under, repetition, out, err)
			return out, err
		},
	}
}

// begin writes the manifest of a new campaign.
func (w *Executor) begin(m campaign.Manifest, cells []plan.Cell) error {
	m.Began, m.Reckon, m.Drill = w.engine.Clock.Now(), w.engine.Reckon, drillPath(m.Drill)
	c, err := campaign.Begin(w.flags.Results, m, cells)
	if err != nil {
		return &exit.Error{Code: exit.Invalid, Err: err}
	}
	w.hold(c, c.All(), m.Plan.Parallel)
	return nil
}

// setCampaign makes c the current campaign and starts tracking the runs in left.
func (w *Executor) hold(c *campaign.Campaign, left []campaign.Left, parallel int) {
	w.campaign, w.engine.Campaign = c, c.ID
	if c.Pods != nil {
		parallel = c.Pods.Shards * w.inEachPod()
	}
	w.progress.Begin(c.Runs(), left, parallel, campaign.Earlier(w.flags.Results))
	w.progress.Printf("campaign %s: %s", c.ID, w.progress.Summary())
}

// absDrillPath returns the absolute path of a drill file. Other drill names are returned unchanged.
func drillPath(drill string) string {
	if info, err := os.Stat(drill); err == nil && info.Mode().IsRegular() && drills.IsFile(drill) {
		if path, err := filepath.Abs(drill); err == nil {
			return path
		}
	}
	return drill
}

// prepare builds the components of the cells before the first one runs.
func (w *Executor) prepare(ctx context.Context, cells []plan.Cell) error {
	w.engine.Expect(cells)
	w.hooks.BeforeBuild(cells)
	return buildAll(ctx, w.engine, cells, w.parts)
}

// close removes the clusters that runs shared. It returns exit.Cleanup if that fails.
func (w *Executor) close(ctx context.Context) []int {
	err := w.engine.Close(context.WithoutCancel(ctx))
	w.progress.Pin("")
	if err == nil {
		return nil
	}
	fmt.Fprintf(w.Err, "reckon: %v\n", err)
	return []int{exit.Cleanup}
}

// runAndReport runs the suite and reports the whole campaign, including earlier runs.
func (w *Executor) carryOut(ctx context.Context, s *suite.Suite, o suite.Options) error {
	results, err := surviving(func() ([]suite.Result, error) { return s.Execute(ctx, o) })
	codes := w.close(ctx)
	if w.campaign != nil {
		defer w.campaign.Release()
	}
	switch {
	case errors.Is(err, suite.ErrNothing):
		return err
	case err != nil:
		if ctx.Err() != nil {
			w.hint(nil)
		}
		return exit.BuildError(ctx, err)
	}
	if ctx.Err() != nil && !w.flags.Keep { // even if all runs had already finished
		progress.PrintError(w.Err, "interrupted")
		codes = append(codes, exit.Aborted)
	}
	err = w.report(w.whole(results), codes...)
	w.hint(results)
	return err
}

// report writes the campaign's page and prints the results.
func (w *Executor) report(all []suite.Result, codes ...int) error {
	page, err := w.page(all)
	if err != nil {
		progress.PrintError(w.Err, fmt.Sprintf("the campaign's page: %v", err))
	}
	return w.hooks.PrintResults(all, page, codes...)
}

// writePage writes the HTML page that lists all runs, and returns its path.
func (w *Executor) page(all []suite.Result) (string, error) {
	dir := w.campaign.Dir(w.flags.Results)
	runs, dirs := JudgedRuns(all)
	of := report.Campaign{ID: w.campaign.ID, Drill: w.campaign.Plan.Drill, Missing: w.campaign.Runs() - len(runs)}
	for i, r := range runs {
		link, err := filepath.Rel(dir, dirs[i].File(engine.HTMLFile))
		if err != nil {
			return "", err
		}
		of.Runs = append(of.Runs, report.Linked{Run: r, Link: filepath.ToSlash(link)})
	}
	var text bytes.Buffer
	if err := report.CampaignHTML(&text, of); err != nil {
		return "", err
	}
	path := filepath.Join(dir, campaign.PageFile)
	return path, atomicfile.WriteFile(path, text.Bytes())
}

// withEarlierRuns adds the runs of earlier commands to results and sorts them in plan order.
func (w *Executor) whole(results []suite.Result) []suite.Result {
	all := slices.Clone(results)
	for _, r := range w.done {
		all = append(all, suite.Result{Cell: r.Cell, Repetition: r.Repetition, Outcome: &engine.Outcome{Dir: r.Dir, Run: r.Report}})
	}
	place := map[string]int{}
	for i, name := range w.campaign.Chosen {
		place[name] = i
	}
	slices.SortStableFunc(all, func(a, b suite.Result) int {
		if a.Cell.Name != b.Cell.Name {
			return place[a.Cell.Name] - place[b.Cell.Name]
		}
		return a.Repetition - b.Repetition
	})
	return all
}

// printResumeHint prints the command that resumes the campaign, if any runs remain.
func (w *Executor) hint(results []suite.Result) {
	if w.campaign == nil {
		return
	}
	left := w.campaign.Runs() - len(w.done)
	for _, r := range results {
		if r.Outcome != nil && campaign.Counts(r.Outcome.Run.Verdict.Outcome) {
			left--
		}
	}
	if left == 0 {
		return
	}
	in := ""
	if w.flags.Results != lookup.DefaultResults {
		in = fmt.Sprintf(" --results %s", w.flags.Results)
	}
	if f := w.flags; w.campaign.Pods != nil && f.Kubeconfig != "" {
		in += " --kubeconfig " + f.Kubeconfig
	}
	if f := w.flags; w.campaign.Pods != nil && f.TrustFile != trust.DefaultFile {
		in += " --trust " + f.TrustFile
	}
	verb := "run"
	if w.campaign.Gate != nil {
		verb = "gate"
	}
	fmt.Fprintf(w.Err, "reckon: %d of %d runs are left: `reckon %s --resume %s%s` goes on\n", left, w.campaign.Runs(), verb, w.campaign.ID, in)
}

// suiteOptions returns the Ginkgo options without the cell filters.
func (w *Executor) options() suite.Options {
	o := suite.Options{JUnit: w.flags.JUnit}
	if w.flags.Ginkgo {
		o.Output = w.Err
	}
	return o
}

// Run starts a new campaign with the cells that the filters and the shard select, and prints its
// results.
func (w *Executor) Run(ctx context.Context, m campaign.Manifest) error {
	s, f, options := w.suite(m.Plan), w.flags, w.options()
	options.LabelFilter, options.SemVerFilter = f.LabelFilter, f.SemVerFilter
	if f.Pods.Context != "" {
		cells, err := s.Filtered(ctx, options)
		if err != nil {
			return err
		}
		return w.beginInPods(ctx, m, cells)
	}
	if f.Shard != "" {
		shard, err := plan.ParseShard(f.Shard)
		if err != nil {
			return exit.UsageError(fmt.Errorf("--shard: %w", err))
		}
		m.Part = &campaign.Part{}
		s.Choose = choose(shard, m.Part)
	}
	s.Prepare = func(ctx context.Context, cells []plan.Cell) error {
		if err := w.begin(m, cells); err != nil {
			return err
		}
		return w.prepare(ctx, cells)
	}
	return w.carryOut(ctx, s, options)
}

// ignoringSIGPIPE calls run with SIGPIPE caught. Otherwise a reader that closes the progress pipe
// would kill the process before it cleans up.
func surviving(run func() ([]suite.Result, error)) ([]suite.Result, error) {
	broken := make(chan os.Signal, 1)
	signal.Notify(broken, syscall.SIGPIPE)
	defer signal.Stop(broken)
	return run()
}

// JudgedRuns returns the runs that have a verdict, and their directories. It includes runs whose
// report could not be written.
func JudgedRuns(results []suite.Result) (runs []report.Run, dirs []engine.RunDir) {
	for _, r := range results {
		if r.Outcome != nil && r.Outcome.Run.Verdict.Outcome != "" {
			runs, dirs = append(runs, r.Outcome.Run), append(dirs, r.Outcome.Dir)
		}
	}
	return runs, dirs
}

// PrintRunErrors prints the error and the cleanup failure of each run. Runs that were interrupted
// before they started are only counted.
func PrintRunErrors(stderr io.Writer, results []suite.Result) {
	unbegun := 0
	for _, r := range results {
		_, aborted := errors.AsType[*engine.AbortError](r.Err)
		if aborted && r.Outcome == nil {
			unbegun++
			continue
		}
		if r.Err != nil && !errors.Is(r.Err, exit.ErrRunMissing) {
			progress.PrintError(stderr, fmt.Sprintf("%s, run %d: %v", r.Cell.Name, r.Repetition, r.Err))
		}
		if r.Outcome != nil && r.Outcome.Cleanup != nil {
			progress.PrintError(stderr, fmt.Sprintf("%s, run %d: %v", r.Cell.Name, r.Repetition, r.Outcome.Cleanup))
		}
	}
	if unbegun > 0 {
		fmt.Fprintf(stderr, "reckon: %d of %d runs were not begun\n", unbegun, len(results))
	}
}

// selectShard returns a function that picks a shard's cells from the filtered cells. The function
// records the shard and the cells of all shards in part.
func choose(shard plan.Shard, part *campaign.Part) func([]plan.Cell) ([]plan.Cell, error) {
	return func(cells []plan.Cell) ([]plan.Cell, error) {
		dealt, err := plan.Deal(cells, shard.Of)
		if err != nil {
			return nil, fmt.Errorf("--shard %s: %w", shard, err)
		}
		part.Shard = shard
		for _, c := range cells {
			part.Cells = append(part.Cells, c.Name)
		}
		return dealt[shard.Number-1], nil
	}
}

// runSuite runs every cell of s and prints the errors of the runs. It returns the results and the
// exit codes that no verdict implies.
func (w *Executor) all(ctx context.Context, s *suite.Suite) ([]suite.Result, []int, error) {
	out, err := surviving(func() ([]suite.Result, error) { return s.All(ctx) })
	codes := w.close(ctx)
	if err != nil {
		return nil, codes, err
	}
	PrintRunErrors(w.Err, out)
	for _, r := range out {
		for _, code := range exit.ForResult(r) {
			if code == exit.Aborted || code == exit.Cleanup {
				codes = append(codes, code)
			}
		}
	}
	if ctx.Err() != nil {
		codes = append(codes, exit.Aborted)
	}
	return out, codes, nil
}

// ReportLine returns the line that gives the path of a run's report, or states that none could be
// written, for example because the disk is full.
func ReportLine(dir engine.RunDir) string {
	if _, err := os.Stat(dir.File(engine.HTMLFile)); err != nil {
		return fmt.Sprintf("report: none could be written in %s", dir)
	}
	return "report: " + dir.File(engine.HTMLFile)
}
