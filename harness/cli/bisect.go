package cli

import (
	"cmp"
	"context"
	"io"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/upgradegate"
)

type bisectFlags struct {
	upgradegate.BisectOptions
	output string
}

func newBisect(a *app) *cobra.Command {
	f := &bisectFlags{}
	cmd := &cobra.Command{
		Use:   "bisect DRILL --good V --bad V",
		Short: "Find the release in which a controller's behavior changed",
		Long: `Run a drill on the good and the bad version to confirm that they differ, then
binary-search the releases between them. Each release is compared with the good
one. Releases that cannot be built or give inconclusive runs are skipped, and
differences in timing are ignored.

If a change was reverted and made again, the search may find the later one. With
--baselines, every recorded release is compared in order, so the first is found.

` + exitCodes{
			exit.CodePass:         "the first release that differs was found",
			exit.CodeInconclusive: "no release was shown to differ, or a skipped release may be the first",
		}.help(exit.CodeUsage, exit.CodeInvalid, exit.CodeAborted, exit.CodeCleanupFailed),
		Example: examples("reckon bisect rollback-window --set routing=subsets --good v1.7.2 --bad v1.10.1",
			"reckon bisect scenario:rollback-window --good v1.7.2 --bad v1.10.1 --baselines"),
		Args:              baselinesArgs(1),
		ValidArgsFunction: completeDrills,
		RunE:              func(cmd *cobra.Command, args []string) error { return a.bisect(cmd.Context(), args[0], f) },
	}
	addOverrideFlags(cmd, &f.Overrides)
	addRealTimeFlag(cmd, &f.RealTime)
	a.addSourceFlag(cmd)
	cmd.Flags().StringVar(&f.GoodVersion, "good", "", "release that has the old behavior")
	cmd.Flags().StringVar(&f.BadVersion, "bad", "", "later release that has the new behavior")
	cmd.Flags().StringVar(&f.Component, "component", "", "component to bisect (default: the controller that the drill tests)")
	addBaselinesFlag(cmd, &f.BaselinesDir, "compare the recordings in this directory instead of running anything")
	addResultsFlag(cmd, &f.ResultsDir)
	addParallelFlag(cmd, &f.Parallel)
	addOutputFlag(cmd, &f.output, "text", "json")
	return cmd
}

func (a *app) bisect(ctx context.Context, drill string, f *bisectFlags) error {
	f.Out, f.Err, f.RunPlan = a.Out, a.Err, a.planRunner(f.ResultsDir)
	f.Resolver = a.newResolver(ctx, false)
	f.NewBuilder = func() (*toolchain.Builder, error) { return a.builder(a.newStatus()) }
	if f.output == "json" {
		f.Out = io.Discard
	}
	result, err := upgradegate.Bisect(ctx, drill, &f.BisectOptions)
	switch {
	case result == nil:
		return err
	case f.output == "json":
		return cmp.Or(report.EncodeJSON(a.Out, result), err)
	}
	return exitWith(result.ExitCode, nil) // the text output already explains the code
}
