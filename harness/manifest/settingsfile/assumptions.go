// Package settingsfile reads .reckon.yaml, the file in which a team keeps its settings.
package settingsfile

import (
	"cmp"
	"time"
)

// Shutdown is what an application does with its requests in flight when it stops listening. The values are
// those of the scenarios' parameter "shutdown".
type Shutdown string

const (
	// Drain finishes them.
	Drain Shutdown = "drain"
	// Exit drops them.
	Exit Shutdown = "exit"
)

// maxNodes is the largest number of nodes that a run can simulate.
const maxNodes = 10000

// Assumptions holds what Reckon cannot read from a workload's manifests. An unset field is unknown, and
// a result that depends on it names the default that it assumes.
type Assumptions struct {
	// Shutdown is what the application does with requests in flight when it stops listening.
	Shutdown Shutdown
	// ShutdownDelay is for how long the application still accepts requests after SIGTERM.
	ShutdownDelay *time.Duration
	// StartupTime is the time from a container's start until the application answers requests.
	StartupTime *time.Duration
	// ProxyDelay is the time that the proxy or load balancer needs to see a change of endpoints or weights.
	ProxyDelay *time.Duration
	// Nodes is the number of nodes on which the workload's pods can run.
	Nodes int
	// Request is what a run with real images sends to the application.
	Request *Request `json:",omitempty"`
}

// DescribesShutdown reports whether the settings state when the application stops accepting requests.
// With only Shutdown, it stops at SIGTERM.
func (a Assumptions) DescribesShutdown() bool {
	return a.Shutdown != "" || a.ShutdownDelay != nil
}

// over returns a, with its unset fields taken from earlier.
func (a Assumptions) over(earlier Assumptions) Assumptions {
	return Assumptions{
		Shutdown: cmp.Or(a.Shutdown, earlier.Shutdown), ShutdownDelay: cmp.Or(a.ShutdownDelay, earlier.ShutdownDelay),
		StartupTime: cmp.Or(a.StartupTime, earlier.StartupTime), ProxyDelay: cmp.Or(a.ProxyDelay, earlier.ProxyDelay),
		Nodes: cmp.Or(a.Nodes, earlier.Nodes), Request: cmp.Or(a.Request, earlier.Request),
	}
}
