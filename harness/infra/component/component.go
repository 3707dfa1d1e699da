// Package component holds what scenarios and the packages below it share: the names of components
// and the settings that a scenario passes to them. The packages below it install and run the
// controllers under test.
package component

import (
	"errors"
	"time"
)

// Names of the components that make up a cluster's control plane.
const (
	Kubernetes        = "kubernetes"
	ControllerManager = "kube-controller-manager"
)

// ErrStateNotReached is recorded when an awaited state does not occur in time. It is an observation
// about the components under test, not a failure of the scenario.
var ErrStateNotReached = errors.New("not reached")

// IstiodSpec specifies how to run istiod.
type IstiodSpec struct {
	// Version is the istiod version. Empty means the cell's version.
	Version  string
	Replicas int
	// MaxConnectionAge sets keepaliveMaxServerConnectionAge.
	MaxConnectionAge time.Duration
	// MaxStreamsPerSecond sets PILOT_MAX_REQUESTS_PER_SECOND, in new streams per second per replica. 0
	// means istiod's default, 15 + 5 * GOMAXPROCS.
	MaxStreamsPerSecond float64
	// CPUs sets GOMAXPROCS. 0 means 1, which charts up to Istio 1.31 set for limits up to one core.
	// Pods also get a limit of that many cores; processes do not. CPULimitMillicores overrides it.
	CPUs int
	// CPULimitMillicores is limits.cpu in millicores, enforced by the kernel. Rounded up to cores, it also
	// sets GOMAXPROCS. 0 means that CPUs applies.
	CPULimitMillicores int
	// DefaultGOMAXPROCS leaves GOMAXPROCS unset so that the Go runtime chooses it, as in Istio 1.32
	// and later. Charts up to 1.31 always set it, so with those versions this works only for
	// processes.
	DefaultGOMAXPROCS bool
	// MemoryLimitBytes is in bytes, and 0 means no limit. A pod that exceeds it is killed. A process
	// only gets GOMEMLIMIT at 90 % of it, as istiod would set in a pod.
	MemoryLimitBytes int64
	// Args are additional istiod arguments.
	Args []string
}

// Eviction specifies how istiod replicas are removed.
type Eviction struct {
	// Method is "SIGTERM", "SIGKILL" or "SIGSTOP" for processes. For pods it is "eviction" (the
	// Eviction API), "delete" or "force" (no grace period).
	Method string
	// ReplacementDelay is the delay before a removed process is replaced. Negative means never. Pods
	// are replaced immediately by their Deployment.
	ReplacementDelay time.Duration
}
