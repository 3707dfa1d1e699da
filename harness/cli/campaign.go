package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// runPlanFlags and gatePlanFlags are the flags that cannot be combined with --resume, because the
// saved campaign already determines them.
var (
	runPlanFlags = []string{"set", "guard", "rollout", "deployment", "statefulset", "plugin", "version", "kubernetes", "provider",
		"node-image", "repeat", "real-time", "label-filter", "sem-ver-filter", "shard", "plan", "junit",
		"context", "on", "namespace", "image", "shards", "cpu", "arch"}
	gatePlanFlags = []string{"set", "guard", "rollout", "deployment", "statefulset", "plugin", "version", "kubernetes", "provider",
		"node-image", "repeat", "real-time", "drill", "fleet", "baselines", "recorded", "search", "chaos", "faults", "budget", "seed",
		"manifests", requireCompleteFlag}
)

// addResumeFlag registers --resume, whose optional value names the campaign to continue.
func addResumeFlag(cmd *cobra.Command, campaignOf *string) {
	cmd.Flags().StringVar(campaignOf, resumeFlag, "", "finish an interrupted campaign (default: the latest)")
	cmd.Flags().Lookup(resumeFlag).NoOptDefVal = campaign.LatestAlias
}

// campaignToResume returns the name of the campaign to continue, from the value of --resume or from
// the command's argument. It fails if the user also set one of the flags in planned, because a
// resumed campaign reuses its saved plan.
func campaignToResume(cmd *cobra.Command, args []string, value string, planned []string) (string, error) {
	for _, name := range planned {
		if cmd.Flags().Changed(name) {
			return "", fmt.Errorf("--%s cannot be combined with --%s: it reuses the saved plan", resumeFlag, name)
		}
	}
	switch {
	case value == "":
		return "", fmt.Errorf("--%s: the campaign is missing", resumeFlag)
	case len(args) == 0:
		return value, nil
	case value != campaign.LatestAlias:
		return "", fmt.Errorf("--%s takes one campaign, got %s and %s", resumeFlag, value, args[0])
	}
	return args[0], nil
}

// newExecutor returns an executor that prints to this command's streams.
func (a *app) newExecutor(f *runFlags) (*campaignrun.Executor, error) {
	st := a.newStatus()
	e, err := a.engine(f.results, f.keep, st)
	if err != nil {
		return nil, err
	}
	o := campaignrun.Options{
		ResultsDir: f.results, KeepAfterRun: f.keep, Parallel: f.Parallel, FailOn: f.FailOn,
		JUnitPath: f.junit, PrintGinkgoOutput: f.ginkgo,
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
		w, err := a.newExecutor(&runFlags{results: results})
		if err != nil {
			return nil, nil, err
		}
		return w.RunPlan(ctx, p)
	}
}

func (a *app) resume(ctx context.Context, name string, f *runFlags) error {
	if err := f.check(); err != nil {
		return exit.UsageError(err)
	}
	w, err := a.newExecutor(f)
	if err != nil {
		return exit.UsageError(err)
	}
	return w.Resume(ctx, name)
}

const resumeFlag = "resume"
