package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/workflow/plan"
)

// clusterPool manages the clusters that runs share. It starts a cluster for the first run that
// needs it and removes it when no pending run can use it, because a small machine cannot run two at
// once.
type clusterPool struct {
	mu     sync.Mutex
	shared []*sharedCluster
	// pending lists the cells that have unfinished runs. Repetitions counts those runs.
	pending   []plan.Cell
	announced bool
	// expectsMore is set while further cells may follow the pending ones.
	expectsMore bool
}

// sharedCluster is a running or starting cluster that several runs can use.
type sharedCluster struct {
	of      plan.Cell     // the cell whose run started the cluster
	users   int           // the number of runs that use the cluster or wait for it to start
	runs    int           // the number of runs that have acquired the cluster
	retired bool          // true if no new run may use the cluster
	turn    chan struct{} // a mutex that can be cancelled; receive from it before starting or stopping the cluster
	cluster cluster.Cluster
}

// expect registers the cells that are going to run, so that each cluster is removed as soon as no
// remaining run needs it. Without this call, a cluster stays until another one starts or the pool is
// closed.
func (c *clusterPool) expect(cells []plan.Cell) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.announced = true
	c.pending = append(c.pending, cells...)
}

func (c *clusterPool) setExpectsMore(expectsMore bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.expectsMore = expectsMore
}

// running returns the cluster of s, and starts it if it does not exist or has failed. If the run
// that is starting the cluster is aborted, a waiting run starts it instead.
func (c *clusterPool) running(ctx context.Context, s *sharedCluster,
	up func(context.Context) (cluster.Cluster, error)) (cluster.Cluster, error) {
	select {
	case <-s.turn:
		defer func() { s.turn <- struct{}{} }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if s.cluster != nil && ended(s.cluster) {
		if err := s.cluster.Down(context.WithoutCancel(ctx)); err != nil {
			// The error is not wrapped, so it does not count as a cleanup failure yet.
			// clusterPool.close tries again and reports the cluster if it is still there.
			return nil, fmt.Errorf("the cluster stopped unexpectedly and cannot be removed: %v", err)
		}
		s.cluster = nil
	}
	if s.cluster == nil {
		// clusterPool.close retries and reports failed removals.
		_ = c.sweep(ctx, func(idle *sharedCluster) bool { return !c.needed(idle) })
		var err error
		if s.cluster, err = up(ctx); err != nil {
			s.cluster = nil
			return nil, err
		}
	}
	return s.cluster, nil
}

func ended(c cluster.Cluster) bool {
	select {
	case <-c.Done():
		return true
	default:
		return false
	}
}

// maxRunsPerCluster bounds what runs leave behind in a shared cluster: namespaces, Events and reserved
// ports.
const maxRunsPerCluster = 200

// acquire finds or adds a cluster entry for the cell and counts the caller as a user.
func (c *clusterPool) acquire(cell plan.Cell) *sharedCluster {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.shared {
		if !s.retired && s.of.CanShareClusterWith(cell) {
			s.users++
			s.runs++
			s.retired = s.runs >= maxRunsPerCluster
			return s
		}
	}
	s := &sharedCluster{of: cell, users: 1, runs: 1, turn: make(chan struct{}, 1)}
	s.turn <- struct{}{}
	c.shared = append(c.shared, s)
	return s
}

// retireIfLastUsers retires the cluster if every run that is expected to use it already does. It reports
// whether it did so.
func (c *clusterPool) retireIfLastUsers(s *sharedCluster) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	unfinished := 0
	for _, cell := range c.pending {
		if s.of.CanShareClusterWith(cell) {
			unfinished += cell.Repetitions
		}
	}
	isLast := c.announced && !c.expectsMore && unfinished <= s.users
	s.retired = s.retired || isLast
	return isLast
}

// hadOneUser reports whether only one run has acquired the cluster.
func (c *clusterPool) hadOneUser(s *sharedCluster) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return s.runs == 1
}

func (c *clusterPool) release(s *sharedCluster, retire bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s.users--
	s.retired = s.retired || retire
}

// runFinished counts one run of the cell as finished and removes the clusters that no remaining run
// needs. If a removal fails, it is retried when the pool is closed.
func (c *clusterPool) runFinished(ctx context.Context, cell plan.Cell, announceRemoval func()) error {
	c.mu.Lock()
	if i := slices.IndexFunc(c.pending, func(e plan.Cell) bool { return e.Name == cell.Name }); i >= 0 {
		c.pending[i].Repetitions--
		if c.pending[i].Repetitions <= 0 {
			c.pending = slices.Delete(c.pending, i, i+1)
		}
	}
	knowsAllRuns := c.announced && !c.expectsMore
	c.mu.Unlock()
	return c.sweep(ctx, func(s *sharedCluster) bool {
		gone := s.retired || knowsAllRuns && !c.needed(s)
		if gone && s.cluster != nil {
			announceRemoval()
		}
		return gone
	})
}

// needed reports whether a pending run can use the cluster.
func (c *clusterPool) needed(s *sharedCluster) bool {
	return !s.retired && slices.ContainsFunc(c.pending, s.of.CanShareClusterWith)
}

// sweep removes the unused clusters for which goes returns true. It calls goes with the lock held.
// A cluster that cannot be removed stays in the pool as retired.
func (c *clusterPool) sweep(ctx context.Context, goes func(*sharedCluster) bool) error {
	c.mu.Lock()
	var going []*sharedCluster
	c.shared = slices.DeleteFunc(c.shared, func(s *sharedCluster) bool {
		if s.users > 0 || !goes(s) {
			return false
		}
		going = append(going, s)
		return true
	})
	c.mu.Unlock()
	var errs []error
	for _, s := range going {
		if s.cluster == nil {
			continue
		}
		if err := down(ctx, s.cluster); err != nil {
			errs, s.retired = append(errs, err), true
			c.mu.Lock()
			c.shared = append(c.shared, s)
			c.mu.Unlock()
		}
	}
	return errors.Join(errs...)
}

// close removes all clusters. No run may be in progress.
func (c *clusterPool) close(ctx context.Context) error {
	return c.sweep(ctx, func(*sharedCluster) bool { return true })
}

// down deletes a cluster. If that fails, it returns a *cluster.CleanupError that names the cluster.
func down(ctx context.Context, c cluster.Cluster) error {
	return cluster.WrapCleanupError("cluster "+c.Name(), c.Down(ctx))
}

// PrepareClusterProvider lets the provider check or fetch the prerequisites of a container cluster, such as its
// node image. Call it before building or starting anything.
func (e *Engine) PrepareClusterProvider(ctx context.Context, cell plan.Cell) error {
	if !cluster.CapabilitiesOf(cell.Provider).Has(cluster.CapabilityKubelet) {
		return nil // other clusters need only built binaries
	}
	provider, err := e.ProviderFor(cell, nil)
	if err != nil {
		return err
	}
	if p, ok := provider.(cluster.Preparer); ok {
		return p.Prepare(ctx)
	}
	return nil
}
