package driver

import (
	"context"
	"time"

	"reckon.dev/reckon/harness/infra/apiproxy"
)

// APIFaults injects faults between the controller under test and the API server. That controller is
// Argo Rollouts if the scenario runs it, and kube-controller-manager otherwise.
type APIFaults interface {
	// Inject arms a fault and returns at once. It records the fault under name, with its effects and
	// its end, so the caller must not call Recorder.RecordInjection.
	Inject(name string, fault apiproxy.Fault) error
	// Clear ends all faults and releases a held controller. A restart in progress continues.
	Clear()
	// AwaitHold waits until an injected Hold fault blocks the controller. After limit it returns ErrNotReached.
	AwaitHold(ctx context.Context, limit time.Duration) error
	// Release ends the Hold faults, whether or not they have been reached.
	Release()
	// Pending describes what keeps the controller from acting on the current state, such as a held
	// write, undelivered watch events or a restart. It returns "" if nothing does.
	Pending() string
}
