package istio

import (
	"context"
	"time"

	"reckon.dev/reckon/harness/infra/cgroup"
	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/recording"
)

// Observer receives lifecycle events of istiod's replicas. Its functions are called one at a time.
// They must return quickly and must not call back into the replicas' owner.
type Observer struct {
	// Elapsed returns the time elapsed since the recording's base time.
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
	OnCPULimit func(ctx context.Context, replica string, read func() (cgroup.Stat, error))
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
