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
	"reckon.dev/reckon/scenarios/kubernetes/scripted"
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
		Short: "Find the fewest moves after which something goes wrong with a Rollout, a Deployment or a StatefulSet",
		Long: `Play every script of up to --moves moves on the model of the controller, and tell
those after which a guard is broken, the workload is stuck for good, or a command
does the opposite of its name. Nothing can be left out of them. With --from and
--to they are those that end otherwise on the new release, or go wrong there only.
What is not found takes more moves than that, by the model.

The moves of a Rollout: ` + rolloutsearch.MovesDescription + `.

Of a Deployment: ` + scripted.SearchMovesHelp + `.

With --confirm each script that is told is played on the real controller.

` + exitCodesHelp(exit.CodePass, exit.CodeFail, exit.CodeUsage, exit.CodeInconclusive, exit.CodeInvalid,
			exit.CodeAborted, exit.CodeCleanupFailed),
		Example: examples("reckon search --rollout checkout.yaml",
			"reckon search --rollout checkout.yaml --from v1.8.3 --to v1.9.2 --confirm",
			"reckon search --rollout checkout.yaml --guard stuck --moves 6 --drill found.yaml",
			"reckon search --statefulset db.yaml --from v1.34.3 --to v1.35.0"),
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.search(cmd.Context(), f) },
	}
	cmd.Flags().StringVar(&f.RolloutPath, "rollout", "", "manifest of a Rollout of your own, - for standard input, or FILE#NAMESPACE/NAME")
	cmd.Flags().StringVar(&f.DeploymentPath, "deployment", "", "a Deployment of your own, likewise")
	cmd.Flags().StringVar(&f.StatefulSetPath, "statefulset", "", "a StatefulSet of your own, likewise")
	cmd.Flags().StringArrayVar(&f.ParamAssignments, "set", nil,
		"set a parameter of scenario rollout, deployment or statefulset, PARAMETER=YAML")
	cmd.Flags().StringArrayVar(&f.Versions, "version", nil, "version of the controller, argo-rollouts=VERSION or kubernetes=VERSION")
	cmd.Flags().StringArrayVar(&f.Guards, "guard", nil,
		"look for this only, one of "+strings.Join(search.RolloutGuardNames(), ", ")+", or of the other kinds "+
			strings.Join(search.WorkloadGuardNames(), ", ")+"; a guard may have a limit, such as overload=2 (default: all but missing)")
	cmd.Flags().IntVar(&f.MaxMoves, "moves", 5, "most moves of a script")
	cmd.Flags().IntVar(&f.MaxFaults, "most", 5, "tell so many of what is found, the fewest moves first; 0: all")
	cmd.Flags().StringVar(&f.OldVersion, "from", "", "release that --to is compared with")
	cmd.Flags().StringVar(&f.NewVersion, "to", "", "later release of the controller")
	cmd.Flags().BoolVar(&f.confirm, "confirm", false, "play what is told on the real controller")
	addResultsFlag(cmd, &f.results)
	cmd.Flags().StringVar(&f.DrillFile, "drill", "", "write what is told to this drill file, which reckon run and reckon gate take")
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
	return cmd
}

func (f *searchFlags) check(cmd *cobra.Command) error {
	for _, name := range []string{"rollout", "deployment", "statefulset", "from", "to"} {
		if flag := cmd.Flag(name); flag.Changed && flag.Value.String() == "" {
			return fmt.Errorf("--%s is empty: give it a value, or leave it out", name)
		}
	}
	switch {
	case f.MaxMoves < 1 || f.MaxMoves > maxMoves:
		return fmt.Errorf("--moves: %d is no number of moves, expected 1 to %d", f.MaxMoves, maxMoves)
	case f.MaxFaults < 0:
		return fmt.Errorf("--most: %d is no number of scripts, expected 1 or more, or 0 for all", f.MaxFaults)
	case slices.ContainsFunc(f.Versions, func(v string) bool { return strings.HasPrefix(v, "kube-controller-manager=") }):
		return errors.New("--version kube-controller-manager: a search is about whole releases, expected kubernetes=VERSION")
	}
	for _, v := range []struct{ flag, version string }{{"--from", f.OldVersion}, {"--to", f.NewVersion}} {
		if v.version != "" && !semver.IsValid(scenario.ModelVersion(v.version)) {
			return fmt.Errorf("%s: %q is no version, expected one such as v1.9.2, or directory@v1.9.2", v.flag, v.version)
		}
	}
	for _, set := range f.ParamAssignments {
		if strings.HasPrefix(set, "script=") {
			return errors.New("--set script: it is what is looked for")
		}
	}
	return nil
}

func (a *app) search(ctx context.Context, f *searchFlags) error {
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
	out.ExitCode = exit.MostSevereCode(codes)
	if f.output == "json" {
		err = report.EncodeJSON(a.Out, out)
	} else {
		err = s.PrintResult(a.newPrinter(), out)
	}
	if err != nil {
		return err
	}
	return exitWith(out.ExitCode, exit.UsageError(s.WriteDrillFile(out.Faults)))
}
