package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/cluster/providers"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/progress"
)

func newClean(a *app) *cobra.Command {
	var all bool
	var live contextFlags
	cmd := &cobra.Command{
		Use:   "clean",
		Short: "Remove what a crashed run left behind",
		Long: `Remove the processes, containers, networks and temporary files of crashed runs.
Results and cached components are kept. Clusters that are in use or were started
by "reckon cluster up" are kept unless you pass --all, and so are those of
another container that shares the cache.

With --context, revert what an unfinished drill changed on that cluster. Fields
that another client has changed since are listed and not reverted.

` + exitCodes{
			exit.CodeUsage:         "invalid arguments or input",
			exit.CodeRefused:       "the cluster is not trusted, or a drill is still running on it",
			exit.CodeCleanupFailed: "something could not be removed or restored",
		}.help(exit.CodePass),
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if live.context != "" {
				return a.cleanLiveCluster(cmd.Context(), live)
			}
			return a.clean(cmd.Context(), all)
		},
	}
	live.add(cmd)
	cmd.Flags().BoolVar(&all, "all", false, "also remove running clusters and loaded node images")
	return cmd
}

// abandonedAge is the age after which a temporary build directory cannot belong to a running build.
const abandonedAge = 6 * time.Hour

func (a *app) clean(ctx context.Context, all bool) error {
	known, err := a.providers()
	if err != nil {
		return exit.UsageError(err)
	}
	var removed []cluster.RemovedResource
	var clusterErr error
	for _, p := range known {
		some, err := p.Clean(ctx, all)
		removed, clusterErr = append(removed, some...), errors.Join(clusterErr, err)
	}
	for _, r := range removed {
		of := ""
		if r.Cluster != "" {
			of = " of cluster " + r.Cluster
		}
		fmt.Fprintf(a.Out, "removed %s%s: %s\n", r.Kind, of, r.Description)
	}
	a.printClustersOfOtherNamespaces(ctx)
	b, err := a.builder(a.newStatus())
	if err != nil {
		return exit.UsageError(err)
	}
	paths, buildErr := b.RemoveAbandonedBuilds(ctx, abandonedAge)
	for _, p := range paths {
		fmt.Fprintf(a.Out, "removed %s\n", p)
	}
	if err := errors.Join(clusterErr, buildErr); err != nil {
		return &exit.Error{Code: exit.CodeCleanupFailed,
			Err: fmt.Errorf("cleanup is incomplete (check for mounts and for files of another user): %w", err)}
	}
	if len(removed)+len(paths) == 0 {
		fmt.Fprintln(a.Out, "nothing to remove")
	}
	return nil
}

// printClustersOfOtherNamespaces names the clusters that clean kept because it cannot see their owner.
func (a *app) printClustersOfOtherNamespaces(ctx context.Context) {
	remaining, _ := a.allClusters(ctx) // Clean has reported the same errors
	for _, c := range remaining {
		if c.InOtherNamespace {
			fmt.Fprintf(a.Out, "kept cluster %s, which was started in another PID namespace; "+
				"if it is no longer in use, run: reckon cluster down %[1]s\n", c.Name)
		}
	}
}

// removesCrashedClusters reports whether a command first removes the clusters of killed commands. All
// that use the cache do, except those that remove clusters themselves and report it.
func removesCrashedClusters(cmd *cobra.Command) bool {
	switch cmd.Name() {
	case "clean", "down":
		return false
	case "build", "doctor":
		return true
	}
	return needsLinux(cmd) || cmd.Flags().Changed(resumeFlag)
}

// removeCrashedClusters removes the clusters of killed commands, with their private keys. A failure
// is only a warning, because the current command does not depend on it.
func (a *app) removeCrashedClusters(ctx context.Context) {
	root, err := a.clustersDir()
	if err != nil {
		return // the command reports this if it needs the directory
	}
	removed, err := providers.RemoveCrashed(ctx, root)
	for _, name := range removed {
		a.newStatus().Printf("removed cluster %s, which a killed command left behind", name)
	}
	if err != nil && ctx.Err() == nil {
		progress.PrintError(a.Err, fmt.Sprintf("warning: cannot remove a cluster that a killed command left behind: %v; run reckon clean", err))
	}
}
