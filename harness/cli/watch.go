package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/live/livedrill"
	"reckon.dev/reckon/harness/workflow/live/livewatch"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
)

type watchFlags struct {
	contextFlags
	namespace, results, output string
	versions                   []string
	limit                      time.Duration
	all                        bool
	failOn                     judge.FailOn
	rbac                       rbacFlags
}

// permissions returns the RBAC permissions that the watch needs.
func (f *watchFlags) permissions() []trust.Permission {
	site := livewatch.Site{Namespace: f.namespace}
	if !f.all {
		return slices.Concat(livedrill.ReadPermissions(site), site.OptionalPermissions(),
			site.ControllerPermissions(f.rbac.controllerNamespace))
	}
	site.Controller = &livewatch.Controller{Namespace: cmp.Or(f.rbac.controllerNamespace, "argo-rollouts")}
	return livedrill.ReadPermissions(site)
}

func newWatch(a *app) *cobra.Command {
	var f watchFlags
	cmd := &cobra.Command{
		Use:   "watch --context CONTEXT -n NAMESPACE rollout/NAME",
		Short: "Observe a Rollout on your cluster, read-only, and report whether a change was safe",
		Long: `Record an update, rollback or abort of a Rollout on your cluster while you or your
tools make it. When the Rollout is idle again, report whether it stayed within its
safety limits and whether the controller behaved as predicted. Ctrl-C ends the
recording early and reports on what was recorded. "reckon report" shows it again.

With --all, record an upgrade of Argo Rollouts itself, and report which Rollouts in
the namespace it affected. The controller's namespace must also be trusted.

Reckon writes nothing to the cluster. -o role prints the RBAC objects that watch and
plan need. With --all they include the controller's namespace, by default argo-rollouts.

` + exitCodes{
			exit.CodePass: "the run did not fail; it can still be unsafe unless --fail-on is unsafe or any",
			exit.CodeFail: "the run was mispredicted or unsafe, as selected by --fail-on", exit.CodeUsage: "invalid arguments, or the cluster is unreachable",
			exit.CodeInconclusive: "nothing changed, or too little was observed to decide", exit.CodeInvalid: "the recording failed",
			exit.CodeRefused: "the cluster or namespace is not trusted, or RBAC permissions are missing",
		}.help(),
		Example: examples("reckon watch -n shop -o role | kubectl --context stage apply -f -",
			"reckon watch --context stage -n shop rollout/checkout", "reckon watch --context stage -n shop --all"),
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.namespace == "" {
				return exit.UsageError(errors.New("--namespace is required, such as -n shop"))
			}
			if f.output == roleOutput {
				return a.printRBAC(f.rbac, f.permissions())
			}
			if f.all && len(args) == 0 {
				return a.watchAll(cmd.Context(), f)
			}
			if f.all || len(args) == 0 {
				return exit.UsageError(errors.New("expected a Rollout, such as rollout/checkout, or --all"))
			}
			return a.watch(cmd.Context(), args[0], f)
		},
	}
	f.add(cmd)
	cmd.Flags().StringVarP(&f.namespace, "namespace", "n", "", "namespace of the Rollout")
	cmd.Flags().StringArrayVar(&f.versions, "version", nil, "installed controller version, as "+scenario.ArgoRollouts+
		"=VERSION (default: read from its Deployment, if that namespace is trusted)")
	cmd.Flags().BoolVar(&f.all, "all", false, "watch all Rollouts in the namespace during an upgrade of Argo Rollouts")
	f.rbac.add(cmd)
	f.rbac.addControllerNamespace(cmd)
	cmd.Flags().DurationVar(&f.limit, "for", 0, "stop watching after this time, such as 30m")
	addFailOnFlag(cmd, &f.failOn, failOnUsage)
	addResultsFlag(cmd, &f.results)
	addOutputFlag(cmd, &f.output, "text", "json", "markdown", "junit", roleOutput)
	setFlagGroup(cmd, workloadFlags, "namespace")
	return cmd
}

// parseRolloutName returns the name in NAME or rollout/NAME. It accepts the resource names that
// kubectl accepts.
func parseRolloutName(arg string) (string, error) {
	kind, name, typed := strings.Cut(arg, "/")
	if !typed {
		kind, name = "rollout", arg
	}
	if !slices.Contains([]string{"rollout", "rollouts", "ro", "rollout.argoproj.io", "rollouts.argoproj.io"}, kind) ||
		name == "" || strings.Contains(name, "/") {
		return "", fmt.Errorf("%q does not name a Rollout; expected rollout/NAME, such as rollout/checkout", arg)
	}
	return name, nil
}

// parseRolloutsVersion returns the Argo Rollouts version in the values of --version, or "" if there
// is none.
func parseRolloutsVersion(versions []string) (string, error) {
	out := ""
	for _, v := range versions {
		component, version, _ := strings.Cut(v, "=")
		if component != scenario.ArgoRollouts || scenario.CheckRelease("", version) != nil {
			return "", fmt.Errorf("--version: invalid value %q; expected the installed release, such as %s=v1.9.2", v, scenario.ArgoRollouts)
		}
		out = version
	}
	return out, nil
}

// openNamespace connects to a namespace of an existing cluster and determines the Argo Rollouts
// version that runs there.
func (a *app) openNamespace(ctx context.Context, f contextFlags, namespace string, tier trust.Tier,
	versions []string) (livewatch.Site, string, error) {
	version, err := parseRolloutsVersion(versions)
	if err != nil {
		return livewatch.Site{}, "", exit.UsageError(err)
	}
	access, err := a.openTrusted(ctx, f, trust.AccessRequest{Context: f.context, Namespace: namespace, Tier: tier})
	if err != nil {
		return livewatch.Site{}, "", err
	}
	site := livewatch.Site{Access: access, Namespace: namespace, Clock: a.Clock}
	if version != "" {
		return site, version, nil
	}
	controller, err := site.FindController(ctx)
	switch {
	case err == nil:
		a.newStatus().Printf("found Argo Rollouts %s in Deployment %s/%s", controller.Version, controller.Namespace, controller.Name)
		return site, controller.Version, nil
	case errors.Is(err, livewatch.ErrNoVersion) && site.RolloutsVersionFromClusterUp() != "":
		return site, site.RolloutsVersionFromClusterUp(), nil
	}
	return site, "", exit.UsageError(fmt.Errorf("%w. To name the version, pass --version %s=VERSION", err, scenario.ArgoRollouts))
}

// watchAll records and judges an upgrade of the controller.
func (a *app) watchAll(ctx context.Context, f watchFlags) error {
	access, err := a.openTrusted(ctx, f.contextFlags,
		trust.AccessRequest{Context: f.context, Namespace: f.namespace, Tier: trust.TierWatch})
	if err != nil {
		return err
	}
	site := livewatch.Site{Access: access, Namespace: f.namespace, Clock: a.Clock}
	if site.Controller, err = site.FindController(ctx); err != nil {
		return exit.UsageError(fmt.Errorf("--all watches the controller's Deployment during an upgrade: %w", err))
	}
	run := a.newWatchRun(site, f, "upgrade of Argo Rollouts", site.Controller.Version)
	dir, out, err := run.WatchUpgrade(ctx)
	return a.printWatchResult(out, dir, err, f)
}

func (a *app) newWatchRun(site livewatch.Site, f watchFlags, cell, version string) livewatch.Run {
	return livewatch.Run{
		Site: site, Drill: "watch", Cell: fmt.Sprintf("watch[%s]", cell), ArgoRolloutsVersion: version,
		Gate:       judge.Gate{Claims: "fail", Guards: "report"}.WithFailOn(f.failOn),
		ResultsDir: f.results, ReckonVersion: ownVersion(), Logf: a.newStatus().Printf,
	}
}

// printWatchResult prints the run that a watch recorded, or maps its error to an exit code.
func (a *app) printWatchResult(out report.RunData, dir engine.RunDir, err error, f watchFlags) error {
	if errors.Is(err, infer.ErrNoMoves) {
		progress.PrintError(a.Err, fmt.Sprintf("%s: %v", f.namespace, err))
		fmt.Fprintf(a.Err, "Exit code %d: no change was observed, so there is no result.\n", exit.CodeInconclusive)
		return &exit.Error{Code: exit.CodeInconclusive}
	}
	if err != nil {
		return exit.WrapClusterAccessError(err)
	}
	end := summarizeRun(out)
	if err := a.printRuns([]report.RunData{out}, []engine.RunDir{dir}, "", f.output, end); err != nil {
		return err
	}
	return a.finish(end, f.output)
}

func (a *app) watch(ctx context.Context, arg string, f watchFlags) error {
	name, err := parseRolloutName(arg)
	if err != nil {
		return exit.UsageError(err)
	}
	site, version, err := a.openNamespace(ctx, f.contextFlags, f.namespace, trust.TierWatch, f.versions)
	if err != nil {
		return err
	}
	if f.limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, f.limit)
		defer cancel()
	}
	dir, out, err := a.newWatchRun(site, f, f.namespace+"/"+name, version).Watch(ctx, name)
	return a.printWatchResult(out, dir, err, f)
}
