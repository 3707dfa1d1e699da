package kubernetesupgrade

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/upgrades"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Names of the script's steps. stepStart and stepWatch are prefixes, as in "start kube-apiserver
// v1.34.3".
const (
	stepSettle = "calm"
	stepStart  = "start"
	stepWatch  = "watch"
)

// The workloads must become idle within settleLimit plus settleTimePerObject for each of them.
const (
	settleLimit         = 60 * time.Second
	settleTimePerObject = time.Second
	// pollInterval is the time between two checks of the recorded state.
	pollInterval = 200 * time.Millisecond
)

// componentUpgrade is the upgrade of one control plane component. The API server goes first, as the
// version skew policy requires.
type componentUpgrade struct{ component, from, to string }

func (p *Params) upgrades() []componentUpgrade {
	var out []componentUpgrade
	all := p.releases()
	for i, to := range all[1:] {
		out = append(out, componentUpgrade{cluster.APIServer, all[i], to}, componentUpgrade{cluster.ControllerManager, all[i], to})
	}
	return out
}

func (c componentUpgrade) step(what string) string {
	return fmt.Sprintf("%s %s %s", what, c.component, c.to)
}

// runScript deploys the workloads and then upgrades the control plane.
func (p *Params) runScript(ctx context.Context, st *driver.Driver) error {
	if p.Inventory == nil {
		return upgrades.ErrNoInventory
	}
	f, err := p.read()
	if err != nil {
		return err
	}
	if f.Digest != p.Inventory.Digest {
		return upgrades.ManifestsChangedError(p.ManifestsPath)
	}
	if p.ManifestsPath != "" {
		f.Objects = userobjects.AdaptAll(f.Objects)
	}
	w := &workload.Script{Driver: st}
	waitIdle := func(ctx context.Context) error { return p.waitIdle(ctx, st) }
	w.AddStep(upgrades.StepDeploy, func(ctx context.Context) error { return upgrades.CreateObjects(ctx, st, f.Objects) })
	w.AddStep(stepSettle, waitIdle)
	for _, c := range p.upgrades() {
		w.AddStep(c.step(stepStart), func(ctx context.Context) error { return st.Kubernetes.Replace(ctx, c.component, c.to) })
		w.AddStep(c.step(stepWatch), w.WaitWhileAlive(p.WatchDuration.AsTimeDuration()), waitIdle)
	}
	return w.Run(ctx)
}

// waitIdle waits until no workload or pod has changed for SettleTime.
func (p *Params) waitIdle(ctx context.Context, st *driver.Driver) error {
	begin := st.Clock.Now()
	since, newest := begin, uint64(0)
	limit := settleLimit + time.Duration(len(p.Inventory.Objects))*settleTimePerObject
	if err := st.Recorder.Sync(ctx); err != nil {
		return err
	}
	return st.Poll(ctx, driver.Polling{
		Interval: pollInterval, Deadline: begin.Add(limit), NoLateCheck: true,
		Timeout: func() error {
			return fmt.Errorf("waiting for all workloads to stop changing: %w within %s", driver.ErrNotReached, limit)
		},
	}, func() (bool, error) {
		now := uint64(0)
		for _, resource := range watchedResources() {
			for _, o := range st.Recorder.Objects(resource, "") {
				now = max(now, o.ResourceVersion)
			}
		}
		if now != newest || hasUnsyncedAutoscaler(st) {
			newest, since = now, st.Clock.Now()
		}
		return st.Clock.Since(since) >= p.SettleTime.AsTimeDuration(), nil
	})
}

// hasUnsyncedAutoscaler reports whether an HPA has not had its first sync. That sync occurs one
// sync period after creation and may scale the target into the HPA's bounds.
func hasUnsyncedAutoscaler(st *driver.Driver) bool {
	for _, o := range st.Recorder.Objects(resourceByKind["HorizontalPodAutoscaler"], "") {
		var v series.ObjectView
		if json.Unmarshal(o.Body, &v) == nil && len(v.Status.Conditions) == 0 {
			return true
		}
	}
	return false
}
