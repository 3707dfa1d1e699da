package kubernetesupgrade

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/bulkapply"
)

// Names of script steps, which claims use as time windows. The steps of an upgrade are followed by
// the component and its version.
const (
	stepDeploy = "deploy the fleet"
	stepCalm   = "calm"
	stepStart  = "start"
	stepWatch  = "watch"
)

// Timeouts for the workloads to become idle. They end a run that has gone wrong.
const (
	settleLimit   = 60 * time.Second
	settleForEach = time.Second
	// pollInterval is the time between two checks of the recorded state.
	look = 200 * time.Millisecond
)

// componentUpgrade is the upgrade of one control plane component. The API server goes first, as the
// version skew policy requires.
type change struct{ part, from, to string }

func (p *Params) changes() []change {
	var out []change
	all := p.releases()
	for i, to := range all[1:] {
		out = append(out, change{cluster.APIServer, all[i], to}, change{cluster.ControllerManager, all[i], to})
	}
	return out
}

func (c change) step(what string) string { return fmt.Sprintf("%s %s %s", what, c.part, c.to) }

// Script deploys the workloads and then upgrades the control plane.
func (Scenario) Script(ctx context.Context, params any, st *driver.Stage) error {
	p := params.(*Params)
	if p.Inventory == nil {
		return errors.New("the parameters do not say what the fleet has: plan the run again")
	}
	f, err := p.read()
	if err != nil {
		return err
	}
	if f.Digest != p.Inventory.Digest {
		return fmt.Errorf("the manifests below %s are not those that the run was planned for: plan it again", p.Fleet)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	bound := bulkapply.BindPods(ctx, st)
	err = p.play(ctx, st, func(ctx context.Context) error { return bulkapply.Create(ctx, st, f.Objects) })
	cancel()
	return errors.Join(err, <-bound)
}

func (p *Params) play(ctx context.Context, st *driver.Stage, deploy func(context.Context) error) error {
	if err := st.Step(ctx, stepDeploy, deploy); err != nil {
		return err
	}
	if err := st.Step(ctx, stepCalm, func(ctx context.Context) error { return p.rest(ctx, st) }); err != nil {
		return err
	}
	for _, c := range p.changes() {
		err := st.Step(ctx, c.step(stepStart), func(ctx context.Context) error { return st.Kubernetes.Replace(ctx, c.part, c.to) })
		if err != nil {
			return err
		}
		err = st.Step(ctx, c.step(stepWatch), func(ctx context.Context) error {
			if err := st.Quiet(ctx, p.Watch.Std()); err != nil { // until every component has been alive that long
				return err
			}
			return p.rest(ctx, st)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// waitIdle waits until no workload or pod has changed for SettleTime.
func (p *Params) rest(ctx context.Context, st *driver.Stage) error {
	begin := st.Clock.Now()
	since, newest := begin, uint64(0)
	limit := settleLimit + time.Duration(len(p.Inventory.Members))*settleForEach
	if err := st.Recorder.Sync(ctx); err != nil {
		return err
	}
	for st.Clock.Since(begin) < limit {
		now := uint64(0)
		for _, resource := range watched() {
			for _, o := range st.Recorder.Objects(resource, "") {
				now = max(now, o.RV)
			}
		}
		if now != newest || autoscalerDue(st) {
			newest, since = now, st.Clock.Now()
		}
		if st.Clock.Since(since) >= p.Calm.Std() {
			return nil
		}
		if err := st.Pass(ctx, look); err != nil {
			return err
		}
	}
	return fmt.Errorf("the fleet at rest: %w within %s", driver.ErrNotReached, limit)
}

// hasUnsyncedAutoscaler reports whether an HPA has not had its first sync. That sync occurs one
// sync period after creation and may scale the target into the HPA's bounds.
func autoscalerDue(st *driver.Stage) bool {
	for _, o := range st.Recorder.Objects(looked["HorizontalPodAutoscaler"], "") {
		var v series.View
		if json.Unmarshal(o.Body, &v) == nil && len(v.Status.Conditions) == 0 {
			return true
		}
	}
	return false
}
