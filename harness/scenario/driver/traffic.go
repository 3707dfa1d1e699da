package driver

import (
	"context"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// Names of the traffic clients. They also appear in recordings.
const (
	// GRPCClient is a proxyless gRPC client that receives its routes from istiod.
	GRPCClient = "grpc"
	// HTTPClient opens a new connection to a Service for each request.
	HTTPClient = "http"
)

// TrafficConfig describes requests that are sent to the workload at a constant rate, regardless of
// the responses and without retries.
type TrafficConfig struct {
	Client string
	// Service and Port identify the target, in the run's namespace.
	Service string
	Port    int
	// RequestsPerSecond is the number of requests per second.
	RequestsPerSecond int
	// Timeout is the maximum time to wait for a response.
	Timeout time.Duration
	// OnRequests, if set, is called about ten times a second with the requests that have finished since
	// the last call. It must return quickly.
	OnRequests func([]recording.PodRequests)

	// Application is set if the requests go to the user's own application.
	Application *ApplicationRequest

	// The remaining fields apply to simulated pods, for which Reckon answers. Real pods have a TestAppConfig.

	// Workload is the owner of the pods that the requests must reach.
	Workload recording.Workload
	// Concurrency is the maximum number of requests that a pod serves at once. Zero means no limit.
	Concurrency    int
	WorkPerRequest time.Duration
	// Shutdown is OnTermDrain or OnTermExit.
	Shutdown string
	// RefusalTime is how long a new pod refuses connections although it is ready.
	RefusalTime time.Duration
	// PreStop, if it is not nil, replaces the preStop sleep of every pod.
	PreStop *time.Duration
	// DropsEmptyServices starts Traefik without allowEmptyServices.
	DropsEmptyServices bool
}

// Traffic sends requests to the workload from a pod and records the outcome of each.
type Traffic interface {
	// Start returns once requests are being sent. For a user's application, it may return a *NoSteadyStateError.
	Start(ctx context.Context, load TrafficConfig) error
	// Stop returns once the last request has ended and is recorded.
	Stop(ctx context.Context) error
}

// ApplicationRequest describes the request that is sent to the user's own application.
type ApplicationRequest struct {
	// Protocol is empty if the client has to find out.
	Protocol     recording.Protocol
	Method, Path string
	// Headers may hold credentials, so they must not be recorded.
	Headers map[string]string
	// PodsService is a headless Service that lists the address of every pod, ready or not. The client also
	// sends requests to PodPort of each.
	PodsService string
	PodPort     int
	// OnPodResponse, if set, is called whenever a pod's response changes. It must return quickly.
	OnPodResponse func(recording.PodResponse)
}

// NoSteadyStateError is returned by Traffic.Start if the user's application never responded well for long
// enough. The client has been stopped, and the run can go on.
type NoSteadyStateError struct {
	// Reason is a clause such as "port 8080 refuses connections". It quotes nothing from the application.
	Reason string
}

func (e *NoSteadyStateError) Error() string {
	return "the application has no steady state: " + e.Reason
}
