package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/upgradegate"
)

type gateFlags struct {
	upgradegate.Gate
	recorded, results, output string
	settingsFile              string
	resume                    resumeFlags
	// istioPlanFlags determine the runs of an Istio gate, and istioDecisionFlags only its result.
	istioPlanFlags, istioDecisionFlags []string
	allowNotRun                        bool
	cases                              caseFlags
	// where holds the flags that make other machines run the gate.
	where campaignFlags
}

// defaultBaselines is the directory of the committed recordings of each release.
const defaultBaselines = "results/baselines"

func newGate(a *app) *cobra.Command {
	f := &gateFlags{}
	cmd := f.command(a)
	cmd.Short = "Test whether a controller upgrade is safe"
	cmd.Long = `Run the same test cases on the old and the new version of a component, compare
the runs, and pass or fail the upgrade. COMPONENT is argo-rollouts, kubernetes
or istio. OLD and NEW are releases or source directories. "latest" is the newest
release, and v1.9.x is the newest patch of v1.9.

The result lists each change once. A change fails the gate if it is less safe or
unexpected, until you accept it. For istio, the gate compares the configuration
that istiod sends to each proxy; "reckon gate istio --help" has its flags.

` + detailsHeading + `
If "latest" or v1.9.x is not newer than OLD, nothing runs.

For argo-rollouts and kubernetes, the cases are generated from the API and
--seed. After each move, every object is compared. With --manifests or
--rollout, each of your distinct Rollouts is tested too, and a change in a
feature that none of them uses does not fail.
With --drill, --baselines, --set, --guard or --provider kind, the gate runs a
drill instead, and compares it with predictions.

Each test case gets one of these results. The name in parentheses is the one
that -o json uses.

  unchanged          both versions behaved the same
  expected change    a predicted, known or accepted change ("changed, known")
  unexpected change  any other difference; fails the gate
                     ("changed, unknown")
  less safe          the new version exceeds a safety limit, and by more than
                     the old one; fails the gate ("guard got worse")
  inconclusive       runs are missing or invalid, or repeated runs disagree

A problem that both versions have does not fail the gate, and neither does a
difference in timing. A difference with too few runs to rule out chance is shown
as "no confirmed change", and counts as unchanged.

With --chaos, the gate then runs reckon chaos on both versions, each for another
--budget. A confirmed failure that only the new version has fails the gate.

` + istioGateHelp + `

Use reckon plan gate to preview the runs, and --resume to continue an interrupted
gate. --shard and --on split the generated cases across machines.

` + exitCodes{
		exit.CodePass:         "passed: nothing became less safe or changed unexpectedly; or up to date",
		exit.CodeFail:         "failed: the new version is less safe, or changed unexpectedly",
		exit.CodeInconclusive: "undecided: runs are missing or invalid, or repeated runs disagree",
		exit.CodeRefused:      "refused: untrusted cluster, or the gate cannot resume",
		exit.CodeNotRun:       "with --allow-not-run: a version needs a newer Go, so nothing ran",
	}.help(exit.CodeUsage, exit.CodeInvalid, exit.CodeAborted, exit.CodeCleanupFailed)
	cmd.Example = examples("reckon gate argo-rollouts v1.8.3 v1.9.2 --manifests ./manifests",
		"reckon gate argo-rollouts v1.9.2 latest", "reckon gate kubernetes v1.33.4 v1.34.3 --manifests ./manifests",
		"reckon gate istio 1.29.5 1.30.2 --manifests ./manifests",
		"reckon gate istio 1.30.2 --manifests ./manifests --against origin/main",
		"reckon gate argo-rollouts v1.10.1 ../my-fork@v1.10.1 --budget 30m --seed 7",
		"reckon gate argo-rollouts v1.8.3 v1.9.2 --baselines", "reckon gate --resume")
	cmd.Args = argsUnlessResumed(gateArgs)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed(resumeFlag) {
			if err := f.setTarget(cmd, args); err != nil {
				return exit.UsageError(err)
			}
			return f.markNotRun(a.gate(cmd.Context(), f))
		}
		return f.markNotRun(a.resumeGate(cmd, args, f))
	}
	cmd.Flags().StringVar(&f.recorded, "recorded", "",
		"decide from the recordings in this directory instead of running anything, such as results/runs of an earlier gate")
	cmd.MarkFlagsMutuallyExclusive("baselines", "recorded")
	cmd.Flags().BoolVar(&f.allowNotRun, "allow-not-run", false,
		"exit with 8 instead of 2 if a version needs a newer Go than the go command can get")
	f.addChaosFlags(cmd)
	cmd.Flags().StringVar(&f.where.shard, "shard", "",
		"run one shard of the generated cases, such as 2/8; \"reckon merge\" combines the shards")
	f.where.pods.add(cmd)
	f.where.cluster.addFiles(cmd)
	cmd.MarkFlagsMutuallyExclusive("recorded", "shard")
	cmd.MarkFlagsMutuallyExclusive("recorded", "on")
	cmd.MarkFlagsMutuallyExclusive("chaos", "on")
	addPreRunCheck(cmd, func(cmd *cobra.Command) error { return f.where.pods.check(cmd.Flags().Changed) })
	f.istioDecisionFlags = declareFlags(cmd, f.addIstioDecisionFlags)
	setFlagGroup(cmd, istioFlags, f.istioDecisionFlags...)
	acceptFlags := declareFlags(cmd, f.addAcceptFlags)
	setFlagGroup(cmd, decisionFlags, acceptFlags...)
	addResultsFlag(cmd, &f.results)
	addOutputFlag(cmd, &f.output, "text", "json", "markdown", "html", "junit", "sarif")
	f.resume.add(cmd, resumeUsage,
		slices.Concat([]string{"from", "allow-not-run", "requests", "kubeconfig", "trust"}, f.istioDecisionFlags,
			acceptFlags)...)
	return cmd
}

// markNotRun applies --allow-not-run to the gate's error.
func (f *gateFlags) markNotRun(err error) error {
	coded, ok := errors.AsType[*exit.Error](err)
	if f.allowNotRun && ok && coded.Code == exit.CodeUsage && errors.Is(err, toolchain.ErrGoTooOld) {
		return &exit.Error{Code: exit.CodeNotRun, Err: coded.Err}
	}
	return err
}

// addChaosFlags registers --chaos and the flags that depend on it.
func (f *gateFlags) addChaosFlags(cmd *cobra.Command) {
	var enabled bool
	var o campaign.ChaosOptions
	cmd.Flags().BoolVar(&enabled, "chaos", false, "also run a chaos sweep on both versions, and fail on confirmed failures that are new")
	addFaultFlags(cmd, &o, "with --chaos: ")
	cmd.MarkFlagsMutuallyExclusive("chaos", "recorded")
	addPreRunCheck(cmd, func(cmd *cobra.Command) error {
		dependent := []string{"faults", requireCompleteFlag}
		if enabled {
			o.Budget, o.Seed = f.cases.budget, f.cases.seed
			f.Chaos = &o
		} else if i := slices.IndexFunc(dependent, cmd.Flags().Changed); i >= 0 && !cmd.Flags().Changed(resumeFlag) {
			return fmt.Errorf("--%s requires --chaos", dependent[i])
		}
		return nil
	})
}

// newGatePlan returns the command `reckon plan gate`.
func newGatePlan(a *app) *cobra.Command {
	f := &gateFlags{}
	cmd := f.command(a)
	cmd.Short = "List the runs of an upgrade gate without starting them"
	cmd.Example = examples("reckon plan gate argo-rollouts v1.8.3 v1.9.2 --manifests ./manifests")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := f.setTarget(cmd, args); err != nil {
			return exit.UsageError(err)
		}
		f.Resolver = a.newResolver(cmd.Context(), false)
		p, err := f.Plan(cmd.Context())
		if err != nil {
			return err
		}
		if f.HasNothingNewer() {
			return a.printUpToDate(f)
		}
		joined := p.Combined(&f.Gate)
		return a.outputGatePlan(&f.Gate, joined, f.output)
	}
	addOutputFlag(cmd, &f.output, "text", "json")
	return cmd
}

// command returns a command with the arguments and flags that `gate` and `plan gate` share.
func (f *gateFlags) command(a *app) *cobra.Command {
	cmd := &cobra.Command{Use: "gate COMPONENT OLD NEW", Args: gateArgs, ValidArgsFunction: completeGate}
	addOverrideFlags(cmd, &f.Overrides)
	addRealTimeFlag(cmd, &f.RealTime)
	a.addSourceFlag(cmd)
	cmd.Flags().StringVar(&f.Drill, "drill", "",
		"drill file, built-in drill or scenario to run on both versions, such as rollouts-upgrade "+
			"(default: generated cases, and for kubernetes also deployments)")
	f.cases.add(cmd)
	addRenamedFlag(cmd, &f.ManifestsPath, "manifests",
		"run the Rollouts in these manifests on both versions, and upgrade from OLD to NEW with the workloads "+
			"deployed; for istio, the mesh to compare: a directory, a file, or - for standard input")
	cmd.Flags().BoolVar(&f.SkipsUpgrade, "skip-upgrade", false,
		"leave out the upgrade from OLD to NEW under running workloads")
	setFlagGroup(cmd, workloadFlags, "skip-upgrade")
	addSettingsFileFlag(cmd, &f.settingsFile)
	addBaselinesFlag(cmd, &f.BaselinesDir, "use the recordings in this directory instead of running the old version")
	addParallelFlag(cmd, &f.Parallel)
	cmd.Flags().IntVar(&f.MaxSearchedScripts, "search", 0,
		"also run up to this many scripts that reckon search predicts to behave differently on NEW (argo-rollouts only)")
	cmd.MarkFlagsMutuallyExclusive("baselines", "search")
	f.istioPlanFlags = declareFlags(cmd, f.addIstioPlanFlags)
	setFlagGroup(cmd, istioFlags, f.istioPlanFlags...)
	completeBy(cmd, "drill", completeDrills)
	return cmd
}

// baselinesArgs requires n arguments. It explains the extra argument that results from writing
// `--baselines DIR` instead of `--baselines=DIR`.
func baselinesArgs(n int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == n+1 && cmd.Flags().Changed("baselines") {
			return fmt.Errorf("got %d arguments, expected %d; to pass a directory to --baselines, write --baselines=DIR", n+1, n)
		}
		return cobra.ExactArgs(n)(cmd, args)
	}
}

func addBaselinesFlag(cmd *cobra.Command, dir *string, help string) {
	cmd.Flags().StringVar(dir, "baselines", "", help)
	cmd.Flag("baselines").NoOptDefVal = defaultBaselines
}

func (a *app) gate(ctx context.Context, f *gateFlags) error {
	f.Resolver = a.newResolver(ctx, f.where.shard != "")
	p, err := f.Plan(ctx)
	if err != nil {
		return err
	}
	if f.recorded != "" {
		if f.HasNothingNewer() {
			return a.printUpToDate(f)
		}
		return f.DecideRecorded(ctx, f.recorded, p, a.gatePrinter(f))
	}
	f.where.results, f.where.Parallel = f.results, f.Parallel
	w, err := a.newExecutor(&f.where)
	if err != nil {
		return exit.UsageError(err)
	}
	return f.Run(ctx, w, p, a.gatePrinter(f))
}

func (a *app) printUpToDate(f *gateFlags) error {
	return a.gatePrinter(f)(f.UpToDateResult(), upgradegate.GateRuns{})
}

func (a *app) resumeGate(cmd *cobra.Command, args []string, f *gateFlags) error {
	name, err := f.resume.campaignName(cmd, args)
	if err != nil {
		return exit.UsageError(err)
	}
	w, err := a.newExecutor(&campaignFlags{Overrides: f.Overrides, results: f.results, cluster: f.where.cluster})
	if err != nil {
		return exit.UsageError(err)
	}
	return f.Resume(cmd.Context(), w, name, a.gatePrinter(f))
}

// gatePrinter returns a function that prints a gate's result and returns an error with the exit
// code unless that is 0.
func (a *app) gatePrinter(f *gateFlags) upgradegate.PrintGateFunc {
	return func(result report.GateResult, sides upgradegate.GateRuns) error {
		var err error
		switch f.output {
		case "json":
			err = report.WriteGateJSON(a.Out, result)
		case "markdown":
			err = report.WriteGateMarkdown(a.Out, result)
		case "html":
			err = report.WriteGateHTML(a.Out, result, sides[plan.SideOld], sides[plan.SideNew])
		case "junit":
			err = report.WriteGateJUnit(a.Out, result)
		case "sarif":
			err = report.WriteGateSARIF(a.Out, result, f.ManifestsPath, repositoryPaths(f.ManifestsPath))
		default:
			err = report.WriteGateText(a.Out, result, a.textOptions())
		}
		return exitWith(result.Exit.Code, err)
	}
}
