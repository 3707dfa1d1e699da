package autoscaled

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// stepAutoscale names the script step that creates the HPA and waits until it is stable.
const stepAutoscale = "autoscale"

// runScript deploys v1, adds an HPA, waits for it to stabilize, and updates to v2.
func (p *UpdateParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := p.NewScript(st, workload.ScriptTimeout(p.expectedDuration()))
	m := &podMetricsWriter{st: st, usage: usageMi(p.UsagePercentOfTarget), measured: map[string]bool{}}
	ctx, stop := context.WithCancelCause(ctx)
	var writer sync.WaitGroup
	defer func() { stop(nil); writer.Wait() }()
	w.AddStep(autoscaling.StepStubMetrics, func(ctx context.Context) error { return autoscaling.PodMetricsStub.Install(ctx, st) })
	w.AddActions(workload.ActionFromFunc(func() {
		writer.Go(func() {
			if err := m.run(ctx); err != nil {
				stop(err)
			}
		})
	}))
	w.AddDeployStep()
	w.AddStep(stepAutoscale, func(ctx context.Context) error { return p.createHPA(ctx, st, m) },
		w.WithTimeout(workload.ControllerTimeout, w.WaitUntilSettled(workload.V1)))
	w.AddStep(workload.StepUpdate, w.ReadyAfter(workload.V2, p.PodStartupTime.AsTimeDuration()), w.UpdateToVersion(workload.V2))
	w.AddStep(workload.StepSettle, w.WaitUntilSettled(workload.V2))
	w.AddFinalSteps(p.QuietPeriod.AsTimeDuration())
	return w.Run(ctx)
}

// reasonMetricsNotRun starts the reason for leaving out a user's HPA.
const reasonMetricsNotRun = "not run: "

// AdaptObjects implements workload.ObjectAdapter. The model of a sequence of syncs covers neither other
// metrics nor spec.behavior.
func (p *UpdateParams) AdaptObjects(set *userobjects.Set) {
	own := autoscaling.FindHPA(set, recording.Workload{Kind: recording.KindDeployment, Name: set.Workload().GetName()})
	if !own.IsSample {
		set.Remove(set.Find(autoscaling.KindHPA, own.Name),
			judge.DecidesNothing(fmt.Sprintf("%sthe metrics and behavior of HPA %s (%s), because this scenario "+
				"tests a sample HPA on memory; to run yours, use the scenario deployment with a move such as \"load 150\"",
				reasonMetricsNotRun, own.Name, strings.Join(own.MetricNames(), ", "))))
	}
	removeHPAs(set)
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
	autoscaler.Spec.ScaleTargetRef.Name = p.Origin.ObjectName()
	if err := st.Client.Create(ctx, autoscaler); err != nil {
		return fmt.Errorf("creating the HPA: %w", err)
	}
	rules, _ := hpa.RulesFor(scenario.ControllerManagerVersion(st.Versions))
	rest := p.sizes(rules).settled.CurrentReplicas
	return st.WaitFor(ctx, fmt.Sprintf("a stable HPA with desiredReplicas %d", rest), autoscaling.ResourceHPAs,
		workload.SetupTimeout, autoscaling.IsStableAt(rest))
}
