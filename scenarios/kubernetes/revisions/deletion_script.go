package revisions

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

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

func (run *scriptRun) delete() []workload.Action {
	return []workload.Action{
		run.Step(workload.StepUpdate, func(ctx context.Context) error { return run.update(ctx, workload.V2, nil) }),
		run.Step(StepDelete, run.remove),
		run.Step(workload.StepQuiet, func(ctx context.Context) error { return run.Driver.WaitQuietPeriod(ctx, run.p.Quiet.Std()) }),
		run.Step(workload.StepLivenessCheck, run.recreateDeployment),
	}
}

// remove deletes the Deployment and waits until the deletion has cascaded.
func (run *scriptRun) remove(ctx context.Context) error {
	d := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: run.Driver.Namespace, Name: workload.ObjectName}}
	if err := run.Driver.Client.Delete(ctx, d, client.PropagationPolicy(policies[run.p.Propagation])); err != nil {
		return fmt.Errorf("deleting the Deployment: %w", err)
	}
	goes := []string{workload.Deployments, workload.ReplicaSets, workload.Pods}
	if run.p.Propagation == PropagationOrphan {
		goes = goes[:1]
	}
	for _, resource := range goes {
		if err := run.waitGone(ctx, resource, everything); err != nil {
			return err
		}
	}
	return run.waitIdle(ctx)
}

// waitIdle waits until nothing has changed for half a second. It does not check observedGeneration,
// because the Deployment may be gone.
func (run *scriptRun) waitIdle(ctx context.Context) error {
	for _, resource := range []string{workload.Deployments, workload.ReplicaSets, workload.Pods} {
		if err := run.Driver.WaitUnchanged(ctx, resource, 500*time.Millisecond, run.limit); err != nil {
			return err
		}
	}
	return nil
}

// recreateDeployment creates the Deployment again. If the controller reacts, it was alive during
// the preceding quiet period.
func (run *scriptRun) recreateDeployment(ctx context.Context) error {
	d, err := run.p.DeploymentParams.BuildDeployment(run.Driver.Namespace, workload.V2)
	if err != nil {
		return err
	}
	d.Labels = map[string]string{workload.LivenessCheckLabel: "yes"}
	if err := run.Driver.Client.Create(ctx, d); err != nil {
		return fmt.Errorf("creating the Deployment again: %w", err)
	}
	// A new Deployment starts at generation 1, so the old script's last generation does not apply.
	fresh := workload.DeploymentScript{Deployment: run.p.DeploymentParams, Driver: run.Driver}
	return fresh.WaitSettled(ctx, workload.V2, run.limit)
}
