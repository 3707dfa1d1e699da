package eviction

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// The functions in this file wait on the recorded watch stream, so that each eviction meets an
// up-to-date PDB status. The responses then do not depend on the controller's speed.

// pods returns the recorder's current pods, sorted by name.
func (r *scriptRun) pods() []corev1.Pod {
	return driver.LatestObjects[corev1.Pod](r.Driver, recording.ResourcePods)
}

// countReady counts the pods that are ready and not terminating.
func countReady(pods []corev1.Pod) int {
	return lists.Count(pods, func(pod corev1.Pod) bool { return pod.DeletionTimestamp == nil && cluster.IsPodReady(pod) })
}

// waitReplaced waits until the evicted pod's replacement is running and the PDB status is current.
// It then makes the new pods ready, unless they are configured never to be.
func (r *scriptRun) waitReplaced(ctx context.Context) error {
	if err := r.waitAllRunning(ctx); err != nil || r.ReplacementReadiness == ReplacementNeverReady {
		return err
	}
	return r.readyNewPods(ctx)
}

// readyNewPods marks the new pods ready after their startup time. It does so one at a time, so that
// the controller cannot count two in one reconcile.
func (r *scriptRun) readyNewPods(ctx context.Context) error {
	pods := r.pods()
	next := countReady(pods) + 1
	last := len(slices.DeleteFunc(pods, func(pod corev1.Pod) bool { return r.unreadyPods[pod.Name] }))
	if next > last {
		return nil
	}
	if err := r.Sleep(ctx, r.PodStartupTime.AsTimeDuration()); err != nil {
		return err
	}
	defer r.Readiness.ReadyAfter(workload.V1, neverReady)
	for ; next <= last; next++ {
		r.Readiness.KeepReady(workload.V1, next)
		if err := r.waitReadyPods(ctx, next); err != nil {
			return err
		}
		if err := r.waitPDBsCurrent(ctx); err != nil {
			return err
		}
	}
	return nil
}

// waitAllRunning waits until all desired pods are running, none is terminating, and the PDB status
// is current.
func (r *scriptRun) waitAllRunning(ctx context.Context) error {
	err := r.WaitFor(ctx, "all pods running", recording.ResourcePods, workload.ControllerTimeout, func(*series.ObjectView) bool {
		pods := r.pods()
		return len(pods) == r.Replicas && !slices.ContainsFunc(pods, func(pod corev1.Pod) bool {
			return pod.DeletionTimestamp != nil || pod.Status.Phase != corev1.PodRunning
		})
	})
	if err != nil {
		return err
	}
	return r.waitPDBsCurrent(ctx)
}

func (r *scriptRun) waitReadyPods(ctx context.Context, n int) error {
	return r.WaitFor(ctx, fmt.Sprintf("%d pods ready", n), recording.ResourcePods, workload.ControllerTimeout,
		func(*series.ObjectView) bool {
			return countReady(r.pods()) == n
		})
}

// waitPDBsCurrent waits until every PDB's status reflects its spec and the current pods, with no
// eviction in progress. The pods must not be changing.
func (r *scriptRun) waitPDBsCurrent(ctx context.Context) error {
	if r.PDBLimitField == NoPDB {
		return nil
	}
	const what = "an up-to-date PDB status"
	if r.PDBCount == 1 {
		return r.WaitFor(ctx, what, workload.ResourcePDBs, workload.ControllerTimeout,
			func(*series.ObjectView) bool { return r.arePDBsCurrent() })
	}
	return r.Poll(ctx, driver.Polling{
		Interval: resyncInterval, Deadline: r.Clock.Now().Add(workload.ControllerTimeout),
		Timeout: func() error {
			return fmt.Errorf("%s: %w within %s", what, driver.ErrNotReached, workload.ControllerTimeout)
		},
	}, func() (bool, error) {
		if r.arePDBsCurrent() {
			return true, nil
		}
		return false, r.resyncPDBs(ctx)
	})
}

func (r *scriptRun) pdbs() []policyv1.PodDisruptionBudget {
	return driver.LatestObjects[policyv1.PodDisruptionBudget](r.Driver, workload.ResourcePDBs)
}

func (r *scriptRun) arePDBsCurrent() bool {
	ready, budgets := countReady(r.pods()), r.pdbs()
	return len(budgets) == r.PDBCount && !slices.ContainsFunc(budgets, func(b policyv1.PodDisruptionBudget) bool {
		return b.Status.ObservedGeneration < b.Generation || b.Generation == 0 ||
			len(b.Status.DisruptedPods) > 0 || int(b.Status.CurrentHealthy) != ready
	})
}

// resyncInterval is the time between two calls of resyncPDBs.
const resyncInterval = 250 * time.Millisecond

// resyncPDBs makes the disruption controller reconcile every PDB, by changing an annotation. If several PDBs
// select a pod, a change of that pod reconciles an arbitrary one of them, and the others stay out of date
// (getPdbForPod, pkg/controller/disruption/disruption.go, v1.34.3).
func (r *scriptRun) resyncPDBs(ctx context.Context) error {
	body := fmt.Appendf(nil, `{"metadata":{"annotations":{"reckon.dev/resync":%q}}}`, r.Clock.Now().Format(time.RFC3339Nano))
	for _, b := range r.pdbs() {
		if err := r.Client.Patch(ctx, &b, client.RawPatch(types.MergePatchType, body)); err != nil {
			return err
		}
	}
	return nil
}
