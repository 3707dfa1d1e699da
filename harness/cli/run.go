package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/job"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

type runFlags struct {
	campaignFlags
	planHash   string
	rbac       rbacFlags
	allowDrift bool
}

func newRun(a *app) *cobra.Command {
	f := &runFlags{}
	cmd := &cobra.Command{
		Use:   "run DRILL|SCENARIO",
		Short: "Run a drill or scenario on real controllers",
		Long: `Run a drill file, a built-in drill or a scenario on a temporary cluster. Report
whether the workload stayed within its safety limits, and whether the controller
behaved as predicted. "reckon drills" and "reckon scenarios" list the names.

By default, only a wrong prediction fails the run. Use --fail-on unsafe in CI to
fail when a safety limit is exceeded.

` + detailsHeading + `
If a drill and a scenario share a name, the drill runs; write scenario:NAME for
the scenario.

Each run saves its recording and reports in RESULTS/runs. All runs of one command
form a campaign, saved in RESULTS/campaigns. --resume [CAMPAIGN] continues an
interrupted campaign with its saved settings, including --fail-on. It takes a
campaign ID or a drill name, and defaults to the latest campaign. It repeats only
the runs that were interrupted or invalid.

With --on, the runs execute in a Kubernetes Job on a cluster that is trusted for
the tier "jobs". Use -o role -n NAMESPACE to print the RBAC objects for that.

With --context, Reckon changes a Rollout on your own cluster. First review the
changes with "reckon plan" and the same flags, then pass its hash to --plan.

` + exitCodes{
			exit.CodePass:    "no run failed; a run can still be unsafe unless --fail-on is unsafe or any",
			exit.CodeFail:    "a run was mispredicted or unsafe, as selected by --fail-on",
			exit.CodeAborted: "interrupted, or stopped on request",
		}.help(exit.CodeUsage, exit.CodeInconclusive, exit.CodeInvalid, exit.CodeRefused, exit.CodeCleanupFailed),
		Example: examples("reckon run default", "reckon run my-drill.yaml --fail-on unsafe --parallel 2 --junit junit.xml",
			"reckon run rollback-window --set replicas=3 --version argo-rollouts=v1.9.2", "reckon run --resume",
			"reckon run nightly --on ci --image registry.example/reckon:1 --shards 12",
			"reckon run staged-rollback --context stage --rollout shop/checkout --plan HASH"),
		ValidArgsFunction: completeDrills,
		Args:              argsUnlessResumed(requireDrillArg),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed(resumeFlag) {
				return a.resumeRun(cmd, args, f)
			}
			return a.startRun(cmd, args[0], f)
		},
	}
	f.addPlanFlags(cmd)
	f.resume.add(cmd, resumeUsage, "from", "kubeconfig", "trust", "allow-drift", "fail-on", "keep", "ginkgo",
		"requests", realImagesFlag)
	f.cluster.addFiles(cmd)
	f.rbac.add(cmd)
	addAllowDriftFlag(cmd, &f.allowDrift)
	a.addSourceFlag(cmd)
	addResultsFlag(cmd, &f.results)
	addOutputFlag(cmd, &f.output, "text", "json", "markdown", roleOutput)
	addParallelFlag(cmd, &f.Parallel)
	addFailOnFlag(cmd, &f.FailOn, failOnUsage)
	completeBy(cmd, resumeFlag, completeCampaigns(&f.results, cobra.ShellCompDirectiveNoFileComp))
	cmd.Flags().BoolVar(&f.keep, "keep", false, "keep each cluster running after its run until Ctrl-C; with --on, keep the Job")
	cmd.Flags().BoolVar(&f.ginkgo, "ginkgo", false, "print the output of the Ginkgo test framework to standard error")
	return cmd
}

// addPlanFlags registers the flags that determine what a campaign runs, and where.
func (f *runFlags) addPlanFlags(cmd *cobra.Command) {
	addOverrideFlags(cmd, &f.Overrides)
	addRealTimeFlag(cmd, &f.RealTime)
	addRealImageFlags(cmd, &f.RealImageOverrides)
	cmd.Flags().StringVar(&f.label, "label-filter", "",
		"run only cells whose scenario, provider or version matches, such as 'rollback-window && argo-rollouts-v1.8.2'")
	cmd.Flags().StringVar(&f.versions, "sem-ver-filter", "", "run only cells with this version, such as argo-rollouts=1.8.2")
	cmd.Flags().StringVar(&f.shard, "shard", "", "run one shard of the cells, such as 2/8; \"reckon merge\" combines the shards")
	cmd.Flags().StringVar(&f.planHash, "plan", "", "run only if the plan still has this hash, which \"reckon plan\" prints")
	cmd.Flags().StringVar(&f.junit, "junit", "", "write a JUnit report with one test case per cell to this file")
	f.cluster.addContext(cmd)
	f.pods.add(cmd)
}

func (a *app) resumeRun(cmd *cobra.Command, args []string, f *runFlags) error {
	name, err := f.resume.campaignName(cmd, args)
	if err := cmp.Or(err, f.check()); err != nil {
		return exit.UsageError(err)
	}
	w, err := a.newExecutor(&f.campaignFlags)
	if err != nil {
		return exit.UsageError(err)
	}
	return w.Resume(cmd.Context(), name)
}

// startRun starts a drill locally, in a Job (--on) or on an existing cluster (--context).
func (a *app) startRun(cmd *cobra.Command, drill string, f *runFlags) error {
	if f.output == roleOutput {
		if f.pods.Namespace == "" {
			return exit.UsageError(errors.New("-o role requires --namespace, the namespace of the Job for --on; " +
				"for the RBAC objects of --context, use `reckon plan -o role`"))
		}
		return a.printRBAC(f.rbac, job.RequiredPermissions(f.pods.Namespace))
	}
	if err := f.pods.check(cmd.Flags().Changed); err != nil {
		return exit.UsageError(err)
	}
	if f.cluster.context != "" {
		return a.runLiveDrill(cmd.Context(), drill, f)
	}
	return a.run(cmd.Context(), drill, f)
}

func checkParallel(cmd *cobra.Command, parallel int) error {
	if cmd.Flags().Changed("parallel") && (parallel < 1 || parallel > drills.MaxParallel) {
		return fmt.Errorf("--parallel: invalid value %d, expected 1 to %d", parallel, drills.MaxParallel)
	}
	return nil
}

// addWorkloadFlags registers the flags that choose a workload, its parameters and limits, and versions.
func addWorkloadFlags(cmd *cobra.Command, o *plan.Overrides) {
	cmd.Flags().StringArrayVar(&o.ParamAssignments, "set", nil, "set a scenario parameter, as NAME=VALUE with a YAML value (repeatable)")
	cmd.Flags().StringArrayVar(&o.GuardLimits, "guard", nil, "set a safety limit, as GUARD=LIMIT, such as overload=2 (repeatable)")
	cmd.Flags().StringVar(&o.RolloutPath, "rollout", "",
		"your Rollout to test: a file, chart, overlay or repository, as PATH or PATH#NAMESPACE/NAME, or - for standard input; with --context, NAMESPACE/NAME")
	cmd.Flags().StringVar(&o.DeploymentPath, "deployment", "",
		"your Deployment to test: a file, chart, overlay or repository, as PATH or PATH#NAMESPACE/NAME, or - for standard input")
	cmd.Flags().StringVar(&o.StatefulSetPath, "statefulset", "",
		"your StatefulSet to test: a file, chart, overlay or repository, as PATH or PATH#NAMESPACE/NAME, or - for standard input")
	addPluginFlag(cmd, &o.Plugins)
	cmd.Flags().StringArrayVar(&o.Versions, "version", nil,
		"version of a component, as COMPONENT=VERSION or COMPONENT=SOURCE-DIR; VERSION may be latest, or a line such as v1.9.x")
	cmd.Flags().StringVar(&o.KubernetesVersion, "kubernetes", "", "short for --version kubernetes=VERSION")
	completeBy(cmd, "set", completeSet)
	completeBy(cmd, "version", completeVersion)
	complete(cmd, "kubernetes", toolchain.ComponentByName(scenario.Kubernetes).Known)
	addPreRunCheck(cmd, func(*cobra.Command) error {
		o.KubernetesVersion = drills.CanonicalVersion(o.KubernetesVersion)
		for i, given := range o.Versions {
			if component, version, ok := strings.Cut(given, "="); ok {
				o.Versions[i] = component + "=" + drills.CanonicalVersion(version)
			}
		}
		return nil
	})
}

func addPluginFlag(cmd *cobra.Command, plugins *[]string) {
	cmd.Flags().StringArrayVar(plugins, "plugin", nil,
		"give Argo Rollouts a traffic router plugin that your Rollout uses, as NAME=PATH of its program (repeatable)")
}

// addOverrideFlags registers the flags that override a drill's parameters, versions and provider.
func addOverrideFlags(cmd *cobra.Command, o *plan.Overrides) {
	addWorkloadFlags(cmd, o)
	cmd.Flags().StringVar(&o.Provider, "provider", "", "cluster provider: embedded (simulated pods) or kind (real pods)")
	cmd.Flags().StringVar(&o.NodeImage, "node-image", "",
		"node image for kind: an image reference, build, or auto (use kind's image if available, else build)")
	cmd.Flags().IntVar(&o.Repetitions, "repeat", 0, "number of runs of each cell (default: the drill's setting)")
	sendsRequests := cmd.Flags().Bool("requests", false,
		"send real requests through Traefik to the simulated pods, and count those that fail; short for --set requests=true")
	complete(cmd, "provider", cluster.Providers())
	addPreRunCheck(cmd, func(cmd *cobra.Command) error {
		if *sendsRequests {
			o.SendRequests()
		}
		if cmd.Flags().Changed("repeat") && o.Repetitions < 1 {
			return fmt.Errorf("--repeat: invalid value %d, expected at least 1", o.Repetitions)
		}
		return nil
	})
}

func (a *app) run(ctx context.Context, arg string, f *runFlags) error {
	if err := f.check(); err != nil {
		return exit.UsageError(err)
	}
	f.Resolver = a.newResolver(ctx, f.shard != "")
	p, err := resolve.PlanDrill(ctx, arg, f.Overrides)
	if err != nil {
		return err
	}
	if f.planHash != "" && f.planHash != p.Hash() {
		return &exit.Error{Code: exit.CodeRefused,
			Err: fmt.Errorf("the plan has changed: its hash is %s, not %s; review it with `reckon plan %s` and the same flags", p.Hash(), f.planHash, arg)}
	}
	w, err := a.newExecutor(&f.campaignFlags)
	if err != nil {
		return exit.UsageError(err)
	}
	err = w.Run(ctx, campaign.Manifest{Drill: arg, Overrides: f.Overrides, Plan: p})
	if errors.Is(err, scheduler.ErrNoCellSelected) {
		return exit.UsageError(fmt.Errorf("%w: none of the %d cells matches --label-filter %q and --sem-ver-filter %q",
			err, len(p.Cells), f.label, f.versions))
	}
	return err
}
