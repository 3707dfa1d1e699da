package steady

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

var rollout = recording.Workload{Kind: recording.KindRollout, Name: "shop"}

// fakeCluster holds a Rollout with one ReplicaSet of three pods. Its controller is the function
// reconcile, which runs once for each sample.
type fakeCluster struct {
	clock time.Time
	// latency is how long a sample takes.
	latency   time.Duration
	reconcile func(*fakeCluster)
	err       error
	activity  driver.Activity

	revision, generation, observed, reported int
	isDelayed, isHeld                        bool
	paused                                   bool
	ready                                    [3]bool
	held                                     string
	startupTime                              time.Duration
	// readyAt holds the Rollout's status.readyReplicas at each time that a pod was made ready.
	readyAt []int
}

func (c *fakeCluster) now() time.Time { return c.clock }

func (c *fakeCluster) pause(_ context.Context, _ revision, idle time.Duration) (time.Duration, error) {
	c.clock = c.clock.Add(idle)
	return idle, nil
}

func (c *fakeCluster) StopMarkingReady(string)           {}
func (c *fakeCluster) IsHeldUnready(name, _ string) bool { return name == c.held }

func (c *fakeCluster) MarkReady(name, _ string) {
	c.ready[name[0]-'a'], c.readyAt = true, append(c.readyAt, c.reported)
	c.revision++
}

func (c *fakeCluster) readyPods() (n int) {
	for _, ready := range c.ready {
		if ready {
			n++
		}
	}
	return n
}

// catchUp is a controller that works.
func (c *fakeCluster) catchUp() {
	if c.observed != c.generation || c.reported != c.readyPods() {
		c.observed, c.reported = c.generation, c.readyPods()
		c.revision++
	} else if c.activity.Reconciles >= c.revision {
		return
	}
	c.activity.Reconciles++
}

func (c *fakeCluster) sample(context.Context) (sample, error) {
	c.clock = c.clock.Add(c.latency)
	c.reconcile(c)
	objects := objectsByResource{}
	add := func(resource, name, ownerKind, owner, rest string, args ...any) {
		body := fmt.Sprintf(`{"metadata":{"name":%q,"uid":%[1]q,"generation":%d,"labels":{"rollouts-pod-template-hash":"x"},`+
			`"ownerReferences":[{"controller":true,"kind":%q,"name":%q}]},`, name, c.generation, ownerKind, owner)
		objects[resource] = append(objects[resource], recorder.ObjectState{Object: recording.Object{
			Name: name, ResourceVersion: uint64(c.revision), Body: fmt.Appendf([]byte(body), rest+"}", args...)}})
	}
	pauses := ""
	if c.paused {
		pauses = `{"reason":"CanaryPauseStep"}`
	}
	add(rollout.Resource(), "shop", "", "", `"spec":{"replicas":3,"strategy":{"canary":{"steps":[{"pause":{"duration":"2m"}}]}}},`+
		`"status":{"observedGeneration":"%d","readyReplicas":%d,"phase":"Healthy","stableRS":"x","currentPodHash":"x","pauseConditions":[%s]}`,
		c.observed, c.reported, pauses)
	add(recording.ResourceReplicaSets, "shop-x", "Rollout", "shop",
		`"spec":{"replicas":3},"status":{"observedGeneration":%d,"replicas":3,"readyReplicas":%d,"availableReplicas":%[2]d}`,
		c.generation, c.readyPods())
	for i, ready := range c.ready {
		add(recording.ResourcePods, string(rune('a'+i)), "ReplicaSet", "shop-x",
			`"status":{"phase":"Running","conditions":[{"type":"Ready","status":%q},{"type":%q,"status":%[1]q}]}`,
			map[bool]string{true: "True", false: "False"}[ready], cluster.ReadinessGate)
	}
	return sample{snapshot: newSnapshot(rollout, objects), Activity: c.activity, isDelayed: c.isDelayed, isHeld: c.isHeld}, c.err
}

// perform changes the Rollout's spec, and returns the state that the wait ends in and how long it took.
func (c *fakeCluster) perform(t *testing.T, step Step) (outcome.State, time.Duration, error) {
	w := &Waiter{tracker: tracker{source: c, workload: rollout, hasCounters: true}, pods: c, StartupTime: c.startupTime}
	step.Do = func(context.Context) error {
		c.generation, c.revision = c.generation+1, c.revision+1
		return nil
	}
	if err := w.Perform(t.Context(), step); err != nil {
		return "", 0, err
	}
	return w.Status().State, c.clock.Sub(time.Time{}), nil
}

func TestPerform(t *testing.T) {
	t.Parallel()
	all, works := [3]bool{true, true, true}, (*fakeCluster).catchUp
	after := func(d time.Duration, then func(*fakeCluster)) func(*fakeCluster) {
		return func(c *fakeCluster) {
			if c.clock.Sub(time.Time{}) > d {
				then(c)
			}
		}
	}
	for _, c := range []struct {
		name        string
		cluster     fakeCluster
		step        Step
		want        outcome.State
		readyAt     string
		least, most time.Duration
	}{
		{name: "a move without a timer is fast", cluster: fakeCluster{ready: all, reconcile: works},
			want: outcome.Converged, readyAt: "[]", most: 200 * time.Millisecond},
		{name: "the controller sees each pod", cluster: fakeCluster{reconcile: works},
			want: outcome.Converged, readyAt: "[0 1 2]", most: 2 * time.Second},
		{name: "pods start side by side", cluster: fakeCluster{startupTime: 2 * time.Minute, reconcile: works},
			want: outcome.Converged, readyAt: "[0 1 2]", least: 2 * time.Minute, most: 125 * time.Second},
		{name: "the set-up does not wait for a start", cluster: fakeCluster{startupTime: time.Minute, reconcile: works},
			step: Step{PodsTogether: true}, want: outcome.Converged, readyAt: "[0 0 0]", most: 2 * time.Second},
		{name: "a held pod stays unready", cluster: fakeCluster{held: "b", reconcile: works},
			want: outcome.WaitingForPods, readyAt: "[0 1]", most: time.Second},
		{name: "at once", cluster: fakeCluster{reconcile: works}, step: Step{SkipWait: true},
			want: outcome.WaitingForPods, readyAt: "[]", most: time.Second},
		{name: "until", cluster: fakeCluster{reconcile: works}, step: Step{Until: func() bool { return true }},
			want: outcome.WaitingForPods, readyAt: "[]", most: time.Second},
		{name: "a starved controller is awaited", cluster: fakeCluster{latency: 5 * time.Second, reconcile: after(time.Minute, works)},
			want: outcome.Converged, readyAt: "[0 1 2]", least: time.Minute, most: 10 * time.Minute},
		{name: "a timed pause is waited out", cluster: fakeCluster{ready: all, paused: true, reconcile: func(c *fakeCluster) {
			if c.paused && c.clock.Sub(time.Time{}) > 2*time.Minute {
				c.paused, c.revision = false, c.revision+1
			}
			c.catchUp()
		}}, want: outcome.Converged, readyAt: "[]", least: 2 * time.Minute, most: 121 * time.Second},
		{name: "a pause that never ends", cluster: fakeCluster{ready: all, paused: true, reconcile: works},
			want: outcome.WaitingForTimer, readyAt: "[]", least: 2 * time.Minute, most: 3 * time.Minute},
		{name: "a hot loop", cluster: fakeCluster{ready: all, reconcile: func(c *fakeCluster) {
			c.catchUp()
			c.revision++
		}}, want: outcome.Converged, readyAt: "[]", most: time.Second},
		{name: "a panic loop", cluster: fakeCluster{ready: all, reconcile: func(c *fakeCluster) {
			c.activity.Reconciles++
			c.activity.Failures++
		}}, want: outcome.Progressing, readyAt: "[]", least: outcome.StallLimit, most: 15 * time.Second},
		{name: "a controller that ignores the move", cluster: fakeCluster{ready: all, reconcile: func(*fakeCluster) {}},
			want: outcome.Progressing, readyAt: "[]", least: outcome.StallLimit, most: 15 * time.Second},
		{name: "time in which a fault delays the controller is no stall", cluster: fakeCluster{ready: all, reconcile: func(c *fakeCluster) {
			c.isDelayed = c.clock.Sub(time.Time{}) < time.Minute
			if !c.isDelayed {
				c.catchUp()
			}
		}}, want: outcome.Converged, readyAt: "[]", least: time.Minute, most: 61 * time.Second},
		{name: "a hold ends the wait", cluster: fakeCluster{reconcile: func(c *fakeCluster) {
			c.catchUp()
			c.isHeld = c.readyPods() == 2
		}}, want: outcome.WaitingForPods, readyAt: "[0 1]", most: time.Second},
		{name: "the backoff after faults is waited out", cluster: fakeCluster{ready: all, reconcile: after(20*time.Second, works)},
			step: Step{AfterFaults: true}, want: outcome.Converged, readyAt: "[]", least: 20 * time.Second, most: 30 * time.Second},
		{name: "a stopped controller", cluster: fakeCluster{activity: driver.Activity{Stopped: true}, reconcile: func(*fakeCluster) {}},
			want: outcome.Progressing, readyAt: "[0 0 0]", most: time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			state, took, err := c.cluster.perform(t, c.step)
			if got := fmt.Sprint(c.cluster.readyAt); err != nil || state != c.want || got != c.readyAt || took < c.least || took > c.most {
				t.Errorf("%s after %s, pods made ready at %s, error %v; want %s after %s to %s, at %s",
					state, took, got, err, c.want, c.least, c.most, c.readyAt)
			}
		})
	}
}

func TestFrozenControllerIsNeverSteady(t *testing.T) {
	t.Parallel()
	frozen := errors.New("no answer")
	c := fakeCluster{ready: [3]bool{true, true, true}, reconcile: func(c *fakeCluster) {
		if c.generation > 0 {
			c.err = frozen
		}
	}}
	if _, _, err := c.perform(t, Step{}); !errors.Is(err, frozen) {
		t.Errorf("got %v, want the probe's error", err)
	}
}
