package workload

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// StatefulSetScript is a Script for one StatefulSet.
type StatefulSetScript struct {
	Script
	StatefulSet StatefulSetParams
}

// NewScript returns an empty script for the StatefulSet.
func (p StatefulSetParams) NewScript(st *driver.Driver, timeout time.Duration) *StatefulSetScript {
	return &StatefulSetScript{StatefulSet: p, Script: Script{
		Driver: st, Workload: p.Workload(), Timeout: timeout + time.Duration(p.Replicas)*p.Origin.MinReady(),
		resources: []string{recording.ResourceStatefulSets, recording.ResourcePods},
		newObject: func() client.Object { return &appsv1.StatefulSet{} }, origin: p.Origin,
	}}
}

// AddDeployStep appends the step that creates the StatefulSet at V1 and waits until it is complete and
// idle.
func (s *StatefulSetScript) AddDeployStep() { s.AddStep(StepDeploy, s.CreateObjects, s.WaitDeployed()) }

// CreateObjects creates the StatefulSet at V1 and the objects that are deployed with it.
func (s *StatefulSetScript) CreateObjects(ctx context.Context) error {
	if s.origin.UserObjects() == nil {
		set, err := s.StatefulSet.BuildStatefulSet(s.Namespace, V1)
		if err != nil {
			return err
		}
		return s.create(ctx, nil, set)
	}
	set := &appsv1.StatefulSet{}
	others, err := s.resolveObjects(ctx, driver.TestAppConfig{}, set)
	if err != nil {
		return err
	}
	return s.create(ctx, others, set)
}

// WaitDeployed makes the pods of V1 ready and waits until the StatefulSet is complete and idle.
func (s *StatefulSetScript) WaitDeployed() Action {
	n := s.StatefulSet.Replicas
	timeout := SetupTimeout + time.Duration(n)*(time.Second+s.origin.MinReady())
	return ChainActions(s.ReadyAfter(V1, 0), InvalidateRunOnError(s.WithTimeout(timeout, s.WaitForUpdatedPods(V1, n))))
}

// Workload identifies the StatefulSet in a run.
func (p StatefulSetParams) Workload() recording.Workload {
	return recording.Workload{Kind: recording.KindStatefulSet, Name: p.Origin.ObjectName()}
}

// WaitForUpdatedPods waits until the controller has observed the current spec, the given number of pods are at
// the update revision, all replicas are available, and nothing changes any more.
func (s *StatefulSetScript) WaitForUpdatedPods(version string, pods int) Action {
	return ChainActions(s.WaitUntil(fmt.Sprintf("%d pods at version %s", pods, version), recording.ResourceStatefulSets,
		func(v *series.ObjectView) bool {
			n := s.StatefulSet.Replicas
			return IsGenerationObserved(v) && TemplateVersion(v) == version &&
				v.Status.UpdatedReplicas == pods && v.Status.AvailableReplicas == n && v.Status.Replicas == n
		}), s.WaitUntilUnchanged(IdleTime))
}

// WaitIdle waits until the controller has observed the current spec, nothing changes, and all
// ready pods are available.
func (s *StatefulSetScript) WaitIdle(ctx context.Context) error {
	return ChainActions(s.waitObserved, s.WaitUntilUnchanged(IdleTime),
		s.WaitUntil("the availability of all ready pods", recording.ResourceStatefulSets, func(v *series.ObjectView) bool {
			return v.Status.AvailableReplicas == v.Status.ReadyReplicas
		}))(ctx)
}

// PodName returns the name of the pod at an ordinal.
func (s *StatefulSetScript) PodName(ordinal int) string { return fmt.Sprintf("%s-%d", s.Name, ordinal) }

// SetPartition sets updateStrategy.rollingUpdate.partition.
func (s *StatefulSetScript) SetPartition(to int) Action {
	return s.Patch(`{"spec":{"updateStrategy":{"rollingUpdate":{"partition":%d}}}}`, to)
}

// DeletePodManually deletes the pod at an ordinal if it is at the given version. It labels the pod
// first, so that the recording distinguishes this deletion from the controller's.
func (s *StatefulSetScript) DeletePodManually(ctx context.Context, ordinal int, version string) error {
	pod := &corev1.Pod{}
	if err := s.Client.Get(ctx, client.ObjectKey{Namespace: s.Namespace, Name: s.PodName(ordinal)}, pod); err != nil {
		return client.IgnoreNotFound(err)
	}
	if pod.Labels[recording.VersionLabel] != version {
		return nil
	}
	body := fmt.Sprintf(`{"metadata":{"labels":{%q:"yes"}}}`, ManualDeletionLabel)
	if err := s.Client.Patch(ctx, pod, client.RawPatch(types.MergePatchType, []byte(body))); err != nil {
		return client.IgnoreNotFound(err)
	}
	uid := pod.UID
	return client.IgnoreNotFound(s.Client.Delete(ctx, pod, client.Preconditions{UID: &uid}))
}
