package embedded

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/process"
)

// List returns the provider's clusters, oldest first.
func (p *Provider) List(context.Context) ([]cluster.Summary, error) {
	states, err := cluster.ReadStates[state](p.Config.ClustersDir)
	var out []cluster.Summary
	for _, s := range states {
		out = append(out, s.Summary(providerName, len(s.running()), len(s.Processes)))
	}
	cluster.SortByAge(out)
	return out, err
}

// Down removes the named cluster, whichever process created it. A missing cluster is not an error.
func (p *Provider) Down(ctx context.Context, name string) error {
	root, err := filepath.Abs(p.Config.ClustersDir)
	if err != nil {
		return err
	}
	if err := cluster.CheckName(name); err != nil {
		return fmt.Errorf("embedded cluster: %w", err)
	}
	_, err = removeCluster(ctx, root, name)
	return err
}

// Clean removes what crashed runs left behind: orphaned processes, abandoned clusters and
// partly created or removed directories. If all is true, it removes every cluster.
func (p *Provider) Clean(ctx context.Context, all bool) ([]cluster.RemovedResource, error) {
	root, err := filepath.Abs(p.Config.ClustersDir)
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(root); errors.Is(err, os.ErrNotExist) {
		// The directory is gone, but its processes may still be running.
		return killMarked(ctx, func(m process.Mark) bool { return m.ClustersDir == root && (all || !m.Owner.Alive()) })
	}
	lock, err := cluster.LockForCleanup(ctx, root)
	if err != nil {
		return nil, err
	}
	defer lock.Release()
	states, err := cluster.ReadStates[state](root)
	errs := []error{err}
	var removed []cluster.RemovedResource
	for name, s := range states {
		if !all && !s.abandoned() {
			continue
		}
		gone, err := removeCluster(ctx, root, name)
		removed, errs = append(removed, gone...), append(errs, err)
	}
	gone, err := removeOrphans(ctx, root, all)
	removed, errs = append(removed, gone...), append(errs, err)
	gone, err = removeScratch(root)
	removed, errs = append(removed, gone...), append(errs, err)
	return removed, errors.Join(errs...)
}

// RemoveCrashed removes the clusters that have certainly crashed, and returns their names.
func (p *Provider) RemoveCrashed(ctx context.Context) ([]string, error) {
	return cluster.RemoveCrashed(ctx, p.Config.ClustersDir, func(name string, _ *cluster.State) error { return p.Down(ctx, name) })
}

// removeCluster kills a cluster's processes and removes its directory. It finds the processes both
// by their RECKON_* environment variables and in the state file.
func removeCluster(ctx context.Context, root, name string) ([]cluster.RemovedResource, error) {
	removed, err := killMarked(ctx, func(m process.Mark) bool { return m.ClustersDir == root && m.Cluster == name })
	errs := []error{err}
	dir := clusterDir(root, name)
	s, err := cluster.ReadState[state](dir)
	if errors.Is(err, os.ErrNotExist) {
		return removed, errors.Join(errs...)
	}
	if err == nil {
		for _, p := range s.Processes {
			if p.Identity.Alive() {
				errs = append(errs, p.Identity.Kill(ctx))
				removed = append(removed, removedProcess(name, p.Name, p.Identity))
			}
		}
	}
	if err := errors.Join(errs...); err != nil {
		return removed, err
	}
	if err := removeTree(dir); err != nil {
		return removed, err
	}
	return append(removed, cluster.RemovedResource{Cluster: name, Kind: "directory", Description: dir}), nil
}

// removeOrphans kills processes of clusters whose directory is gone.
func removeOrphans(ctx context.Context, root string, all bool) ([]cluster.RemovedResource, error) {
	return killMarked(ctx, func(m process.Mark) bool {
		if m.ClustersDir != root || (!all && m.Owner.Alive()) {
			return false
		}
		_, err := os.Stat(layout{clusterDir(root, m.Cluster)}.state())
		return all || errors.Is(err, os.ErrNotExist)
	})
}

// killMarked kills matching processes until none remain, because one may fork while being killed.
func killMarked(ctx context.Context, match func(process.Mark) bool) ([]cluster.RemovedResource, error) {
	var removed []cluster.RemovedResource
	for {
		strays, err := process.FindMarked(match)
		if err != nil || len(strays) == 0 {
			return removed, err
		}
		for _, stray := range strays {
			if err := stray.Identity.Kill(ctx); err != nil {
				return removed, err
			}
			removed = append(removed, removedProcess(stray.Mark.Cluster, stray.Mark.ProcessName, stray.Identity))
		}
	}
}

func removedProcess(clusterName, name string, id process.Identity) cluster.RemovedResource {
	return cluster.RemovedResource{Cluster: clusterName, Kind: "process", Description: fmt.Sprintf("%s (pid %d)", name, id.PID)}
}

// removeScratch removes temporary directories left by a process that died while creating or
// removing a cluster. A new cluster's directory name contains its creator's PID. If that PID is in
// use, the directory is left for the next clean-up.
func removeScratch(root string) ([]cluster.RemovedResource, error) {
	entries, err := os.ReadDir(root)
	if err != nil {
		return nil, err
	}
	var removed []cluster.RemovedResource
	var errs []error
	for _, entry := range entries {
		if !isScratch(entry) || creatorAlive(entry.Name()) {
			continue
		}
		dir := filepath.Join(root, entry.Name())
		if err := os.RemoveAll(dir); err != nil {
			errs = append(errs, err)
			continue
		}
		removed = append(removed, cluster.RemovedResource{Kind: "directory", Description: dir})
	}
	return removed, errors.Join(errs...)
}

func creatorAlive(entry string) bool {
	rest, ok := strings.CutPrefix(entry, creatingPrefix)
	if !ok {
		return false
	}
	digits, _, _ := strings.Cut(rest, "-")
	pid, err := strconv.Atoi(digits)
	if err != nil {
		return false
	}
	identity, err := process.IdentityOf(pid)
	return err == nil && identity.Alive()
}
