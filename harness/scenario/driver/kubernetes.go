package driver

import "context"

// Kubernetes lets a script replace the cluster's control plane components with other releases.
type Kubernetes interface {
	// Replace kills a control plane component, starts the given release of it at the same address,
	// and waits until it is ready.
	Replace(ctx context.Context, part, version string) error
}
