package autoscaled

import (
	"context"
	"fmt"
	"sync"

	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// StepAutoscale names the script step that creates the HPA and waits until it is stable.
const StepAutoscale = "autoscale"

// runScript deploys v1, adds an HPA, waits for it to stabilize, and updates to v2.
func (p *UpdateParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := p.NewScript(st, workload.TimeoutFor(p.expectedDuration()))
	m := &podMetricsWriter{st: st, usage: usageMi(p.UsagePercentOfTarget), measured: map[string]bool{}}
	ctx, stop := context.WithCancelCause(ctx)
	var writer sync.WaitGroup
	defer func() { stop(nil); writer.Wait() }()
	w.Step(autoscaling.StepStubMetrics, func(ctx context.Context) error { return autoscaling.PodMetricsStub.Install(ctx, st) })
	w.Add(workload.Do(func() {
		writer.Go(func() {
			if err := m.run(ctx); err != nil {
				stop(err)
			}
		})
	}))
	w.Deploy()
	w.Step(StepAutoscale, func(ctx context.Context) error { return p.createHPA(ctx, st, m) },
		w.Within(workload.ControllerTimeout, w.Settled(workload.V1)))
	w.Step(workload.StepUpdate, w.ReadyAfter(workload.V2, p.PodStartupTime.AsTimeDuration()), w.Apply(workload.V2))
	w.Step(workload.StepSettle, w.Settled(workload.V2))
	w.Finish(p.QuietPeriod.AsTimeDuration())
	return w.Run(ctx)
}

// createHPA creates the HPA once every pod has metrics, and waits until it has stabilized at the
// predicted replica count.
func (p *UpdateParams) createHPA(ctx context.Context, st *driver.Driver, m *podMetricsWriter) error {
	if err := m.waitFor(ctx, p.Replicas); err != nil {
		return err
	}
	autoscaler, err := autoscaling.NewHPA("workload/autoscaler.yaml", st.Namespace, p.MinReplicas, p.MaxReplicas)
	if err != nil {
		return err
	}
	if err := st.Client.Create(ctx, autoscaler); err != nil {
		return fmt.Errorf("creating the autoscaler: %w", err)
	}
	rules, _ := hpa.RulesFor(scenario.ControllerManagerVersion(st.Versions))
	rest := p.sizes(rules).settled.CurrentReplicas
	return st.WaitFor(ctx, fmt.Sprintf("an autoscaler that wants %d pods", rest), autoscaling.ResourceHPAs,
		workload.SetupTimeout, autoscaling.IsStableAt(rest))
}
