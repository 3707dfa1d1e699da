package scripted

import (
	"context"
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// An actor applies script actions, such as updates and scaling, to a Deployment or StatefulSet in a
// cluster.
type actor struct {
	*workload.Script
	deploy   func()
	waitIdle workload.Action
	// ownMove returns the action that sets the partition or deletes a pod. It is nil for
	// Deployments.
	ownMove func(m move) workload.Action
}

// steps returns the time window of the script's i-th action. It spans two steps: applying the
// action, and letting new pods become ready.
func (l phase) steps(i int) series.Window {
	return series.Window{FirstStep: fmt.Sprintf("%d %s", i+1, l.move), LastStep: fmt.Sprintf("%d pods become ready", i+1)}
}

// runScript applies each move and waits for the pod counts that the model predicts.
func runScript[P scenarioParams](s P, ctx context.Context, st *driver.Driver) error {
	c, err := simulate(s, st.Versions)
	if err != nil {
		return err
	}
	_, pod := s.size()
	startup := s.scriptParams().PodStartupTime.AsTimeDuration()
	r := scriptRun{s.actor(st, workload.ControllerTimeout+time.Duration(maxReplicas(s))*(pod+startup+time.Second)), c.versions}
	r.deploy()
	r.AddActions(r.waitIdle) // ReplicaSets are ordered by creation time, in whole seconds
	for i, l := range c.phases {
		r.AddStep(l.steps(i).FirstStep, workload.ActionFromFunc(func() {
			for _, v := range l.good {
				st.Readiness.StopMarkingReady(v)
			}
		}), r.move(l), func(ctx context.Context) error { return r.await(ctx, l.afterMove) })
		r.AddStep(l.steps(i).LastStep, func(ctx context.Context) error {
			for _, v := range l.good {
				st.Readiness.ReadyAfter(v, startup)
			}
			return r.await(ctx, l.settled)
		})
	}
	r.AddFinalSteps(s.scriptParams().QuietPeriod.AsTimeDuration())
	return r.Run(ctx)
}

type scriptRun struct {
	actor
	versions []string
}

func (r scriptRun) move(l phase) workload.Action {
	switch l.verb {
	case moveMakePodsUnready:
		return r.KeepReady(l.template, 0)
	case moveScale:
		return r.Scale(l.n)
	case movePartition, moveDeletePod:
		return r.ownMove(l.move)
	}
	return r.UpdateToVersion(l.template)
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
	for _, v := range workload.LatestRecordedObjects[series.ObjectView](r.Driver, workload.ResourcePods) {
		if v.Metadata.DeletionTimestamp != "" {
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
