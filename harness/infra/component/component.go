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

// ErrNotReached is recorded when an awaited state does not occur in time. It is an observation
// about the components, not a failure of the script.
var ErrNotReached = errors.New("not reached")

// Istiod is how istiod is run.
type Istiod struct {
	// Version of the component; empty: the cell's.
	Version  string
	Replicas int
	// ConnectionAge is keepaliveMaxServerConnectionAge.
	ConnectionAge time.Duration
	// RequestLimit is PILOT_MAX_REQUESTS_PER_SECOND, new streams a second and
	// replica; 0: istiod's own, 15 + 5 for each of GOMAXPROCS.
	RequestLimit float64
	// CPUs is GOMAXPROCS; 0: 1, which charts up to Istio 1.31 set for a limit of up to one core.
	// Pods have a limit of so many cores, processes none. A CPULimit takes its place.
	CPUs int
	// CPULimit is limits.cpu in thousandths of a core, which the kernel enforces, and
	// rounded up it is GOMAXPROCS; 0: see CPUs.
	CPULimit int
	// OwnProcs: nobody sets GOMAXPROCS, and Go's runtime chooses one, as in pods of Istio
	// 1.32 and later. Up to 1.31 the chart always sets it, so there this is for processes.
	OwnProcs bool
	// MemoryLimit is a limit in bytes; 0: none. A pod is killed beyond it. A process is
	// only told of it, as istiod tells itself: GOMEMLIMIT is nine tenths of it.
	MemoryLimit int64
	// Args are further arguments.
	Args []string
}

// Eviction says how replicas are taken away.
type Eviction struct {
	// By is "SIGTERM", "SIGKILL" or "SIGSTOP" for processes, "eviction" (the
	// Eviction API), "delete" or "force" (no grace period) for pods.
	By string
	// ReplacedAfter is how long after it was taken away a process is started in its
	// place; negative: never. Pods are replaced by their Deployment, at once.
	ReplacedAfter time.Duration
}
