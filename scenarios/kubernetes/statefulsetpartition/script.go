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
	StepPodStuckUnready   = "a pod is stuck"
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
		if p.NeverReadyOrdinal != NotSet { // StatefulSet pods keep their names, so the pod is kept unready at v2 only
			st.Readiness.SetUnreadyAtVersion(workload.PodName(p.NeverReadyOrdinal), workload.V2, true)
		}
	}), w.ReadyAfter(workload.V2, p.PodStartupTime.AsTimeDuration()), w.ReadyAfter(workload.V1, p.PodStartupTime.AsTimeDuration()),
		w.Apply(workload.V2))
	if p.NeverReadyOrdinal != NotSet {
		p.addRollbackSteps(w)
	} else {
		p.addPartitionSteps(w)
	}
	w.Finish(p.QuietPeriod.AsTimeDuration())
	return w.Run(ctx)
}

func (p *Params) addPartitionSteps(w *workload.StatefulSetScript) {
	updated := max(0, p.Replicas-p.Partition)
	w.Step(StepReachPartition, w.Updated(workload.V2, updated))
	if p.SecondPartition != NotSet {
		w.Step(StepMovePartition, w.SetPartition(p.SecondPartition))
		updated = max(updated, p.Replicas-p.SecondPartition) // raising the partition reverts no pod
	}
	w.Step(workload.StepSettle, w.Updated(workload.V2, updated))
}

// addRollbackSteps adds the steps for a stuck update. They wait until nothing changes, instead of
// for a specific state, because the claims are about which pods change.
func (p *Params) addRollbackSteps(w *workload.StatefulSetScript) {
	pod := workload.PodName(p.NeverReadyOrdinal)
	w.Step(StepPodStuckUnready, w.Until(pod+" at "+workload.V2, workload.ResourcePods, func(v *series.ObjectView) bool {
		return v.Metadata.Name == pod && v.Metadata.Labels[driver.VersionLabel] == workload.V2
	}), w.Unchanged(p.idleTime()))
	w.Step(StepRollback, w.Apply(workload.V1))
	w.Step(StepWaitAfterRollback, w.Unchanged(p.idleTime()), w.Quiet(p.QuietPeriod.AsTimeDuration()))
	w.Step(StepDeleteStuckPod, func(ctx context.Context) error { return w.DeletePodManually(ctx, p.NeverReadyOrdinal, workload.V2) })
	w.Step(workload.StepSettle, w.Updated(workload.V1, p.Replicas))
}
