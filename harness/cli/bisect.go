package cli

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/upgrade"
)

type bisectFlags struct {
	upgrade.BisectOptions
	results, output string
}

func newBisect(a *app) *cobra.Command {
	f := &bisectFlags{}
	cmd := &cobra.Command{
		Use:   "bisect DRILL --good V --bad V",
		Short: "Find the first release in which a drill goes otherwise",
		Long: `Run a drill on the good version and on the bad one, make sure that they differ,
and halve the releases between them that can be had, each compared with the good
one. A release whose runs do not tell, or that cannot be built, is passed by.
Durations do not count. Where a difference comes and goes between the two, a
release is found in which it begins, and not always the first. With --baselines
every release is compared, from the good one on.

` + exitCodesHelp(exit.CodePass, exit.CodeUsage, exit.CodeInconclusive, exit.CodeInvalid, exit.CodeAborted, exit.CodeCleanupFailed),
		Example: examples("reckon bisect rollback-window --set routing=subsets --good v1.7.2 --bad v1.10.1",
			"reckon bisect scenario:rollback-window --good v1.7.2 --bad v1.10.1 --baselines"),
		Args:              baselinesArgs(1),
		ValidArgsFunction: completeDrills,
		RunE:              func(cmd *cobra.Command, args []string) error { return a.bisect(cmd.Context(), args[0], f) },
	}
	addOverrideFlags(cmd, &f.Overrides)
	a.addFromFlag(cmd)
	cmd.Flags().StringVar(&f.GoodVersion, "good", "", "version to compare with")
	cmd.Flags().StringVar(&f.BadVersion, "bad", "", "later version that differs from it")
	cmd.Flags().StringVar(&f.Component, "component", "", "component whose versions these are (default: the one that the drill is about)")
	addBaselinesFlag(cmd, &f.BaselinesDir, "search the versions that this directory has recordings of, and run nothing")
	addResultsFlag(cmd, &f.results)
	addParallelFlag(cmd, &f.Parallel)
	addOutputFlag(cmd, &f.output, "text", "json")
	return cmd
}

func (a *app) bisect(ctx context.Context, drill string, f *bisectFlags) error {
	f.Out, f.Err, f.RunPlan = a.Out, a.Err, a.planRunner(f.results)
	f.NewBuilder = func() (*toolchain.Builder, error) { return a.builder(a.newStatus()) }
	if f.output == "json" {
		f.Out = io.Discard
	}
	result, err := upgrade.Bisect(ctx, drill, &f.BisectOptions)
	if result != nil && f.output == "json" {
		if err := report.EncodeJSON(a.Out, result); err != nil {
			return err
		}
	}
	return err
}
