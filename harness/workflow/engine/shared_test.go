//go:build linux

package engine_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// The controller manager restarts during a rolling update. The update continues and all predictions
// hold.
func TestRunWithControllerManagerRestart(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	r := newRigOf(t, "rolling-update", "replicas=10", "readiness=one-by-one", "startup=300ms", "quiet=1s")
	restart := engine.Disturbance{Name: "restart the controller manager", TriggerStep: workload.StepSettle,
		Inject: func(ctx context.Context, c cluster.Cluster) error {
			time.Sleep(time.Second) // restart halfway through the update
			return c.(cluster.ComponentRestarter).RestartComponent(ctx, cluster.ControllerManager)
		}}
	r.Disturbances = []engine.Disturbance{restart}
	run := r.judged().Run
	if run.Verdict.Outcome != judge.Pass {
		t.Errorf("%s: %q", run.Verdict.Outcome, run.Verdict.Reasons)
	}
	step, settle := run.SeriesSet.Step(restart.Name), run.SeriesSet.Step(workload.StepSettle)
	if step == nil || settle == nil || settle.End < step.End {
		t.Errorf("the update was over before the controller manager was back: %+v, %+v", step, settle)
	}
}

// The template changes while the controller manager is stopped. The stale status shows all pods as
// updated and available, which must not be mistaken for completion (Shopify/krane#325,
// argo-rollouts#1526).
func TestRunWithStoppedControllerManager(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	r := newRigOf(t, "rolling-update", "replicas=2", "startup=0s", "quiet=1s")
	away := engine.Disturbance{Name: "no controller manager", TriggerStep: workload.StepUpdate,
		Inject: func(ctx context.Context, c cluster.Cluster) error {
			restarter := c.(cluster.ComponentRestarter)
			if err := restarter.StopComponent(ctx, cluster.ControllerManager); err != nil {
				return err
			}
			time.Sleep(2 * time.Second) // the length of the outage
			return restarter.StartComponent(ctx, cluster.ControllerManager)
		}}
	r.Disturbances = []engine.Disturbance{away}
	run := r.judged().Run
	if run.Verdict.Outcome != judge.Pass {
		t.Errorf("%s: %q", run.Verdict.Outcome, run.Verdict.Reasons)
	}
	step, settle := run.SeriesSet.Step(away.Name), run.SeriesSet.Step(workload.StepSettle)
	if step == nil || settle == nil || settle.Error != "" || settle.End < step.End {
		t.Errorf("the update was taken for complete without a controller: %+v, %+v", step, settle)
	}
}

// Runs on a shared cluster are isolated. If a cluster component crashes, the current runs are
// invalid and the next run gets a new cluster.
func TestRunsShareACluster(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	r := newRigOf(t, "rolling-update", "replicas=2", "startup=0s", "quiet=2s")
	var last cluster.Cluster // only one cluster starts at a time
	provider := r.ProviderFor
	r.ProviderFor = func(cell plan.Cell, parts engine.Artifacts) (cluster.Provider, error) {
		p, err := provider(cell, parts)
		return notifyingProvider{p, func(c cluster.Cluster) { last = c }}, err
	}
	together := func() [2]judge.Outcome {
		var runs sync.WaitGroup
		var out [2]judge.Outcome
		for i := range out {
			runs.Go(func() {
				o, err := r.Run(t.Context(), r.cell, r.parts, i+1)
				if err != nil {
					t.Error(err)
					return
				}
				out[i] = o.Run.Verdict.Outcome
				t.Logf("%s: %q", out[i], o.Run.Verdict.Reasons)
			})
		}
		runs.Wait()
		return out
	}
	if got := together(); got[0] != judge.Pass || got[1] != judge.Pass {
		t.Errorf("two runs side by side: %v", got)
	}
	if n := r.messages.count("starting a cluster"); n != 1 {
		t.Errorf("%d clusters were started for two runs", n)
	}
	once := sync.OnceFunc(func() {
		if err := kill("etcd")(t.Context(), last); err != nil {
			t.Error(err)
		}
	})
	r.messages.call(func(line string) {
		if line == workload.StepQuietPeriod {
			once()
		}
	})
	if got := together(); got[0] != judge.Invalid && got[1] != judge.Invalid {
		t.Errorf("two runs whose etcd was killed: %v", got)
	}
	r.messages.call(nil)
	if got := together(); got[0] != judge.Pass || got[1] != judge.Pass {
		t.Errorf("two runs after that: %v", got)
	}
	if err := r.Close(t.Context()); err != nil {
		t.Error(err)
	}
	r.nothingLeft()
}

// Both runs use one control plane, each with its own controller. Only the one whose controller has no
// timer left may end its quiet period early.
func TestQuietPeriodEndsEarlyOnlyWithoutATimer(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	r := newRigOf(t, "rollout")
	var runs sync.WaitGroup
	for delay, want := range map[string]string{"1": "no change, and no work or timer left", "600": "no change for 5.000 s"} {
		cell := cellOf(t, "rollout", "replicas=2", "steps=[50]", "script=[update]", "quiet=5s", "scaleDownDelaySeconds="+delay)
		runs.Go(func() {
			out, err := r.Run(t.Context(), cell, r.parts, 1)
			if err != nil {
				t.Error(err)
				return
			}
			v := out.Run.Verdict
			i := slices.IndexFunc(v.Claims, func(c judge.ClaimResult) bool { return c.ID == "quiet" })
			if v.Outcome != judge.Pass || i < 0 || v.Claims[i].Observed != want {
				t.Errorf("scale-down delay of %s s: %s with the claims %+v, want a pass and %q", delay, v.Outcome, v.Claims, want)
			}
		})
	}
	runs.Wait()
	if n := r.messages.count("starting a cluster"); n != 1 {
		t.Errorf("%d clusters were started for two runs", n)
	}
	if err := r.Close(t.Context()); err != nil {
		t.Error(err)
	}
	r.nothingLeft()
}

// notifyingProvider calls onUp for every cluster that it starts.
type notifyingProvider struct {
	cluster.Provider
	onUp func(cluster.Cluster)
}

func (w notifyingProvider) Up(ctx context.Context, o cluster.Options) (cluster.Cluster, error) {
	c, err := w.Provider.Up(ctx, o)
	if err == nil {
		w.onUp(c)
	}
	return c, err
}

// count returns the number of lines that contain text.
func (p *progress) count(text string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := 0
	for _, line := range p.lines {
		if strings.Contains(line, text) {
			n++
		}
	}
	return n
}

func (p *progress) call(on func(line string)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.on = on
}
