package kind

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/infra/process"
)

// markedNodes returns the node containers whose marker directory satisfies match. Every node that
// Reckon creates mounts such a directory; other nodes are never returned.
func (e engine) markedNodes(ctx context.Context, match func(mark string) bool) ([]container, error) {
	all, err := e.nodes(ctx)
	return slices.DeleteFunc(all, func(n container) bool { return n.Mark == "" || !match(n.Mark) }), err
}

// retryOnce calls remove and, if it fails, waits and calls it once more. Ctrl-C or GNU timeout can
// kill a container engine command before it has moved to its own process group, and the engine may
// still be processing that command's request.
func retryOnce(ctx context.Context, remove func(context.Context) ([]cluster.RemovedResource, error)) ([]cluster.RemovedResource, error) {
	removed, first := remove(ctx)
	if first == nil {
		return removed, nil
	}
	if poll.Sleep(ctx, settleDelay) != nil {
		return removed, first
	}
	more, again := remove(ctx)
	if again != nil {
		again = fmt.Errorf("%w (second attempt; the first failed with: %v)", again, first)
	}
	return append(removed, more...), again
}

// settleDelay is how long a node may take to appear after the command that requested it was killed.
// The engine completes requests that it has started.
const settleDelay = time.Second

// removeCluster removes a cluster's node containers and directory, and the shared network if no
// other cluster under root uses it. If interrupted is true, it also waits for and removes nodes
// that the container engine was still creating.
func removeCluster(ctx context.Context, e engine, root, name string, interrupted bool) ([]cluster.RemovedResource, error) {
	return retryOnce(ctx, func(ctx context.Context) ([]cluster.RemovedResource, error) {
		return removeClusterOnce(ctx, e, root, name, interrupted)
	})
}

func removeClusterOnce(ctx context.Context, e engine, root, name string, interrupted bool) ([]cluster.RemovedResource, error) {
	lay := layoutOf(root, name)
	removed, err := removeMarked(ctx, e, root, lay.isMark)
	if err == nil && interrupted {
		_ = poll.Sleep(ctx, settleDelay) // if ctx has ended, the next removal reports it
		var late []cluster.RemovedResource
		late, err = removeMarked(ctx, e, root, lay.isMark)
		removed = append(removed, late...)
	}
	if err != nil {
		return removed, err
	}
	if _, err := os.Stat(lay.dir); err == nil {
		if err := os.RemoveAll(lay.dir); err != nil {
			return removed, err
		}
		removed = append(removed, cluster.RemovedResource{Cluster: name, Kind: "directory", Description: lay.dir})
	}
	gone, err := removeNetwork(ctx, e, root)
	return append(removed, gone...), err
}

// removeMarked removes the node containers whose marker directory satisfies match, repeating until
// none remain.
func removeMarked(ctx context.Context, e engine, root string, match func(mark string) bool) ([]cluster.RemovedResource, error) {
	var removed []cluster.RemovedResource
	for {
		nodes, err := e.markedNodes(ctx, match)
		if err != nil || len(nodes) == 0 {
			return removed, err
		}
		if err := e.remove(ctx, nodes); err != nil {
			return removed, err
		}
		for _, n := range nodes {
			name, _ := markedName(root, n.Mark)
			removed = append(removed, cluster.RemovedResource{Cluster: name, Kind: "container", Description: n.Name})
		}
	}
}

func removeNetwork(ctx context.Context, e engine, root string) ([]cluster.RemovedResource, error) {
	dropped, err := e.dropNetwork(ctx, root)
	if err != nil || !dropped {
		return nil, err
	}
	return []cluster.RemovedResource{{Kind: "network", Description: networkName(root)}}, nil
}

// List returns the clusters of this provider, oldest first.
func (p *Provider) List(ctx context.Context) ([]cluster.Summary, error) {
	root := p.Config.ClustersDir
	states, err := cluster.ReadStates[state](root)
	if len(states) == 0 {
		return nil, err
	}
	running := map[string]int{}
	e, engineErr := findEngine(ctx)
	if ctx.Err() != nil {
		return nil, errors.Join(err, engineErr)
	}
	if engineErr == nil {
		nodes, nodesErr := e.nodes(ctx)
		err = errors.Join(err, nodesErr)
		for _, n := range nodes {
			if name, ours := markedName(root, n.Mark); ours && n.Running {
				running[name]++
			}
		}
	}
	var out []cluster.Summary
	for _, s := range states {
		out = append(out, s.Summary(providerName, running[s.Name], s.Nodes))
	}
	cluster.SortByAge(out)
	return out, err
}

// Down removes the named cluster, whichever process created it. A missing cluster is not an error,
// and clusters that Reckon did not create are left alone.
func (p *Provider) Down(ctx context.Context, name string) error {
	if err := cluster.CheckName(name); err != nil {
		return fmt.Errorf("kind cluster: %w", err)
	}
	e, err := findEngine(ctx)
	if err != nil {
		return err
	}
	_, err = removeCluster(ctx, e, p.Config.ClustersDir, name, false)
	return err
}

// Clean removes what crashed runs left behind: abandoned clusters, probe containers, logs and the
// network. If all is true, it also removes running clusters and node images. It needs no container
// engine if no cluster was ever created.
func (p *Provider) Clean(ctx context.Context, all bool) ([]cluster.RemovedResource, error) {
	root := p.Config.ClustersDir
	if _, err := os.Stat(root); errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	states, err := cluster.ReadStates[state](root)
	errs := []error{err}
	e, err := findEngine(ctx)
	if err != nil {
		if len(states) == 0 {
			return nil, errors.Join(errs...)
		}
		return nil, errors.Join(append(errs, fmt.Errorf("cannot remove the clusters in %s: %w", root, err))...)
	}
	keep := map[string]bool{}
	for name, s := range states {
		keep[name] = !all && !s.IsAbandoned()
	}
	for name, s := range states {
		if !keep[name] && s.Phase == cluster.PhaseCreating {
			errs = append(errs, awaitCommands(ctx, layoutOf(root, name)))
		}
	}
	removed, err := retryOnce(ctx, func(ctx context.Context) ([]cluster.RemovedResource, error) {
		return removeMarked(ctx, e, root, func(mark string) bool {
			name, ours := markedName(root, mark)
			return ours && !keep[name]
		})
	})
	errs = append(errs, err)
	for name, s := range states {
		if err == nil && !keep[name] {
			gone, err := removeCluster(ctx, e, root, name, s.Phase == cluster.PhaseCreating)
			removed, errs = append(removed, gone...), append(errs, err)
		}
	}
	steps := []func(context.Context, engine, string) ([]cluster.RemovedResource, error){removeProbes, removeScratch, removeNetwork}
	if all {
		steps = append(steps, removeImages)
	}
	for _, step := range steps {
		gone, err := retryOnce(ctx, func(ctx context.Context) ([]cluster.RemovedResource, error) { return step(ctx, e, root) })
		removed, errs = append(removed, gone...), append(errs, err)
	}
	return removed, errors.Join(errs...)
}

// RemoveCrashed removes the clusters that have certainly crashed, and returns their names. It calls
// the container engine only if there is one.
func (p *Provider) RemoveCrashed(ctx context.Context) ([]string, error) {
	root := p.Config.ClustersDir
	return cluster.RemoveCrashed(ctx, root, func(name string, s *cluster.State) error {
		e, err := findEngine(ctx)
		interrupted := s.Phase == cluster.PhaseCreating
		if err == nil && interrupted {
			err = awaitCommands(ctx, layoutOf(root, name))
		}
		if err == nil {
			_, err = removeCluster(ctx, e, root, name, interrupted)
		}
		return err
	})
}

// awaitCommands waits for container engine commands, such as `docker run`, that are still creating
// the cluster's nodes. They keep running after Reckon is killed, so a node can appear later.
func awaitCommands(ctx context.Context, lay layout) error {
	deadline := time.After(commandTimeout("run"))
	for {
		running, err := process.FindByCommandLine(lay.mark())
		if len(running) == 0 || errors.Is(err, process.ErrUnsupported) {
			return nil
		}
		select {
		case <-time.After(enginePollInterval):
		case <-deadline:
			return fmt.Errorf(
				"process %d is still creating a node for a deleted cluster after %s; check that the container engine responds",
				running[0].PID, commandTimeout("run"))
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// removeProbes removes leftover containers that were started to check the host's limits.
func removeProbes(ctx context.Context, e engine, root string) ([]cluster.RemovedResource, error) {
	out, err := e.run(ctx, "ps", "--all", "--quiet", "--filter", "label="+probeLabel+"="+root)
	if err != nil || out == "" {
		return nil, err
	}
	var removed []cluster.RemovedResource
	for id := range strings.FieldsSeq(out) {
		if err := e.remove(ctx, []container{{ID: id}}); err != nil {
			return removed, err
		}
		removed = append(removed, cluster.RemovedResource{Kind: "container", Description: id})
	}
	return removed, nil
}

// removeImages removes Reckon's node images from the engine, except those in use. They remain in
// the build cache.
func removeImages(ctx context.Context, e engine, _ string) ([]cluster.RemovedResource, error) {
	out, err := e.run(ctx, "images", "--quiet", "--no-trunc", "--filter", "label="+NodeImageLabel)
	if err != nil {
		return nil, err
	}
	ids := strings.Fields(out)
	slices.Sort(ids)
	var removed []cluster.RemovedResource
	for _, id := range slices.Compact(ids) {
		if _, err := e.run(ctx, "rmi", id); err == nil {
			removed = append(removed, cluster.RemovedResource{Kind: "image", Description: id})
		} else if ctx.Err() != nil {
			return removed, err
		}
	}
	return removed, nil
}

// scratchAge is the age at which a new cluster's temporary directory counts as abandoned. It
// normally exists for milliseconds.
const scratchAge = time.Minute

// removeScratch removes abandoned temporary directories and the logs of failed clusters.
func removeScratch(_ context.Context, _ engine, root string) ([]cluster.RemovedResource, error) {
	dirs, err := filepath.Glob(filepath.Join(root, ".new-*"))
	if err != nil {
		return nil, err
	}
	logs, err := filepath.Glob(filepath.Join(root, ".logs", "*"))
	if err != nil {
		return nil, err
	}
	var removed []cluster.RemovedResource
	for _, dir := range append(dirs, logs...) {
		info, err := os.Stat(dir)
		if err != nil || time.Since(info.ModTime()) < scratchAge && strings.Contains(dir, ".new-") {
			continue
		}
		if err := os.RemoveAll(dir); err != nil {
			return removed, err
		}
		removed = append(removed, cluster.RemovedResource{Kind: "directory", Description: dir})
	}
	return removed, nil
}
