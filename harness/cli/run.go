package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/executor"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/job"
	"reckon.dev/reckon/harness/workflow/lookup"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/suite"
)

type runFlags struct {
	plan.Overrides
	results      string
	label        string
	versions     string
	junit        string
	planHash     string
	output       string
	resume       string
	shard        string
	keep, ginkgo bool
	cluster      contextFlags
	pods         jobFlags
	rbac         rbacFlags
	allowDrift   bool
}

func newRun(a *app) *cobra.Command {
	f := &runFlags{}
	cmd := &cobra.Command{
		Use:   "run DRILL|SCENARIO",
		Short: "Run cells, record, judge and report",
		Long: `Run the cells of a drill file, of a shipped drill, or of a scenario with its
defaults. A drill goes before the scenario that it has its name from, which is
scenario:NAME. Each run leaves a directory below RESULTS/runs with its
recording, verdict and report.

All runs of a command are a campaign, which stands below RESULTS/campaigns. With
--resume [CAMPAIGN] what an interrupted one left is run, and all of it reported:
the latest, that of a name, or the latest of a drill. Runs that passed, failed
or were inconclusive stay; those that were interrupted or invalid are run again.

With --on the cells run in the pods of one Job, on a cluster that is trusted for the
tier jobs, and are filed here. -o role with -n prints the RBAC objects that this needs.

With --context a script is played on a Rollout of yours, as plan has shown it with the
same flags: --plan takes the hash that it prints.

` + exitCodesHelp(exit.CodePass, exit.CodeFail, exit.CodeUsage, exit.CodeInconclusive, exit.CodeInvalid,
			exit.CodeAborted, exit.CodeRefused, exit.CodeCleanupFailed),
		Example: examples("reckon run default", "reckon run my-drill.yaml --parallel 2 --junit junit.xml -o markdown",
			"reckon run rollback-window --set replicas=3 --version argo-rollouts=v1.9.2", "reckon run --resume",
			"reckon run nightly --on ci --image registry.example/reckon:1 --shards 12",
			"reckon run staged-rollback --context stage --rollout shop/checkout --plan HASH"),
		ValidArgsFunction: completeDrills,
		Args: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed(resumeFlag) {
				return cobra.MaximumNArgs(1)(cmd, args)
			}
			return requireDrillArg(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("parallel") && f.Parallel < 1 {
				return exit.UsageError(fmt.Errorf("--parallel: %d is no number of runs at a time, expected 1 to %d",
					f.Parallel, drills.MaxParallel))
			}
			if !cmd.Flags().Changed(resumeFlag) {
				return a.startRun(cmd, args[0], f)
			}
			name, err := campaignToResume(cmd, args, f.resume, runPlanFlags)
			if err != nil {
				return exit.UsageError(err)
			}
			return a.resume(cmd.Context(), name, f)
		},
	}
	addOverrideFlags(cmd, &f.Overrides)
	f.cluster.add(cmd)
	f.pods.add(cmd)
	f.rbac.add(cmd)
	addAllowDriftFlag(cmd, &f.allowDrift)
	a.addFromFlag(cmd)
	addResultsFlag(cmd, &f.results)
	cmd.Flags().StringVar(&f.label, "label-filter", "",
		"Ginkgo label filter over scenarios, providers and versions, e.g. 'rollback-window && argo-rollouts-v1.8.2'")
	cmd.Flags().StringVar(&f.versions, "sem-ver-filter", "", "Ginkgo version filter, e.g. argo-rollouts=1.8.2")
	cmd.Flags().StringVar(&f.junit, "junit", "", "write Ginkgo's JUnit report of all cells to this file")
	cmd.Flags().StringVar(&f.planHash, "plan", "", "run only if the plan has this hash")
	cmd.Flags().StringVar(&f.shard, "shard", "", "run one part of the cells, such as 2/8; reckon merge makes one campaign of all parts")
	addOutputFlag(cmd, &f.output, "text", "json", "markdown", roleOutput)
	addParallelFlag(cmd, &f.Parallel)
	addResumeFlag(cmd, &f.resume)
	completeBy(cmd, resumeFlag, completeCampaigns(&f.results, cobra.ShellCompDirectiveNoFileComp))
	cmd.Flags().BoolVar(&f.keep, "keep", false, "leave each cluster up after its run until Ctrl-C; with --on, leave the Job")
	cmd.Flags().BoolVar(&f.ginkgo, "ginkgo", false, "show Ginkgo's own output on standard error")
	return cmd
}

// startRun starts a drill locally, in a Job (--on) or on an existing cluster (--context).
func (a *app) startRun(cmd *cobra.Command, drill string, f *runFlags) error {
	if f.output == roleOutput {
		if f.pods.Namespace == "" {
			return exit.UsageError(errors.New("-o role prints the rights of --on in a --namespace, which is missing; those of --context prints `reckon plan`"))
		}
		return a.printRBAC(f.rbac, job.RequiredPermissions(f.pods.Namespace))
	}
	if err := f.pods.check(cmd.Flags().Changed); err != nil {
		return exit.UsageError(err)
	}
	if f.cluster.context != "" {
		return a.runLiveDrill(cmd.Context(), drill, f.cluster, f)
	}
	return a.run(cmd.Context(), drill, f)
}

// addOverrideFlags registers the flags that override a drill's parameters, versions and provider.
func addOverrideFlags(cmd *cobra.Command, o *plan.Overrides) {
	cmd.Flags().StringArrayVar(&o.ParamAssignments, "set", nil, "set a parameter, PARAMETER=YAML")
	cmd.Flags().StringVar(&o.RolloutPath, "rollout", "",
		"ask about a Rollout of your own: its manifest, - for standard input, or FILE#NAMESPACE/NAME; with --context NAMESPACE/NAME")
	cmd.Flags().StringVar(&o.DeploymentPath, "deployment", "", "ask about a Deployment of your own, likewise")
	cmd.Flags().StringVar(&o.StatefulSetPath, "statefulset", "", "ask about a StatefulSet of your own, likewise")
	cmd.Flags().StringArrayVar(&o.Versions, "version", nil, "use a component version or directory, COMPONENT=VERSION")
	cmd.Flags().StringVar(&o.KubernetesVersion, "kubernetes", "", "short for --version kubernetes=VERSION")
	cmd.Flags().StringVar(&o.Provider, "provider", "", "cluster provider: embedded (simulated pods) or kind (real pods)")
	cmd.Flags().StringVar(&o.NodeImage, "node-image", "",
		"kind: auto (kind's own if the engine has or can pull it, else build), build, or a reference")
	cmd.Flags().IntVar(&o.Repetitions, "repeat", 0, "repetitions of each cell (default: as the drill says)")
	completeBy(cmd, "set", completeSet)
	completeBy(cmd, "version", completeVersion)
	complete(cmd, "kubernetes", toolchain.ComponentByName(scenario.Kubernetes).Known)
	complete(cmd, "provider", cluster.Providers())
	addPreRunCheck(cmd, func(cmd *cobra.Command) error {
		if cmd.Flags().Changed("repeat") && o.Repetitions < 1 {
			return fmt.Errorf("--repeat: %d is no number of repetitions, expected at least 1", o.Repetitions)
		}
		return nil
	})
}

func (f *runFlags) check() error {
	if f.results == "" {
		return errors.New("--results: the directory is missing")
	}
	if f.output == roleOutput {
		return errors.New("-o role is for a drill, not for --resume")
	}
	return suite.CheckFilters(f.label, f.versions)
}

func (a *app) run(ctx context.Context, arg string, f *runFlags) error {
	if err := f.check(); err != nil {
		return exit.UsageError(err)
	}
	p, err := lookup.PlanDrill(ctx, arg, f.Overrides)
	if err != nil {
		return err
	}
	if f.planHash != "" && f.planHash != p.Hash() {
		return &exit.Error{Code: exit.CodeRefused,
			Err: fmt.Errorf("the plan has the hash %s, not %s: look at `reckon plan %s` again", p.Hash(), f.planHash, arg)}
	}
	w, err := a.newExecutor(f)
	if err != nil {
		return exit.UsageError(err)
	}
	err = w.Run(ctx, campaign.Manifest{Drill: arg, Overrides: f.Overrides, Plan: p})
	if errors.Is(err, suite.ErrNoCellSelected) {
		return exit.UsageError(fmt.Errorf("%w: the filters %q and %q left none of %d", err, f.label, f.versions, len(p.Cells)))
	}
	return err
}

// NewSuite returns the suite of a plan for callers that run Ginkgo themselves, such as `go test`. A
// cell's components are built when its spec runs.
func NewSuite(p *plan.Plan, results string, streams Environment) (*suite.Suite, error) {
	a := &app{Environment: streams}
	e, err := a.engine(results, false, a.newStatus())
	if err != nil {
		return nil, err
	}
	return &suite.Suite{Plan: p, RunCell: executor.NewBuildAndRunFunc(e), RemoveSharedClusters: e.Close}, nil
}

// printResults prints the verdicts of finished runs. It returns an error with the most severe exit
// code among the results and codes, unless that is 0. page is the path of the HTML overview of all
// runs.
func (a *app) printResults(results []suite.Result, output, page string, codes ...int) error {
	for _, r := range results {
		codes = append(codes, exit.CodesForResult(r)...)
	}
	executor.PrintRunErrors(a.Err, results)
	runs, dirs := executor.JudgedRuns(results)
	code, missing := exit.MostSevereCode(codes), len(results)-len(runs)
	if missing > 0 && output == "markdown" { // print this first, because the Markdown heading does not count missing runs
		fmt.Fprintf(a.Out, "> **NOT DONE**: %d of %d runs have no verdict\n\n", missing, len(results))
	}
	return exitWith(code, a.printRuns(runs, dirs, page, missing, output, code))
}

// printRuns prints the verdicts of runs. Text output also lists the report paths and ends with a
// summary line, which includes the number of missing verdicts.
func (a *app) printRuns(runs []report.RunData, dirs []engine.RunDir, page string, missing int, output string, code int) error {
	if err := a.print(runs, output, code); err != nil {
		return err
	}
	if output == "text" {
		a.printPaths(runs, dirs, page)
	}
	return a.printSummary(runs, missing, output)
}

// printPaths prints the path of each run's HTML report. With many runs it prints only those of runs
// that did not pass, followed by the path of the overview page.
func (a *app) printPaths(runs []report.RunData, dirs []engine.RunDir, page string) {
	many := len(runs) > report.MaxDetailedRuns
	fmt.Fprintln(a.Out)
	for i, dir := range dirs {
		if !many || a.verbose || runs[i].Verdict.Outcome != judge.Pass {
			fmt.Fprintln(a.Out, executor.FormatReportPath(dir))
		}
	}
	if many {
		for _, note := range runVersionNotes(runs) { // passing runs were not printed in full
			fmt.Fprintln(a.Out, "note: "+note)
		}
		fmt.Fprintln(a.Out, "all runs: "+page)
	}
}

// printSummary prints the summary line that ends text output.
func (a *app) printSummary(runs []report.RunData, missing int, output string) error {
	if output != "text" {
		return nil
	}
	return report.WriteRunTotals(a.Out, report.Verdicts(runs), missing, a.textOptions())
}

func (a *app) print(runs []report.RunData, output string, code int) error {
	switch output {
	case "json":
		return report.WriteRunsJSON(a.Out, report.Verdicts(runs), code)
	case "markdown":
		return report.WriteRunsMarkdown(a.Out, runs)
	case "junit":
		return report.WriteRunsJUnit(a.Out, report.Verdicts(runs))
	}
	if len(runs) == 0 {
		return nil
	}
	return report.WriteRunsText(a.Out, runs, a.textOptions())
}
