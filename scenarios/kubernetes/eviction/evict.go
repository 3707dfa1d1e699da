package eviction

import (
	"context"
	"net/http"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/scenarios/shared/moves"
)

const created = http.StatusCreated

// evict requests a pod's eviction and returns the status code. If the eviction is granted, it waits
// until the pod is gone.
func (r *scriptRun) evict(ctx context.Context, name string) (code int, err error) {
	response, err := moves.RequestEviction(ctx, r.Driver, r.Namespace, name)
	if response.Code != created {
		return response.Code, err
	}
	return created, r.Recorder.WaitGone(ctx, recording.ResourcePods, r.Namespace, name)
}

func (r *scriptRun) makeNode(suffix string) func(context.Context) error {
	return func(ctx context.Context) error {
		n, err := node(r.Namespace, suffix)
		if err != nil {
			return err
		}
		return r.Client.Create(ctx, n)
	}
}

// cordon marks the node unschedulable, as `kubectl drain` does first. It creates the spare node
// only now, so that all pods were scheduled to the drained node.
func (r *scriptRun) cordon(ctx context.Context) error {
	if err := r.makeNode(spareSuffix)(ctx); err != nil {
		return err
	}
	n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: nodeName(r.Namespace, drainedSuffix)}}
	return r.Client.Patch(ctx, n, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"unschedulable":true}}`)))
}

// podsOnNode returns the pods on the node to be drained. They all belong to the Deployment, so
// `kubectl drain` would skip none.
func (r *scriptRun) podsOnNode(ctx context.Context) ([]string, error) {
	list, err := r.TypedClient.CoreV1().Pods(r.Namespace).List(ctx, metav1.ListOptions{
		FieldSelector: fields.OneTermEqualSelector("spec.nodeName", nodeName(r.Namespace, drainedSuffix)).String(),
	})
	if err != nil {
		return nil, err
	}
	var names []string
	for _, pod := range list.Items {
		names = append(names, pod.Name)
	}
	return names, nil
}

// drain evicts the node's remaining pods in rounds. Unlike kubectl, it evicts one pod at a time and
// starts a round only when the previous round's replacements are ready, which makes the order of
// responses predictable.
func (r *scriptRun) drain(ctx context.Context) error {
	left, err := r.podsOnNode(ctx)
	if err != nil {
		return err
	}
	for idle := 0; len(left) > 0; {
		before := len(left)
		if left, err = r.evictRound(ctx, left); err != nil {
			return err
		}
		idle++
		if len(left) < before {
			idle = 0
		}
		if len(left) == 0 || idle == r.MaxFailedDrainRounds {
			return nil
		}
		if err := r.Sleep(ctx, r.Interval.AsTimeDuration()); err != nil {
			return err
		}
	}
	return nil
}

// evictRound tries to evict each pod once and returns the pods whose eviction was refused.
func (r *scriptRun) evictRound(ctx context.Context, pods []string) (left []string, err error) {
	for _, pod := range pods {
		code, err := r.evict(ctx, pod)
		if err != nil {
			return nil, err
		}
		if code == http.StatusTooManyRequests {
			left = append(left, pod)
		}
		if err := r.waitAllRunning(ctx); err != nil {
			return nil, err
		}
	}
	if r.ReplacementReadiness == ReplacementNeverReady {
		return left, nil
	}
	return left, r.readyNewPods(ctx)
}
