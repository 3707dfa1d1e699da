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
	"reckon.dev/reckon/scenarios/argorollouts/infer"
)

type watchFlags struct {
	contextFlags
	namespace, results, output string
	versions                   []string
	limit                      time.Duration
	all                        bool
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
		Short: "Judge what others do to a Rollout on a cluster of yours, and write nothing there",
		Long: `Record what others do to a Rollout of yours, such as an update, a rollback or an
abort, until nothing more follows, and judge the controller by it as if it had been a
script of the scenario rollout. Ctrl-C ends it too, and what was seen by then is judged.
The run is an ordinary one: judge and report open it.

With --all it is about the upgrade of Argo Rollouts itself, under all Rollouts of the
namespace: which of them does it touch? Its own namespace has to be trusted too.

Nothing is written to the cluster. -o role prints the RBAC objects that watch and plan
need. With --all they include the controller's namespace, by default argo-rollouts.

` + exitCodesHelp(exit.CodePass, exit.CodeFail, exit.CodeUsage, exit.CodeInconclusive, exit.CodeInvalid, exit.CodeRefused),
		Example: examples("reckon watch -n shop -o role | kubectl --context stage apply -f -",
			"reckon watch --context stage -n shop rollout/checkout", "reckon watch --context stage -n shop --all"),
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.namespace == "" {
				return exit.UsageError(errors.New("--namespace is missing, such as -n shop"))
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
	cmd.Flags().StringArrayVar(&f.versions, "version", nil, "release that runs there, "+scenario.ArgoRollouts+
		"=VERSION (default: as its Deployment says, in a trusted namespace)")
	cmd.Flags().BoolVar(&f.all, "all", false, "watch all Rollouts there while their controller is replaced by another release")
	f.rbac.add(cmd)
	f.rbac.addControllerNamespace(cmd)
	cmd.Flags().DurationVar(&f.limit, "for", 0, "end after this time, such as 30m")
	addResultsFlag(cmd, &f.results)
	addOutputFlag(cmd, &f.output, "text", "json", "markdown", "junit", roleOutput)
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
		return "", fmt.Errorf("%q is no Rollout, expected one such as rollout/checkout", arg)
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
			return "", fmt.Errorf("--version: %q says nothing of what runs there, expected one such as %s=v1.9.2", v, scenario.ArgoRollouts)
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
	case errors.Is(err, livewatch.ErrNoVersion) && site.LocalRolloutsVersion() != "":
		return site, site.LocalRolloutsVersion(), nil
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
		Gate:       judge.Gate{Claims: "fail", Guards: "report"},
		ResultsDir: f.results, ReckonVersion: ownVersion(), Logf: a.newStatus().Printf,
	}
}

// printWatchResult prints the run that a watch recorded, or maps its error to an exit code.
func (a *app) printWatchResult(out report.RunData, dir engine.RunDir, err error, f watchFlags) error {
	if errors.Is(err, infer.ErrNoMoves) {
		return &exit.Error{Code: exit.CodeInconclusive, Err: fmt.Errorf("%s: %w", f.namespace, err)}
	}
	if err != nil {
		return exit.WrapClusterAccessError(err)
	}
	return a.printObservedRun(out, dir, f.output)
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

// printObservedRun prints the verdict of a run from `reckon watch` or `reckon import`. It returns
// an error with the exit code unless the run passed.
func (a *app) printObservedRun(run report.RunData, dir engine.RunDir, output string) error {
	code := exit.CodeForOutcome(run.Verdict.Outcome)
	return exitWith(code, a.printRuns([]report.RunData{run}, []engine.RunDir{dir}, "", 0, output, code))
}
