package statefulsetpartition

import (
	"context"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Step names of the statefulset-partition scenario.
const (
	stepReachPartition    = "down to the partition"
	StepMovePartition     = "move the partition"
	stepPodStuckUnready   = "a pod is stuck"
	StepRollback          = "roll the template back"
	stepWaitAfterRollback = "the rollback is left alone"
	StepDeleteStuckPod    = "delete the stuck pod by hand"
)

// runScript deploys v1 and updates it to v2 down to the partition. It then either lowers the
// partition, or rolls back the template and deletes the stuck pod.
func (p *Params) runScript(ctx context.Context, st *driver.Driver) error {
	w := p.NewScript(st, workload.ScriptTimeout(p.expectedDuration()))
	w.AddDeployStep()
	w.AddStep(workload.StepUpdate, workload.ActionFromFunc(func() {
		if p.NeverReadyOrdinal != notSet { // StatefulSet pods keep their names, so the pod is kept unready at v2 only
			st.Readiness.SetUnreadyAtVersion(w.PodName(p.NeverReadyOrdinal), workload.V2, true)
		}
	}), w.ReadyAfter(workload.V2, p.PodStartupTime.AsTimeDuration()), w.ReadyAfter(workload.V1, p.PodStartupTime.AsTimeDuration()),
		w.UpdateToVersion(workload.V2))
	if p.NeverReadyOrdinal != notSet {
		p.addRollbackSteps(w)
	} else {
		p.addPartitionSteps(w)
	}
	w.AddFinalSteps(p.QuietPeriod.AsTimeDuration())
	return w.Run(ctx)
}

func (p *Params) addPartitionSteps(w *workload.StatefulSetScript) {
	updated := max(0, p.Replicas-p.Partition)
	w.AddStep(stepReachPartition, w.WaitForUpdatedPods(workload.V2, updated))
	if p.SecondPartition != notSet {
		w.AddStep(StepMovePartition, w.SetPartition(p.SecondPartition))
		updated = max(updated, p.Replicas-p.SecondPartition) // raising the partition reverts no pod
	}
	w.AddStep(workload.StepSettle, w.WaitForUpdatedPods(workload.V2, updated))
}

// addRollbackSteps adds the steps for a stuck update. They wait until nothing changes, instead of
// for a specific state, because the claims are about which pods change.
func (p *Params) addRollbackSteps(w *workload.StatefulSetScript) {
	pod := w.PodName(p.NeverReadyOrdinal)
	w.AddStep(stepPodStuckUnready, w.WaitUntil(pod+" at "+workload.V2, recording.ResourcePods, func(v *series.ObjectView) bool {
		return v.Metadata.Name == pod && v.Metadata.Labels[recording.VersionLabel] == workload.V2
	}), w.WaitUntilUnchanged(p.idleTime()))
	w.AddStep(StepRollback, w.UpdateToVersion(workload.V1))
	w.AddStep(stepWaitAfterRollback, w.WaitUntilUnchanged(p.idleTime()), w.WaitWhileAlive(p.QuietPeriod.AsTimeDuration()))
	w.AddStep(StepDeleteStuckPod, func(ctx context.Context) error { return w.DeletePodManually(ctx, p.NeverReadyOrdinal, workload.V2) })
	w.AddStep(workload.StepSettle, w.WaitForUpdatedPods(workload.V1, p.Replicas))
}
