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
		Short: "Remove everything of ours that a crash left",
		Long: `Remove processes, containers, networks, directories and half-built components that a crash left.
Clusters of a reckon that is still running, and those of "cluster up", stay
unless --all is given; with it, the copies of node images in the container
engine go too. Results and built components stay.

With --context it is about a cluster of yours: what a drill changed there, and did not
put back, is put back. Values that somebody has changed since stay, and are named.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if live.context != "" {
				return a.cleanLiveCluster(cmd.Context(), live)
			}
			return a.clean(cmd.Context(), all)
		},
	}
	live.add(cmd)
	cmd.Flags().BoolVar(&all, "all", false, "running clusters too")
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
			Err: fmt.Errorf("clean-up incomplete (is it another user's, or is something mounted there?): %w", err)}
	}
	if len(removed)+len(paths) == 0 {
		fmt.Fprintln(a.Out, "nothing to remove")
	}
	return nil
}
