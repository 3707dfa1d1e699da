package istio

import (
	"context"
	"time"

	"reckon.dev/reckon/harness/infra/cgroup"
	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/recording"
)

// Observer holds the callbacks that receive lifecycle events of istiod's replicas. They are called
// one at a time with a lock held, so they must return quickly and must not call methods of the
// ProcessSet or ManagedDeployment.
type Observer struct {
	// Elapsed returns the time since the recording started. It timestamps the events.
	Elapsed func() time.Duration
	// OnEvent is called for each lifecycle event of a replica.
	OnEvent func(recording.Replica)
	// OnReadyReplicasChange is called with the replicas that accept new connections, oldest first, whenever they
	// change. A replica leaves the list before it is terminated.
	OnReadyReplicasChange func([]Endpoint)
	// OnStart is called when a replica starts. pid is 0 unless it is a local process. ctx ends when
	// its metrics are no longer available.
	OnStart func(ctx context.Context, replica string, metrics incluster.Endpoint, pid int)
	// OnCPULimit is called when a process with a CPU limit starts. read returns its cgroup
	// counters. ctx is the same as for OnStart.
	OnCPULimit func(ctx context.Context, replica string, read func() (cgroup.CPUStat, error))
	// OnSample is called with each measurement that the scenario requested.
	OnSample func(recording.Sample)
	// AbortRun aborts the run because a replica exited unexpectedly or did not become Ready.
	AbortRun func(error)
}

// Endpoint is a replica's name and plaintext xDS address.
type Endpoint struct{ Name, Address string }

// readinessEvent returns the event to record when a replica's readiness changes to ready.
func readinessEvent(ready bool) recording.ReplicaEvent {
	if ready {
		return recording.ReplicaReady
	}
	return recording.ReplicaUnready
}
