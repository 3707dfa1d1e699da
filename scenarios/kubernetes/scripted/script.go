package scripted

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// An actor applies moves to a workload in a cluster.
type actor interface {
	Deploy(ctx context.Context, version string) error
	do(ctx context.Context, l phase) error
	WaitIdle(ctx context.Context, limit time.Duration) error
	Finish(ctx context.Context, quiet time.Duration) error
}

// steps returns the window formed by the two steps of the i-th phase.
func (l phase) steps(i int) series.Window {
	return series.Window{From: fmt.Sprintf("%d %s", i+1, l.move), To: fmt.Sprintf("%d pods become ready", i+1)}
}

// runScript applies each move and waits for the pod counts that the model predicts.
func runScript[P scenarioParams](s P, ctx context.Context, st *driver.Driver) error {
	c, err := simulate(s, st.Versions)
	if err != nil {
		return err
	}
	_, pod := s.size()
	startup := s.scriptParams().Startup.Std()
	r := scriptRun{s.actor(st), st, c.versions, startup,
		workload.ControllerTimeout + time.Duration(maxReplicas(s))*(pod+startup+time.Second)}
	if err := r.Deploy(ctx, workload.V1); err != nil {
		return err
	}
	if err := r.WaitIdle(ctx, r.limit); err != nil { // ReplicaSets are ordered by creation time, in whole seconds
		return err
	}
	for i, l := range c.phases {
		if err := st.RunStep(ctx, l.steps(i).From, func(ctx context.Context) error { return r.move(ctx, l) }); err != nil {
			return err
		}
		if err := st.RunStep(ctx, l.steps(i).To, func(ctx context.Context) error { return r.ready(ctx, l) }); err != nil {
			return err
		}
	}
	return r.Finish(ctx, s.scriptParams().Quiet.Std())
}

type scriptRun struct {
	actor
	st             *driver.Driver
	versions       []string
	startup, limit time.Duration
}

func (r scriptRun) move(ctx context.Context, l phase) error {
	for _, v := range l.good {
		r.st.Readiness.Freeze(v)
	}
	if l.verb == MoveBreak {
		r.st.Readiness.KeepReady(l.template, 0)
	} else if err := r.do(ctx, l); err != nil {
		return err
	}
	return r.await(ctx, l.afterMove)
}

func (r scriptRun) ready(ctx context.Context, l phase) error {
	for _, v := range l.good {
		r.st.Readiness.ReadyAfter(v, r.startup)
	}
	return r.await(ctx, l.settled)
}

// await waits until the controller is idle with the given pod counts.
func (r scriptRun) await(ctx context.Context, want podCounts) error {
	for begin := r.st.Clock.Now(); r.st.Clock.Since(begin) < r.limit; {
		there := r.has(want)
		if err := r.WaitIdle(ctx, r.limit); err != nil || there && r.has(want) {
			return err
		}
	}
	return fmt.Errorf("pods %s: %w within %s", want, driver.ErrNotReached, r.limit)
}

// has reports whether the current pods match want and none is terminating.
func (r scriptRun) has(want podCounts) bool {
	now := make(podCounts, len(r.versions))
	for _, o := range r.st.Recorder.Objects(workload.Pods, r.st.Namespace) {
		var v series.View
		if json.Unmarshal(o.Body, &v) != nil || v.Metadata.DeletionTimestamp != "" {
			return false
		}
		if i := slices.Index(r.versions, v.Metadata.Labels[driver.VersionLabel]); i >= 0 {
			if now[i].live++; v.HasCondition("Ready", "True") {
				now[i].ready++
			}
		}
	}
	return now.String() == want.String()
}
