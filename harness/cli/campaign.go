package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// campaignFlags are the flags of every command that runs or combines a campaign. Each command registers
// those that apply to it.
type campaignFlags struct {
	plan.Overrides
	results, output, shard string
	label, versions, junit string
	keep, ginkgo           bool
	resume                 resumeFlags
	cluster                contextFlags
	pods                   jobFlags
	// scorecardOutputs replaces output for the campaign of a test.
	scorecardOutputs []output
}

func (f *campaignFlags) check() error {
	if f.results == "" {
		return errors.New("--results: the directory is missing")
	}
	if f.output == roleOutput {
		return errors.New("-o role cannot be combined with --resume")
	}
	return scheduler.CheckFilters(f.label, f.versions)
}

const (
	resumeFlag  = "resume"
	resumeUsage = "finish an interrupted campaign (default: the latest)"
)

// resumeFlags holds --resume, whose optional value names the campaign to continue.
type resumeFlags struct {
	value string
	// usableFlags names the command's own flags that have an effect on a resumed campaign. Every other one is
	// refused, so that a new flag is never silently overridden by the saved plan.
	usableFlags []string
}

// add registers --resume. usable names the flags that only this command accepts with it.
func (f *resumeFlags) add(cmd *cobra.Command, usage string, usable ...string) {
	f.usableFlags = append([]string{resumeFlag, "results", "output", "parallel", "source"}, usable...)
	cmd.Flags().StringVar(&f.value, resumeFlag, "", usage)
	cmd.Flag(resumeFlag).NoOptDefVal = campaign.LatestAlias
}

// campaignName returns the name of the campaign to continue, from the value of --resume or from the
// command's argument.
func (f *resumeFlags) campaignName(cmd *cobra.Command, args []string) (string, error) {
	var refused []string
	cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		if flag.Changed && !slices.Contains(f.usableFlags, flag.Name) {
			refused = append(refused, "--"+flag.Name)
		}
	})
	switch {
	case len(refused) > 0:
		return "", fmt.Errorf("--%s cannot be combined with %s: it reuses the saved plan", resumeFlag,
			strings.Join(refused, ", "))
	case f.value == "":
		return "", fmt.Errorf("--%s: the campaign is missing", resumeFlag)
	case len(args) == 0:
		return f.value, nil
	case f.value != campaign.LatestAlias:
		return "", fmt.Errorf("--%s takes one campaign, got %s and %s", resumeFlag, f.value, args[0])
	}
	return args[0], nil
}

// argsUnlessResumed validates the arguments with check. With --resume, it accepts one campaign instead.
func argsUnlessResumed(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed(resumeFlag) {
			return cobra.MaximumNArgs(1)(cmd, args)
		}
		return check(cmd, args)
	}
}

// newExecutor returns an executor that prints to this command's streams.
func (a *app) newExecutor(f *campaignFlags) (*campaignrun.Executor, error) {
	st := a.newStatus()
	e, err := a.engine(f.results, f.keep, st)
	if err != nil {
		return nil, err
	}
	o := campaignrun.Options{
		ResultsDir: f.results, KeepAfterRun: f.keep, Parallel: f.Parallel, FailOn: f.FailOn, RealImages: f.RealImages,
		Requests: f.SendsRequests(), JUnitPath: f.junit, PrintGinkgoOutput: f.ginkgo,
		LabelFilter: f.label, SemVerFilter: f.versions, Shard: f.shard,
		Job: f.pods.JobSpec, JobNamespaceFlag: f.pods.namespaceFlag, Kubeconfig: f.cluster.kubeconfig, TrustFile: f.cluster.trust,
	}
	return campaignrun.New(e, progress.NewTracker(st, a.verbose), a.Err, o, campaignrun.Hooks{
		BeforeBuild: func(cells []plan.Cell, showsPredictions bool) {
			a.announceBuild(e.Builder, st, cells, showsPredictions)
		},
		PrintResults: func(results []scheduler.Result, page, resumeHint string, codes ...int) error {
			return a.printResults(results, f.output, page, resumeHint, codes...)
		},
		PrintTest: func(t *campaignrun.TestResult, page, resumeHint string) error {
			return a.printTest(t, f.scorecardOutputs, page, resumeHint)
		},
		OpenCluster: func(ctx context.Context, w trust.AccessRequest) (*trust.Access, error) {
			return a.openTrusted(ctx, f.cluster, w)
		},
		RequireLinux: a.requireLinux,
	}), nil
}

// planRunner returns a function that runs a plan and writes the runs below results.
func (a *app) planRunner(results string) campaignrun.RunPlanFunc {
	return func(ctx context.Context, p *plan.Plan) ([]scheduler.Result, []int, error) {
		w, err := a.newExecutor(&campaignFlags{results: results})
		if err != nil {
			return nil, nil, err
		}
		return w.RunPlan(ctx, p)
	}
}
