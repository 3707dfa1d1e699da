package workloadscript

import (
	"context"
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/application"
	"reckon.dev/reckon/scenarios/shared/moves"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/requests"
	"reckon.dev/reckon/scenarios/shared/steady"
)

// An actor creates a Deployment or StatefulSet in a cluster and waits for it.
type actor struct {
	*workload.Script
	create, waitDeployed, waitIdle workload.Action
	// addStartRequests and addStopRequests append the steps that send requests to real pods.
	addStartRequests, addStopRequests func()
}

// waitBeforeFirstMove waits until the workload is idle, and for at least a second, because
// ReplicaSets are ordered by their creation time in whole seconds.
func (a actor) waitBeforeFirstMove(ctx context.Context) error {
	begin := a.Clock.Now()
	if err := a.waitIdle(ctx); err != nil {
		return err
	}
	return a.Sleep(ctx, time.Second-a.Clock.Since(begin))
}

// moveStep returns the name of the step that makes the script's i-th move.
func moveStep(script moves.Script, i int) string { return fmt.Sprintf("%d %s", i+1, script[i]) }

// readyStep returns the name of the step in which new pods become ready after a predicted move.
func readyStep(i int) string { return fmt.Sprintf("%d pods become ready", i+1) }

// runScript makes each move. After a predicted one it waits for the pod counts that the model predicts,
// and after any other for the steady state that it observes.
func runScript[P scenarioParams](s P, ctx context.Context, st *driver.Driver) error {
	c, _, err := simulateUnless(obstacleOn(st.Capabilities, s), s, st.Versions)
	if err != nil {
		return err
	}
	_, pod := s.size()
	p := s.scriptParams()
	timeout := workload.ControllerTimeout + time.Duration(slices.Max(scaledSizes(s, c.phases...)))*(pod+p.PodStartupTime.AsTimeDuration()+time.Second)
	r := scriptRun{s.actor(st, timeout), p, c.versions,
		&moves.Target{Driver: st, Workload: s.Workload(), Manifests: p.Manifests, Initial: s.origin().UserObjects()},
		steady.NewWaiter(st, s.Workload())}
	r.waiter.StartupTime = p.ReadinessDelay()
	install := func(ctx context.Context) error {
		return r.target.Install(ctx, p.Script, func(d *driver.Driver) error { return s.actor(d, timeout).create(ctx) })
	}
	if len(c.phases) > 0 {
		r.AddStep(workload.StepDeploy, install, r.waitDeployed)
		r.AddActions(r.waitBeforeFirstMove)
	} else {
		r.AddStep(workload.StepDeploy, install, workload.InvalidateRunOnError(func(ctx context.Context) error {
			if err := r.observeSetUp(ctx, isPaused(s)); err != nil {
				return err
			}
			return r.target.AwaitKEDA(ctx, r.waiter)
		}))
	}
	if s.origin().UserObjects().RunsRealImages() {
		r.addStartRequests, r.addStopRequests = func() {}, func() {}
	}
	r.addStartRequests()
	client := application.NewClient(st, s.origin().UserObjects(), s.RequestSettings())
	start := append(requests.StartSteps(st, s.Workload(), s.RequestSettings()), client.StartSteps()...)
	if hasSampleService(s) {
		r.AddActions(r.CreateSampleService)
	}
	if !p.Script.CreatesWorkload() {
		r.AddSteps(start)
	}
	for i, m := range p.Script {
		if i < len(c.phases) {
			r.addPredictedSteps(i, c.phases[i])
			continue
		}
		r.AddStep(moveStep(p.Script, i), func(ctx context.Context) error {
			step := steady.Step{Do: r.perform(m), SkipWait: isFollowedAtOnce(p.Script, i)}
			return r.target.Run(ctx, r.waiter, m, step, i == len(p.Script)-1)
		})
		if m.CreatesWorkload() {
			r.AddSteps(start)
		}
	}
	quiet := p.QuietPeriod.AsTimeDuration()
	if p.Fast { // the wait after the last move has already watched a stuck workload for long enough
		quiet = scenario.FastQuietPeriod
	}
	r.AddFinalSteps(quiet)
	r.addStopRequests()
	r.AddSteps(append(requests.StopSteps(st, s.RequestSettings(), quiet), client.StopSteps()...))
	return r.target.WithKEDALoad(ctx, func() error { return r.Run(ctx) })
}

type scriptRun struct {
	actor
	params   *ScriptParams
	versions []string
	target   *moves.Target
	waiter   *steady.Waiter
}

func (r scriptRun) perform(m moves.Move) workload.Action {
	return func(ctx context.Context) error { return r.target.Perform(ctx, m) }
}

// observeSetUp waits until the pods that run before the first move are available. A paused Deployment
// creates no pod, so it is resumed until then.
func (r scriptRun) observeSetUp(ctx context.Context, paused bool) error {
	waiter, step := r.waiter, steady.Step{PodsTogether: true}
	switch r.params.Script[0].Keyword {
	case moves.Create:
		return nil
	case moves.CreateBeside:
		waiter, paused = steady.NewWaiter(r.Driver, r.target.Predecessor()), false
	}
	if paused {
		step.Do = r.perform(moves.Move{Keyword: moves.Resume})
	}
	if err := waiter.Perform(ctx, step); err != nil {
		return err
	}
	if err := waiter.CheckDeployed(); err != nil {
		return err
	}
	if status := waiter.Status(); status.State != outcome.Converged {
		return fmt.Errorf("the workload is %s: %s", status.State, status.Detail)
	}
	if !paused {
		return nil
	}
	return waiter.Perform(ctx, steady.Step{Do: r.perform(moves.Move{Keyword: moves.Pause})})
}

func (r scriptRun) addPredictedSteps(i int, l phase) {
	script := r.params.Script
	r.AddStep(moveStep(script, i), workload.ActionFromFunc(func() {
		for _, v := range l.good {
			r.Readiness.StopMarkingReady(v)
		}
	}), r.perform(script[i]), r.FollowLatestWrite, func(ctx context.Context) error { return r.await(ctx, l.afterMove) })
	r.AddStep(readyStep(i), func(ctx context.Context) error {
		for _, v := range l.good {
			r.Readiness.ReadyAfter(v, r.params.PodStartupTime.AsTimeDuration())
		}
		if err := r.await(ctx, l.settled); err != nil || i < len(script)-1 || !l.isStuck() {
			return err
		}
		return r.waiter.Perform(ctx, steady.Step{}) // watch for as long as the stuck guard requires
	})
}

// await waits until the controller is idle with the given pod counts.
func (r scriptRun) await(ctx context.Context, want podCounts) error {
	for begin := r.Clock.Now(); r.Clock.Since(begin) < r.Timeout; {
		there := r.has(want)
		if err := r.waitIdle(ctx); err != nil || there && r.has(want) {
			return err
		}
	}
	return fmt.Errorf("waiting for the ready/total pod counts to become %s: %w within %s", want, driver.ErrNotReached, r.Timeout)
}

// has reports whether the current pods match want and none is terminating.
func (r scriptRun) has(want podCounts) bool {
	now := make(podCounts, len(r.versions))
	for _, v := range driver.LatestObjects[series.ObjectView](r.Driver, recording.ResourcePods) {
		if v.IsTerminating() {
			return false
		}
		if i := slices.Index(r.versions, v.Metadata.Labels[recording.VersionLabel]); i >= 0 {
			now[i].live++
			if v.IsReady() {
				now[i].ready++
			}
		}
	}
	return now.String() == want.String()
}
