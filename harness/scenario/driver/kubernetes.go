package driver

import "context"

// Kubernetes is the cluster's control plane in the hands of a script that puts other
// releases in the place of its parts.
type Kubernetes interface {
	// Replace ends a part at once, as a crash does, and starts another release of it at the
	// same address. It returns once that is ready.
	Replace(ctx context.Context, part, version string) error
}
