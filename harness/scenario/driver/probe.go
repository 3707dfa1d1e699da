package driver

import "context"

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
}
