package autoscaled

import (
	"context"
	"fmt"

	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// Step names of the autoscaled-update scenario.
const (
	StepStubMetrics = "stub the metrics API"
	StepAutoscale   = "autoscale"
)

// runScript deploys v1, adds an HPA, waits for it to stabilize, and updates to v2.
func (p *UpdateParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := workload.DeploymentScript{Deployment: p.DeploymentParams, Driver: st}
	m := &podMetricsWriter{st: st, usage: usageMi(p.Usage), measured: map[string]bool{}}
	limit := 2*p.expectedDuration() + workload.ControllerTimeout
	ctx, stop := context.WithCancelCause(ctx)
	done := make(chan struct{})
	defer func() { stop(nil); <-done }()
	start := func(ctx context.Context) error {
		go func() {
			defer close(done)
			if err := m.run(ctx); err != nil {
				stop(err)
			}
		}()
		return nil
	}
	if err := w.Step(StepStubMetrics, func(ctx context.Context) error { return autoscaling.PodMetrics.Install(ctx, st) })(ctx); err != nil {
		close(done)
		return err
	}
	return workload.RunInOrder(ctx,
		start,
		func(ctx context.Context) error { return w.Deploy(ctx, workload.V1) },
		w.Step(StepAutoscale, func(ctx context.Context) error { return p.createHPA(ctx, &w, m) }),
		w.Step(workload.StepUpdate, func(ctx context.Context) error {
			st.Readiness.ReadyAfter(workload.V2, p.Startup.Std())
			return w.Apply(ctx, workload.V2)
		}),
		w.Step(workload.StepSettle, func(ctx context.Context) error { return w.WaitSettled(ctx, workload.V2, limit) }),
		func(ctx context.Context) error { return w.Finish(ctx, p.Quiet.Std()) },
	)
}

// createHPA creates the HPA once every pod has metrics, and waits until it has stabilized at the
// predicted replica count.
func (p *UpdateParams) createHPA(ctx context.Context, w *workload.DeploymentScript, m *podMetricsWriter) error {
	if err := m.waitFor(ctx, p.Replicas); err != nil {
		return err
	}
	autoscaler, err := autoscaling.NewHPA("workload/autoscaler.yaml", w.Driver.Namespace, p.MinReplicas, p.MaxReplicas)
	if err != nil {
		return err
	}
	if err := w.Driver.Client.Create(ctx, autoscaler); err != nil {
		return fmt.Errorf("creating the autoscaler: %w", err)
	}
	rules, _ := hpa.RulesFor(scenario.ControllerManagerVersion(w.Driver.Versions))
	rest := p.sizes(rules).settled.Current
	if err := w.Driver.WaitFor(ctx, fmt.Sprintf("an autoscaler that wants %d pods", rest), autoscaling.HPAs,
		workload.SetupTimeout, autoscaling.IsStableAt(rest)); err != nil {
		return err
	}
	if err := w.WaitComplete(ctx, workload.V1, workload.ControllerTimeout); err != nil {
		return err
	}
	return w.WaitIdle(ctx, workload.ControllerTimeout)
}
