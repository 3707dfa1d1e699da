package engine

import (
	"context"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
)

// componentRuntime runs the components under test, either as local processes or as pods.
type componentRuntime interface {
	// setUpCluster prepares a new cluster with the images and cluster-wide components that all of its
	// runs need.
	setUpCluster(ctx context.Context, c cluster.Cluster) error
	// install creates the prerequisites of this run's components.
	install(ctx context.Context) error
	// start starts this run's components and records their logs and metrics. A component that exits
	// unexpectedly fails the run.
	start(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder) error
	// end stops following the components' logs and status. When it returns, all output that was read
	// is in the recording.
	end()
	// configureDriver sets the driver's fields that are specific to this runtime.
	configureDriver(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder, st *driver.Driver)
	// cleanUp removes the run's objects from a shared cluster.
	cleanUp(ctx context.Context) error
}

func (r *run) newRuntime() componentRuntime {
	if r.on.Has(cluster.CapabilityKubelet) {
		return &podRuntime{run: r}
	}
	return &processRuntime{run: r}
}
