package statescript

import (
	"cmp"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// pendingKubernetesWork names an object that a controller of Kubernetes, or the simulated kubelet, has yet
// to act on. It returns "" if there is none. It decides from the objects alone, so a slow machine
// cannot make Kubernetes look idle.
func (s *session) pendingKubernetesWork() string {
	return cmp.Or(s.pendingPod(), s.pendingStatus(), s.pendingGarbage())
}

func (s *session) pendingPod() string {
	for _, pod := range recordedObjects[corev1.Pod](s, recording.ResourcePods) {
		if !isSettledPod(pod) {
			return "Pod " + pod.Name
		}
	}
	return ""
}

// pendingStatus names an object whose status does not match its pods.
func (s *session) pendingStatus() string {
	pods := recordedObjects[corev1.Pod](s, recording.ResourcePods)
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
	for _, set := range recordedObjects[appsv1.StatefulSet](s, recording.ResourceStatefulSets) {
		if !isSettledStatefulSet(set, ownedBy(set, pods), s.Clock.Now()) {
			return "StatefulSet " + set.Name
		}
	}
	for _, pdb := range recordedObjects[policyv1.PodDisruptionBudget](s, resourceOf(kindPDB)) {
		if !isSettledPDB(pdb, pods) {
			return "PodDisruptionBudget " + pdb.Name
		}
	}
	for _, job := range recordedObjects[batchv1.Job](s, resourceJobs) {
		isSuspended := ptr.Deref(job.Spec.Suspend, false) && len(job.Status.Conditions) > 0
		if !isFinishedJob(job) && !isSuspended && !slices.ContainsFunc(ownedBy(job, pods), awaitsExit) {
			return "Job " + job.Name
		}
	}
	return ""
}

func isFinishedJob(job *batchv1.Job) bool {
	return slices.ContainsFunc(job.Status.Conditions, func(c batchv1.JobCondition) bool {
		return c.Type == batchv1.JobComplete || c.Type == batchv1.JobFailed
	})
}

func ownedBy[T metav1.Object](owner metav1.Object, all []T) []T {
	return lists.Filter(all, func(o T) bool { return metav1.IsControlledBy(o, owner) })
}

func isSettledPod(pod *corev1.Pod) bool {
	switch {
	case pod.DeletionTimestamp != nil:
		return false
	case pod.Status.Phase == corev1.PodSucceeded, pod.Status.Phase == corev1.PodFailed:
		return true
	}
	return pod.Status.Phase == corev1.PodRunning &&
		(!hasGate(pod) || isReady(pod) == (gateOf(pod) == corev1.ConditionTrue))
}

// isAvailable reports whether a pod has been ready for minReadySeconds. A wait of one second counts as over, so
// that the owner is not settled until its status shows the pod as available.
func isAvailable(pod *corev1.Pod, minReadySeconds int32, now time.Time) bool {
	readyFor := now.Sub(conditionOf(pod, corev1.PodReady).LastTransitionTime.Time)
	return isReady(pod) && (minReadySeconds <= 1 || readyFor >= time.Duration(minReadySeconds)*time.Second)
}

func countAvailable(pods []*corev1.Pod, minReadySeconds int32, now time.Time) int {
	return lists.Count(pods, func(pod *corev1.Pod) bool { return isAvailable(pod, minReadySeconds, now) })
}

func isSettledStatefulSet(set *appsv1.StatefulSet, pods []*corev1.Pod, now time.Time) bool {
	return set.Status.ObservedGeneration == set.Generation && int(set.Status.Replicas) == len(pods) &&
		int(set.Status.ReadyReplicas) == lists.Count(pods, isReady) &&
		int(set.Status.AvailableReplicas) == countAvailable(pods, set.Spec.MinReadySeconds, now)
}

func isSettledPDB(pdb *policyv1.PodDisruptionBudget, pods []*corev1.Pod) bool {
	selector, err := metav1.LabelSelectorAsSelector(pdb.Spec.Selector)
	isHealthy := func(pod *corev1.Pod) bool {
		return err == nil && isReady(pod) && selector.Matches(labels.Set(pod.Labels))
	}
	return pdb.Status.ObservedGeneration == pdb.Generation && len(pdb.Status.DisruptedPods) == 0 &&
		int(pdb.Status.CurrentHealthy) == lists.Count(pods, isHealthy)
}

func isSettledReplicaSet(rs *appsv1.ReplicaSet, pods []*corev1.Pod, now time.Time) bool {
	cannotCreatePods := len(rs.Status.Conditions) > 0 // ReplicaFailure is the only condition
	isFrozen := rs.DeletionTimestamp != nil
	if selector, err := metav1.LabelSelectorAsSelector(rs.Spec.Selector); err == nil && isFrozen { // it releases no pod
		pods = lists.Filter(pods, func(pod *corev1.Pod) bool { return selector.Matches(labels.Set(pod.Labels)) })
	}
	return rs.Status.ObservedGeneration == rs.Generation &&
		(cannotCreatePods || isFrozen || len(pods) == int(ptr.Deref(rs.Spec.Replicas, 1))) &&
		int(rs.Status.Replicas) == len(pods) &&
		ptr.Deref(rs.Status.TerminatingReplicas, 0) == 0 &&
		int(rs.Status.ReadyReplicas) == lists.Count(pods, isReady) &&
		int(rs.Status.AvailableReplicas) == countAvailable(pods, rs.Spec.MinReadySeconds, now)
}

func isSettledDeployment(d *appsv1.Deployment, replicaSets []*appsv1.ReplicaSet) bool {
	var replicas, ready, available int32
	for _, rs := range replicaSets {
		replicas += rs.Status.Replicas
		ready += rs.Status.ReadyReplicas
		available += rs.Status.AvailableReplicas
	}
	return d.Status.ObservedGeneration == d.Generation && d.Status.Replicas == replicas &&
		d.Status.ReadyReplicas == ready && d.Status.AvailableReplicas == available
}

func (s *session) pendingGarbage() string {
	if garbage := s.garbage(); len(garbage) > 0 {
		return "the orphan " + garbage[0].Name
	}
	return ""
}

// garbage returns the objects whose owner is gone, or whose dependents are being released.
func (s *session) garbage() []*metav1.PartialObjectMetadata {
	var all []*metav1.PartialObjectMetadata
	exists := map[types.UID]bool{}
	for _, resource := range s.resources {
		for _, o := range recordedObjects[metav1.PartialObjectMetadata](s, resource) {
			all = append(all, o)
			exists[o.UID] = true
		}
	}
	return lists.Filter(all, func(o *metav1.PartialObjectMetadata) bool {
		hasOwner := slices.ContainsFunc(o.OwnerReferences, func(owner metav1.OwnerReference) bool {
			return exists[owner.UID]
		})
		return len(o.OwnerReferences) > 0 && !hasOwner ||
			slices.Contains(o.Finalizers, metav1.FinalizerOrphanDependents)
	})
}
