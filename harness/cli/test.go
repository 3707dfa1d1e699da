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
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/testplan"
)

// testFlags are the flags of `reckon test`. It finds workloads as check does, and runs them as run does.
type testFlags struct {
	checkFlags
	run                  runFlags
	workloads, questions []string
	all, printDrill      bool
}

const jobNamespaceFlag = "job-namespace"

// testPlanFlags are the flags that cannot be combined with --resume, because the saved test already
// determines them.
var testPlanFlags = []string{"workload", "all", "question", "values", "release", "namespace", "allow-dir", "repo", "render-timeout",
	"version", "kubernetes", "plugin", "real-time", "from", "to", "against", "known-findings", "baseline", "strict", "print-drill",
	"shard", "on", jobNamespaceFlag, "image", "shards", "cpu", "arch"}

func newTest(a *app) *cobra.Command {
	f := &testFlags{}
	cmd := &cobra.Command{
		Use:   "test [PATH...]",
		Short: "Test the workloads in your manifests on real controllers",
		Long: `Find workloads as "reckon check" does, and put each through updates, rollbacks
and drains on the real controllers, in temporary local clusters with simulated
pods. The result is a scorecard. PATH defaults to the current directory.

By default, Reckon tests all Rollouts, and the Deployments and StatefulSets for
which check has a finding. It asks each the questions that apply to it:

` + questionsHelp() + `
Harm does not fail the test if you have accepted its finding, with the annotation
reckon.dev/accept or with --known-findings.

The latest scorecard is always saved as RESULTS/scorecard.html, .json, .md and
.xml (JUnit). After Ctrl-C it has the answers so far, and --resume gets the rest.
To build the image for --on, run:
  reckon test --print-drill | reckon build --for - --image FILE

` + exitCodes{
			exit.CodePass:          "nothing is unsafe, apart from accepted and known harm",
			exit.CodeFail:          "something is unsafe, or a workload could not be read",
			exit.CodeUsage:         "invalid input, a component is unavailable, or nothing could be tested",
			exit.CodeInconclusive:  "",
			exit.CodeInvalid:       "",
			exit.CodeAborted:       "",
			exit.CodeRefused:       "refused: untrusted cluster, or the test cannot resume",
			exit.CodeCleanupFailed: "",
		}.help(),
		Example: examples("reckon test .", "reckon test . --workload 'shop-prod/*' --question rollback,zone",
			"reckon test . --against origin/main -o markdown=scorecard.md", "reckon test . --from v1.8.3 --to v1.9.2",
			"reckon test --resume", "reckon test . --print-drill > drill.yaml"),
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
			f.noteGivenFlags(cmd)
			return a.test(cmd.Context(), args, f)
		},
	}
	flags := cmd.Flags()
	flags.StringArrayVar(&f.workloads, "workload", nil, "test only this workload, as NAME or NAMESPACE/NAME; * matches any text (repeatable)")
	flags.BoolVar(&f.all, "all", false, "also test the Deployments and StatefulSets that have no finding")
	flags.StringSliceVar(&f.questions, "question", nil, "ask only these questions, separated by commas (default: all but zone)")
	complete(cmd, "question", questionIDs())
	f.addInputFlags(cmd)
	flags.Lookup("against").Usage = "test only workloads that changed since this Git revision, and fail only on new harm"
	flags.Lookup("from").Usage = "test an upgrade of Argo Rollouts, and fail only on new harm: the old version"
	flags.StringVar(&f.run.KubernetesVersion, "kubernetes", "",
		"Kubernetes version (default: "+toolchain.ComponentByName(scenario.Kubernetes).Default+")")
	complete(cmd, "kubernetes", toolchain.ComponentByName(scenario.Kubernetes).Known)
	cmd.MarkFlagsMutuallyExclusive("from", "against")
	addPluginFlag(cmd, &f.run.Plugins)
	a.addSourceFlagWithoutAlias(cmd)
	addOutputsFlag(cmd, &f.outputs, campaignrun.ScorecardFormats)
	addResultsFlag(cmd, &f.run.results)
	flags.BoolVar(&f.printDrill, "print-drill", false, "print the test as a drill file for reckon run, and run nothing")
	flags.IntVar(&f.run.Parallel, "parallel", 0, "number of parallel runs (default: as many as fit on this machine)")
	addRealTimeFlag(cmd, &f.run.RealTime)
	addResumeFlag(cmd, &f.run.resume)
	flags.Lookup(resumeFlag).Usage = "finish an interrupted test, given by its ID (default: the latest)"
	flags.StringVar(&f.run.shard, "shard", "", "run one part of the test, such as 2/8; \"reckon merge\" combines the parts")
	f.run.pods.addWithNamespaceFlag(cmd, jobNamespaceFlag, "")
	flags.Lookup("on").Usage = "run the test as a Kubernetes Job on the cluster of this kubeconfig context"
	f.run.cluster.addFiles(cmd)
	setFlagGroup(cmd, inJobFlags, jobNamespaceFlag, "kubeconfig", "trust")
	return cmd
}

// questionsHelp lists the questions with their IDs.
func questionsHelp() (text string) {
	for _, q := range scorecard.Questions {
		text += fmt.Sprintf("  %-13s %s\n", q, q.Text())
	}
	return text
}

func questionIDs() []string {
	return lists.Map(scorecard.Questions, func(q scorecard.Question) string { return string(q) })
}

// checkRunFlags validates the flags that the test does not share with check.
func (f *testFlags) checkRunFlags(cmd *cobra.Command) error {
	given := cmd.Flags().Changed
	for _, q := range f.questions {
		if err := checkOneOf("question", q, questionIDs()); err != nil {
			return fmt.Errorf("--question: %w", err)
		}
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

func (a *app) test(ctx context.Context, paths []string, f *testFlags) error {
	outputs, err := parseOutputs(f.outputs, campaignrun.ScorecardFormats, slices.Concat(paths, f.ValuesFiles, []string{f.baseline}))
	if err != nil {
		return exit.UsageError(err)
	}
	g, err := a.generateTest(ctx, paths, f)
	if err != nil {
		return err
	}
	if f.printDrill {
		return a.printDrill(g)
	}
	x, err := a.newTestExecutor(&f.run, outputs)
	if err != nil {
		return exit.UsageError(err)
	}
	return x.RunTest(ctx, campaign.Manifest{Drill: g.Plan.Drill, Overrides: f.run.Overrides, Plan: g.Plan,
		Test: &campaign.TestSpec{Selection: f.selection(paths), Drill: string(g.Text), Sheet: g.Sheet}})
}

// generateTest checks the files at paths, and plans the runs that answer the questions about them.
func (a *app) generateTest(ctx context.Context, paths []string, f *testFlags) (*testplan.Generated, error) {
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	if slices.Contains(paths, manifest.StdinPath) {
		return nil, exit.UsageError(errors.New("cannot test standard input, because the runs refer to files; save it to a file and pass that"))
	}
	f.run.KubernetesVersion = drills.CanonicalVersion(f.run.KubernetesVersion)
	f.run.Resolver = a.newResolver(ctx, f.run.shard != "")
	request, err := f.request(paths, f.run.Resolver)
	if err != nil {
		return nil, exit.UsageError(err)
	}
	q := testplan.Request{Request: request, Workloads: f.workloads, All: f.all, Overrides: f.run.Overrides,
		Questions: lists.Map(f.questions, func(id string) scorecard.Question { return scorecard.Question(id) })}
	status := a.newStatus()
	if !f.printDrill && f.run.pods.KubeContext == "" && a.requireLinux() == nil { // the runs are on this machine
		q.WhyNoProxy = func() string { return a.whyNoTraefik(ctx, status) }
	}
	defer status.Watch(f.Progress)()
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
	}{{"--values", f.ValuesFiles}, {"--workload", f.workloads}, {"--question", f.questions}} {
		for _, value := range given.values {
			out = append(out, given.flag, value)
		}
	}
	if f.all {
		out = append(out, "--all")
	}
	if f.against != "" {
		out = append(out, "--against")
	}
	if f.to != "" {
		out = append(out, "--from", "--to")
	}
	return out
}

// printDrill prints the drill of a test.
func (a *app) printDrill(g *testplan.Generated) error {
	if len(g.Text) == 0 {
		return exit.UsageError(errors.New("there is no drill, because no question needs a run; omit --print-drill to see why"))
	}
	if _, err := a.Out.Write(g.Text); err != nil || len(g.Sheet.Unread) == 0 {
		return err
	}
	return &exit.Error{Code: exit.CodeFail, Err: fmt.Errorf("the drill is incomplete, because %s could not be read; reckon check lists what to fix",
		plural.Count(len(g.Sheet.Unread), "input"))}
}

func (a *app) resumeTest(cmd *cobra.Command, args []string, f *testFlags) error {
	if f.run.resume == "" || len(args) > 1 || len(args) == 1 && f.run.resume != campaign.LatestAlias {
		return exit.UsageError(errors.New("--resume takes the ID of one test, or nothing for the latest"))
	}
	name, err := campaignToResume(cmd, args, f.run.resume, testPlanFlags)
	if err != nil {
		return exit.UsageError(err)
	}
	outputs, err := parseOutputs(f.outputs, campaignrun.ScorecardFormats, nil)
	if err != nil {
		return exit.UsageError(err)
	}
	x, err := a.newTestExecutor(&f.run, outputs)
	if err != nil {
		return exit.UsageError(err)
	}
	return x.ResumeTest(cmd.Context(), name)
}

// newTestExecutor returns an executor that prints a scorecard to outputs.
func (a *app) newTestExecutor(f *runFlags, outputs []output) (*campaignrun.Executor, error) {
	f.scorecardOutputs = outputs
	return a.newExecutor(f)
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

// storedTest returns the test in a campaign directory, or the latest test in a results directory.
// It returns nil if there is none.
func storedTest(dir string) (m *campaign.Manifest, results string) {
	m, results, ok := campaign.ReadManifestInDir(dir)
	if !ok {
		m, _ = campaign.FindLatestTest(dir) // dir may be that of a run
		results = dir
	}
	if m == nil || m.Test == nil {
		return nil, ""
	}
	return m, results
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
