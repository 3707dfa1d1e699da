package moves

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

const (
	// drainRetryInterval is kubectl's (k8s.io/kubectl/pkg/cmd/drain/drain.go:155, v0.37.2).
	drainRetryInterval = 5 * time.Second
	// drainPatience is how long no pod may change before a drain counts as blocked. It covers three retries.
	drainPatience = 3*drainRetryInterval + time.Second
	// spotNotice is the interruption notice of an EC2 Spot Instance.
	spotNotice = 2 * time.Minute
	// nodePollInterval is the pause between two looks at the pods of a disrupted node.
	nodePollInterval = time.Second
)

// EvictWithRetry requests a pod's eviction until a PDB no longer refuses it, as `kubectl drain` does.
// It passes each response to observe, and returns nil if the pod is evicted or gone. The limited
// context does not cancel a request in flight, because its response must be recorded.
func EvictWithRetry(ctx, limited context.Context, d *driver.Driver, pod string, interval time.Duration,
	observe func(EvictionResponse)) error {
	for {
		response, err := RequestEviction(ctx, d, d.Namespace, pod)
		if err != nil {
			return err
		}
		observe(response)
		switch response.Code {
		case http.StatusCreated, http.StatusNotFound:
			return nil
		case http.StatusTooManyRequests:
		default:
			return fmt.Errorf("%s", response)
		}
		if err := d.Sleep(limited, interval); err != nil {
			return err
		}
	}
}

// A blockedDrainError is an observation about the cluster, so it matches driver.ErrNotReached.
type blockedDrainError struct{ node, reason string }

func (e blockedDrainError) Error() string {
	return fmt.Sprintf("%s on node %s: %s", outcome.BlockedDrain, e.node, e.reason)
}

func (blockedDrainError) Is(target error) bool { return target == driver.ErrNotReached }

func (t *Target) drainNode(ctx context.Context, m Move) error {
	node, err := t.selectNodes(ctx, m)
	if err != nil {
		return err
	}
	fault := t.Driver.Recorder.RecordInjection(DrainNode + " " + node.name)
	t.cordoned.add(node.name, fault)
	if err := t.mergeInto(ctx, nodeNamed(node.name), `{"spec":{"unschedulable":true}}`); err != nil {
		return err
	}
	return t.evictAll(ctx, node.name, fault, 0)
}

func (t *Target) uncordonNodes(ctx context.Context, m Move) error {
	return t.restoreNodes(ctx, m, t.cordoned, func(nodes []string) (err error) {
		for _, node := range nodes {
			err = cmp.Or(err, client.IgnoreNotFound(t.mergeInto(ctx, nodeNamed(node), `{"spec":{"unschedulable":null}}`)))
		}
		return err
	})
}

// reclaimNode does what a termination handler and then the cloud provider do. Pods that the drain has
// left stay until the pod garbage collector notices that their node is gone, which takes up to a
// minute (pkg/controller/podgc/gc_controller.go, v1.34.5).
func (t *Target) reclaimNode(ctx context.Context, m Move) error {
	node, err := t.selectNodes(ctx, m)
	if err != nil {
		return err
	}
	fault := t.Driver.Recorder.RecordInjection(ReclaimNode + " " + node.name)
	err = t.mergeInto(ctx, nodeNamed(node.name),
		`{"spec":{"unschedulable":true,"taints":[{"key":"reckon.dev/spot-interruption","effect":"NoSchedule"}]}}`)
	if err != nil {
		return err
	}
	if err := t.evictAll(ctx, node.name, fault, spotNotice); err != nil && !errors.Is(err, driver.ErrNotReached) {
		return err
	}
	if err := t.Driver.Client.Delete(ctx, nodeNamed(node.name)); err != nil {
		return fmt.Errorf("deleting node %s: %w", node.name, err)
	}
	delete(t.lostNodes, node.name)
	return t.awaitNodes(ctx, "the pods of the deleted node to be removed", nodeReactionLimit, func(pods []corev1.Pod) (bool, error) {
		return len(podsOn(pods, node.nodes)) == 0, nil
	})
}

func nodeNamed(name string) *corev1.Node {
	return &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}
}

// evictAll evicts the application's pods from a node in parallel, and waits until they are gone. It
// returns a blockedDrainError if nothing changes any more, or after notice unless that is 0.
func (t *Target) evictAll(ctx context.Context, node string, fault *recorder.InjectedFault, notice time.Duration) error {
	pods, err := t.applicationPods(ctx)
	if err != nil {
		return err
	}
	var (
		evictions sync.WaitGroup
		mu        sync.Mutex
		refusals  = map[types.UID]string{}
		failure   error
	)
	retrying, stop := context.WithCancel(ctx)
	defer evictions.Wait()
	defer stop()
	targets := podsOn(pods, []string{node})
	for _, pod := range targets {
		evictions.Go(func() {
			var last EvictionResponse
			err := EvictWithRetry(ctx, retrying, t.Driver, pod.Name, drainRetryInterval, func(r EvictionResponse) {
				r.RecordOn(fault)
				mu.Lock()
				defer mu.Unlock()
				last, refusals[pod.UID] = r, r.String()
				if r.Code == http.StatusCreated {
					refusals[pod.UID] = fmt.Sprintf("pod %s does not terminate", pod.Name)
				}
			})
			mu.Lock()
			defer mu.Unlock()
			if last.Code != http.StatusInternalServerError { // more than one PDB, which blocks the drain
				failure = cmp.Or(failure, err)
			}
		})
	}
	left, err := t.awaitDrained(ctx, targets, notice)
	mu.Lock()
	defer mu.Unlock()
	if err = cmp.Or(err, failure); err != nil || len(left) == 0 {
		return err
	}
	return blockedDrainError{node, refusals[left[0].UID]}
}

// awaitDrained returns the targets that remain once no pod changes any more. Time counts in polls, so
// that a starved machine does not look like a blocked drain.
func (t *Target) awaitDrained(ctx context.Context, targets []corev1.Pod, notice time.Duration) (left []corev1.Pod, err error) {
	var previous []string
	var idle, total time.Duration
	err = t.awaitNodes(ctx, "the drain to end", time.Hour, func(pods []corev1.Pod) (bool, error) {
		left = lists.Filter(pods, func(p corev1.Pod) bool {
			return slices.ContainsFunc(targets, func(target corev1.Pod) bool { return target.UID == p.UID })
		})
		versions := lists.Map(pods, func(p corev1.Pod) string { return p.ResourceVersion })
		inGracePeriod := slices.ContainsFunc(left, func(p corev1.Pod) bool {
			return p.DeletionTimestamp != nil && t.Driver.Clock.Now().Before(p.DeletionTimestamp.Time)
		})
		idle += nodePollInterval
		if inGracePeriod || !slices.Equal(versions, previous) {
			idle = 0
		}
		previous, total = versions, total+nodePollInterval
		patience := drainPatience
		if slices.ContainsFunc(pods, func(p corev1.Pod) bool { return p.Spec.NodeName != "" && !cluster.IsPodReady(p) }) {
			patience = t.Driver.AdjustTimeout(patience) // a real pod may still be starting
		}
		return len(left) == 0 || idle > patience || notice > 0 && total > notice, nil
	})
	return left, err
}

// awaitNodes polls the application's pods until done returns true. Meanwhile, running pods become
// ready unless the script holds them unready. Each poll waits for kube-controller-manager to respond.
func (t *Target) awaitNodes(ctx context.Context, what string, limit time.Duration, done func([]corev1.Pod) (bool, error)) error {
	for waited := time.Duration(0); waited < limit; waited += nodePollInterval {
		if err := t.Driver.Sleep(ctx, nodePollInterval); err != nil {
			return err
		}
		if _, err := t.Driver.ProbeManager(ctx); err != nil {
			continue
		}
		pods, err := t.applicationPods(ctx)
		if err != nil {
			return err
		}
		if isDone, err := done(pods); isDone || err != nil {
			return err
		}
		for _, p := range pods {
			if t.Driver.Readiness != nil && p.Status.Phase == corev1.PodRunning && p.DeletionTimestamp == nil && !cluster.IsPodReady(p) &&
				t.lostNodes[p.Spec.NodeName] == nil && !t.Driver.Readiness.IsHeldUnready(p.Name, versionOf(p)) {
				t.Driver.Readiness.MarkReady(p.Name, versionOf(p))
			}
		}
	}
	return fmt.Errorf("timed out after %s waiting for %s", limit, what)
}
