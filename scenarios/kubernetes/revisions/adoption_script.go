package revisions

import (
	"context"
	"errors"
	"fmt"
	"maps"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Step names of the action adopt.
const (
	StepCreateForeignPod = "create a pod with the template's labels"
	StepCreateStrayPod   = "create a pod that the selector matches"
	StepReleasePod       = "take a label from a pod"
)

// RoleLabel marks the pods that the script creates or modifies. No selector uses it.
const RoleLabel = "reckon.dev/role"

// Values of RoleLabel. RoleForeign and RoleStray are also the pods' names.
const (
	RoleForeign  = "foreign"  // has the template's labels, but no pod-template-hash
	RoleStray    = "stray"    // matches the ReplicaSet's selector, but has no owner
	RoleReleased = "released" // created by the ReplicaSet; the script changed its app label
)

func (run *scriptRun) adopt() []workload.Action {
	return []workload.Action{
		run.Step(StepCreateForeignPod, run.createForeignPod),
		run.Step(StepCreateStrayPod, run.createStrayPod),
		run.Step(StepReleasePod, run.releasePod),
		func(ctx context.Context) error { return run.Finish(ctx, run.p.Quiet.Std()) },
	}
}

// createForeignPod creates a pod that the selector does not match and waits until it is ready.
func (run *scriptRun) createForeignPod(ctx context.Context) error {
	if err := run.create(ctx, RoleForeign, ""); err != nil {
		return err
	}
	err := run.Driver.WaitFor(ctx, "the foreign pod ready", workload.Pods, run.limit, func(v *series.View) bool {
		return v.Metadata.Name == RoleForeign && v.HasCondition("Ready", "True")
	})
	if err != nil {
		return err
	}
	return run.WaitIdle(ctx, run.limit)
}

// createStrayPod creates a pod that the selector matches and waits until it is deleted. The pod
// never becomes ready, so the controller always picks it as the surplus pod.
func (run *scriptRun) createStrayPod(ctx context.Context) error {
	sets, err := run.objects(workload.ReplicaSets, ofVersion(workload.V1))
	if err != nil {
		return err
	}
	if len(sets) != 1 {
		return fmt.Errorf("%d ReplicaSets of v1 after the set-up, expected one", len(sets))
	}
	run.Driver.Readiness.SetUnready(RoleStray, true)
	if err := run.create(ctx, RoleStray, sets[0].Metadata.Labels[appsv1.DefaultDeploymentUniqueLabelKey]); err != nil {
		return err
	}
	// The create call may return before the watch has delivered the pod.
	if err := run.Driver.Recorder.Sync(ctx, workload.Pods); err != nil {
		return err
	}
	if err := run.waitGone(ctx, workload.Pods, func(v *series.View) bool { return v.Metadata.Name == RoleStray }); err != nil {
		return err
	}
	return run.WaitIdle(ctx, run.limit)
}

// releasePod changes the app label of one of the ReplicaSet's pods, as users do to debug a pod, and
// waits for its replacement.
func (run *scriptRun) releasePod(ctx context.Context) error {
	known, err := run.objects(workload.Pods, everything)
	if err != nil {
		return err
	}
	names := map[string]bool{}
	mine := ""
	for i := range known {
		names[known[i].Metadata.Name] = true
		if mine == "" && isCreatedByReplicaSet(&known[i]) {
			mine = known[i].Metadata.Name
		}
	}
	if mine == "" {
		return errors.New("the ReplicaSet has no pod")
	}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: run.Driver.Namespace, Name: mine}}
	body := fmt.Sprintf(`{"metadata":{"labels":{"app":"aside",%q:%q}}}`, RoleLabel, RoleReleased)
	if err := run.Driver.Client.Patch(ctx, pod, client.RawPatch(types.MergePatchType, []byte(body))); err != nil {
		return fmt.Errorf("taking the label: %w", err)
	}
	err = run.Driver.WaitFor(ctx, "another pod ready", workload.Pods, run.limit, func(v *series.View) bool {
		return !names[v.Metadata.Name] && v.HasCondition("Ready", "True")
	})
	if err != nil {
		return err
	}
	return run.WaitIdle(ctx, run.limit)
}

// create creates a pod from the Deployment's template, without an owner.
func (run *scriptRun) create(ctx context.Context, role, hash string) error {
	d, err := run.p.DeploymentParams.BuildDeployment(run.Driver.Namespace, workload.V1)
	if err != nil {
		return err
	}
	labels := maps.Clone(d.Spec.Template.Labels)
	labels[RoleLabel] = role
	if hash != "" {
		labels[appsv1.DefaultDeploymentUniqueLabelKey] = hash
	}
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: run.Driver.Namespace, Name: role, Labels: labels, Annotations: d.Spec.Template.Annotations,
		},
		Spec: d.Spec.Template.Spec,
	}
	if err := run.Driver.Client.Create(ctx, pod); err != nil {
		return fmt.Errorf("creating the %s pod: %w", role, err)
	}
	return nil
}
