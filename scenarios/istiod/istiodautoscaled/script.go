package istiodautoscaled

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/istiod/connections"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// deployments is the resource of what the autoscaler scales.
const deployments = "deployments.apps"

// scalePollInterval is the time between two looks at the size that the autoscaler wants.
const scalePollInterval = 100 * time.Millisecond

// Script brings up an autoscaler that is content, and then the fleet and the storm.
func (AutoscaledScenario) Script(ctx context.Context, params any, st *driver.Stage) error {
	p := params.(*AutoscaledParams)
	readings := autoscaling.Readings{Stage: st}
	if err := st.Step(ctx, StepMeter, func(ctx context.Context) error { return readings.Serve(ctx, 100*p.Replicas) }); err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	done := make(chan struct{})
	defer func() { stop(nil); <-done }()
	go func() {
		defer close(done)
		if err := readings.Beat(ctx); err != nil {
			stop(err)
		}
	}()
	if err := st.Step(ctx, StepAutoscale, func(ctx context.Context) error { return p.autoscale(ctx, st) }); err != nil {
		return err
	}
	return p.Fleet.Script(ctx, st, connections.Stimulus{
		Step: StepStorm, Replicas: p.Replicas, Settled: p.Settled(p.events()),
		Do: func(ctx context.Context, st *driver.Stage) error { return p.storm(ctx, st, readings) },
	})
}

// autoscale makes the autoscaler with what it scales, and waits until it rests.
func (p *AutoscaledParams) autoscale(ctx context.Context, st *driver.Stage) error {
	istiod := &appsv1.Deployment{}
	if err := autoscaling.Read("istiod/deployment.yaml", istiod); err != nil {
		return err
	}
	istiod.Namespace, istiod.Spec.Replicas = st.Namespace, new(int32(p.Replicas))
	hpa, err := autoscaling.Autoscaler("istiod/autoscaler.yaml", st.Namespace, p.Replicas, p.MaxReplicas)
	if err != nil {
		return err
	}
	if p.Stabilize >= 0 {
		hpa.Spec.Behavior = &autoscalingv2.HorizontalPodAutoscalerBehavior{
			ScaleDown: &autoscalingv2.HPAScalingRules{StabilizationWindowSeconds: new(int32(p.Stabilize))},
		}
	}
	if err := st.Client.Create(ctx, istiod); err != nil {
		return fmt.Errorf("creating what is scaled: %w", err)
	}
	if err := st.Client.Create(ctx, hpa); err != nil {
		return fmt.Errorf("creating the autoscaler: %w", err)
	}
	return st.Until(ctx, fmt.Sprintf("an autoscaler that wants %d replicas", p.Replicas), autoscaling.Autoscalers, autoscaling.Limit, autoscaling.Rests(p.Replicas))
}

// storm writes what a storm uses and then what is usual, and gives istiod the size that the
// autoscaler wants, until that is the first one again.
func (p *AutoscaledParams) storm(ctx context.Context, st *driver.Stage, readings autoscaling.Readings) error {
	if err := readings.Load(ctx, p.Storm*p.Replicas); err != nil {
		return err
	}
	begin, size, over := st.Clock.Now(), p.Replicas, false
	limit := st.Patience(2*p.lasts() + autoscaling.Limit)
	for {
		wanted := p.wanted(st)
		if wanted != size {
			size = wanted
			if err := st.ControlPlane.Scale(ctx, size); err != nil {
				return err
			}
		}
		past := st.Clock.Since(begin)
		switch {
		case !over && past >= p.StormFor.Std():
			over = true
			if err := readings.Load(ctx, 100*p.Replicas); err != nil {
				return err
			}
		case over && size == p.Replicas:
			return nil
		case past > limit:
			return fmt.Errorf("%d replicas again: %w within %s, there are %d", p.Replicas, driver.ErrNotReached, limit, size)
		}
		if err := st.Pass(ctx, scalePollInterval); err != nil {
			return err
		}
	}
}

// wanted is the size that the autoscaler has written last.
func (p *AutoscaledParams) wanted(st *driver.Stage) int {
	for _, o := range st.Recorder.Objects(deployments, st.Namespace) {
		var v series.View
		if json.Unmarshal(o.Body, &v) == nil && v.Spec.Replicas != nil {
			return *v.Spec.Replicas
		}
	}
	return p.Replicas
}
