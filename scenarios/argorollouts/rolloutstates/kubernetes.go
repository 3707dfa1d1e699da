package rolloutstates

import (
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// pendingKubernetesWork names an object that a controller of Kubernetes, or the simulated kubelet, has yet
// to act on. It returns "" if there is none. It decides from the objects alone, so a slow machine
// cannot make Kubernetes look idle.
func (s *session) pendingKubernetesWork() string {
	pods := recordedObjects[corev1.Pod](s, recording.ResourcePods)
	for _, pod := range pods {
		if !isSettledPod(pod) {
			return "Pod " + pod.Name
		}
	}
	replicaSets := recordedObjects[appsv1.ReplicaSet](s, recording.ResourceReplicaSets)
	for _, rs := range replicaSets {
		if !isSettledReplicaSet(rs, ownedBy(rs, pods), s.Clock.Now()) {
			return "ReplicaSet " + rs.Name
		}
	}
	for _, d := range recordedObjects[appsv1.Deployment](s, recording.ResourceDeployments) {
		if !isSettledDeployment(d, ownedBy(d, replicaSets)) {
			return "Deployment " + d.Name
		}
	}
	for _, job := range recordedObjects[batchv1.Job](s, resourceJobs) {
		if len(job.Status.Conditions) == 0 || job.Status.CompletionTime == nil && !ptr.Deref(job.Spec.Suspend, false) {
			return "Job " + job.Name
		}
	}
	return s.pendingGarbage()
}

func ownedBy[T metav1.Object](owner metav1.Object, all []T) []T {
	return lists.Filter(all, func(o T) bool { return metav1.IsControlledBy(o, owner) })
}

func isSettledPod(pod *corev1.Pod) bool {
	switch {
	case pod.DeletionTimestamp != nil:
		return false
	case pod.Status.Phase == corev1.PodSucceeded:
		return true
	}
	return pod.Status.Phase == corev1.PodRunning &&
		(!hasGate(pod) || isReady(pod) == (gateOf(pod) == corev1.ConditionTrue))
}

func isSettledReplicaSet(rs *appsv1.ReplicaSet, pods []*corev1.Pod, now time.Time) bool {
	isAvailable := func(pod *corev1.Pod) bool {
		readyFor := now.Sub(conditionOf(pod, corev1.PodReady).LastTransitionTime.Time)
		return isReady(pod) && readyFor >= time.Duration(rs.Spec.MinReadySeconds)*time.Second
	}
	cannotCreatePods := len(rs.Status.Conditions) > 0 // ReplicaFailure is the only condition
	return rs.Status.ObservedGeneration == rs.Generation &&
		(cannotCreatePods || len(pods) == int(ptr.Deref(rs.Spec.Replicas, 1))) &&
		int(rs.Status.Replicas) == len(pods) &&
		ptr.Deref(rs.Status.TerminatingReplicas, 0) == 0 &&
		int(rs.Status.ReadyReplicas) == lists.Count(pods, isReady) &&
		int(rs.Status.AvailableReplicas) == lists.Count(pods, isAvailable)
}

func isSettledDeployment(d *appsv1.Deployment, replicaSets []*appsv1.ReplicaSet) bool {
	var replicas, available int32
	for _, rs := range replicaSets {
		replicas += rs.Status.Replicas
		available += rs.Status.AvailableReplicas
	}
	return d.Status.ObservedGeneration == d.Generation && d.Status.Replicas == replicas &&
		d.Status.AvailableReplicas == available
}

// pendingGarbage names an object whose owner is gone.
func (s *session) pendingGarbage() string {
	var all []*metav1.PartialObjectMetadata
	exists := map[types.UID]bool{}
	for _, resource := range s.idleness.resources {
		for _, o := range recordedObjects[metav1.PartialObjectMetadata](s, resource) {
			all = append(all, o)
			exists[o.UID] = true
		}
	}
	for _, o := range all {
		hasOwner := slices.ContainsFunc(o.OwnerReferences, func(owner metav1.OwnerReference) bool {
			return exists[owner.UID]
		})
		if len(o.OwnerReferences) > 0 && !hasOwner {
			return "the orphan " + o.Name
		}
	}
	return ""
}
