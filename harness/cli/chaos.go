package cli

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/chaos"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/progress"
)

const requireCompleteFlag = "require-complete"

func newChaos(a *app) *cobra.Command {
	f := &campaignFlags{}
	var sweep campaign.ChaosOptions
	cmd := &cobra.Command{
		Use:   "chaos",
		Short: "Inject a fault at each of the controller's writes and compare the results",
		Long: `Record a script without faults, then repeat it with one fault at each write that
the controller made. A case fails if it ends in another state, is less safe than
the undisturbed runs, or does not reconverge. Each failure is rerun to confirm
it, and each cause is saved as a drill file in the campaign's directory.

Without a manifest, a small built-in Rollout is tested. The default script is
[update, abort, retry, roll back], or [update, roll back] for a Deployment or a
StatefulSet. Change it with --set script=[...].

` + detailsHeading + `
The order of the cases covers writes and faults evenly, so a short --budget tests
a fair sample. The budget includes the undisturbed runs, and stops the cases in
progress when it ends. Only the undisturbed runs, the first two cases and the
reruns of failures always finish. A sweep with cases that were not run is
INCOMPLETE, and --resume runs them. Unless you pass --require-complete, it exits
with 0.

With --shard, each machine records its own undisturbed runs and takes the cases
whose name hashes to its number. "reckon merge" combines the shards. With --on,
the runs execute in Kubernetes Jobs, as in "reckon run".

` + exitCodes{
			exit.CodePass:         "no failure was confirmed in the cases that ran",
			exit.CodeFail:         "a failure was confirmed",
			exit.CodeInconclusive: "the undisturbed runs are unusable, most cases gave no result, or --require-complete is not met",
			exit.CodeRefused:      "the campaign cannot be resumed, or the cluster is not trusted",
		}.help(exit.CodeUsage, exit.CodeInvalid, exit.CodeAborted, exit.CodeCleanupFailed),
		Example: examples("reckon chaos --budget 10m", "reckon chaos --rollout checkout.yaml --faults crash,conflict",
			"reckon chaos --version argo-rollouts=v1.9.2 --shard 2/8", "reckon chaos --resume"),
		Args: argsUnlessResumed(func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return fmt.Errorf("unexpected argument %q: pass a manifest with --rollout, --deployment or --statefulset", args[0])
			}
			return nil
		}),
		RunE: func(cmd *cobra.Command, args []string) error {
			result, err := a.chaos(cmd, args, f, sweep)
			if err != nil {
				return err
			}
			return a.printChaos(result, f.output)
		},
	}
	addWorkloadFlags(cmd, &f.Overrides)
	addRealTimeFlag(cmd, &f.RealTime)
	cmd.Flags().StringVar(&f.shard, "shard", "",
		"run one shard of the cases, such as 2/8; \"reckon merge\" combines the shards")
	f.pods.add(cmd)
	cmd.MarkFlagsMutuallyExclusive("rollout", "deployment", "statefulset")
	addFaultFlags(cmd, &sweep, "")
	cmd.Flags().DurationVar(&sweep.Budget, "budget", 0,
		"end the sweep after this time, such as 10m; failures are still rerun (default: no limit)")
	cmd.Flags().Int64Var(&sweep.Seed, "seed", 1, "seed for the order of the cases")
	f.cluster.addFiles(cmd)
	a.addSourceFlag(cmd)
	cmd.Flags().IntVar(&f.Parallel, "parallel", 0, fmt.Sprintf("number of parallel runs (default %d)", chaos.DefaultParallel))
	addResultsFlag(cmd, &f.results)
	addOutputFlag(cmd, &f.output, "text", "json", "markdown", "junit")
	f.resume.add(cmd, resumeUsage, "from", "kubeconfig", "trust", "budget", requireCompleteFlag)
	completeBy(cmd, resumeFlag, completeCampaigns(&f.results, cobra.ShellCompDirectiveNoFileComp))
	addPreRunCheck(cmd, func(cmd *cobra.Command) error {
		return cmp.Or(checkBudget(sweep.Budget), f.check(), checkParallel(cmd, f.Parallel),
			f.pods.check(cmd.Flags().Changed))
	})
	return cmd
}

// addFaultFlags registers the flags that a sweep has both alone and in a gate. prefix starts their help.
func addFaultFlags(cmd *cobra.Command, o *campaign.ChaosOptions, prefix string) {
	cmd.Flags().StringSliceVar(&o.Faults, "faults", nil, prefix+"faults to inject (default "+strings.Join(chaos.FaultNames(), ",")+")")
	cmd.Flags().BoolVar(&o.RequireComplete, requireCompleteFlag, false, prefix+"exit with 3 if the sweep did not run all its cases")
	complete(cmd, "faults", chaos.FaultNames())
	addPreRunCheck(cmd, func(cmd *cobra.Command) error {
		if cmd.Flags().Changed("faults") && len(o.Faults) == 0 {
			return errors.New("--faults is empty: specify a value or omit the flag")
		}
		return nil
	})
}

func checkBudget(budget time.Duration) error {
	if budget < 0 {
		return fmt.Errorf("--budget: invalid value %s, expected a duration such as 10m, or 0 for the default", budget)
	}
	return nil
}

func (a *app) chaos(cmd *cobra.Command, args []string, f *campaignFlags, o campaign.ChaosOptions) (chaos.Result, error) {
	ctx := cmd.Context()
	name, err := f.resume.campaignName(cmd, args)
	if err != nil && cmd.Flags().Changed(resumeFlag) {
		return chaos.Result{}, exit.UsageError(err)
	}
	x, err := a.newExecutor(f)
	if err != nil {
		return chaos.Result{}, exit.UsageError(err)
	}
	if !cmd.Flags().Changed(resumeFlag) {
		f.Resolver = a.newResolver(ctx, f.shard != "")
		m, err := chaos.Plan(ctx, chaos.Options{Overrides: f.Overrides, ChaosOptions: o})
		if err != nil {
			return chaos.Result{}, err
		}
		return chaos.Start(ctx, x, m)
	}
	var changed chaos.ResumeOptions
	if cmd.Flags().Changed("budget") {
		changed.Budget = &o.Budget
	}
	if cmd.Flags().Changed(requireCompleteFlag) {
		changed.RequireComplete = &o.RequireComplete
	}
	return chaos.Resume(ctx, x, name, changed)
}

// printChaos prints a sweep's result and returns an error with the exit code unless that is 0.
func (a *app) printChaos(r chaos.Result, output string) (err error) {
	page := filepath.Join(r.Dir, campaign.HTMLReportFile)
	switch output {
	case "json":
		err = report.WriteChaosJSON(a.Out, r.Sweep)
	case "markdown":
		err = report.WriteChaosMarkdown(a.Out, r.Sweep)
	case "junit":
		err = report.WriteChaosJUnit(a.Out, r.Sweep, r.Exit, r.Reason)
	default:
		err = report.WriteChaosText(a.Out, r.Sweep, a.textOptions())
		fmt.Fprintf(a.Out, "\nreport: %s\n", page)
	}
	if output != "text" && !a.quiet {
		fmt.Fprintln(a.Err, "report: "+page)
	}
	if r.ResumeHint != "" {
		progress.PrintError(a.Err, r.ResumeHint)
	}
	return exitWith(r.Exit.Code, cmp.Or(err, a.printExitLine(r.Exit.Line(r.Reason), output)))
}
