package steady

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario/driver"
)

const (
	// quietRounds is how many consecutive samples must show no work. Each includes a round trip
	// through the API server and every controller, so the time that they cover grows with the load on
	// the machine.
	quietRounds = 2
	// The pause between two samples starts at roundInterval, and doubles up to slowInterval while no
	// object changes. A sample costs about as much CPU time as a reconcile.
	roundInterval = 25 * time.Millisecond
	slowInterval  = 800 * time.Millisecond
	// applicationInterval is the shortest pause beside the user's own images, which need the CPU time.
	applicationInterval = 600 * time.Millisecond
	// After a change, the next sample waits until no write has been recorded for calmTime, but for at
	// most burstLimit. An earlier sample would only show that the controllers are still working.
	calmTime   = 100 * time.Millisecond
	burstLimit = 400 * time.Millisecond
	// probeRetryInterval is the pause after a probe that failed.
	probeRetryInterval = 200 * time.Millisecond
	// loopReconciles is how many reconciles without progress count as a loop. A normal reaction to
	// one event takes up to about six.
	loopReconciles = 20
	// loopFailures is how many failed reconciles in a row count as a loop. A conflict causes one or two.
	loopFailures = 8
	// backoffFailures is how many failed reconciles can delay the next retry beyond the quiet samples. The
	// backoff doubles from 1 ms.
	backoffFailures = 5
	// stallTime is how long responsive controllers may leave work undone before the wait gives up on
	// it. It exceeds the longest retry backoff, 10 s (utils/queue/queue.go, Argo Rollouts v1.8.2).
	stallTime = 12 * time.Second
	// maxSampleCredit is the most that one sample counts towards stallTime, in addition to the planned
	// pause before it, so that time in which the machine was starved does not count.
	maxSampleCredit = 200 * time.Millisecond
	// silenceLimit is how long a controller may fail to answer before the run fails.
	silenceLimit = 60 * time.Second
)

// A sample is a snapshot, with the activity that the controller reported just before it was taken.
type sample struct {
	*snapshot
	driver.Activity
	// isDelayed reports that an API fault keeps the controller from acting on the snapshot, and isHeld
	// that it does so until the script releases the controller.
	isDelayed, isHeld bool
}

// errHeld ends a wait, because the controller stays held until the next move.
var errHeld = errors.New("a fault holds the controller")

// A source provides samples. Tests replace the cluster with it.
type source interface {
	sample(context.Context) (sample, error)
	now() time.Time
	// pause waits for at most idle while the objects stay at the given revision, and otherwise for the
	// end of the writes. It returns the planned time, which a starved machine exceeds.
	pause(ctx context.Context, at revision, idle time.Duration) (time.Duration, error)
}

// A tracker follows the controller's work through successive samples.
type tracker struct {
	source
	workload recording.Workload
	// hasCounters reports whether the samples' Activity counts the workload's reconciles.
	hasCounters bool

	last sample
	// atChange is the activity before the last change that triggers a reconcile.
	atChange driver.Activity
	// failuresInARow is a lower bound, because a sample does not show the order of reconciles.
	failuresInARow int
	// recentFailures is an upper bound: the failures since a sample last showed only successes.
	recentFailures int
	// watched is the total time for which the controllers were known to respond, and unchangedFor the
	// part of it since an object last changed.
	watched, unchangedFor time.Duration
	// idlePause is the last pause between two samples.
	idlePause time.Duration
	// stalledFor is the time since an object last changed, in any wait, as of the last call to begin.
	stalledFor time.Duration
	changedAt  time.Time
	// seen holds each progress summary since the last reset, and fruitless counts the reconciles or
	// changes since the last new one.
	seen      sets.Set[string]
	fruitless int
}

// next takes a sample and reports whether anything happened since the previous one.
func (t *tracker) next(ctx context.Context) (active bool, err error) {
	begin := t.now()
	t.idlePause = min(max(2*t.idlePause, roundInterval), slowInterval)
	paused, err := t.pause(ctx, t.last.revision, t.idlePause)
	if err != nil {
		return false, err
	}
	now, err := t.sample(ctx)
	if err != nil {
		return false, err
	}
	if now.isHeld {
		return false, errHeld
	}
	if now.Reconciles < t.last.Reconciles || now.Stopped { // the next controller counts from 0
		t.last.Activity, t.atChange, t.failuresInARow = driver.Activity{}, driver.Activity{}, 0
	}
	reconciles, failures := now.Reconciles-t.last.Reconciles, now.Failures-t.last.Failures
	t.failuresInARow += failures
	if failures < reconciles {
		t.failuresInARow = min(failures, 1)
	}
	t.recentFailures += failures
	if reconciles > 0 && failures == 0 {
		t.recentFailures = 0
	}
	if now.workloadRevision != t.last.workloadRevision {
		t.atChange = t.last.Activity
	}
	changed := now.revision != t.last.revision
	credit := min(t.now().Sub(begin), paused+maxSampleCredit)
	if now.isDelayed && !changed { // a loop must not keep the wait open by always having events in flight
		credit = 0
	}
	t.watched += credit
	t.unchangedFor += credit
	if changed {
		t.unchangedFor, t.changedAt, t.idlePause = 0, t.now(), 0
	}
	if progress := now.progress(); !t.seen.Has(progress) {
		t.seen.Insert(progress)
		t.fruitless = 0
	} else if t.hasCounters {
		t.fruitless += reconciles
	} else if now.workloadRevision != t.last.workloadRevision {
		t.fruitless++
	}
	t.last = now
	return changed || reconciles > 0 || now.Queued > 0 || now.isDelayed, nil
}

// mayBeInBackoff reports whether an idle controller may still be going to retry a failed reconcile.
func (t *tracker) mayBeInBackoff() bool { return t.recentFailures >= backoffFailures }

// hasReacted reports whether the workload's controller has handled the last change.
func (t *tracker) hasReacted() bool {
	switch {
	case t.last.Stopped, t.last.workload == nil:
		return true
	case !t.hasCounters:
		return t.last.statusIsCurrent(t.workload)
	case t.last.Reconciles == t.atChange.Reconciles:
		return false
	}
	return t.last.statusIsCurrent(t.workload) || t.failuresInARow >= loopFailures // a failed reconcile writes no status
}

// settle waits until the controllers have done all that they can without the script or a timer. It
// reports whether the workload's controller is in a loop instead.
func (t *tracker) settle(ctx context.Context) (looping bool, err error) {
	t.seen, t.fruitless, t.unchangedFor, t.idlePause = sets.New[string](), 0, 0, 0
	for quiet := 0; ; {
		active, err := t.next(ctx)
		if err != nil {
			return false, err
		}
		quiet++
		if active {
			quiet = 0
		}
		busy := t.last.podsInTransition() || t.last.isDelayed
		switch {
		case t.fruitless >= loopReconciles && !busy, t.fruitless >= 10*loopReconciles: // a loop can itself keep pods in transition
			return true, nil
		case quiet >= quietRounds && (!busy && t.hasReacted() || t.unchangedFor > stallTime):
			return t.failuresInARow >= loopFailures, nil
		}
	}
}

// clusterSource samples a run's cluster.
type clusterSource struct {
	driver    *driver.Driver
	workload  recording.Workload
	resources []string
}

func (c clusterSource) now() time.Time { return c.driver.Clock.Now() }

// pause reads only what has been recorded, so it sends no request.
func (c clusterSource) pause(ctx context.Context, at revision, idle time.Duration) (paused time.Duration, err error) {
	var burstStart, least time.Duration
	if c.driver.Images != nil {
		least = applicationInterval
	}
	for end := idle; paused < max(end, least); {
		if err := c.driver.Sleep(ctx, roundInterval); err != nil {
			return paused, err
		}
		paused += roundInterval
		if now := c.revision(); now != at {
			burstStart = cmp.Or(burstStart, paused)
			at, end = now, min(paused+calmTime, burstStart+burstLimit)
		}
	}
	return paused, nil
}

func (c clusterSource) revision() (out revision) {
	for _, resource := range c.resources {
		for _, o := range c.driver.Recorder.Objects(resource, c.driver.Namespace) {
			out.add(o)
		}
	}
	return out
}

func (c clusterSource) sample(ctx context.Context) (out sample, err error) {
	out.isDelayed = c.isDelayed()
	if _, err := c.probe(ctx, "kube-controller-manager", c.driver.ProbeManager); err != nil {
		return out, err
	}
	if c.workload.Kind == recording.KindRollout {
		if out.Activity, err = c.probe(ctx, "the Argo Rollouts controller", c.driver.ProbeController); err != nil {
			return out, err
		}
	}
	if err := c.driver.Recorder.Sync(ctx, c.resources...); err != nil {
		return out, err
	}
	out.snapshot, out.isDelayed, out.isHeld = c.snapshot(), out.isDelayed || c.isDelayed(), c.isHeld(ctx)
	return out, nil
}

func (c clusterSource) isDelayed() bool {
	return c.driver.APIFaults != nil && c.driver.APIFaults.Pending() != ""
}

func (c clusterSource) isHeld(ctx context.Context) bool {
	return c.isDelayed() && c.driver.APIFaults.AwaitHold(ctx, time.Millisecond) == nil
}

// snapshot returns what has been recorded so far.
func (c clusterSource) snapshot() *snapshot {
	objects := objectsByResource{}
	for _, resource := range c.resources {
		objects[resource] = c.driver.Recorder.Objects(resource, c.driver.Namespace)
	}
	out := newSnapshot(c.workload, objects)
	if c.driver.Readiness == nil { // real kubelets repeat their Events, so these are not part of the revision
		objects[recording.ResourceEvents] = c.driver.Recorder.Objects(recording.ResourceEvents, c.driver.Namespace)
	}
	return out
}

// probe retries until the controller answers. A controller that stays silent fails the run, because
// its inactivity says nothing about the workload.
func (c clusterSource) probe(ctx context.Context, name string, probe driver.Probe) (driver.Activity, error) {
	limited, cancel := context.WithTimeout(ctx, silenceLimit)
	defer cancel()
	for {
		activity, err := probe(limited)
		switch {
		case err == nil:
			return activity, nil
		case c.driver.Sleep(limited, probeRetryInterval) == nil:
		case ctx.Err() != nil:
			return activity, context.Cause(ctx)
		default:
			return activity, fmt.Errorf("%s did not respond within %s: %w", name, silenceLimit, err)
		}
	}
}
