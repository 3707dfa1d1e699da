package workload

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// StatefulSetScript provides the script actions for one StatefulSet.
type StatefulSetScript struct {
	StatefulSet StatefulSetParams
	Driver      *driver.Driver
}

// Step wraps do in a named, recorded step.
func (s StatefulSetScript) Step(name string, do Action) Action {
	return func(ctx context.Context) error { return s.Driver.RunStep(ctx, name, do) }
}

// Deploy creates the StatefulSet at a version and waits until it is complete and idle. A timeout
// here makes the run invalid, because there is nothing to judge.
func (s StatefulSetScript) Deploy(ctx context.Context, version string) error {
	return s.Driver.RunStep(ctx, StepDeploy, func(ctx context.Context) error {
		s.Driver.Readiness.ReadyImmediately(version)
		set, err := s.StatefulSet.BuildStatefulSet(s.Driver.Namespace, version)
		if err != nil {
			return err
		}
		if err := s.Driver.Client.Create(ctx, set); err != nil {
			return fmt.Errorf("creating the StatefulSet: %w", err)
		}
		limit := SetupTimeout + time.Duration(s.StatefulSet.Replicas)*time.Second
		if err := s.WaitUpdated(ctx, version, s.StatefulSet.Replicas, limit); err != nil {
			return fmt.Errorf("the set-up failed: %v", err)
		}
		return nil
	})
}

// WaitUpdated waits until the controller has observed the current spec, the given number of pods
// are at the update revision, all replicas are ready, and nothing changes any more.
func (s StatefulSetScript) WaitUpdated(ctx context.Context, version string, pods int, limit time.Duration) error {
	err := s.Driver.WaitFor(ctx, fmt.Sprintf("%d pods at %s", pods, version), StatefulSets, limit, func(v *series.View) bool {
		n := s.StatefulSet.Replicas
		return v.Metadata.Name == ObjectName && IsGenerationObserved(v) &&
			v.Spec.Template.Metadata.Labels[driver.VersionLabel] == version &&
			v.Status.UpdatedReplicas == pods && v.Status.ReadyReplicas == n && v.Status.Replicas == n
	})
	if err != nil {
		return err
	}
	return s.WaitIdle(ctx, idleTime, limit)
}

// idleTime is how long objects must stay unchanged to count as idle.
const idleTime = 500 * time.Millisecond

// WaitIdle waits until the StatefulSet and its pods have not changed for d.
func (s StatefulSetScript) WaitIdle(ctx context.Context, d, limit time.Duration) error {
	for _, resource := range []string{StatefulSets, Pods} {
		if err := s.Driver.WaitUnchanged(ctx, resource, d, limit); err != nil {
			return err
		}
	}
	return nil
}

// WaitForPod waits until a pod of the version exists at the ordinal.
func (s StatefulSetScript) WaitForPod(ctx context.Context, ordinal int, version string, limit time.Duration) error {
	return s.Driver.WaitFor(ctx, PodName(ordinal)+" at "+version, Pods, limit, func(v *series.View) bool {
		return v.Metadata.Name == PodName(ordinal) && v.Metadata.Labels[driver.VersionLabel] == version
	})
}

// Apply changes the template to another version.
func (s StatefulSetScript) Apply(ctx context.Context, version string) error {
	return s.Patch(ctx, fmt.Sprintf(`{"spec":{"template":{"metadata":{"labels":{%q:%q}}}}}`, driver.VersionLabel, version))
}

// SetPartition sets updateStrategy.rollingUpdate.partition.
func (s StatefulSetScript) SetPartition(ctx context.Context, to int) error {
	return s.Patch(ctx, fmt.Sprintf(`{"spec":{"updateStrategy":{"rollingUpdate":{"partition":%d}}}}`, to))
}

// Patch applies a JSON merge patch to the StatefulSet.
func (s StatefulSetScript) Patch(ctx context.Context, body string) error {
	return patch(ctx, s.Driver.Client, &appsv1.StatefulSet{}, s.Driver.Namespace, body)
}

// DeletePodManually deletes the pod at an ordinal if it is at the given version. It labels the pod
// first, so that the recording distinguishes this deletion from the controller's.
func (s StatefulSetScript) DeletePodManually(ctx context.Context, ordinal int, version string) error {
	pod := &corev1.Pod{}
	if err := s.Driver.Client.Get(ctx, client.ObjectKey{Namespace: s.Driver.Namespace, Name: PodName(ordinal)}, pod); err != nil {
		return client.IgnoreNotFound(err)
	}
	if pod.Labels[driver.VersionLabel] != version {
		return nil
	}
	body := fmt.Sprintf(`{"metadata":{"labels":{%q:"yes"}}}`, ManualDeletionLabel)
	if err := s.Driver.Client.Patch(ctx, pod, client.RawPatch(types.MergePatchType, []byte(body))); err != nil {
		return client.IgnoreNotFound(err)
	}
	uid := pod.UID
	return client.IgnoreNotFound(s.Driver.Client.Delete(ctx, pod, client.Preconditions{UID: &uid}))
}

// Finish waits for the quiet period and then verifies that the controller is still alive.
func (s StatefulSetScript) Finish(ctx context.Context, quiet time.Duration) error {
	if err := s.Driver.RunStep(ctx, StepQuiet, func(ctx context.Context) error {
		return s.Driver.WaitQuietPeriod(ctx, quiet)
	}); err != nil {
		return err
	}
	return s.Driver.RunStep(ctx, StepLivenessCheck, s.checkLiveness)
}

// checkLiveness makes a spec change that affects no pod and waits until the controller has observed
// it.
func (s StatefulSetScript) checkLiveness(ctx context.Context) error {
	body := fmt.Sprintf(`{"metadata":{"labels":{%q:"yes"}},"spec":{"revisionHistoryLimit":%d}}`, LivenessCheckLabel, revisionHistoryLimit+1)
	if err := s.Patch(ctx, body); err != nil {
		return err
	}
	return s.Driver.WaitFor(ctx, "an answer", StatefulSets, ControllerTimeout, func(v *series.View) bool {
		value, _ := livenessConfirmed(v)
		return value.Num == 1
	})
}
