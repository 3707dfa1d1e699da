package statefulsetpartition

import (
	"context"

	"reckon.dev/reckon/harness/recording/series"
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
	w := p.NewScript(st, workload.TimeoutFor(p.expectedDuration()))
	w.Deploy()
	w.Step(workload.StepUpdate, workload.Do(func() {
		if p.Stuck != None { // StatefulSet pods keep their names, so the pod is kept unready at v2 only
			st.Readiness.SetUnreadyAtVersion(workload.PodName(p.Stuck), workload.V2, true)
		}
	}), w.ReadyAfter(workload.V2, p.Startup.Std()), w.ReadyAfter(workload.V1, p.Startup.Std()), w.Apply(workload.V2))
	if p.Stuck != None {
		p.addRollbackSteps(w)
	} else {
		p.addPartitionSteps(w)
	}
	w.Finish(p.Quiet.Std())
	return w.Run(ctx)
}

func (p *Params) addPartitionSteps(w *workload.StatefulSetScript) {
	updated := max(0, p.Replicas-p.Partition)
	w.Step(StepReachPartition, w.Updated(workload.V2, updated))
	if p.ThenPartition != None {
		w.Step(StepMovePartition, w.SetPartition(p.ThenPartition))
		updated = max(updated, p.Replicas-p.ThenPartition) // raising the partition reverts no pod
	}
	w.Step(workload.StepSettle, w.Updated(workload.V2, updated))
}

// addRollbackSteps adds the steps for a stuck update. They wait until nothing changes, instead of
// for a specific state, because the claims are about which pods change.
func (p *Params) addRollbackSteps(w *workload.StatefulSetScript) {
	pod := workload.PodName(p.Stuck)
	w.Step(StepStuck, w.Until(pod+" at "+workload.V2, workload.Pods, func(v *series.View) bool {
		return v.Metadata.Name == pod && v.Metadata.Labels[driver.VersionLabel] == workload.V2
	}), w.Unchanged(p.idleTime()))
	w.Step(StepRollback, w.Apply(workload.V1))
	w.Step(StepWaitAfterRollback, w.Unchanged(p.idleTime()), w.Quiet(p.Quiet.Std()))
	w.Step(StepDeleteStuckPod, func(ctx context.Context) error { return w.DeletePodManually(ctx, p.Stuck, workload.V2) })
	w.Step(workload.StepSettle, w.Updated(workload.V1, p.Replicas))
}
