package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/lookup"
	"reckon.dev/reckon/harness/workflow/upgrade"
)

type gateFlags struct {
	upgrade.Gate
	recorded, results, output, resume string
}

// defaultBaselines is the directory of the committed recordings of each release.
const defaultBaselines = "results/baselines"

func newGate(a *app) *cobra.Command {
	f := &gateFlags{}
	cmd := f.command(a)
	cmd.Short = "Tell whether a new version may take the old one's place"
	cmd.Long = `Run the cells of a drill on the old and on the new version (releases, or
directories as in --version), compare, and class each cell:

  unchanged          nothing differs
  changed, known     what differs is what the models of both versions predict
  changed, unknown   something differs that no model predicts: fails
  guard got worse    a limit is broken with the new version, and worse: fails
  inconclusive       repetitions disagree or are invalid, or a side has no run; the
                     repetitions that would tell are said

Durations that differ are told and decide nothing. What will be run is told by
reckon plan gate; all runs are a campaign, and --resume [CAMPAIGN] does what an
interrupted one left.

` + exitCodesHelp(exit.CodePass, exit.CodeFail, exit.CodeUsage, exit.CodeInconclusive, exit.CodeInvalid,
		exit.CodeAborted, exit.CodeRefused, exit.CodeCleanupFailed)
	cmd.Example = examples("reckon gate argo-rollouts v1.8.3 v1.9.2 --fleet ./manifests",
		"reckon gate argo-rollouts v1.8.3 v1.9.2 --baselines",
		"reckon gate kubernetes v1.33.4 v1.34.3 --fleet ./manifests", "reckon gate --resume")
	arguments := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed(resumeFlag) {
			return cobra.MaximumNArgs(1)(cmd, args)
		}
		return arguments(cmd, args)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed(resumeFlag) {
			f.Component, f.OldVersion, f.NewVersion = args[0], args[1], args[2]
			return a.gate(cmd.Context(), f)
		}
		name, err := campaignToResume(cmd, args, f.resume, gatePlanFlags)
		if err != nil {
			return exit.UsageError(err)
		}
		return a.resumeGate(cmd.Context(), name, f)
	}
	cmd.Flags().StringVar(&f.recorded, "recorded", "",
		"run nothing: decide anew from this directory of recordings, such as an earlier gate's RESULTS/runs")
	cmd.MarkFlagsMutuallyExclusive("baselines", "recorded")
	addResultsFlag(cmd, &f.results)
	addOutputFlag(cmd, &f.output, "text", "json", "markdown", "html")
	addResumeFlag(cmd, &f.resume)
	return cmd
}

// newGatePlan returns the command `reckon plan gate`.
func newGatePlan(a *app) *cobra.Command {
	f := &gateFlags{}
	cmd := f.command(a)
	cmd.Short = "Print what a gate runs"
	cmd.Example = examples("reckon plan gate argo-rollouts v1.8.3 v1.9.2 --fleet ./manifests")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f.Component, f.OldVersion, f.NewVersion = args[0], args[1], args[2]
		p, err := f.Plan(cmd.Context())
		if err != nil {
			return err
		}
		joined, _ := p.Combined(&f.Gate)
		return a.outputPlan(joined, f.output)
	}
	addOutputFlag(cmd, &f.output, "text", "json")
	return cmd
}

// command returns a command with the arguments and flags that `gate` and `plan gate` share.
func (f *gateFlags) command(a *app) *cobra.Command {
	cmd := &cobra.Command{Use: "gate COMPONENT OLD NEW", Args: baselinesArgs(3), ValidArgsFunction: completeGate}
	addOverrideFlags(cmd, &f.Overrides)
	a.addFromFlag(cmd)
	cmd.Flags().StringVar(&f.Drill, "drill", "",
		"drill file, shipped drill or scenario (default: rollouts-upgrade for argo-rollouts, deployments for kubernetes)")
	cmd.Flags().StringVar(&f.ManifestsPath, "fleet", "",
		"manifests that live through the change from OLD to NEW too (scenarios upgrade-noop and kubernetes-upgrade): a directory, a file, or - for standard input")
	addBaselinesFlag(cmd, &f.BaselinesDir, "take the old version's runs from this directory of recordings in place of running it")
	addParallelFlag(cmd, &f.Parallel)
	cmd.Flags().IntVar(&f.MaxSearchedScripts, "search", 0,
		"argo-rollouts: also run so many of the shortest scripts that end otherwise on NEW, as reckon search finds them")
	cmd.MarkFlagsMutuallyExclusive("baselines", "search")
	completeBy(cmd, "drill", completeDrills)
	return cmd
}

// baselinesArgs requires n arguments. It explains the extra argument that results from writing
// `--baselines DIR` instead of `--baselines=DIR`.
func baselinesArgs(n int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == n+1 && cmd.Flags().Changed("baselines") {
			return fmt.Errorf("%d arguments, expected %d: a directory of recordings is given as --baselines=DIR", n+1, n)
		}
		return cobra.ExactArgs(n)(cmd, args)
	}
}

func addBaselinesFlag(cmd *cobra.Command, dir *string, help string) {
	cmd.Flags().StringVar(dir, "baselines", "", help)
	cmd.Flags().Lookup("baselines").NoOptDefVal = defaultBaselines
}

func (a *app) gate(ctx context.Context, f *gateFlags) error {
	p, err := f.Plan(ctx)
	if err != nil {
		return err
	}
	if f.recorded != "" {
		sides, err := f.LoadRecordedRuns(ctx, f.recorded, p)
		if err != nil {
			return err
		}
		return a.decide(&f.Gate, sides, nil, f.output)
	}
	w, err := a.newExecutor(&runFlags{results: f.results})
	if err != nil {
		return exit.UsageError(err)
	}
	return f.Run(ctx, w, p, a.decider(f.output))
}

func (a *app) resumeGate(ctx context.Context, name string, f *gateFlags) error {
	w, err := a.newExecutor(&runFlags{results: f.results})
	if err != nil {
		return exit.UsageError(err)
	}
	return upgrade.ResumeGate(ctx, w, name, a.decider(f.output))
}

func (a *app) decider(output string) upgrade.GateDecisionFunc {
	return func(g *upgrade.Gate, sides upgrade.GateRuns, codes []int) error {
		return a.decide(g, sides, codes, output)
	}
}

// decide compares the runs of the old and the new version, prints whether the upgrade is
// acceptable, and returns an error with the exit code unless it is.
func (a *app) decide(f *upgrade.Gate, sides upgrade.GateRuns, codes []int, output string) error {
	c, err := lookup.CompareRunSets(f.Component+" "+f.OldVersion, sides[0], f.Component+" "+f.NewVersion, sides[1])
	if err != nil {
		return err
	}
	d := gate.Decide(f.Component, f.OldVersion, f.NewVersion, c, report.Verdicts(sides[2]))
	d.Notes = runVersionNotes(slices.Concat(sides[:]...))
	code := exit.MostSevereCode(append(codes, exit.CodeForOutcome(d.Outcome)))
	switch output {
	case "json":
		err = report.WriteGateJSON(a.Out, d, code)
	case "markdown":
		err = report.WriteGateMarkdown(a.Out, d)
	case "html":
		err = report.WriteGateHTML(a.Out, d, sides[0], sides[1])
	default:
		err = report.WriteGateText(a.Out, d, a.textOptions())
	}
	return exitWith(code, err)
}
