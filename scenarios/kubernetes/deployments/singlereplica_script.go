package deployments

import (
	"context"

	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Step names of the single-replica-restart scenario.
const (
	stepFlapReadiness = "readiness flaps"
	StepStaysReady    = "ready for good"
)

// runScript deploys one pod, restarts the Deployment and waits for the rollout to finish.
func (p *SingleReplicaRestartParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := p.NewScript(st, workload.ScriptTimeout(p.expectedDuration()))
	w.App = p.AppConfig(p.DeploymentParams, p.PodStartupTime.AsTimeDuration())
	w.AddDeployStep()
	if p.WithPDB {
		w.AddStep("add a budget", func(ctx context.Context) error { return p.createPDB(ctx, st) })
	}
	w.StartRequests(p.ServingParams)
	if p.FlapReadiness {
		w.AddStep(workload.StepUpdate, w.KeepReady(workload.V2, 0), w.Restart(workload.V2))
		w.AddStep(stepFlapReadiness, p.flap(w)...)
		w.AddStep(StepStaysReady, w.ReadyAfter(workload.V2, 0), w.WaitForRollout(workload.V2))
	} else {
		w.AddStep(workload.StepUpdate, w.ReadyAfter(workload.V2, p.PodStartupTime.AsTimeDuration()), w.Restart(workload.V2))
	}
	w.AddStep(workload.StepSettle, w.WaitUntilSettled(workload.V2))
	w.AddFinalSteps(p.QuietPeriod.AsTimeDuration())
	w.StopRequests(p.ServingParams)
	return w.Run(ctx)
}

// AdaptObjects implements workload.ObjectAdapter.
func (p *SingleReplicaRestartParams) AdaptObjects(set *userobjects.Set) {
	var pdbs []*policyv1.PodDisruptionBudget
	if p.WithPDB {
		pdbs = append(pdbs, workload.NewPDB("", intstr.FromInt32(1)))
	}
	workload.RequirePDBs(set, pdbs, judge.DecidesNothing("the parameter budget selects a PDB with minAvailable 1, or none"))
}

// createPDB creates a PodDisruptionBudget, unless it is among the user's objects, and waits until its
// status counts the pod.
func (p *SingleReplicaRestartParams) createPDB(ctx context.Context, st *driver.Driver) error {
	if p.UserObjects() == nil {
		if err := st.Client.Create(ctx, workload.NewPDB(st.Namespace, intstr.FromInt32(1))); err != nil {
			return err
		}
	}
	return st.WaitFor(ctx, "an up-to-date PDB status", workload.ResourcePDBs, workload.ControllerTimeout, func(v *series.ObjectView) bool {
		return v.Status.ExpectedPods == 1 && v.Status.CurrentHealthy == 1
	})
}

// flap marks the new pod ready, waits until its ReplicaSet reports that, and then marks it unready
// for a while.
func (p *SingleReplicaRestartParams) flap(w *workload.DeploymentScript) []workload.Action {
	isNew := func(v *series.ObjectView) bool { return workload.TemplateVersion(v) == workload.V2 }
	created := w.WaitUntil("a new pod", recording.ResourceReplicaSets,
		func(v *series.ObjectView) bool { return isNew(v) && v.Status.Replicas == 1 })
	actions := []workload.Action{w.WithTimeout(workload.ControllerTimeout+p.TerminationDelay.AsTimeDuration(), created),
		w.Pause(p.PodStartupTime.AsTimeDuration())}
	for _, n := range []int{1, 0} {
		noticed := w.WaitUntil("the readiness change in the ReplicaSet status", recording.ResourceReplicaSets,
			func(v *series.ObjectView) bool {
				return isNew(v) && v.Status.ReadyReplicas == n
			})
		actions = append(actions, w.KeepReady(workload.V2, n), w.WithTimeout(workload.ControllerTimeout, noticed), w.Pause(flapTime))
	}
	return actions
}
