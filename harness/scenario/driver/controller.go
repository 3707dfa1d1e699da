package driver

import "context"

// Controller lets a script stop, start and upgrade the controller under test. One instance is
// running when the script begins. If several run at once (see UsesLeaderElection), they are
// ordered by start time.
type Controller interface {
	// Stop gracefully stops the oldest running instance, if any, and waits until it has exited.
	Stop(ctx context.Context) error
	// Kill terminates the oldest running controller instance immediately, without a graceful
	// shutdown.
	Kill(ctx context.Context) error
	// Install applies the CRDs that a release needs before it starts.
	Install(ctx context.Context, version string) error
	// Start starts a release next to any running instance and waits until it is healthy. If it
	// exits or stays unhealthy, Start returns ErrNotReached with the tail of its log. An empty version
	// means the one that was started last.
	Start(ctx context.Context, version string) error
	// CheckRunning returns ErrNotReached if no instance is running or one has exited unexpectedly.
	// It returns nil while every instance that was started and not stopped is running.
	CheckRunning() error
}

// Kubernetes lets a script replace the cluster's control plane components with other releases.
type Kubernetes interface {
	// Replace kills a control plane component, starts the given release of it at the same address,
	// and waits until it is ready.
	Replace(ctx context.Context, part, version string) error
}
