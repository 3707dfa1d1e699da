package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"runtime/debug"
	"slices"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/testplan"
)

// testFlags are the flags of `reckon test`. It finds workloads as check does, and runs them as run does.
type testFlags struct {
	inputFlags
	run                           campaignFlags
	workloads, questions, outputs []string
	failOn                        string
	all, printDrill               bool
}

func newTest(a *app) *cobra.Command {
	f := &testFlags{run: campaignFlags{pods: jobFlags{isTest: true}}}
	cmd := &cobra.Command{
		Use:   "test [PATH...]",
		Short: "Test the workloads in your manifests on real controllers",
		Long: `Put the workloads that "reckon check" finds through updates, rollbacks and
drains on real controllers, in temporary local clusters with simulated pods.
Reckon chooses the workloads with the most at stake, and says how it chose.
It asks each the questions that apply to it:

` + questionsHelp() + `
To accept a problem, list it under accept in .reckon.yaml, with a reason.

` + detailsHeading + `
PATH defaults to the current directory. A problem that rests on an assumption is
a warning, which fails the test only with --fail-on warning. The annotation
reckon.dev/accept and --known-findings also accept problems.

With --real-images, updates, rollbacks, aborts and drains of all workloads also
run on kind with your own images, which get real requests. That runs the
repository's code, so do not use it on pull requests that you do not trust.

The latest scorecard is always saved as RESULTS/scorecard.html, .json, .md and
.xml (JUnit). After Ctrl-C it has the answers so far, and --resume gets the rest.
To build the image for --on, run:
  reckon test --print-drill | reckon build --for - --image FILE

` + exitCodes{
			exit.CodePass:    "nothing is unsafe, apart from accepted and existing problems",
			exit.CodeFail:    "an answer fails the test (see --fail-on), or a workload could not be read",
			exit.CodeUsage:   "invalid input, a component is unavailable, or nothing could be tested",
			exit.CodeRefused: "refused: untrusted cluster, or the test cannot resume",
		}.help(exit.CodeInconclusive, exit.CodeInvalid, exit.CodeAborted, exit.CodeCleanupFailed),
		Example: examples("reckon test .", "reckon test . --workload 'shop-prod/*' --question rollback,zone",
			"reckon test . --against origin/main -o markdown=scorecard.md", "reckon test --resume",
			"reckon test . --from v1.8.3 --to v1.9.2",
			"reckon test . --real-images --map-image shop/api=api:ci --with test/stand-ins.yaml",
			"reckon test . --print-drill > drill.yaml"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.checkRunFlags(cmd); err != nil {
				return exit.UsageError(err)
			}
			if cmd.Flags().Changed(resumeFlag) {
				return a.resumeTest(cmd, args, f)
			}
			if len(args) == 0 {
				args = []string{"."}
			}
			return a.test(cmd, args, f)
		},
	}
	f.addPlanFlags(cmd)
	f.run.resume.add(cmd, "finish an interrupted test, given by its ID (default: the latest)",
		"kubeconfig", "trust", realImagesFlag)
	a.addSourceFlagWithoutAlias(cmd)
	addOutputsFlag(cmd, &f.outputs, campaignrun.ScorecardFormats)
	addResultsFlag(cmd, &f.run.results)
	cmd.Flags().IntVar(&f.run.Parallel, "parallel", 0, "number of parallel runs (default: as many as fit on this machine)")
	f.run.cluster.addFiles(cmd)
	setFlagGroup(cmd, inJobFlags, f.run.pods.namespaceFlag, "kubeconfig", "trust")
	return cmd
}

// addPlanFlags registers the flags that determine what a test runs, and where.
func (f *testFlags) addPlanFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&f.workloads, "workload", nil, "test only this workload, as NAME or NAMESPACE/NAME; * matches any text (repeatable)")
	flags.BoolVar(&f.all, "all", false, "test every workload")
	flags.StringSliceVar(&f.questions, "question", nil, "ask only these questions, separated by commas (default: all but zone and load)")
	complete(cmd, "question", questionIDs())
	flags.StringVar(&f.failOn, "fail-on", string(scorecard.Unsafe),
		"mildest answer that fails the test: unsafe or warning")
	complete(cmd, "fail-on", failingAnswers)
	f.addRenderFlags(cmd)
	kubernetes := toolchain.ComponentByName(scenario.Kubernetes)
	flags.StringVar(&f.run.KubernetesVersion, "kubernetes", "", "Kubernetes version (default: "+kubernetes.Default+")")
	complete(cmd, "kubernetes", kubernetes.Known)
	addPluginFlag(cmd, &f.run.Plugins)
	addRealTimeFlag(cmd, &f.run.RealTime)
	addRealImageFlags(cmd, &f.run.RealImageOverrides)
	f.addComparisonFlags(cmd, "test an upgrade of Argo Rollouts, and fail only on new problems: the old version",
		"test only what changed since this Git revision, and fail only on new problems")
	cmd.MarkFlagsMutuallyExclusive("from", "against")
	flags.BoolVar(&f.printDrill, "print-drill", false, "print the test as a drill file for reckon run, and run nothing")
	flags.StringVar(&f.run.shard, "shard", "", "run one part of the test, such as 2/8; \"reckon merge\" combines the parts")
	f.run.pods.add(cmd)
}

var failingAnswers = []string{scorecard.Unsafe.Words(), scorecard.Caution.Words()}

// questionsHelp lists the questions with their IDs.
func questionsHelp() (text string) {
	for _, q := range testplan.SelectableColumns() {
		text += fmt.Sprintf("  %-14s %s\n", q.Question, q.Text)
	}
	return text
}

func questionIDs() []string {
	return lists.Map(testplan.SelectableColumns(), func(c scorecard.Column) string { return string(c.Question) })
}

// checkRunFlags validates the flags that the test does not share with check.
func (f *testFlags) checkRunFlags(cmd *cobra.Command) error {
	given := cmd.Flags().Changed
	for _, q := range f.questions {
		if err := checkOneOf("question", q, questionIDs()); err != nil {
			return fmt.Errorf("--question: %w", err)
		}
	}
	if f.failOn == string(scorecard.Caution) { // its earlier name
		f.failOn = scorecard.Caution.Words()
	}
	if err := checkOneOf("--fail-on value", f.failOn, failingAnswers); err != nil {
		return err
	}
	unused := []string{"output", "shard", "on"}
	switch i := slices.IndexFunc(unused, given); {
	case given("question") && len(f.questions) == 0:
		return errors.New("--question: the question is missing")
	case slices.Contains(f.workloads, ""):
		return errors.New("--workload: the name is missing")
	case given("shard") && f.run.shard == "":
		return errors.New("--shard: the shard is missing, expected NUMBER/TOTAL")
	case f.printDrill && i >= 0:
		return fmt.Errorf("--print-drill cannot be combined with --%s: it runs nothing", unused[i])
	}
	if err := errors.Join(f.run.check(), checkParallel(cmd, f.run.Parallel)); err != nil || given(resumeFlag) {
		return err
	}
	return f.run.pods.check(func(flag string) bool { return flag != "from" && given(flag) }) // in run, --from means --source
}

func (a *app) test(cmd *cobra.Command, paths []string, f *testFlags) error {
	outputs, err := parseOutputs(f.outputs, campaignrun.ScorecardFormats, slices.Concat(paths, f.Render.ValuesFiles, []string{f.BaselineFile}))
	if err != nil {
		return exit.UsageError(err)
	}
	g, err := a.generateTest(cmd, paths, f)
	if err != nil {
		return err
	}
	if f.printDrill {
		return a.printDrill(g)
	}
	g.Scorecard.Command, f.run.scorecardOutputs = testCommandFor(cmd, paths, true), outputs
	x, err := a.newExecutor(&f.run)
	if err != nil {
		return exit.UsageError(err)
	}
	return x.RunTest(cmd.Context(), campaign.Manifest{Drill: g.Plan.Drill, Overrides: f.run.Overrides, Plan: g.Plan,
		Test: &campaign.TestSpec{Selection: f.selection(paths), Drill: string(g.Text), Scorecard: g.Scorecard}})
}

// generateTest checks the files at paths, and plans the runs that answer the questions about them.
func (a *app) generateTest(cmd *cobra.Command, paths []string, f *testFlags) (*testplan.Generated, error) {
	ctx := cmd.Context()
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	if slices.Contains(paths, manifest.StdinPath) {
		return nil, exit.UsageError(errors.New("cannot test standard input, because the runs refer to files; save it to a file and pass that"))
	}
	f.run.KubernetesVersion = drills.CanonicalVersion(f.run.KubernetesVersion)
	f.run.Resolver = a.newResolver(ctx, f.run.shard != "")
	if err := f.resolve(cmd, paths, f.run.Resolver); err != nil {
		return nil, exit.UsageError(err)
	}
	q := testplan.Request{Request: f.Request, Workloads: f.workloads, All: f.all, Overrides: f.run.Overrides,
		FailsOnCaution: f.failOn == scorecard.Caution.Words(),
		Questions:      lists.Map(f.questions, func(id string) scorecard.Question { return scorecard.Question(id) })}
	status := a.newStatus()
	if !f.printDrill && f.run.pods.KubeContext == "" && a.requireLinux() == nil { // the runs are on this machine
		q.WhyNoProxy = func() string { return a.whyNoTraefik(ctx, status) }
	}
	defer status.Watch(f.Render.Progress)()
	return testplan.Generate(ctx, q)
}

// whyNoTraefik downloads Traefik unless it is cached. If that fails, it warns and returns a reason for the scorecard.
func (a *app) whyNoTraefik(ctx context.Context, status *progress.Printer) string {
	b, err := a.builder(status)
	if err != nil {
		return "" // the executor reports it
	}
	if _, err = b.Build(ctx, toolchain.Request{Component: scenario.Traefik}); err == nil || ctx.Err() != nil {
		return ""
	}
	progress.PrintError(a.Err, fmt.Sprintf("warning: %v; the test continues without real requests", err))
	return "Traefik could not be downloaded"
}

// selection returns the arguments that make one nightly test differ from another. It leaves out versions
// and revisions, which are expected to change.
func (f *testFlags) selection(paths []string) []string {
	out := slices.Clone(paths)
	for _, given := range []struct {
		flag   string
		values []string
	}{{"--values", f.Render.ValuesFiles}, {"--exclude", f.Render.Exclude}, {"--workload", f.workloads}, {"--question", f.questions}} {
		for _, value := range given.values {
			out = append(out, given.flag, value)
		}
	}
	if f.all {
		out = append(out, "--all")
	}
	if f.run.RealImages {
		out = append(out, plan.RealImagesFlag)
	}
	if f.Against != "" {
		out = append(out, "--against")
	}
	if f.to != "" {
		out = append(out, "--from", "--to")
	}
	return out
}

// printDrill prints the drill of a test.
func (a *app) printDrill(g *testplan.Generated) error {
	for _, row := range g.Scorecard.Rows {
		if e, ok := lists.Find(row.Questions, func(e scorecard.PlannedQuestion) bool { return e.LacksRealRun }); ok {
			progress.PrintError(a.Err, fmt.Sprintf("warning: the drill does not run the images of %s: %s", row.Name, e.NotTested))
		}
	}
	if len(g.Text) == 0 {
		return exit.UsageError(errors.New("there is no drill, because no question needs a run; omit --print-drill to see why"))
	}
	if _, err := a.Out.Write(g.Text); err != nil || len(g.Scorecard.Unread) == 0 {
		return err
	}
	return &exit.Error{Code: exit.CodeFail, Err: fmt.Errorf("the drill is incomplete, because %s could not be read; reckon check lists what to fix",
		plural.Count(len(g.Scorecard.Unread), "input"))}
}

func (a *app) resumeTest(cmd *cobra.Command, args []string, f *testFlags) error {
	if f.run.resume.value == "" || len(args) > 1 || len(args) == 1 && f.run.resume.value != campaign.LatestAlias {
		return exit.UsageError(errors.New("--resume takes the ID of one test, or nothing for the latest"))
	}
	name, err := f.run.resume.campaignName(cmd, args)
	if err != nil {
		return exit.UsageError(err)
	}
	outputs, err := parseOutputs(f.outputs, campaignrun.ScorecardFormats, nil)
	if err != nil {
		return exit.UsageError(err)
	}
	f.run.scorecardOutputs = outputs
	x, err := a.newExecutor(&f.run)
	if err != nil {
		return exit.UsageError(err)
	}
	return x.ResumeTest(cmd.Context(), name)
}

// printTest prints a scorecard, and returns its exit code as an error unless it is 0. page is the path of
// the stored HTML page. It and resumeHint may be empty.
func (a *app) printTest(t *campaignrun.TestResult, outputs []output, page, resumeHint string) error {
	if err := a.writeScorecard(t, outputs); err != nil {
		return err
	}
	if page != "" && !a.quiet {
		fmt.Fprintln(a.Err, "Scorecard with timelines: "+report.Sanitize(page))
	}
	if resumeHint != "" {
		progress.PrintError(a.Err, resumeHint)
	}
	return exitWith(t.ExitCode(), nil)
}

func (a *app) writeScorecard(t *campaignrun.TestResult, outputs []output) error {
	for _, to := range outputs {
		write := func(w io.Writer, format string, o report.TextOptions) error {
			return t.Write(w, format, filepath.Dir(to.file), o)
		}
		if err := a.writeOutputs([]output{to}, write); err != nil {
			return err
		}
	}
	return nil
}

// printStoredTest prints a scorecard for `reckon report`, whose exit code is 0 whatever the result.
func (a *app) printStoredTest(m *campaign.Manifest, results, format string) error {
	t, err := campaignrun.LoadTest(results, m)
	if err != nil {
		return &exit.Error{Code: exit.CodeInvalid, Err: err}
	}
	if code := t.ExitCode(); code != exit.CodePass && !a.quiet {
		defer progress.PrintError(a.Err, fmt.Sprintf("%d is the exit code of the test; `reckon report` only shows it, and exits with 0", code))
	}
	return a.writeScorecard(t, []output{{format: format}})
}
