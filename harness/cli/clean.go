package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/workflow/exit"
)

func newClean(a *app) *cobra.Command {
	var all bool
	var live contextFlags
	cmd := &cobra.Command{
		Use:   "clean",
		Short: "Remove what a crashed run left behind",
		Long: `Remove the processes, containers, networks and temporary files of crashed runs.
Results and cached components are kept. Clusters that are in use or were started
by "reckon cluster up" are kept unless you pass --all.

With --context, revert what an unfinished drill changed on that cluster. Fields
that another client has changed since are listed and not reverted.

` + exitCodes{
			exit.CodePass:          "",
			exit.CodeUsage:         "invalid arguments or input",
			exit.CodeRefused:       "the cluster is not trusted, or a drill is still running on it",
			exit.CodeCleanupFailed: "something could not be removed or restored",
		}.help(),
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
	providers, err := a.providers()
	if err != nil {
		return exit.UsageError(err)
	}
	var removed []cluster.RemovedResource
	var clusterErr error
	for _, p := range providers {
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
