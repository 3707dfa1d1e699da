package recording

import "time"

// CauseStatus means that a user's application sent a complete response with another status than in its steady state.
const CauseStatus Cause = "status"

// An ApplicationEvent is what was observed of a user's application, beside the counts in Traffic.
// Exactly one pointer is set.
type ApplicationEvent struct {
	// AtNS is when the request was sent, in nanoseconds since the start of the recording.
	AtNS int64 `json:"atNS"`
	// Steady is written once, before the first counted request.
	Steady *SteadyResponse `json:"steady,omitempty"`
	// Probe is written once if the requests are those of the readiness probe, because no other was named.
	Probe *ProbeRequest `json:"probe,omitempty"`
	// Pod is written whenever one pod's response to direct requests changes.
	Pod *PodResponse `json:"pod,omitempty"`
	// Resent is a request whose kept-alive connection the server closed before it began to respond. The client
	// sent it again, as HTTP clients do.
	Resent *ResentRequest `json:"resent,omitempty"`
	// Hook comes from the kubelet's log, at the end of the script. It has no AtNS.
	Hook *HookFailure `json:"hook,omitempty"`
}

// At returns AtNS as an offset from Header.StartTime.
func (e ApplicationEvent) At() time.Duration { return time.Duration(e.AtNS) }

// A Protocol is how a client talks to a user's application.
type Protocol string

// The protocols. With ProtocolTCP, a request is a connection.
const (
	ProtocolHTTP  Protocol = "http"
	ProtocolHTTPS Protocol = "https"
	ProtocolTCP   Protocol = "tcp"
)

// SteadyResponse describes a good response.
type SteadyResponse struct {
	Protocol Protocol `json:"protocol"`
	// Statuses is empty for ProtocolTCP.
	Statuses []int `json:"statuses,omitempty"`
}

// ProbeRequest describes the request of a readiness probe.
type ProbeRequest struct {
	// Path has no query.
	Path string `json:"path"`
}

// PodResponse is the result of a request to a pod's own address.
type PodResponse struct {
	IP string `json:"ip"`
	// Failure is empty for a good response. Status is set with CauseStatus.
	Failure Cause `json:"failure,omitempty"`
	Status  int   `json:"status,omitempty"`
}

// ResentRequest says how the first attempt of a request failed.
type ResentRequest struct {
	Failure Cause `json:"failure"`
}

// A HookFailure says why a preStop hook failed. For other reasons than these two, both fields are empty.
type HookFailure struct {
	PodUID         string `json:"podUID"`
	Container      string `json:"container"`
	MissingProgram string `json:"missingProgram,omitempty"`
	ExitCode       int    `json:"exitCode,omitempty"`
}

// The values of Failure.Target for requests to a user's application. They describe the connection
// on which the last attempt failed, so a connection counts as kept alive only from its second request.
const (
	NewConnection       = "new connection"
	KeptAliveConnection = "kept-alive connection"
)
