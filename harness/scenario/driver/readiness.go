package driver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
)

// PodWatcher provides the current pods of a namespace and notifies of changes until the context
// ends.
type PodWatcher interface {
	// Pods returns a function that lists the current pods, and a channel that is signalled, without
	// blocking, after any pod changes.
	Pods(ctx context.Context) (list func() []*corev1.Pod, changed <-chan struct{}, err error)
}

// policy specifies which pods of a version may be ready.
type policy struct {
	open   bool
	frozen bool
	limit  int
	every  time.Duration // interval of a ramp; 0 if there is no ramp
	next   time.Time     // when the ramp marks its next pod ready
	after  time.Duration // delay from running to ready; 0 for none
}

// ReadinessController sets the readiness gate of simulated pods. For each version it can keep
// exactly k pods ready, add one ready pod per interval, or mark each pod ready after a startup
// delay. It never marks a terminating pod ready, or one whose probe cannot succeed.
type ReadinessController struct {
	client client.Client
	clock  clock.Clock

	mu       sync.Mutex
	policies map[string]policy
	poke     chan struct{}
	// marked holds the last value written to each pod's gate. It is used instead of the watched
	// state, which may lag and cause too many pods to be marked ready. Only Run accesses it.
	marked map[types.UID]bool
	// running holds the time at which each pod was first observed running. Only Run accesses it.
	running map[types.UID]time.Time
	// blocked holds the pods that must stay unready. An entry with an empty version applies to the
	// pod at every version, and one with an empty name to every pod of the version.
	blocked map[blockedPod]bool
	// isExempt selects the pods that are ready regardless of the policies. It may be nil.
	isExempt func(*corev1.Pod) bool
	// released holds the pods that MarkReady named and that have not been marked yet.
	released map[blockedPod]bool
}

// NewReadinessController returns a controller that keeps every pod unready until a policy is set
// for its version.
func NewReadinessController(c client.Client, clk clock.Clock) *ReadinessController {
	return &ReadinessController{client: c, clock: clk, policies: map[string]policy{}, poke: make(chan struct{}, 1),
		marked:  map[types.UID]bool{},
		running: map[types.UID]time.Time{}, blocked: map[blockedPod]bool{}, released: map[blockedPod]bool{}}
}

// KeepReady keeps exactly k pods of the version ready, or all of them if there are fewer.
func (r *ReadinessController) KeepReady(version string, k int) { r.set(version, policy{limit: k}) }

// StopMarkingReady stops marking pods of the version ready. Ready pods stay ready, but their replacements do
// not become ready.
func (r *ReadinessController) StopMarkingReady(version string) { r.set(version, policy{frozen: true}) }

// ReadyOnePerInterval marks one more pod of the version ready at each interval, starting one interval from now. A
// tick that finds no unready pod is not made up later.
func (r *ReadinessController) ReadyOnePerInterval(version string, every time.Duration) {
	r.set(version, policy{every: every, next: r.clock.Now().Add(every)})
}

// ReadyAfter marks each pod of the version ready d after it starts running, which simulates an
// application's startup time.
func (r *ReadinessController) ReadyAfter(version string, d time.Duration) {
	r.set(version, policy{open: d <= 0, after: d})
}

// SetUnready forces the named pod to be unready, even if it is ready now. Passing false lifts the
// restriction.
func (r *ReadinessController) SetUnready(name string, refuse bool) {
	r.SetUnreadyAtVersion(name, "", refuse)
}

// SetUnreadyAtVersion is like SetUnready but applies to one version only, because StatefulSet pods
// keep their name across versions.
func (r *ReadinessController) SetUnreadyAtVersion(name, version string, refuse bool) {
	r.mu.Lock()
	r.blocked[blockedPod{name, version}] = refuse
	r.mu.Unlock()
	r.wake()
}

// SetVersionUnready forces all pods of the version to be unready, including later ones.
func (r *ReadinessController) SetVersionUnready(version string) {
	r.SetUnreadyAtVersion("", version, true)
	r.StopMarkingReady(version) // only versions with a policy are reconciled
}

// AlwaysReady marks the selected pods ready as soon as they run. The policies neither change nor
// count them.
func (r *ReadinessController) AlwaysReady(selects func(*corev1.Pod) bool) {
	r.mu.Lock()
	r.isExempt = selects
	r.mu.Unlock()
	r.wake()
}

// markExempt marks the pods that AlwaysReady selects, and returns the others.
func (r *ReadinessController) markExempt(ctx context.Context, pods []*corev1.Pod) (others []*corev1.Pod, err error) {
	r.mu.Lock()
	isExempt := r.isExempt
	r.mu.Unlock()
	for _, pod := range pods {
		switch {
		case isExempt == nil || !isExempt(pod):
			others = append(others, pod)
		case pod.Status.Phase == corev1.PodRunning && pod.DeletionTimestamp == nil && !r.marked[pod.UID]:
			if err := r.mark(ctx, pod, true); err != nil {
				return nil, err
			}
		}
	}
	return others, nil
}

type blockedPod struct{ name, version string }

func (r *ReadinessController) isBlocked(pod *corev1.Pod) bool {
	return r.blocked[blockedPod{pod.Name, ""}] || r.blocked[blockedPod{pod.Name, pod.Labels[recording.VersionLabel]}] ||
		r.blocked[blockedPod{"", pod.Labels[recording.VersionLabel]}]
}

func (r *ReadinessController) set(version string, p policy) {
	r.mu.Lock()
	r.policies[version] = p
	r.mu.Unlock()
	r.wake()
}

func (r *ReadinessController) wake() {
	select {
	case r.poke <- struct{}{}:
	default:
	}
}

// Run enforces the policies until ctx ends. It retries while the API server is unavailable, and
// returns an error if the server rejects a write. It also acts as the kubelet of pods that have claims or
// the AdmissionAnnotation.
func (r *ReadinessController) Run(ctx context.Context, pods PodWatcher) error {
	k := newKubelet(r.client)
	err := r.run(ctx, pods, k)
	return errors.Join(err, k.removeVolumes(ctx))
}

func (r *ReadinessController) run(ctx context.Context, pods PodWatcher, k *kubelet) error {
	list, changed, err := pods.Pods(ctx)
	if ctx.Err() != nil {
		return nil // the scenario ended first and reports its own error
	}
	if err != nil {
		return fmt.Errorf("watching pods for their readiness: %w", err)
	}
	for {
		var recheck <-chan time.Time
		current := list()
		isWaiting, syncErr := k.sync(ctx, current)
		if isWaiting {
			recheck = r.clock.After(recheckInterval)
		}
		wake, err := r.apply(ctx, slices.DeleteFunc(slices.Clone(current), neverBecomesReady))
		err = cmp.Or(syncErr, err)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil && !isTransient(err) {
			return fmt.Errorf("setting pod readiness: %w", err)
		}
		if err != nil {
			wake = r.clock.After(retryInterval)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		case <-r.poke:
		case <-wake:
		case <-recheck:
		}
	}
}

// retryInterval is the delay before a failed write is retried.
const retryInterval = 100 * time.Millisecond

// isTransient reports whether err means that the API server is unreachable or overloaded. The
// server may be restarting; a permanent failure is detected elsewhere.
func isTransient(err error) bool {
	var status apierrors.APIStatus
	if !errors.As(err, &status) {
		return true
	}
	return status.Status().Code >= http.StatusInternalServerError || status.Status().Code == http.StatusTooManyRequests
}

// apply reconciles the pods with the policies once. The returned channel fires when the next pod is
// due to become ready.
func (r *ReadinessController) apply(ctx context.Context, pods []*corev1.Pod) (<-chan time.Time, error) {
	pods, err := r.markExempt(ctx, pods)
	if err != nil {
		return nil, err
	}
	now := r.clock.Now()
	r.trackRunning(pods, now)
	var soonest time.Time
	due := func(t time.Time) {
		if !t.IsZero() && (soonest.IsZero() || t.Before(soonest)) {
			soonest = t
		}
	}
	for version, p := range r.snapshot() {
		mine := r.allowed(ofVersion(pods, version))
		up, down, next := r.changes(p, mine, now)
		due(next)
		for _, pod := range append(up, r.releasedAmong(mine)...) {
			if err := r.mark(ctx, pod, true); err != nil {
				return nil, err
			}
			r.forgetRelease(pod)
		}
		for _, pod := range append(down, r.blockedButReady(ofVersion(pods, version))...) {
			if err := r.mark(ctx, pod, false); err != nil {
				return nil, err
			}
		}
		if p.every > 0 {
			due(r.advance(version, p, now).next)
		}
	}
	if soonest.IsZero() {
		return nil, nil
	}
	return r.clock.After(soonest.Sub(r.clock.Now())), nil
}

// trackRunning records when each pod was first observed running.
func (r *ReadinessController) trackRunning(pods []*corev1.Pod, now time.Time) {
	for _, pod := range pods {
		if _, ok := r.running[pod.UID]; !ok && pod.Status.Phase == corev1.PodRunning {
			r.running[pod.UID] = now
		}
	}
}

func (r *ReadinessController) allowed(pods []*corev1.Pod) []*corev1.Pod {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(pods, r.isBlocked)
}

// blockedButReady returns the pods that are marked ready but must be unready.
func (r *ReadinessController) blockedButReady(pods []*corev1.Pod) []*corev1.Pod {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(pods, func(pod *corev1.Pod) bool { return !r.isBlocked(pod) || !r.marked[pod.UID] })
}

// changes returns the pods to mark ready (in name order), the pods to mark unready, and the time at
// which the next startup delay ends.
func (r *ReadinessController) changes(p policy, pods []*corev1.Pod, now time.Time) (up, down []*corev1.Pod, next time.Time) {
	var ready, waiting []*corev1.Pod
	for _, pod := range pods {
		if r.marked[pod.UID] {
			ready = append(ready, pod)
		} else if pod.Status.Phase == corev1.PodRunning {
			waiting = append(waiting, pod)
		}
	}
	switch {
	case p.open:
		return waiting, nil, next
	case p.frozen:
		return nil, nil, next
	case p.after > 0:
		up, next = r.started(waiting, p.after, now)
		return up, nil, next
	case p.every > 0 && !now.Before(p.next):
		return waiting[:min(1, len(waiting))], nil, next
	case p.every > 0:
		return nil, nil, next
	case len(ready) < p.limit:
		return waiting[:min(p.limit-len(ready), len(waiting))], nil, next
	}
	return nil, ready[p.limit:], next
}

// started returns the pods whose startup delay has elapsed, and the time at which the next one
// elapses.
func (r *ReadinessController) started(waiting []*corev1.Pod, after time.Duration, now time.Time) (up []*corev1.Pod, next time.Time) {
	for _, pod := range waiting {
		switch at := r.running[pod.UID].Add(after); {
		case !now.Before(at):
			up = append(up, pod)
		case next.IsZero() || at.Before(next):
			next = at
		}
	}
	return up, next
}

// advance schedules the next time after now at which a ReadyOnePerInterval policy marks a pod
// ready. It stores that time unless the policy has been replaced in the meantime.
func (r *ReadinessController) advance(version string, p policy, now time.Time) policy {
	for !now.Before(p.next) {
		p.next = p.next.Add(p.every)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if current := r.policies[version]; current.every == p.every && current.next.Before(p.next) {
		r.policies[version] = p
	}
	return p
}

func (r *ReadinessController) snapshot() map[string]policy {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.policies)
}

// mark sets the pod's readiness gate condition. It ignores a pod that no longer exists.
func (r *ReadinessController) mark(ctx context.Context, pod *corev1.Pod, ready bool) error {
	status := corev1.ConditionFalse
	if ready {
		status = corev1.ConditionTrue
	}
	body := fmt.Sprintf(`{"status":{"conditions":[{"type":%q,"status":%q,"lastTransitionTime":%q}]}}`,
		cluster.ReadinessGate, status, r.clock.Now().UTC().Format(time.RFC3339))
	target := &corev1.Pod{}
	target.Namespace, target.Name = pod.Namespace, pod.Name
	patch := client.RawPatch(types.StrategicMergePatchType, []byte(body))
	if err := r.client.Status().Patch(ctx, target, patch); err != nil {
		return client.IgnoreNotFound(err)
	}
	r.marked[pod.UID] = ready
	return nil
}

func ofVersion(pods []*corev1.Pod, version string) []*corev1.Pod {
	var out []*corev1.Pod
	for _, pod := range pods {
		if pod.Labels[recording.VersionLabel] == version && pod.DeletionTimestamp == nil {
			out = append(out, pod)
		}
	}
	slices.SortFunc(out, func(a, b *corev1.Pod) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

// MarkReady marks the named pod ready once, and stops marking the other pods of its version.
func (r *ReadinessController) MarkReady(name, version string) {
	r.mu.Lock()
	r.released[blockedPod{name, version}], r.policies[version] = true, policy{frozen: true}
	r.mu.Unlock()
	r.wake()
}

// IsHeldUnready reports whether the script keeps the named pod unready.
func (r *ReadinessController) IsHeldUnready(name, version string) bool {
	pod := &corev1.Pod{}
	pod.Name, pod.Labels = name, map[string]string{recording.VersionLabel: version}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.isBlocked(pod)
}

// releasedAmong returns the pods that MarkReady named and that are still to be marked.
func (r *ReadinessController) releasedAmong(pods []*corev1.Pod) []*corev1.Pod {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(pods), func(pod *corev1.Pod) bool {
		return !r.released[blockedPod{pod.Name, pod.Labels[recording.VersionLabel]}]
	})
}

func (r *ReadinessController) forgetRelease(pod *corev1.Pod) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.released, blockedPod{pod.Name, pod.Labels[recording.VersionLabel]})
}
