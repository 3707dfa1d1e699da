package statescript

import (
	"context"
	"errors"
	"fmt"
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
	// A controller loops if one move causes maxActivity reconciles or changes, or if maxFruitless in a row
	// change nothing. Most moves cause under 20.
	maxActivity  = 250
	maxFruitless = 60
	// stallTime is how long nothing may happen while work is pending. It only ends a run that hangs.
	stallTime = 90 * time.Second
)

// idleness holds what is known about the controller's work queues. The controller publishes what is
// queued, but not what is about to be queued after a delay.
type idleness struct {
	// resources are the recorded resources.
	resources []string
	// last is the result of the latest probe, and version identifies the objects at that time.
	last    driver.Activity
	version objectsVersion
	// awaitsFirst is set until a new Rollout or a new controller has had its first reconcile.
	awaitsFirst bool
	// keepsFailing is set if the reconciles had lasting failures when the controller was last idle.
	keepsFailing bool
	// earlierFailures is reconciles.failures at the run's latest write, or when another object than the
	// Rollout last changed.
	earlierFailures int
	// recoveredAt is the start of the latest reconcile that ended lasting failures.
	recoveredAt time.Duration
	// activity counts the reconciles and changes since the move began.
	activity int
	// fruitless counts the successful reconciles of the Rollout since the latest change.
	fruitless int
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

func (i *idleness) beginMove() { i.activity, i.fruitless = 0, 0 }

func (i *idleness) isLooping() bool { return i.activity > maxActivity || i.fruitless > maxFruitless }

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
	if s.idleness.resources == nil {
		for _, r := range s.params.needs().Resources {
			s.idleness.resources = append(s.idleness.resources, r.GroupResource().String())
		}
	}
	for _, resource := range s.idleness.resources {
		for _, o := range s.Recorder.Objects(resource, s.Namespace) {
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

// awaitIdle waits until Kubernetes has nothing left to do, the controller's work queues are empty, and
// nothing has changed for quietTime before and after the probe.
func (s *session) awaitIdle(ctx context.Context) error {
	if !s.params.HasRollout() {
		return s.awaitManager(ctx)
	}
	activeAt := s.Clock.Now()
	for pause := quietTime; ; {
		if err := s.awaitKubernetes(ctx, pause); err != nil {
			return err
		}
		version, logged := s.objectsVersion(), s.log.read()
		now, err := s.ProbeController(ctx)
		switch {
		case now.Stopped:
			return observation(recording.ControllerExited)
		case err != nil && s.Clock.Since(activeAt) > stallTime:
			return fmt.Errorf("probing the controller: %w", err)
		case err != nil:
			continue
		}
		if version.sumOfOthers != s.idleness.version.sumOfOthers {
			s.idleness.earlierFailures = logged.failures
		}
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
			if err := s.endBackoff(ctx, version, logged); err != nil {
				return err
			}
		case !s.expectsReconcile(logged, version):
			if s.staysQuiet(ctx, version, logged, quietTime) {
				s.idleness.keepsFailing = logged.keepFailing()
				return nil
			}
		case s.staysQuiet(ctx, version, logged, backoffTime):
			return observation(recording.ControllerIgnores)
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
	return ro != nil && (s.idleness.awaitsFirst || logged.isDue(ro.ResourceVersion, version.changedAt))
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
			continue
		}
		pending := s.pendingKubernetesWork()
		if pending != "" && s.Clock.Since(changedAt) > stallTime {
			return fmt.Errorf("%s did not settle within %s: %w", pending, stallTime, context.DeadlineExceeded)
		}
		if pending != "" {
			quiet = min(2*quiet, maxPause)
			continue
		}
		// A consistent list takes as long as the API server needs to deliver earlier writes.
		if err := s.Recorder.Sync(ctx, recording.ResourceReplicaSets); err != nil || s.objectsVersion() == before {
			return err
		}
	}
	return nil
}
