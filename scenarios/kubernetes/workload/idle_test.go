package workload

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

func TestStatusesAreCurrentOnlyIfTheyCountTheReadyPods(t *testing.T) {
	t.Parallel()
	owned := func(uid, owner types.UID) metav1.ObjectMeta {
		return metav1.ObjectMeta{UID: uid, OwnerReferences: []metav1.OwnerReference{{UID: owner, Controller: new(true)}}}
	}
	ready := corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}}
	pods := []corev1.Pod{{ObjectMeta: owned("a", "set"), Status: ready}, {ObjectMeta: owned("b", "set"), Status: ready},
		{ObjectMeta: owned("unready", "set")}, {ObjectMeta: metav1.ObjectMeta{UID: "orphan"}, Status: ready}}
	for name, c := range map[string]struct {
		inSet, inDeployment int32
		want                bool
	}{"both are current": {2, 2, true}, "the ReplicaSet lags": {1, 1, false}, "the Deployment lags": {2, 1, false}} {
		deployment := appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{UID: "web"}, Status: appsv1.DeploymentStatus{ReadyReplicas: c.inDeployment}}
		set := appsv1.ReplicaSet{ObjectMeta: owned("set", "web"), Status: appsv1.ReplicaSetStatus{ReadyReplicas: c.inSet}}
		if got := areStatusesCurrent([]appsv1.Deployment{deployment}, []appsv1.ReplicaSet{set}, pods); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
