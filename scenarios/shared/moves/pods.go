package moves

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

const (
	// readinessTimeout bounds the wait for a pod's Ready condition to follow its readiness gate.
	readinessTimeout      = 2 * time.Minute
	readinessPollInterval = 20 * time.Millisecond
)

// HoldUnready takes over from moves that were made without t. lost gives, by version, the number of
// pods that "lose" moves made unready. Those stay unready until a "regain" move. So do all pods of
// the broken versions.
func (t *Target) HoldUnready(ctx context.Context, lost map[string]int, broken ...string) error {
	pods, err := t.livePods(ctx)
	for version, n := range lost {
		unready := lists.Filter(pods, func(p corev1.Pod) bool { return versionOf(p) == version && !cluster.IsPodReady(p) })
		for _, pod := range unready[:min(n, len(unready))] {
			t.Driver.Readiness.SetUnreadyAtVersion(pod.Name, version, true)
		}
	}
	for _, version := range broken {
		t.Driver.Readiness.SetVersionUnready(version)
	}
	return err
}

// lose makes pods unready one by one, so that the controller can see every count.
func (t *Target) lose(ctx context.Context, m Move) error {
	pods, err := t.PodsInRole(ctx, m.MakeUnready.Role)
	if err != nil {
		return err
	}
	pods = lists.Filter(pods, cluster.IsPodReady)
	for _, pod := range pods[:m.MakeUnready.OutOf(len(pods))] {
		t.Driver.Readiness.SetUnreadyAtVersion(pod.Name, versionOf(pod), true)
		if err := t.awaitUnready(ctx, pod); err != nil {
			return err
		}
	}
	return nil
}

// regain allows lost pods to become ready again, like any other pending pod.
func (t *Target) regain(ctx context.Context, m Move) error {
	pods, err := t.PodsInRole(ctx, m.MakeReadyAgain.Role)
	pods = lists.Filter(pods, func(p corev1.Pod) bool { return t.Driver.Readiness.IsHeldUnready(p.Name, versionOf(p)) })
	for _, pod := range pods[:m.MakeReadyAgain.OutOf(len(pods))] {
		t.Driver.Readiness.SetUnreadyAtVersion(pod.Name, versionOf(pod), false)
	}
	return err
}

// breakPods makes the pods of the template's version unready for good.
func (t *Target) breakPods(ctx context.Context, _ Move) error {
	_, holder, err := t.workloadAndTemplate(ctx)
	if err != nil {
		return err
	}
	version := tree.StringAt(holder.Object, versionPath...)
	t.Driver.Readiness.SetVersionUnready(version)
	pods, err := t.livePods(ctx)
	for _, pod := range pods {
		if err == nil && versionOf(pod) == version {
			err = t.awaitUnready(ctx, pod)
		}
	}
	return err
}

// awaitUnready waits until the pod is unready or deleted.
func (t *Target) awaitUnready(ctx context.Context, pod corev1.Pod) error {
	return t.Driver.Poll(ctx, driver.Polling{
		Interval: readinessPollInterval, Deadline: t.Driver.Clock.Now().Add(readinessTimeout), NoLateCheck: true,
		Timeout: func() error { return fmt.Errorf("pod %s did not become unready within %s", pod.Name, readinessTimeout) },
	}, func() (bool, error) {
		var now corev1.Pod
		err := t.Driver.Client.Get(ctx, client.ObjectKeyFromObject(&pod), &now)
		if err != nil && !apierrors.IsNotFound(err) {
			return false, fmt.Errorf("getting pod %s: %w", pod.Name, err)
		}
		return now.UID != pod.UID || now.DeletionTimestamp != nil || !cluster.IsPodReady(now), nil
	})
}

// PodsInRole returns the workload's stable or canary pods that are not terminating, by name. For a
// Deployment or StatefulSet, the pods of the template's version are the canary while older ones exist.
func (t *Target) PodsInRole(ctx context.Context, role string) ([]corev1.Pod, error) {
	w, holder, err := t.workloadAndTemplate(ctx)
	if err != nil {
		return nil, err
	}
	pods, err := t.livePods(ctx)
	if t.Workload.Kind == recording.KindRollout {
		hash := tree.StringAt(w.Object, "status", "stableRS")
		if current := tree.StringAt(w.Object, "status", "currentPodHash"); role == RoleCanary && current == hash {
			return nil, err
		} else if role == RoleCanary {
			hash = current
		}
		return lists.Filter(pods, func(p corev1.Pod) bool { return ownerName(p) == w.GetName()+"-"+hash }), err
	}
	pods = lists.Filter(pods, t.owns)
	isOld := func(p corev1.Pod) bool { return versionOf(p) != tree.StringAt(holder.Object, versionPath...) }
	updating := slices.ContainsFunc(pods, isOld)
	return lists.Filter(pods, func(p corev1.Pod) bool { return (updating && !isOld(p)) == (role == RoleCanary) }), err
}

// Pods returns the workload's pods that are not terminating, by name.
func (t *Target) Pods(ctx context.Context) ([]corev1.Pod, error) {
	pods, err := t.livePods(ctx)
	return lists.Filter(pods, t.owns), err
}

func (t *Target) owns(p corev1.Pod) bool {
	hash := p.Labels["pod-template-hash"]
	if t.Workload.Kind == recording.KindRollout {
		hash = p.Labels["rollouts-pod-template-hash"]
	}
	return ownerName(p) == t.Workload.Name || ownerName(p) == t.Workload.Name+"-"+hash
}

func (t *Target) livePods(ctx context.Context) ([]corev1.Pod, error) {
	return t.listPods(ctx, func(p corev1.Pod) bool { return p.DeletionTimestamp == nil })
}

func (t *Target) listPods(ctx context.Context, keep func(corev1.Pod) bool) ([]corev1.Pod, error) {
	pods := &corev1.PodList{}
	if err := t.Driver.Client.List(ctx, pods, client.InNamespace(t.Driver.Namespace)); err != nil {
		return nil, fmt.Errorf("listing pods: %w", err)
	}
	return lists.Filter(pods.Items, keep), nil
}

func ownerName(p corev1.Pod) string {
	if owner := metav1.GetControllerOf(&p); owner != nil {
		return owner.Name
	}
	return ""
}

func versionOf(p corev1.Pod) string { return p.Labels[recording.VersionLabel] }
