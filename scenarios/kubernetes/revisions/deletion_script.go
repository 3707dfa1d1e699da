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
	Background: metav1.DeletePropagationBackground,
	Foreground: metav1.DeletePropagationForeground,
	Orphan:     metav1.DeletePropagationOrphan,
}

func (pl *play) delete() []workload.Act {
	return []workload.Act{
		pl.Step(workload.StepUpdate, func(ctx context.Context) error { return pl.update(ctx, workload.V2, nil) }),
		pl.Step(StepDelete, pl.remove),
		pl.Step(workload.StepQuiet, func(ctx context.Context) error { return pl.Stage.Quiet(ctx, pl.p.Quiet.Std()) }),
		pl.Step(workload.StepAsk, pl.again),
	}
}

// remove deletes the Deployment and waits until the deletion has cascaded.
func (pl *play) remove(ctx context.Context) error {
	d := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: pl.Stage.Namespace, Name: workload.Name}}
	if err := pl.Stage.Client.Delete(ctx, d, client.PropagationPolicy(policies[pl.p.Propagation])); err != nil {
		return fmt.Errorf("deleting the Deployment: %w", err)
	}
	goes := []string{workload.Deployments, workload.ReplicaSets, workload.Pods}
	if pl.p.Propagation == Orphan {
		goes = goes[:1]
	}
	for _, resource := range goes {
		if err := pl.gone(ctx, resource, everything); err != nil {
			return err
		}
	}
	return pl.rest(ctx)
}

// waitIdle waits until nothing has changed for half a second. It does not check observedGeneration,
// because the Deployment may be gone.
func (pl *play) rest(ctx context.Context) error {
	for _, resource := range []string{workload.Deployments, workload.ReplicaSets, workload.Pods} {
		if err := pl.Stage.Still(ctx, resource, 500*time.Millisecond, pl.limit); err != nil {
			return err
		}
	}
	return nil
}

// recreateDeployment creates the Deployment again. If the controller reacts, it was alive during
// the preceding quiet period.
func (pl *play) again(ctx context.Context) error {
	d, err := pl.p.Deployment.Deployment(pl.Stage.Namespace, workload.V2)
	if err != nil {
		return err
	}
	d.Labels = map[string]string{workload.AskedLabel: "yes"}
	if err := pl.Stage.Client.Create(ctx, d); err != nil {
		return fmt.Errorf("creating the Deployment again: %w", err)
	}
	// A new Deployment starts at generation 1, so the old script's last generation does not apply.
	fresh := workload.Script{Deployment: pl.p.Deployment, Stage: pl.Stage}
	return fresh.Settle(ctx, workload.V2, pl.limit)
}
