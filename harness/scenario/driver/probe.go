package driver

import (
	"context"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// A Probe queries a controller now, instead of waiting for its next heartbeat. It blocks or fails
// while the controller is frozen, and it takes longer on a starved machine.
type Probe func(ctx context.Context) (Activity, error)

// Activity is a controller's answer to a Probe. The zero value means that the controller is running
// and publishes no counters.
type Activity struct {
	// Stopped reports that no instance of the controller is running.
	Stopped bool
	// Queued counts the items that are in a work queue or being reconciled.
	Queued int
	// Reconciles counts the finished reconciles of workloads in the run's namespace, and Failures
	// those that returned an error or panicked. Both restart at 0 with the controller.
	Reconciles, Failures int
	// Timers counts the items that were ever added to a work queue with a delay.
	Timers int
	// Finished counts the items of all work queues that have been processed.
	Finished int
}

// A controller loops if it reconciles each Rollout minLoopReconciles times within loopPeriod, to no effect.
const (
	loopPeriod        = 3 * time.Second
	minLoopReconciles = 10
)

// loopCheckTimeout bounds the check for a loop. Even on a busy machine, a probe takes only seconds.
const loopCheckTimeout = 30 * time.Second

// isControllerLooping reports whether the controller under test keeps reconciling, while no Rollout,
// ReplicaSet or pod changes. It takes loopPeriod. A controller that does not answer is not looping.
func (s *Driver) isControllerLooping(ctx context.Context) bool {
	if s.ProbeController == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, loopCheckTimeout)
	defer cancel()
	resources := []string{recording.ResourceRollouts, recording.ResourceReplicaSets, recording.ResourcePods}
	version := s.newestVersion(resources...)
	before, err := s.ProbeController(ctx)
	if err != nil || s.Sleep(ctx, loopPeriod) != nil {
		return false
	}
	after, err := s.ProbeController(ctx)
	rollouts := max(1, len(s.Recorder.Objects(recording.ResourceRollouts, s.Namespace)))
	return err == nil && after.Reconciles-before.Reconciles >= minLoopReconciles*rollouts &&
		s.newestVersion(resources...) == version
}
