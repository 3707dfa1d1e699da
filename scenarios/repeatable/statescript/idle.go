package statescript

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario/driver"
)

const (
	// quietTime is how long no object must change before the controller is probed. An event reaches the
	// controller's work queue after a millisecond.
	quietTime = 50 * time.Millisecond
	// writeDelay lets the controller's cache receive a write before the controller goes on. Otherwise the
	// next reconcile reads the earlier state about every other time, and can undo the write.
	writeDelay = 30 * time.Millisecond
	// experimentWriteDelay is longer, because an Experiment never recovers from such a reconcile.
	experimentWriteDelay = 120 * time.Millisecond
	// maxPause limits the time between two checks while work is pending.
	maxPause = 400 * time.Millisecond
	// backoffTime is twice the longest delay of a reconcile after failures (utils/queue/queue.go, v1.10.1).
	backoffTime = 20 * time.Second
	// restartTime is how long a run waits for the retry of a controller whose reconciles keep failing.
	restartTime = time.Second
	// A controller loops if one move causes maxActivity reconciles or changes, or if maxFruitless in a row
	// change nothing. Most moves cause under 20.
	maxActivity  = 250
	maxFruitless = 60
	// It also loops if it writes one object maxRewrites times before it is idle. Most moves cause under 10.
	maxRewrites = 24
	// stallTime is how long nothing may happen while work is pending. It only ends a run that hangs.
	stallTime = 90 * time.Second
)

// idleness holds what is known about the controller's work queues. The controller publishes what is
// queued, but not what is about to be queued after a delay.
type idleness struct {
	// last is the result of the latest probe, and version identifies the objects at that time.
	last    driver.Activity
	version objectsVersion
	// awaitsFirst is set until a new Rollout or a new controller has had its first reconcile.
	awaitsFirst bool
	// keepsFailing is set if the reconciles had lasting failures when the controller was last idle.
	keepsFailing bool
	// hasRestarted is set once the current wait has restarted the controller to end a backoff.
	hasRestarted bool
	// earlierFailures is reconciles.failures at the run's latest write, or when another object than the
	// Rollout last changed.
	earlierFailures int
	// recoveredAt is the start of the latest reconcile that ended lasting failures.
	recoveredAt time.Duration
	// activity counts the reconciles and changes since the move began.
	activity int
	// fruitless counts the successful reconciles of the Rollout since the latest change.
	fruitless int
	// rewrites counts the changes of each object since the run began to wait, and mostRewrites is the highest count.
	rewrites     map[string]rewrites
	mostRewrites int
}

type rewrites struct {
	version uint64
	count   int
}

// An objectsVersion changes with every recorded write.
type objectsVersion struct {
	sum   uint64
	count int
	// sumOfOthers leaves out the Rollout.
	sumOfOthers uint64
	// changedAt is when the recorder received the latest one.
	changedAt time.Duration
}

func (i *idleness) beginMove() { i.activity, i.fruitless, i.mostRewrites = 0, 0, 0 }

func (i *idleness) isLooping() bool {
	return i.activity > maxActivity || i.fruitless > maxFruitless || i.mostRewrites > maxRewrites
}

// countRewrites takes the current objects. Kubernetes changes a workload's status for each of its pods, so those
// objects do not count.
func (i *idleness) countRewrites(objects []recording.Object) {
	followPods := []string{recording.ResourcePods, recording.ResourceReplicaSets, recording.ResourceDeployments}
	if i.rewrites == nil {
		i.rewrites = map[string]rewrites{}
	}
	for _, o := range objects {
		id := o.Resource + "/" + o.Name
		if seen := i.rewrites[id]; seen.version != o.ResourceVersion && !slices.Contains(followPods, o.Resource) {
			i.rewrites[id] = rewrites{o.ResourceVersion, seen.count + 1}
			i.mostRewrites = max(i.mostRewrites, seen.count+1)
		}
	}
}

// forgetFailuresIfChanged counts the failures anew if another object than the Rollout has changed.
func (i *idleness) forgetFailuresIfChanged(version objectsVersion, logged reconciles) {
	if version.sumOfOthers != i.version.sumOfOthers {
		i.earlierFailures = logged.failures
	}
}

// observe takes the result of a probe and the current objects. It reports whether anything happened.
func (i *idleness) observe(now driver.Activity, version objectsVersion) (isActive bool) {
	reconciles := now.Reconciles - i.last.Reconciles
	failures := now.Failures - i.last.Failures
	hasChanged := version != i.version
	isActive = hasChanged || now.Finished != i.last.Finished
	i.awaitsFirst = i.awaitsFirst && reconciles == 0
	i.activity += now.Finished - i.last.Finished
	i.fruitless += reconciles - failures
	if hasChanged {
		i.fruitless = 0
	}
	i.last, i.version = now, version
	return isActive
}

func (s *session) objectsVersion() (out objectsVersion) {
	for _, resource := range s.resources {
		for _, o := range s.Recorder.Objects(resource, "") {
			out.sum += o.ResourceVersion
			out.count++
			if resource != recording.ResourceRollouts {
				out.sumOfOthers += o.ResourceVersion
			}
			out.changedAt = max(out.changedAt, o.ReceivedAt)
		}
	}
	return out
}

// awaitIdle starts the controller if need be. It waits until Kubernetes has nothing left to do, the controller's
// work queues are empty, and nothing has changed for quietTime before and after the probe.
func (s *session) awaitIdle(ctx context.Context) error {
	if !s.params.HasRollout() {
		return s.awaitManager(ctx)
	}
	if err := s.startController(ctx); err != nil {
		return err
	}
	activeAt := s.Clock.Now()
	s.idleness.rewrites, s.idleness.hasRestarted = nil, false
	for pause := quietTime; ; {
		if err := s.awaitLull(ctx, pause); err != nil {
			return err
		}
		version, logged := s.objectsVersion(), s.log.read()
		now, err := s.ProbeController(ctx)
		switch {
		case logged.hasPanicked:
			return observation(recording.ControllerPanics)
		case now.Stopped:
			return observation(recording.ControllerExited)
		case err != nil && s.Clock.Since(activeAt) > stallTime:
			return fmt.Errorf("probing the controller: %w", err)
		case err != nil:
			continue
		case logged.startedAt > 0 && now.Queued+now.Finished == 0:
			return missingSignal("the metrics of its work queues")
		}
		s.idleness.forgetFailuresIfChanged(version, logged)
		if s.idleness.observe(now, version) {
			activeAt, pause = s.Clock.Now(), quietTime
		}
		silence := s.Clock.Since(activeAt)
		switch {
		case s.idleness.isLooping():
			return observation(recording.ControllerLoops)
		case now.Queued > 0 && silence > stallTime:
			return observation(recording.ControllerHangs)
		case now.Queued > 0:
			pause = min(2*pause, maxPause)
		case logged.hasJustRecovered() && logged.startedAt != s.idleness.recoveredAt:
			err = s.endBackoff(ctx, version, logged)
		case !s.expectsReconcile(logged, version):
			if s.staysQuiet(ctx, version, logged, quietTime) {
				s.idleness.keepsFailing = logged.keepFailing()
				return nil
			}
		case logged.keepFailing() && !s.idleness.hasRestarted:
			err = s.restartIfWaiting(ctx, version, logged)
		case s.staysQuiet(ctx, version, logged, backoffTime):
			return logged.explainSilence(now)
		}
		if err != nil {
			return err
		}
	}
}

// restartIfWaiting restarts a controller that waits long for its next retry, because a new process has no backoff.
func (s *session) restartIfWaiting(ctx context.Context, version objectsVersion, logged reconciles) error {
	if !s.staysQuiet(ctx, version, logged, restartTime) {
		return nil
	}
	if err := s.stopController(ctx); err != nil {
		return err
	}
	err := s.startController(ctx)
	s.idleness.hasRestarted = true
	return err
}

// awaitLull waits until a probe is worth its cost: the controller's log shows no work, or so much that it may loop.
func (s *session) awaitLull(ctx context.Context, quiet time.Duration) error {
	const maxTime, maxStarts = 3 * time.Second, 20
	start, first := s.Clock.Now(), s.log.read()
	for {
		before := s.log.read()
		if err := s.awaitKubernetes(ctx, quiet); err != nil {
			return err
		}
		now, version := s.log.read(), s.objectsVersion()
		isOverdue := s.Clock.Since(start) > maxTime || now.starts-first.starts > maxStarts || s.idleness.isLooping()
		if !isOverdue && (now != before || now.isRunning) {
			continue
		}
		// A consistent list takes as long as the API server needs to deliver earlier writes.
		err := s.Recorder.Sync(ctx, recording.ResourceReplicaSets)
		if err != nil || s.objectsVersion() == version || s.idleness.isLooping() {
			return err
		}
	}
}

// endBackoff causes a reconcile after one that ended lasting failures. What that one has changed is still
// queued with the long backoff, but a new event is not.
func (s *session) endBackoff(ctx context.Context, version objectsVersion, logged reconciles) error {
	if !s.staysQuiet(ctx, version, logged, quietTime) { // the reconcile may still fail
		return nil
	}
	s.idleness.recoveredAt = logged.startedAt
	if err := s.resync(ctx, Move{}); !errors.Is(err, errSkipped) {
		return client.IgnoreNotFound(err)
	}
	return nil
}

func (s *session) expectsReconcile(logged reconciles, version objectsVersion) bool {
	// Up to v1.8, the message about an invalid spec can hold a memory address, so that each retry rewrites it.
	if logged.keepFailing() && logged.failures-s.idleness.earlierFailures >= lastingFailures {
		return false
	}
	ro := s.rollout()
	awaitsFirst := s.idleness.awaitsFirst || logged.startedAt == 0
	return ro != nil && (awaitsFirst || logged.isDue(ro.ResourceVersion, version.changedAt))
}

// staysQuiet waits for the given time, and reports whether no object has changed and no line has been
// logged. Every reconcile logs one, and this costs far less than probing the controller again.
func (s *session) staysQuiet(ctx context.Context, version objectsVersion, logged reconciles,
	period time.Duration) bool {
	for ; period > 0; period -= quietTime {
		if s.Sleep(ctx, quietTime) != nil || s.log.read() != logged || s.objectsVersion() != version {
			return false
		}
	}
	return true
}

// awaitKubernetes waits until no object has changed for the given time, and Kubernetes has no work left.
func (s *session) awaitKubernetes(ctx context.Context, quiet time.Duration) error {
	changedAt := s.Clock.Now()
	for before := s.objectsVersion(); !s.idleness.isLooping(); {
		if err := s.Sleep(ctx, quiet); err != nil {
			return err
		}
		if now := s.objectsVersion(); now != before {
			before, changedAt, quiet = now, s.Clock.Now(), quietTime
			s.idleness.activity++
			s.idleness.countRewrites(s.objects())
			continue
		}
		if err := s.collectThawed(ctx); err != nil {
			return err
		}
		pending := s.pendingKubernetesWork()
		if pending != "" && s.Clock.Since(changedAt) > stallTime {
			return fmt.Errorf("%s did not settle within %s: %w", pending, stallTime, context.DeadlineExceeded)
		}
		if pending == "" {
			break
		}
		quiet = min(2*quiet, maxPause)
	}
	return nil
}
