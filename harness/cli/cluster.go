package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/cluster/embedded"
	"reckon.dev/reckon/harness/infra/cluster/kind"
	"reckon.dev/reckon/harness/infra/cluster/providers"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/live/livewatch"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
)

func newCluster(a *app) *cobra.Command {
	cmd := asGroup(&cobra.Command{Use: "cluster", Short: "Manage local clusters for experiments"})
	cmd.AddCommand(newClusterUp(a), newClusterDown(a), newClusterList(a))
	return cmd
}

// upFlags are the flags of `reckon cluster up`.
type upFlags struct {
	name, provider, nodeImage string
	nodes, workers            int
	audit                     bool
	// version is the Kubernetes version. versions are the values of --version, as
	// COMPONENT=VERSION.
	version  string
	versions []string
	// rollouts is the Argo Rollouts version, or empty if the controller is not to be started.
	rollouts string
	output   string
}

func newClusterUp(a *app) *cobra.Command {
	var f upFlags
	cmd := &cobra.Command{
		Use:   "up",
		Short: "Start a local cluster and print its kubeconfig path",
		Long: `Start a local cluster that keeps running until "reckon cluster down". With
--version argo-rollouts=VERSION, also start that controller. It manages all
namespaces of an embedded cluster, and the default namespace of a kind cluster.

` + exitCodes{
			exit.CodeInvalid: "the cluster failed to start",
		}.help(exit.CodePass, exit.CodeUsage, exit.CodeAborted, exit.CodeCleanupFailed),
		Example: examples("reckon cluster up --version argo-rollouts=v1.9.2", "eval \"$(reckon cluster up --kubernetes v1.34.2)\""),
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.check(cmd.Flags().Changed); err != nil {
				return exit.UsageError(err)
			}
			return a.clusterUp(cmd.Context(), f)
		},
	}
	a.addSourceFlag(cmd)
	cmd.Flags().StringVar(&f.name, "name", "", "cluster name (default: random)")
	cmd.Flags().StringVar(&f.provider, "provider", cluster.DefaultProvider,
		"embedded (simulated pods) or kind (real pods)")
	cmd.Flags().StringVar(&f.version, "kubernetes", "", "Kubernetes version")
	cmd.Flags().StringArrayVar(&f.versions, "version", nil,
		"run argo-rollouts or kubernetes at a version or from a directory: COMPONENT=VERSION")
	cmd.Flags().IntVar(&f.nodes, "nodes", 0, "number of simulated nodes, for embedded (default 2)")
	cmd.Flags().IntVar(&f.workers, "workers", 0, "number of worker nodes, for kind")
	cmd.Flags().StringVar(&f.nodeImage, "node-image", "auto",
		"node image for kind: auto (pull, or else build), build, or an image reference")
	cmd.Flags().BoolVar(&f.audit, "audit", false,
		"log API writes to logs/audit.log next to the kubeconfig, for embedded")
	addOutputFlag(cmd, &f.output, "text", "json")
	complete(cmd, "provider", cluster.Providers())
	complete(cmd, "kubernetes", toolchain.ComponentByName(scenario.Kubernetes).Known)
	completeBy(cmd, "version", func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		return versionsOfComponents(upComponents), cobra.ShellCompDirectiveNoFileComp
	})
	return cmd
}

// check validates the flags, rejects those of another provider, and resolves the versions.
func (f *upFlags) check(changed func(string) bool) error {
	provider, err := cluster.Describe(f.provider)
	if err != nil {
		return err
	}
	for _, field := range provider.UnsupportedFields() {
		if name := fieldFlags[field]; changed(name) {
			return fmt.Errorf("--%s is not supported by provider %s", name, f.provider)
		}
	}
	if f.audit && provider.Capabilities.Has(cluster.CapabilityKubelet) {
		return fmt.Errorf("--audit is not supported by provider %s", f.provider)
	}
	if f.name != "" {
		if err := cluster.CheckName(f.name); err != nil {
			return fmt.Errorf("--name: %w", err)
		}
	}
	if f.nodes < 0 || f.nodes > embedded.MaxNodes {
		return fmt.Errorf("--nodes: invalid number of simulated nodes %d, expected 1 to %d", f.nodes, embedded.MaxNodes)
	}
	if err := cluster.CheckWorkers(f.workers); err != nil {
		return fmt.Errorf("--workers: %w", err)
	}
	if err := cluster.CheckNodeImage(f.nodeImage); err != nil {
		return fmt.Errorf("--node-image: %w", err)
	}
	given := f.version
	f.version = ""
	for _, kv := range f.versions {
		component, version, _ := strings.Cut(kv, "=")
		if err := f.setVersion(component, version); err != nil {
			return fmt.Errorf("--version %s: %w", kv, err)
		}
	}
	if given == "" {
		return nil
	}
	if err := f.setVersion(scenario.Kubernetes, given); err != nil {
		return fmt.Errorf("--kubernetes %s: %w", given, err)
	}
	return nil
}

// fieldFlags maps the fields of a drill's spec.cluster to the equivalent flags.
var fieldFlags = map[string]string{cluster.FieldNodes: "nodes", cluster.FieldWorkers: "workers", cluster.FieldNodeImage: "node-image"}

// upComponents are the components whose version `reckon cluster up` accepts.
var upComponents = []string{scenario.ArgoRollouts, scenario.Kubernetes}

func (f *upFlags) setVersion(component, version string) error {
	if !slices.Contains(upComponents, component) {
		return fmt.Errorf("unknown component %q%s; expected one of %s", component, suggest.DidYouMean(component, upComponents),
			strings.Join(upComponents, ", "))
	}
	version = drills.CanonicalVersion(version)
	if err := drills.CheckVersion(version); err != nil {
		return err
	}
	of := &f.rollouts
	if component == scenario.Kubernetes {
		of = &f.version
		if err := plan.CheckSourceBuild(f.provider, version); err != nil {
			return err
		}
	}
	if *of != "" {
		return fmt.Errorf("%s is given twice", component)
	}
	*of = version
	return nil
}

func (a *app) clusterUp(ctx context.Context, f upFlags) error {
	resolver := a.newResolver(ctx, false)
	if err := cmp.Or(resolver.Replace(scenario.Kubernetes, &f.version), resolver.Replace(scenario.ArgoRollouts, &f.rollouts)); err != nil {
		return exit.UsageError(err)
	}
	st := a.newStatus()
	opts := cluster.Options{Name: f.name, Nodes: f.nodes, EnableAuditLog: f.audit, Detached: true}
	if of, _ := cluster.Describe(f.provider); of.UsesField(cluster.FieldWorkers) {
		opts.Nodes = f.workers + 1
	}
	root, err := a.clustersDir()
	if err != nil {
		return exit.UsageError(err)
	}
	e, err := a.engine("", false, st)
	if err != nil {
		return exit.UsageError(err)
	}
	rollouts, err := f.buildRollouts(ctx, e, root) // build before starting a cluster: it may take half an hour
	if err != nil {
		return err
	}
	provider, err := f.newProvider(ctx, e, root, st)
	if err != nil {
		return err
	}
	c, err := provider.Up(ctx, opts)
	if errors.Is(err, kind.ErrNoNodeImage) && ctx.Err() == nil {
		return exit.UsageError(err)
	}
	if err != nil {
		return &exit.Error{Code: exit.MostSevereCode(exit.CodesForEnvironmentFailure(ctx, err)), Err: err}
	}
	err = livewatch.StoreProviderAndRolloutsVersion(ctx, c, scenario.ModelVersion(f.rollouts))
	if err == nil && rollouts != nil {
		st.Printf("starting Argo Rollouts %s", f.rollouts)
		err = rollouts.Install(ctx, c)
	}
	if err != nil {
		err = errors.Join(err, cluster.WrapCleanupError("cluster "+c.Name(), provider.Down(context.WithoutCancel(ctx), c.Name())))
		return &exit.Error{Code: exit.MostSevereCode(exit.CodesForEnvironmentFailure(ctx, err)), Err: err}
	}
	st.Printf("cluster %s is up: %s", c.Name(), c.Fidelity())
	if f.output == "json" {
		return report.EncodeJSON(a.Out, map[string]string{"name": c.Name(), "provider": c.Provider(), "kubeconfig": c.Kubeconfig()})
	}
	fmt.Fprintf(a.Out, "export KUBECONFIG=%s\n", c.Kubeconfig())
	return nil
}

// buildRollouts builds the requested Argo Rollouts controller. It returns nil if none was
// requested.
func (f *upFlags) buildRollouts(ctx context.Context, e *engine.Engine, root string) (*engine.RolloutsAddon, error) {
	if f.rollouts == "" {
		return nil, nil
	}
	dir, version := scenario.SplitVersion(f.rollouts)
	artifact, err := e.Builder.Build(ctx, toolchain.Request{Component: scenario.ArgoRollouts, Version: version, SourceDir: dir,
		SkipEdits: cluster.CapabilitiesOf(f.provider).Has(cluster.CapabilityKubelet)})
	if err != nil {
		return nil, exit.WrapBuildError(ctx, err)
	}
	return &engine.RolloutsAddon{Builder: e.Builder, Clock: e.Clock, ClustersDir: root,
		Artifacts: engine.Artifacts{scenario.ArgoRollouts: artifact}}, nil
}

// newProvider returns the cluster provider that --provider names, after building the binaries that
// it needs. Its clusters are stored below root.
func (f *upFlags) newProvider(ctx context.Context, e *engine.Engine, root string, st *progress.Printer) (cluster.Provider, error) {
	m := providers.Config{ClustersDir: root, Builder: e.Builder, KubernetesVersion: f.version, NodeImage: f.nodeImage,
		OnProgress: func(step string) { st.Printf("%s", step) }}
	if !cluster.CapabilitiesOf(f.provider).Has(cluster.CapabilityKubelet) { // a real node's image already contains the binaries
		var err error
		if m.Artifacts, err = e.BuildComponents(ctx,
			plan.Cell{Provider: f.provider, Versions: map[string]string{scenario.Kubernetes: f.version}}); err != nil {
			return nil, exit.WrapBuildError(ctx, err)
		}
	}
	provider, err := providers.New(f.provider, m)
	return provider, exit.UsageError(err)
}

// providers returns every provider that may have clusters on this machine.
func (a *app) providers() ([]cluster.Provider, error) {
	root, err := a.clustersDir()
	if err != nil {
		return nil, err
	}
	return providers.All(root), nil
}

func newClusterDown(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "down [NAME]",
		Short: "Remove a local cluster",
		Long: `Remove a local cluster. NAME is optional if "reckon cluster up" started only one.

` + exitCodes{
			exit.CodeUsage:         "no such cluster",
			exit.CodeCleanupFailed: "the cluster could not be removed",
		}.help(exit.CodePass),
		Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
			all, _ := a.allClusters(cmd.Context())
			return namesOf(all), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error { return a.clusterDown(cmd.Context(), args) },
	}
}

func (a *app) clusterDown(ctx context.Context, args []string) error {
	all, err := a.allClusters(ctx)
	isListed := len(args) == 1 && slices.Contains(namesOf(all), args[0])
	if err != nil && !isListed { // an error about another cluster must not block this one
		return exit.UsageError(err)
	}
	chosen, err := chooseCluster(all, args)
	if err != nil {
		return exit.UsageError(err)
	}
	providers, err := a.providers()
	if err != nil {
		return exit.UsageError(err)
	}
	for _, p := range providers {
		if p.Name() != chosen.Provider {
			continue
		}
		if err := p.Down(ctx, chosen.Name); err != nil {
			return &exit.Error{Code: exit.CodeCleanupFailed,
				Err: &cluster.CleanupError{Resources: "cluster " + chosen.Name, CleanupCommand: "reckon cluster down " + chosen.Name,
					Err: err}}
		}
	}
	fmt.Fprintf(a.Out, "removed cluster %s (%s) and everything in it", chosen.Name, chosen.Provider)
	return nil
}

// chooseCluster returns the cluster that args name or, without a name, the only cluster that
// `reckon cluster up` started.
func chooseCluster(all []cluster.Summary, args []string) (cluster.Summary, error) {
	if len(args) == 1 {
		for _, c := range all {
			if c.Name == args[0] {
				return c, nil
			}
		}
		return cluster.Summary{}, fmt.Errorf("%w: %q%s; see reckon cluster list", cluster.ErrNotFound, args[0],
			suggest.DidYouMean(args[0], namesOf(all)))
	}
	up := lists.Filter(all, func(c cluster.Summary) bool { return c.Detached })
	switch len(up) {
	case 0:
		return cluster.Summary{}, errors.New("no cluster started by `reckon cluster up` was found")
	case 1:
		return up[0], nil
	}
	return cluster.Summary{}, fmt.Errorf("several clusters exist; name one of %s", strings.Join(namesOf(up), ", "))
}

func namesOf(clusters []cluster.Summary) []string {
	return lists.Map(clusters, func(c cluster.Summary) string { return c.Name })
}

// allClusters returns the clusters that can be read, and an error for the others.
func (a *app) allClusters(ctx context.Context) ([]cluster.Summary, error) {
	providers, err := a.providers()
	if err != nil {
		return nil, err
	}
	clusters := []cluster.Summary{}
	var errs []error
	for _, p := range providers {
		some, err := p.List(ctx)
		clusters, errs = append(clusters, some...), append(errs, err)
	}
	return clusters, errors.Join(errs...)
}

func newClusterList(a *app) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List local clusters",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.clusterList(cmd.Context(), output)
		},
	}
	addOutputFlag(cmd, &output, "text", "json")
	return cmd
}

func (a *app) clusterList(ctx context.Context, output string) error {
	clusters, err := a.allClusters(ctx)
	if err != nil {
		return exit.UsageError(err)
	}
	var rows [][]string
	for _, c := range clusters {
		rows = append(rows, []string{c.Name, c.Provider, c.Phase, fmt.Sprintf("%d of %d", c.RunningCount, c.TotalCount),
			c.Created.Format("2006-01-02 15:04:05"), owner(c), c.Kubeconfig})
	}
	return a.printJSONOrText(output, clusters, func(page *report.Printer) {
		page.PrintTable([]string{"NAME", "PROVIDER", "PHASE", "RUNNING", "CREATED", "OWNER", "KUBECONFIG"}, rows...)
	})
}

func owner(c cluster.Summary) string {
	switch {
	case c.Detached:
		return "user (cluster up)"
	case c.InOtherNamespace:
		return "another PID namespace"
	case c.OwnerAlive:
		return "a running reckon"
	}
	return "exited (run reckon clean)"
}
