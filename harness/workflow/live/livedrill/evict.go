package livedrill

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// evictions is the resource name of the Eviction API.
const evictions = "pods/eviction"

// Evictions summarizes the evictions of a whole plan.
type Evictions struct {
	// Pods is the maximum number of pods that the drill evicts.
	Pods int `json:"pods"`
	// Percent is the share of the Rollout's pods that the trust file must allow.
	Percent int `json:"percent"`
}

// evictsPods reports whether the script has an evict move.
func evictsPods(s rolloutscript.Script) bool {
	return slices.ContainsFunc(s, func(m rolloutscript.ScriptMove) bool { return m.Evict != nil })
}

// evictedPercent returns the share of a Rollout's pods, rounded up, that a number of evictions makes.
// The extra pods of an update in progress do not lower the share.
func evictedPercent(evicted, pods, replicas int) int {
	total := max(1, min(pods, replicas))
	return (100*evicted + total - 1) / total
}

// planEvictions sets the number of pods that each step evicts, and the plan's total.
func (p *Plan) planEvictions(phases []rolloutscript.ScriptPhase, timings []rolloutscript.PhaseTiming) error {
	var all Evictions
	for i, phase := range phases {
		if selection, pods := phase.Move.Evict, timings[i].PodsByRole; selection != nil {
			n := selection.OutOf(pods[selection.Role])
			if n == 0 {
				return trust.Refuse("%s: %s is not expected to have such pods at that point; change the script",
					p.Steps[i].Title(i), p.Rollout)
			}
			all.Pods += n
			all.Percent = max(all.Percent, evictedPercent(all.Pods, pods[""], timings[i].Replicas))
			p.Steps[i].EvictedPods, p.Evictions = n, &all
		}
		p.Steps[i].StateIfInterrupted.EvictedPods = all.Pods
	}
	if all.Percent > 100 {
		return trust.Refuse("the script evicts %d %% of the pods of %s in total, and no trust file can allow more than 100 %%; split it",
			all.Percent, p.Rollout)
	}
	return nil
}

// EvictPercent returns the share of the Rollout's pods that the plan evicts.
func (p *Plan) EvictPercent() int { return ptr.Deref(p.Evictions, Evictions{}).Percent }

// checkEvictedShare refuses a plan that evicts more pods than the trust file allows.
func (d *Drill) checkEvictedShare(p *Plan) error {
	if p.EvictPercent() <= d.Access.MaxEvictPercent {
		return nil
	}
	return trust.Refuse("the drill evicts %d %% of the pods of %s, but the trust file allows at most %d %%. Evict fewer pods, or allow it: %s",
		p.EvictPercent(), p.Rollout, d.Access.MaxEvictPercent,
		d.Access.UpgradeCommand(d.Access.Context, d.Namespace, trust.TierEvict, p.EvictPercent()))
}

// evictionCounts counts a drill's eviction requests. A request that failed may still have evicted its
// pod, so the trusted share limits all of them.
type evictionCounts struct{ requested, accepted int }

// describe returns a sentence for the end of a drill, or "" if it requested no eviction.
func (c evictionCounts) describe() string {
	if c.requested == 0 {
		return ""
	}
	return fmt.Sprintf(" Evictions: %d requested, %d accepted. Evicted pods are replaced, not restored.", c.requested, c.accepted)
}

// evict requests the eviction of at most planned pods, once each, and returns when the status of their
// ReplicaSets shows the loss.
func (t *target) evict(ctx context.Context, m rolloutscript.ScriptMove, planned int) error {
	pods, err := t.podsToEvict(ctx, *m.Evict, planned)
	if err != nil {
		return err
	}
	fault := t.recorder.RecordInjection(m.String())
	defer fault.RecordEnd()
	for _, pod := range pods {
		response, err := t.evictPod(ctx, pod)
		if err != nil {
			return err
		}
		response.RecordOn(fault)
		t.Logf("%s", response)
	}
	return t.follow(ctx, func(*infer.RolloutState, *infer.MoveDetector, time.Duration) (bool, error) {
		owned, err := t.ownedPods(ctx)
		return owned.available <= lists.Count(owned.pods, cluster.IsPodReady), err
	})
}

// podsToEvict selects pods, and checks the trusted share against the pods that exist now.
func (t *target) podsToEvict(ctx context.Context, selection moves.PodSelection, planned int) ([]corev1.Pod, error) {
	ro, err := t.checkStopAnnotation(ctx)
	if err != nil {
		return nil, err
	}
	owned, err := t.ownedPods(ctx)
	if err != nil {
		return nil, err
	}
	pods := lists.Filter(owned.pods, func(p corev1.Pod) bool {
		hash := p.Labels[v1alpha1.DefaultRolloutUniqueLabelKey]
		isStable := hash == ro.Status.StableRS
		return selection.Role == "" || selection.Role == moves.RoleStable && isStable ||
			selection.Role == moves.RoleCanary && !isStable && hash == ro.Status.CurrentPodHash
	})
	pods = pods[:min(planned, selection.OutOf(len(pods)))]
	percent := evictedPercent(t.evicted.requested+len(pods), len(owned.pods), int(ptr.Deref(ro.Spec.Replicas, 1)))
	if percent > t.Access.MaxEvictPercent {
		return nil, stopped("the Rollout has fewer pods than planned: the drill would evict %d %% of them, "+
			"and the trust file allows at most %d %%", percent, t.Access.MaxEvictPercent)
	}
	return pods, nil
}

// checkStopAnnotation reads the Rollout from the server, because the watch may lag. It returns an error
// if the drill must stop.
func (t *target) checkStopAnnotation(ctx context.Context) (*v1alpha1.Rollout, error) {
	ro := &v1alpha1.Rollout{}
	if err := t.client.Get(ctx, client.ObjectKey{Namespace: t.Namespace, Name: t.name}, ro); err != nil {
		return nil, err
	}
	if why, annotated := ro.Annotations[StopAnnotation]; annotated {
		return nil, stoppedByAnnotation(why)
	}
	return ro, nil
}

// ownedPods holds a Rollout's pods that are neither finished nor being deleted, sorted by name.
type ownedPods struct {
	pods []corev1.Pod
	// available is the sum of status.availableReplicas of their ReplicaSets.
	available int
}

// ownedPods follows controller references by UID from the Rollout that the drill started on. Labels
// and names prove nothing, because other workloads can share them.
func (t *target) ownedPods(ctx context.Context) (out ownedPods, err error) {
	sets, pods := &appsv1.ReplicaSetList{}, &corev1.PodList{}
	for _, list := range []client.ObjectList{sets, pods} {
		if err := t.client.List(ctx, list, client.InNamespace(t.Namespace)); err != nil {
			return out, err
		}
	}
	for _, set := range sets.Items {
		if metav1.IsControlledBy(&set, t.original) {
			out.available += int(set.Status.AvailableReplicas)
			out.pods = append(out.pods, lists.Filter(pods.Items, func(p corev1.Pod) bool {
				return metav1.IsControlledBy(&p, &set) && p.DeletionTimestamp == nil &&
					p.Status.Phase != corev1.PodFailed && p.Status.Phase != corev1.PodSucceeded
			})...)
		}
	}
	slices.SortFunc(out.pods, func(a, b corev1.Pod) int { return cmp.Compare(a.Name, b.Name) })
	return out, nil
}

// evictPod checks the kill switch and sends one eviction request, through a client that can make no
// other write. A refusal by a PodDisruptionBudget and a pod that is gone are not errors.
func (t *target) evictPod(ctx context.Context, pod corev1.Pod) (moves.EvictionResponse, error) {
	out := moves.EvictionResponse{Pod: pod.Name, Code: http.StatusCreated}
	config := t.Access.RESTConfig(trust.AllowedWrite{Verb: "create", Resource: evictions, Name: pod.Namespace + "/" + pod.Name})
	config.Wrap(t.recorder.RecordCalls)
	kube, err := clientset.NewForConfig(config)
	if err != nil {
		return out, err
	}
	if _, err := t.checkStopAnnotation(ctx); err != nil {
		return out, err
	}
	t.evicted.requested++
	// An automatic retry would skip the kill switch.
	err = kube.PolicyV1().RESTClient().Post().AbsPath("/api/v1/namespaces", pod.Namespace, "pods", pod.Name, "eviction").
		MaxRetries(0).Body(&policyv1.Eviction{
		ObjectMeta:    metav1.ObjectMeta{Namespace: pod.Namespace, Name: pod.Name},
		DeleteOptions: &metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions(string(pod.UID))},
	}).Do(ctx).Error()
	switch budget, refused := apierrors.StatusCause(err, policyv1.DisruptionBudgetCause); {
	case err == nil:
		t.evicted.accepted++
	case refused:
		out.Code, out.Reason = http.StatusTooManyRequests, budget.Message
	case strings.Contains(err.Error(), "more than one PodDisruptionBudget"): // this refusal has no cause
		out.Code, out.Reason = http.StatusInternalServerError, err.Error()
	case apierrors.IsNotFound(err):
		out.Code, out.Reason = http.StatusNotFound, err.Error()
	case apierrors.IsConflict(err): // another pod has taken the name
		out.Code, out.Reason = http.StatusConflict, err.Error()
	default:
		return out, fmt.Errorf("evicting pod %s: %w", pod.Name, err)
	}
	return out, nil
}
