package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
)

// rolloutsUpgrader lets a scenario's script run several Argo Rollouts releases, one after another or
// side by side. A crash of the first controller makes the run invalid. A crash of a later one is
// judged as an effect of the upgrade.
type rolloutsUpgrader struct {
	runtime *processRuntime
	rec     *recorder.Recorder

	// running lists the controllers that were started and not stopped, oldest first.
	running []*runningController
	// started counts all controllers ever started.
	started int
	// version is that of the controller that was started last. It may be a source directory.
	version string
}

// runningController is a controller that has not been stopped. It may have crashed.
type runningController struct {
	*argorollouts.Controller
	// unwatch stops scraping this controller's metrics.
	unwatch context.CancelFunc
}

var _ driver.Controller = (*rolloutsUpgrader)(nil)

func (c *rolloutsUpgrader) start(ctx context.Context, version string) error {
	c.started++
	c.version = cmp.Or(version, c.version)
	instance := 0
	if r := c.runtime.run; r.scenario.UsesLeaderElection(r.params) {
		instance = c.started
	}
	controller, err := c.runtime.startRolloutsRelease(ctx, c.rec, c.version, instance)
	if err != nil {
		return err
	}
	sampling, cancel := context.WithCancel(context.WithoutCancel(ctx))
	c.running = append(c.running, &runningController{Controller: controller, unwatch: cancel})
	go c.rec.RunSampler(sampling, metricsOf(controller))
	return nil
}

// unwatch stops scraping the metrics of all running controllers.
func (c *rolloutsUpgrader) unwatch() {
	for _, r := range c.running {
		r.unwatch()
	}
}

func (c *rolloutsUpgrader) Stop(ctx context.Context) error {
	return c.end(func(p *process.Process) error { return p.Stop(ctx, stopTimeout) })
}

func (c *rolloutsUpgrader) Kill(ctx context.Context) error {
	return c.end(func(p *process.Process) error { return p.Kill(ctx) })
}

// end stops the oldest running controller, if there is one.
func (c *rolloutsUpgrader) end(how func(*process.Process) error) error {
	if len(c.running) == 0 {
		return nil
	}
	first := c.running[0]
	c.running = slices.Delete(c.running, 0, 1)
	first.unwatch()
	if err := how(first.Process); err != nil {
		return fmt.Errorf("stopping Argo Rollouts: %w", err)
	}
	return nil
}

func (c *rolloutsUpgrader) Install(ctx context.Context, version string) error {
	return c.runtime.installRollouts(ctx, version)
}

func (c *rolloutsUpgrader) Start(ctx context.Context, version string) error {
	return asUnhealthy(ctx, c.start(ctx, version))
}

// asUnhealthy marks the error of a controller's start as driver.ErrNotReached, if the controller is at fault.
func asUnhealthy(ctx context.Context, err error) error {
	_, crashed := errors.AsType[*process.ExitError](err)
	if crashed || errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return fmt.Errorf("waiting for a healthy controller: %w: %w", driver.ErrNotReached, err)
	}
	return err
}

func (c *rolloutsUpgrader) CheckRunning() error {
	if len(c.running) == 0 {
		return fmt.Errorf("expected a running controller: %w: none was started", driver.ErrNotReached)
	}
	for _, r := range c.running {
		if err := r.Process.Err(); err != nil {
			return fmt.Errorf("expected a running controller: %w: %w", driver.ErrNotReached, err)
		}
	}
	return nil
}
