package statefulsetpartition

import (
	"context"
	"time"

	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Step names of the statefulset-partition scenario.
const (
	StepReachPartition    = "down to the partition"
	StepMovePartition     = "move the partition"
	StepStuck             = "a pod is stuck"
	StepRollback          = "roll the template back"
	StepWaitAfterRollback = "the rollback is left alone"
	StepDeleteStuckPod    = "delete the stuck pod by hand"
)

// runScript deploys v1 and updates it to v2 down to the partition. It then either lowers the
// partition, or rolls back the template and deletes the stuck pod.
func (p *Params) runScript(ctx context.Context, st *driver.Driver) error {
	r := scriptRun{p, workload.StatefulSetScript{StatefulSet: p.StatefulSetParams, Driver: st},
		2*p.expectedDuration() + workload.ControllerTimeout}
	actions := []workload.Action{
		func(ctx context.Context) error { return r.w.Deploy(ctx, workload.V1) },
		r.w.Step(workload.StepUpdate, r.update),
	}
	switch {
	case p.Stuck != None:
		actions = append(actions, r.rollback()...)
	default:
		actions = append(actions, r.lower()...)
	}
	actions = append(actions, func(ctx context.Context) error { return r.w.Finish(ctx, p.Quiet.Std()) })
	return workload.RunInOrder(ctx, actions...)
}

// scriptRun holds the state of one run of the script.
type scriptRun struct {
	p     *Params
	w     workload.StatefulSetScript
	limit time.Duration
}

// update changes the template to v2. StatefulSet pods keep their names, so the stuck pod is kept
// unready at v2 only.
func (r scriptRun) update(ctx context.Context) error {
	ready := r.w.Driver.Readiness
	if r.p.Stuck != None {
		ready.SetUnreadyAtVersion(workload.PodName(r.p.Stuck), workload.V2, true)
	}
	ready.ReadyAfter(workload.V2, r.p.Startup.Std())
	ready.ReadyAfter(workload.V1, r.p.Startup.Std())
	return r.w.Apply(ctx, workload.V2)
}

func (r scriptRun) lower() []workload.Action {
	updatedPods := max(0, r.p.Replicas-r.p.Partition)
	actions := []workload.Action{r.waitUpdatedStep(StepReachPartition, workload.V2, updatedPods)}
	if r.p.ThenPartition == None {
		return append(actions, r.waitUpdatedStep(workload.StepSettle, workload.V2, updatedPods))
	}
	lowered := max(updatedPods, r.p.Replicas-r.p.ThenPartition) // raising the partition reverts no pod
	return append(actions,
		r.w.Step(StepMovePartition, func(ctx context.Context) error { return r.w.SetPartition(ctx, r.p.ThenPartition) }),
		r.waitUpdatedStep(workload.StepSettle, workload.V2, lowered),
	)
}

// waitUpdatedStep returns a step that waits until the given number of pods are at a version.
func (r scriptRun) waitUpdatedStep(step, version string, pods int) workload.Action {
	return r.w.Step(step, func(ctx context.Context) error { return r.w.WaitUpdated(ctx, version, pods, r.limit) })
}

// rollback returns the steps for a stuck update. They wait until nothing changes, instead of for a
// specific state, because the claims are about which pods change.
func (r scriptRun) rollback() []workload.Action {
	return []workload.Action{
		r.w.Step(StepStuck, func(ctx context.Context) error {
			if err := r.w.WaitForPod(ctx, r.p.Stuck, workload.V2, r.limit); err != nil {
				return err
			}
			return r.w.WaitIdle(ctx, r.p.idleTime(), r.limit)
		}),
		r.w.Step(StepRollback, func(ctx context.Context) error { return r.w.Apply(ctx, workload.V1) }),
		r.w.Step(StepWaitAfterRollback, func(ctx context.Context) error {
			if err := r.w.WaitIdle(ctx, r.p.idleTime(), r.limit); err != nil {
				return err
			}
			return r.w.Driver.WaitQuietPeriod(ctx, r.p.Quiet.Std())
		}),
		r.w.Step(StepDeleteStuckPod, func(ctx context.Context) error { return r.w.DeletePodManually(ctx, r.p.Stuck, workload.V2) }),
		r.waitUpdatedStep(workload.StepSettle, workload.V1, r.p.Replicas),
	}
}
