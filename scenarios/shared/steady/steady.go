// Package steady runs script steps without a prediction. After each step it makes simulated pods ready
// one at a time and waits out timers, until the workload has converged, needs a user, or is stuck. It
// works for every kind of workload, and decides from recorded objects and from the controllers'
// answers to probes, so a frozen controller never looks steady.
package steady

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// A Step is one move of a script, with what to wait for after it.
type Step struct {
	// Do performs the move. It may be nil.
	Do func(context.Context) error
	// Until, if set, is called whenever the controllers are idle, and ends the wait by returning true.
	Until func() bool
	// SkipWait ends the wait after the controller's first reaction, without making pods ready or
	// waiting for timers. Set it if the next move is marked "at once".
	SkipWait bool
	// PodsTogether makes all pending pods ready at once, which suits the set-up.
	PodsTogether bool
	// AfterFaults means that injected faults have just ended. The wait then outlasts the retry backoff
	// that they have built up.
	AfterFaults bool
	// AwaitOtherClient, if set, is called whenever the controllers are idle and no pod is pending. It lets
	// a client that runs beside the script finish its work, and reports whether it wrote since the last call.
	AwaitOtherClient func(context.Context) (bool, error)
}

// A Waiter performs steps on one workload. Use the same Waiter for all steps of a run.
type Waiter struct {
	// Assist, if set, is called whenever the controllers are idle and no pod is pending. It acts for
	// whatever else the workload waits for, such as an analysis, and reports whether it did.
	Assist func(context.Context) (bool, error)

	// StartupTime is how long a simulated pod runs before it is made ready, except in a step with PodsTogether.
	StartupTime time.Duration

	tracker
	pods podGates
	// pendingSince holds, by UID, when each pod was first seen to wait for its readiness.
	pendingSince map[string]time.Time
	// runsRealImages is set if the pods take as long as the user's application does.
	runsRealImages bool
}

// podGates is the part of driver.ReadinessController that a Waiter uses.
type podGates interface {
	StopMarkingReady(version string)
	IsHeldUnready(name, version string) bool
	MarkReady(name, version string)
}

// NewWaiter returns a Waiter for a workload, which need not exist yet.
func NewWaiter(d *driver.Driver, workload recording.Workload) *Waiter {
	resources := append([]string{workload.Resource()}, relatedResources...)
	slices.Sort(resources)
	resources = slices.DeleteFunc(slices.Compact(resources), func(r string) bool { return !d.Recorder.Records(r) })
	w := &Waiter{tracker: tracker{source: clusterSource{d, workload, resources}, workload: workload,
		hasCounters: workload.Kind == recording.KindRollout}, runsRealImages: d.Images != nil}
	if d.Readiness != nil {
		w.pods = d.Readiness
	}
	return w
}

// Perform performs a step's move and waits for the steady state that follows. A stuck workload is
// not an error: guards report it from the recording. If the move returns driver.ErrNotReached, as for
// a write that was refused in part, Perform waits as usual and then returns that error. The wait also
// ends when an injected fault blocks the controller.
func (w *Waiter) Perform(ctx context.Context, step Step) error {
	if err := w.begin(ctx); err != nil {
		return err
	}
	if w.pods != nil {
		for _, v := range slices.Concat(w.last.pods, w.last.replicaSets) {
			w.pods.StopMarkingReady(versionOf(v))
		}
	}
	var refused error
	if step.Do != nil {
		refused = step.Do(ctx)
		if refused != nil && !errors.Is(refused, driver.ErrNotReached) {
			return refused
		}
	}
	if err := w.wait(ctx, step); !errors.Is(err, errHeld) {
		return cmp.Or(err, refused)
	}
	return refused
}

func (w *Waiter) wait(ctx context.Context, step Step) error {
	for visits := map[string]int{}; ; {
		looping, err := w.settle(ctx)
		if err != nil || step.SkipWait || step.Until != nil && step.Until() {
			return err
		}
		// A restart passes through the same state once for each pod. Any more visits are a slow loop.
		progress := w.last.progress()
		visits[progress]++
		if visits[progress] > len(w.last.pods)+maxVisits {
			return nil
		}
		if more, err := w.advance(ctx, step, looping); err != nil || !more {
			return err
		}
	}
}

// maxVisits is how often the workload may return to one state after a move.
const maxVisits = 3

// React performs a move and waits until the controllers have reacted to it. Unlike Perform, it leaves
// the readiness of pods to the caller, and waits for no timer except minReadySeconds.
func (w *Waiter) React(ctx context.Context, do func(context.Context) error) error {
	if err := w.begin(ctx); err != nil {
		return err
	}
	if err := do(ctx); err != nil {
		return err
	}
	for {
		looping, err := w.settle(ctx)
		left, running := w.last.minReadyTimer()
		if err != nil || !running {
			return err
		}
		if more, err := w.awaitProgress(ctx, left+stallTime, looping); err != nil || !more {
			return err
		}
	}
}

// Await waits until done returns true, or until the workload no longer changes by itself. It makes no
// pod ready.
func (w *Waiter) Await(ctx context.Context, done func() bool) error {
	for range len(w.last.pods) + maxVisits {
		looping, err := w.settle(ctx)
		if err != nil || done() {
			return err
		}
		if more, err := w.awaitProgress(ctx, w.patience(), looping); err != nil || !more {
			return err
		}
	}
	return nil
}

// Status returns the state of the workload at the end of the last wait.
func (w *Waiter) Status() outcome.Status { return outcome.Classify(w.workload, w.last.list) }

// CheckDeployed returns driver.ErrNeverReady if the last wait ended with a blocked pod.
func (w *Waiter) CheckDeployed() error {
	if status := w.Status(); status.HasBlockedPod {
		return fmt.Errorf("%w: %s", driver.ErrNeverReady, status.Detail)
	}
	return nil
}

// HasSettled reports whether the last wait ended with a settled workload, and with a controller that
// neither fails nor loops.
func (w *Waiter) HasSettled() bool {
	return w.Status().State.IsSettled() && !w.mayBeInBackoff() && w.fruitless < loopReconciles
}

// begin takes the sample that the reaction to a move is compared with.
func (w *Waiter) begin(ctx context.Context) (err error) {
	if w.last, err = w.sample(ctx); !w.changedAt.IsZero() {
		w.stalledFor = w.now().Sub(w.changedAt)
	}
	w.atChange = driver.Activity{Reconciles: -1} // no reconcile is due
	return err
}

func versionOf(v *series.ObjectView) string { return v.Metadata.Labels[recording.VersionLabel] }

// advance causes or awaits the next event that moves the workload on. It returns false if there is
// none.
func (w *Waiter) advance(ctx context.Context, step Step, looping bool) (bool, error) {
	if pending := w.pendingPods(); len(pending) > 0 {
		if !step.PodsTogether {
			pod, left := w.nextStarted(pending)
			if left > 0 {
				if changed, err := w.awaitStart(ctx, left); changed || err != nil {
					return changed, err
				}
				return w.advance(ctx, step, looping)
			}
			pending = []*series.ObjectView{pod}
		}
		return w.makeReady(ctx, pending)
	}
	if step.AwaitOtherClient != nil {
		if wrote, err := step.AwaitOtherClient(ctx); wrote || err != nil {
			return wrote, err
		}
	}
	if w.Assist != nil && !w.last.Stopped {
		if acted, err := w.Assist(ctx); acted || err != nil {
			return acted, err
		}
	}
	patience := w.patience()
	if step.AfterFaults {
		patience = max(patience, w.recoveryTime())
	}
	return w.awaitProgress(ctx, patience, looping)
}

// nextStarted returns the first of the pending pods that has run for StartupTime. If there is none, it returns
// the time until one has.
func (w *Waiter) nextStarted(pending []*series.ObjectView) (started *series.ObjectView, left time.Duration) {
	now, since := w.now(), map[string]time.Time{}
	for _, pod := range pending {
		since[pod.Metadata.UID] = cmp.Or(w.pendingSince[pod.Metadata.UID], now)
	}
	w.pendingSince, left = since, w.StartupTime
	for _, pod := range pending {
		left = min(left, w.StartupTime-now.Sub(since[pod.Metadata.UID]))
		if left <= 0 {
			return pod, 0
		}
	}
	return nil, left
}

// awaitStart lets time pass for the pending pods. It returns early, with true, if the workload changes.
func (w *Waiter) awaitStart(ctx context.Context, left time.Duration) (changed bool, err error) {
	for end, before := w.now().Add(left), w.last.progress(); w.now().Before(end); {
		if _, err := w.next(ctx); err != nil || w.last.progress() != before {
			return true, err
		}
	}
	return false, nil
}

// pendingPods returns the running pods that wait for the script to make them ready, those of the
// oldest ReplicaSet first.
func (w *Waiter) pendingPods() []*series.ObjectView {
	if w.pods == nil {
		return nil
	}
	out := slices.DeleteFunc(slices.Clone(w.last.pods), func(pod *series.ObjectView) bool {
		return pod.Status.Phase != "Running" || pod.IsTerminating() || pod.IsReady() || isGateOpen(pod) ||
			w.pods.IsHeldUnready(pod.Metadata.Name, versionOf(pod)) || outcome.PodObstacle(pod) != ""
	})
	slices.SortStableFunc(out, func(a, b *series.ObjectView) int { return compareVersions(versionOf(a), versionOf(b)) })
	return out
}

// compareVersions orders v1, v2, ..., v10 by age.
func compareVersions(a, b string) int {
	return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
}

// makeReady opens the readiness gates of pods, and waits until that is recorded.
func (w *Waiter) makeReady(ctx context.Context, pods []*series.ObjectView) (bool, error) {
	uids := sets.New[string]()
	for _, pod := range pods {
		uids.Insert(pod.Metadata.UID)
		w.pods.MarkReady(pod.Metadata.Name, versionOf(pod))
	}
	w.idlePause = calmTime // the write is about to be recorded
	for begin := w.watched; w.watched-begin < silenceLimit; {
		if _, err := w.next(ctx); err != nil {
			return false, err
		}
		if !slices.ContainsFunc(w.pendingPods(), func(pod *series.ObjectView) bool { return uids.Has(pod.Metadata.UID) }) {
			return true, nil
		}
	}
	return false, fmt.Errorf("pod %s could not be made ready", pods[0].Metadata.Name)
}

// awaitProgress waits for the workload to change, and reports whether it did. It gives up once
// responsive controllers have been watched for the given time.
func (w *Waiter) awaitProgress(ctx context.Context, patience time.Duration, looping bool) (bool, error) {
	if !looping { // only the states of a loop are nothing new
		w.seen = sets.New(w.last.progress())
	}
	known := w.seen.Len()
	for begin := w.watched; w.watched-begin < patience; {
		if _, err := w.next(ctx); err != nil || w.seen.Len() > known {
			return true, err
		}
	}
	return false, nil
}
