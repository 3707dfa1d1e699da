package driver

import (
	"context"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
)

// Repeatable holds what only a repeatable run can use.
type Repeatable struct {
	// Controller is nil if kube-controller-manager is under test.
	Controller ScriptedController
	Storage    cluster.Storage
	// Checkpoints replace the script if the run follows another one. It then makes their moves, each from its state.
	Checkpoints []recording.Checkpoint
	// IsRerun is set if the checkpoints are from the same version. Each of them is then restored as it is.
	IsRerun bool
}

// A ScriptedController is a controller under test that runs only while a script wants it to.
type ScriptedController interface {
	// Start starts it with further environment variables, and waits until it is healthy. If it exits or stays
	// unhealthy, Start returns ErrNotReached.
	Start(ctx context.Context, env []string) error
	// Kill ends it, if it is running.
	Kill(ctx context.Context) error
	// Requests returns how many API requests of each kind, such as "List pods", it had made at its latest probe.
	Requests() map[string]int
}
