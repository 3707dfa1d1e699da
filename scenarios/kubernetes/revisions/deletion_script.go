package revisions

import (
	"context"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// StepDelete is the name of the step that deletes the Deployment.
const StepDelete = "delete the Deployment"

// policies maps the values of the "propagation" parameter to the API's policies.
var policies = map[string]metav1.DeletionPropagation{
	PropagationBackground: metav1.DeletePropagationBackground,
	PropagationForeground: metav1.DeletePropagationForeground,
	PropagationOrphan:     metav1.DeletePropagationOrphan,
}

func (run *scriptRun) addDeletionSteps() {
	run.AddStep(workload.StepUpdate, run.update(workload.V2, nil))
	cascade := workload.ChainActions(run.gone(recording.ResourceReplicaSets, everything), run.gone(recording.ResourcePods, everything))
	if run.p.DeletionPropagation == PropagationOrphan {
		cascade = workload.ChainActions()
	}
	run.AddStep(StepDelete, run.remove, run.gone(recording.ResourceDeployments, everything), cascade,
		run.WaitUntilUnchanged(workload.IdleTime))
	run.AddStep(workload.StepQuietPeriod, run.WaitWhileAlive(run.p.QuietPeriod.AsTimeDuration()))
	run.AddStep(workload.StepLivenessCheck, run.recreateDeployment)
}

// remove deletes the Deployment.
func (run *scriptRun) remove(ctx context.Context) error {
	d := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: run.Namespace, Name: run.Name}}
	if err := run.Client.Delete(ctx, d, client.PropagationPolicy(policies[run.p.DeletionPropagation])); err != nil {
		return fmt.Errorf("deleting the Deployment: %w", err)
	}
	return nil
}

// recreateDeployment creates the Deployment again. If the controller reacts, it was alive during
// the preceding quiet period.
func (run *scriptRun) recreateDeployment(ctx context.Context) error {
	d, _, err := run.Build(ctx, workload.V2)
	if err != nil {
		return err
	}
	metav1.SetMetaDataLabel(&d.ObjectMeta, workload.LivenessCheckLabel, "yes")
	if err := run.Client.Create(ctx, d); err != nil {
		return fmt.Errorf("creating the Deployment again: %w", err)
	}
	// A new Deployment starts at generation 1, so the old script's last generation does not apply.
	return run.p.NewScript(run.Driver, run.Timeout).WaitUntilSettled(workload.V2)(ctx)
}
