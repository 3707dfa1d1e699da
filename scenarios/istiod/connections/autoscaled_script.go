package connections

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// Steps specific to istiod-autoscaled.
const (
	StepStubMetrics = "stub the metrics API"
	StepAutoscale   = "autoscale"
	StepPushStorm   = "push storm"
)

// deployments is the resource of the HPA's scale target.
const deployments = "deployments.apps"

// scalePollInterval is how often the script reads the HPA's desired replica count.
const scalePollInterval = 100 * time.Millisecond

// runScript creates an HPA in steady state, starts istiod and the proxies, and then runs the storm.
func (p *AutoscaledParams) runScript(ctx context.Context, st *driver.Driver) error {
	readings := autoscaling.ExternalMetricsStub{Driver: st}
	if err := st.RunStep(ctx, StepStubMetrics, func(ctx context.Context) error {
		return readings.Install(ctx, 100*p.Replicas)
	}); err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	done := make(chan struct{})
	defer func() { stop(nil); <-done }()
	go func() {
		defer close(done)
		if err := readings.RunHeartbeat(ctx); err != nil {
			stop(err)
		}
	}()
	if err := st.RunStep(ctx, StepAutoscale, func(ctx context.Context) error { return p.autoscale(ctx, st) }); err != nil {
		return err
	}
	return p.MeshParams.runWithChange(ctx, st, istiodChange{
		StepName: StepPushStorm, ReplicasAfter: p.Replicas, SettleTime: p.rebalanceTime(p.events()),
		Do: func(ctx context.Context, st *driver.Driver) error { return p.storm(ctx, st, readings) },
	})
}

// autoscale creates the HPA and its target Deployment, and waits until the HPA is stable.
func (p *AutoscaledParams) autoscale(ctx context.Context, st *driver.Driver) error {
	hpa, err := autoscaling.NewHPA("istiod/autoscaler.yaml", st.Namespace, p.Replicas, p.MaxReplicas)
	if err != nil {
		return err
	}
	if p.StabilizationWindowSeconds >= 0 {
		hpa.Spec.Behavior = &autoscalingv2.HorizontalPodAutoscalerBehavior{
			ScaleDown: &autoscalingv2.HPAScalingRules{StabilizationWindowSeconds: new(int32(p.StabilizationWindowSeconds))},
		}
	}
	return p.createAutoscaler(ctx, st, hpa)
}

// createAutoscaler creates the placeholder Deployment of istiod and an HPA or ScaledObject for it. It
// waits until the HPA is stable.
func (f MeshParams) createAutoscaler(ctx context.Context, st *driver.Driver, autoscaler client.Object) error {
	istiod := &appsv1.Deployment{}
	if err := autoscaling.ReadManifest("istiod/deployment.yaml", istiod); err != nil {
		return err
	}
	istiod.Namespace, istiod.Spec.Replicas = st.Namespace, new(int32(f.Replicas))
	if err := st.Client.Create(ctx, istiod); err != nil {
		return fmt.Errorf("creating the istiod Deployment: %w", err)
	}
	if err := st.Client.Create(ctx, autoscaler); err != nil {
		return fmt.Errorf("creating istiod's autoscaler: %w", err)
	}
	return st.WaitFor(ctx, fmt.Sprintf("waiting for the HPA to settle at %d replicas", f.Replicas), autoscaling.ResourceHPAs,
		autoscaling.DiscoveryTimeout, autoscaling.IsStableAt(f.Replicas))
}

// storm raises the HPA's metric for StormDuration and then resets it. It scales istiod to follow
// the HPA until the replica count is back to the initial one.
func (p *AutoscaledParams) storm(ctx context.Context, st *driver.Driver, readings autoscaling.ExternalMetricsStub) error {
	if err := readings.SetLoad(ctx, p.StormLoadPercent*p.Replicas); err != nil {
		return err
	}
	begin, size, over := st.Clock.Now(), p.Replicas, false
	limit := st.AdjustTimeout(2*p.scaleInTime() + autoscaling.DiscoveryTimeout)
	for {
		desired := p.desiredReplicas(st)
		if desired != size {
			size = desired
			if err := st.ControlPlane.Scale(ctx, size); err != nil {
				return err
			}
		}
		past := st.Clock.Since(begin)
		switch {
		case !over && past >= p.StormDuration.AsTimeDuration():
			over = true
			if err := readings.SetLoad(ctx, 100*p.Replicas); err != nil {
				return err
			}
		case over && size == p.Replicas:
			return nil
		case past > limit:
			return fmt.Errorf("waiting for istiod to scale back to %d replicas: %w within %s; it has %d",
				p.Replicas, driver.ErrNotReached, limit, size)
		}
		if err := st.Sleep(ctx, scalePollInterval); err != nil {
			return err
		}
	}
}

// desiredReplicas returns the replica count that the HPA last wrote.
func (f MeshParams) desiredReplicas(st *driver.Driver) int {
	for _, o := range st.Recorder.Objects(deployments, st.Namespace) {
		var v series.ObjectView
		if json.Unmarshal(o.Body, &v) == nil && v.Spec.Replicas != nil {
			return *v.Spec.Replicas
		}
	}
	return f.Replicas
}
