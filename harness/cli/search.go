package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/search"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutsearch"
	"reckon.dev/reckon/scenarios/kubernetes/workloadscript"
)

// maxMoves is the highest value that `reckon search --moves` accepts. Each additional move, such as
// an update or an abort, multiplies the number of sequences to simulate by four to five.
const maxMoves = 20

// searchMemoryLimit is the Go runtime's soft memory limit during a search, in bytes.
const searchMemoryLimit = 800 << 20

type searchFlags struct {
	search.Options
	confirm         bool
	results, output string
}

func newSearch(a *app) *cobra.Command {
	f := &searchFlags{}
	cmd := &cobra.Command{
		Use:   "search",
		Short: "Find the shortest sequence of actions that breaks a workload",
		Long: `Simulate every sequence of up to --moves moves (actions such as update or abort)
on a Rollout, Deployment or StatefulSet. No cluster is needed. The search reports
the shortest sequences that exceed a safety limit, leave the workload stuck, or
make a command do the opposite of what it should.

With --from and --to, it reports sequences that end differently on the new
release, or cause a problem only there. With --confirm, it also runs each
reported sequence on the real controller.

` + detailsHeading + `
Moves for a Rollout: ` + rolloutsearch.MovesDescription + `.

Moves for a Deployment: ` + workloadscript.SearchMovesHelp + `.

` + exitCodes{
			exit.CodePass: "no problem was found within --moves moves", exit.CodeFail: "at least one problem was found",
			exit.CodeInconclusive: "no problem was found, but the version is not modeled or memory ran out",
		}.help(exit.CodeUsage, exit.CodeAborted, exit.CodeCleanupFailed),
		Example: examples("reckon search --rollout checkout.yaml",
			"reckon search --rollout checkout.yaml --from v1.8.3 --to v1.9.2 --confirm",
			"reckon search --rollout checkout.yaml --guard stuck --moves 6 --drill found.yaml",
			"reckon search --statefulset db.yaml --from v1.34.3 --to v1.35.0"),
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.search(cmd.Context(), f) },
	}
	cmd.Flags().StringVar(&f.RolloutPath, "rollout", "", "Rollout to search: a file, chart, overlay or repository, as PATH or PATH#NAMESPACE/NAME, or - for standard input")
	cmd.Flags().StringVar(&f.DeploymentPath, "deployment", "", "Deployment to search, in the same forms as --rollout")
	cmd.Flags().StringVar(&f.StatefulSetPath, "statefulset", "", "StatefulSet to search, in the same forms as --rollout")
	cmd.Flags().StringArrayVar(&f.ParamAssignments, "set", nil,
		"set a parameter of the rollout, deployment or statefulset scenario, as PARAMETER=YAML")
	cmd.Flags().StringArrayVar(&f.Versions, "version", nil, "controller version: argo-rollouts=VERSION or kubernetes=VERSION")
	cmd.Flags().StringArrayVar(&f.Guards, "guard", nil,
		"search only for this problem, optionally with a limit such as overload=2. For Rollouts: "+
			strings.Join(search.RolloutGuardNames(), ", ")+". For Deployments and StatefulSets: "+
			strings.Join(search.WorkloadGuardNames(), ", ")+` (default: all except "missing")`)
	cmd.Flags().IntVar(&f.MaxMoves, "moves", 5, "maximum number of moves in a sequence")
	cmd.Flags().IntVar(&f.MaxFaults, "most", 5, "maximum number of sequences to report, shortest first; 0 reports all")
	cmd.Flags().StringVar(&f.OldVersion, "from", "", "old controller release, to compare with --to")
	cmd.Flags().StringVar(&f.NewVersion, "to", "", "new controller release, to compare with --from")
	cmd.Flags().BoolVar(&f.confirm, "confirm", false, "run each reported sequence on the real controller")
	addRealTimeFlag(cmd, &f.RealTime)
	addResultsFlag(cmd, &f.results)
	cmd.Flags().StringVar(&f.DrillFile, "drill", "", "save the reported sequences in this drill file, for reckon run or reckon gate")
	addOutputFlag(cmd, &f.output, "text", "json")
	completeBy(cmd, "version", completeVersion)
	complete(cmd, "guard", lists.Unique(slices.Concat(search.RolloutGuardNames(), search.WorkloadGuardNames())))
	for _, flag := range []string{"from", "to"} {
		complete(cmd, flag, toolchain.ComponentByName(scenario.ArgoRollouts).Known)
	}
	cmd.MarkFlagsRequiredTogether("from", "to")
	cmd.MarkFlagsMutuallyExclusive("from", "version")
	cmd.MarkFlagsMutuallyExclusive("rollout", "deployment", "statefulset")
	addPreRunCheck(cmd, func(cmd *cobra.Command) error { return cmp.Or(f.check(cmd), f.CheckDrillFile()) })
	setFlagGroup(cmd, outputFlags, "drill")
	return cmd
}

func (f *searchFlags) check(cmd *cobra.Command) error {
	for _, name := range []string{"rollout", "deployment", "statefulset", "from", "to"} {
		if flag := cmd.Flag(name); flag.Changed && flag.Value.String() == "" {
			return fmt.Errorf("--%s is empty: specify a value or omit the flag", name)
		}
	}
	switch {
	case f.MaxMoves < 1 || f.MaxMoves > maxMoves:
		return fmt.Errorf("--moves must be between 1 and %d, got %d", maxMoves, f.MaxMoves)
	case f.MaxFaults < 0:
		return fmt.Errorf("--most must be 1 or more, or 0 for all; got %d", f.MaxFaults)
	case slices.ContainsFunc(f.Versions, func(v string) bool { return strings.HasPrefix(v, "kube-controller-manager=") }):
		return errors.New("search does not support --version kube-controller-manager; use --version kubernetes=VERSION")
	}
	for _, v := range []struct{ flag, version string }{{"--from", f.OldVersion}, {"--to", f.NewVersion}} {
		if v.version != "" && !scenario.IsVersionQuery(v.version) && !semver.IsValid(scenario.ModelVersion(v.version)) {
			return fmt.Errorf("%s: %q is not a valid version; expected a release such as v1.9.2, or DIRECTORY@v1.9.2", v.flag, v.version)
		}
	}
	for _, set := range f.ParamAssignments {
		if strings.HasPrefix(set, "script=") {
			return errors.New("--set script cannot be used with search, which generates the scripts itself")
		}
	}
	return nil
}

func (a *app) search(ctx context.Context, f *searchFlags) error {
	f.Resolver = a.newResolver(ctx, false)
	s, err := search.New(ctx, &f.Options)
	if err != nil {
		return err
	}
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(searchMemoryLimit))
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	out := s.Run(ctx)
	codes := []int{exit.CodePass}
	if len(out.Faults) > 0 {
		codes = append(codes, exit.CodeFail)
	} else if len(out.UnmodeledVersions) > 0 || out.HitMemoryLimit {
		codes = append(codes, exit.CodeInconclusive)
	}
	if ctx.Err() != nil {
		codes, out.Interrupted = append(codes, exit.CodeAborted), true
	} else if f.confirm && len(out.Faults) > 0 {
		more, err := s.ConfirmFaults(ctx, a.planRunner(f.results), &out)
		if err != nil {
			return exit.WrapBuildError(ctx, err)
		}
		codes = append(codes, more...)
	}
	// Write the file first, so that a failure cannot contradict the exit code in the output.
	if err := s.WriteDrillFile(out.Faults); err != nil {
		return exit.UsageError(err)
	}
	status := exit.Summarize(codes)
	out.ExitCode = status.Code
	if f.output == "json" {
		err = report.EncodeJSON(a.Out, out)
	} else {
		err = s.PrintResult(a.newPrinter(), out, status)
	}
	return exitWith(out.ExitCode, err)
}
