package revisions

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Names of the steps that test pod adoption (ActionAdopt).
const (
	StepCreateForeignPod = "create a pod with the template's labels"
	StepCreateStrayPod   = "create a pod that the selector matches"
	StepReleasePod       = "take a label from a pod"
)

// RoleLabel marks the pods that the script creates or modifies. No selector uses it.
const RoleLabel = "reckon.dev/role"

// Values of RoleLabel. RoleWithoutTemplateHash and RoleOwnerless are also the pods' names.
const (
	RoleWithoutTemplateHash = "foreign"  // has the template's labels, but no pod-template-hash
	RoleOwnerless           = "stray"    // matches the ReplicaSet's selector, but has no owner
	RoleReleased            = "released" // created by the ReplicaSet; the script changed a selector label
)

func (run *scriptRun) addAdoptionSteps() {
	run.AddStep(StepCreateForeignPod, func(ctx context.Context) error { return run.create(ctx, RoleWithoutTemplateHash, "") },
		run.WaitUntil("readiness of the pod without pod-template-hash", recording.ResourcePods, func(v *series.ObjectView) bool {
			return v.Metadata.Name == RoleWithoutTemplateHash && v.IsReady()
		}), run.WaitIdle)
	run.AddStep(StepCreateStrayPod, run.createStrayPod,
		run.gone(recording.ResourcePods, func(v series.ObjectView) bool { return v.Metadata.Name == RoleOwnerless }), run.WaitIdle)
	run.AddStep(StepReleasePod, run.releasePod, run.WaitIdle)
	run.AddFinalSteps(run.p.QuietPeriod.AsTimeDuration())
}

// createStrayPod creates a pod that the selector matches. The pod never becomes ready, so the
// controller always picks it as the surplus pod.
func (run *scriptRun) createStrayPod(ctx context.Context) error {
	sets := run.objects(recording.ResourceReplicaSets, ofVersion(workload.V1))
	if len(sets) != 1 {
		return fmt.Errorf("found %d ReplicaSets of v1 after setup; expected 1", len(sets))
	}
	run.Readiness.SetUnready(RoleOwnerless, true)
	if err := run.create(ctx, RoleOwnerless, sets[0].Metadata.Labels[appsv1.DefaultDeploymentUniqueLabelKey]); err != nil {
		return err
	}
	// The create call may return before the watch has delivered the pod.
	return run.Recorder.Sync(ctx, recording.ResourcePods)
}

// releasePod changes a selector label of one of the ReplicaSet's pods, as users do to debug a pod, and
// waits for its replacement.
func (run *scriptRun) releasePod(ctx context.Context) error {
	known := run.objects(recording.ResourcePods, everything)
	names := map[string]bool{}
	mine := ""
	for i := range known {
		names[known[i].Metadata.Name] = true
		if mine == "" && isCreatedByReplicaSet(&known[i]) {
			mine = known[i].Metadata.Name
		}
	}
	if mine == "" {
		return errors.New("cannot relabel a pod: the ReplicaSet has no pods")
	}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: run.Namespace, Name: mine}}
	body := fmt.Sprintf(`{"metadata":{"labels":{%q:"aside",%q:%q}}}`, run.selectorLabel(), RoleLabel, RoleReleased)
	if err := run.Client.Patch(ctx, pod, client.RawPatch(types.MergePatchType, []byte(body))); err != nil {
		return fmt.Errorf("changing the pod's label: %w", err)
	}
	return run.WaitFor(ctx, "a ready replacement pod", recording.ResourcePods, run.Timeout, func(v *series.ObjectView) bool {
		return !names[v.Metadata.Name] && v.IsReady()
	})
}

// selectorLabel returns a label that the ReplicaSet's selector requires.
func (run *scriptRun) selectorLabel() string {
	for _, d := range driver.LatestObjects[appsv1.Deployment](run.Driver, recording.ResourceDeployments) {
		if keys := slices.Sorted(maps.Keys(d.Spec.Selector.MatchLabels)); len(keys) > 0 {
			return keys[0]
		}
	}
	return appsv1.DefaultDeploymentUniqueLabelKey
}

// create creates a pod from the Deployment's template, without an owner.
func (run *scriptRun) create(ctx context.Context, role, hash string) error {
	d, _, err := run.Build(ctx, workload.V1)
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
			Namespace: run.Namespace, Name: role, Labels: labels, Annotations: d.Spec.Template.Annotations,
		},
		Spec: d.Spec.Template.Spec,
	}
	if err := run.Client.Create(ctx, pod); err != nil {
		return fmt.Errorf("creating the %s pod: %w", role, err)
	}
	return nil
}
