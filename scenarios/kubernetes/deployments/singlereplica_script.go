package deployments

import (
	"context"

	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Step names of the single-replica-restart scenario.
const (
	StepFlap       = "readiness flaps"
	StepStaysReady = "ready for good"
)

// runScript deploys one pod, restarts the Deployment and waits for the rollout to finish.
func (p *SingleReplicaRestartParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := workload.DeploymentScript{Deployment: p.DeploymentParams, Driver: st, App: p.App(p.DeploymentParams, p.Startup.Std())}
	limit := st.AdjustTimeout(2*p.expectedDuration() + workload.ControllerTimeout)
	actions := []workload.Action{func(ctx context.Context) error { return w.Deploy(ctx, workload.V1) }}
	if p.Budget {
		actions = append(actions, w.Step("add a budget", func(ctx context.Context) error { return createPDB(ctx, st) }))
	}
	actions = append(actions, w.StartRequests(p.ServingParams), w.Step(workload.StepUpdate, func(ctx context.Context) error {
		if p.Flap {
			st.Readiness.KeepReady(workload.V2, 0)
		} else {
			st.SetStartupTime(workload.V2, p.Startup.Std())
		}
		return w.Restart(ctx, workload.V2)
	}))
	if p.Flap {
		actions = append(actions,
			w.Step(StepFlap, func(ctx context.Context) error { return p.flap(ctx, &w) }),
			w.Step(StepStaysReady, func(ctx context.Context) error {
				st.Readiness.ReadyImmediately(workload.V2)
				return w.WaitComplete(ctx, workload.V2, limit)
			}))
	}
	actions = append(actions,
		w.Step(workload.StepSettle, func(ctx context.Context) error { return w.WaitSettled(ctx, workload.V2, limit) }),
		func(ctx context.Context) error { return w.Finish(ctx, p.Quiet.Std()) },
		w.StopRequests(p.ServingParams),
	)
	return workload.RunInOrder(ctx, actions...)
}

// createPDB creates a PodDisruptionBudget and waits until its status counts the pod.
func createPDB(ctx context.Context, st *driver.Driver) error {
	if err := st.Client.Create(ctx, workload.NewPDB(st.Namespace, intstr.FromInt32(1))); err != nil {
		return err
	}
	return st.WaitFor(ctx, "the budget counts its pod", workload.PDBs, workload.ControllerTimeout, func(v *series.View) bool {
		return v.Status.ExpectedPods == 1 && v.Status.CurrentHealthy == 1
	})
}

// flap marks the new pod ready, waits until its ReplicaSet reports that, and then marks it unready
// for a while.
func (p *SingleReplicaRestartParams) flap(ctx context.Context, w *workload.DeploymentScript) error {
	st := w.Driver
	ready := func(want int) func(v *series.View) bool {
		return func(v *series.View) bool {
			return v.Spec.Template.Metadata.Labels[driver.VersionLabel] == workload.V2 && v.Status.ReadyReplicas == want
		}
	}
	err := st.WaitFor(ctx, "a new pod", workload.ReplicaSets, workload.ControllerTimeout+p.Linger.Std(), func(v *series.View) bool {
		return v.Spec.Template.Metadata.Labels[driver.VersionLabel] == workload.V2 && v.Status.Replicas == 1
	})
	if err != nil {
		return err
	}
	if err := st.Sleep(ctx, p.Startup.Std()); err != nil {
		return err
	}
	for _, n := range []int{1, 0} {
		st.Readiness.KeepReady(workload.V2, n)
		if err := st.WaitFor(ctx, "the flap noticed", workload.ReplicaSets, workload.ControllerTimeout, ready(n)); err != nil {
			return err
		}
		if err := st.Sleep(ctx, flapTime); err != nil {
			return err
		}
	}
	return nil
}
