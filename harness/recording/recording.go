// Package recording defines the file format of a run: every observation, in order of receipt, on
// one monotonic clock. A recording holds enough to evaluate the run again without a cluster.
//
// The file is zstd-compressed JSON lines: a header, the records, and a trailer. The trailer holds
// counts, the end time and a digest, so truncated or edited files are detected. The package uses
// only io.Reader and io.Writer and never contacts a cluster.
package recording

import (
	"cmp"
	"encoding/json"
	"time"
)

// Format is the version of the file format. Reader rejects all other versions.
const Format = "reckon/recording/v1"

// Header is the first line of a recording. It identifies the drill, the component versions and the
// cluster.
type Header struct {
	Format     string          `json:"format"`
	RunID      string          `json:"runID"`
	Seed       int64           `json:"seed"`
	Drill      string          `json:"drill"`
	Cell       string          `json:"cell"`
	Repetition int             `json:"repetition"`
	Scenario   string          `json:"scenario"`
	Params     json.RawMessage `json:"params"`
	// Guards are the drill's safety limits by name.
	Guards map[string]float64 `json:"guards,omitempty"`
	// GateModes maps "claims" and "guards" to "fail" or "report", which selects whether they affect the
	// outcome.
	GateModes  map[string]string `json:"gate,omitempty"`
	Components []Component       `json:"components"`
	Cluster    Cluster           `json:"cluster"`
	// StartTime is the wall-clock time at t = 0. Records carry monotonic offsets from it.
	StartTime     time.Time `json:"base"`
	ReckonVersion string    `json:"reckon"`
	Attempt       Attempt   `json:"attempt,omitzero"`
}

// An Attempt describes how a run was scheduled.
type Attempt struct {
	// Overlaps is set if the run is sensitive to load, and other runs could execute at the same time.
	Overlaps bool `json:"overlaps,omitempty"`
	// RepeatReason is set if the run replaces one that load or a timeout spoiled, and says how.
	RepeatReason string `json:"repeatReason,omitempty"`
}

// ModelVersions returns, by component, the release that the models should simulate. For a build
// from a directory this is its declared base release. If a component was upgraded during the run,
// the first version is returned.
func (h Header) ModelVersions() map[string]string {
	out := map[string]string{}
	for _, c := range h.Components {
		if _, replaced := out[c.Name]; replaced {
			continue
		}
		out[c.Name] = cmp.Or(c.BaseRelease, c.Version)
	}
	return out
}

// Component identifies a program used in the run by version and binary digest.
type Component struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	// BaseRelease is the release that a build from a directory declares as its base.
	BaseRelease string `json:"base,omitempty"`
	// Source is where the binary came from, such as "module" or "directory".
	Source string `json:"source,omitempty"`
	// Digests maps each binary's name to its digest, "sha256:...".
	Digests map[string]string `json:"digests,omitempty"`
	// Edits lists the changes that Reckon made to the sources before building.
	Edits []string `json:"edits,omitempty"`
}

// Cluster describes the cluster of the run and how closely it matches a real one.
type Cluster struct {
	Provider string `json:"provider"`
	Fidelity string `json:"fidelity"`
	// Capabilities lists the features that the cluster provider supports.
	Capabilities []string          `json:"offers,omitempty"`
	Properties   map[string]string `json:"facts,omitempty"`
}

// Names used by runs that execute inside a pod.
const (
	// RunLocationKey is the key in Cluster.Properties whose value names the pod and node in which the run
	// executed.
	RunLocationKey = "ran in"
	// RunnerPodSampler names the periodic sampler in the pod that runs Reckon. Delays of its ticks
	// show that the pod was starved of CPU. Attempts that overlap have it outside a pod, too.
	RunnerPodSampler = "pod"
)

// LivenessSampler names the sampler that writes to the API server to probe kube-controller-manager. Delays
// of its ticks show that writes were slow.
const LivenessSampler = "kube-controller-manager"

// CPUWaitMetric counts the seconds for which the run's processes were ready to run, but got no CPU.
// CPUWaitSampler records it. Delays of its ticks show that Reckon itself stood still. Older recordings
// have neither.
const (
	CPUWaitMetric  = "cpu_wait_seconds_total"
	CPUWaitSampler = "cpu-wait"
)

// Record is one observation. Exactly one of the pointers is set.
type Record struct {
	// ReceivedNS is the receipt time in nanoseconds since Header.StartTime, monotonic.
	ReceivedNS int64            `json:"t"`
	Object     *Object          `json:"object,omitempty"`
	Step       *StepEvent       `json:"step,omitempty"`
	Sample     *Sample          `json:"sample,omitempty"`
	APICall    *APICall         `json:"call,omitempty"`
	Log        *Log             `json:"log,omitempty"`
	Gap        *Gap             `json:"gap,omitempty"`
	LateTick   *LateSamplerTick `json:"late,omitempty"`
	Fault      *RunFailure      `json:"fault,omitempty"`
	// Traffic holds a load client's request results for one interval.
	Traffic *Traffic `json:"traffic,omitempty"`
	// Connection is a lifecycle event of a proxy's connection to istiod.
	Connection *Connection `json:"connection,omitempty"`
	// Replica is a lifecycle event of an istiod replica.
	Replica *Replica `json:"replica,omitempty"`
	// Injection is an event of a fault that the script injects.
	Injection *Injection `json:"injection,omitempty"`
	// ControllerWrite is a write that the API proxy observed.
	ControllerWrite *ControllerWrite `json:"write,omitempty"`
	// Clock, Query and UnknownSelector describe the controller's Prometheus queries.
	Clock           *SimulatedClock  `json:"clock,omitempty"`
	Query           *Query           `json:"query,omitempty"`
	UnknownSelector *UnknownSelector `json:"unknownSelector,omitempty"`
	// XDS describes the configuration that istiod sends to simulated proxies.
	XDS *XDS `json:"xds,omitempty"`
	// Application is an observation about the user's own application.
	Application *ApplicationEvent `json:"application,omitempty"`
}

// ReceivedAt returns the receipt time as an offset from Header.StartTime.
func (f *Record) ReceivedAt() time.Duration { return time.Duration(f.ReceivedNS) }

// WatchEventType is the type of a watch event.
type WatchEventType string

const (
	// ChangeListed marks an object returned by the initial list or by a relist.
	ChangeListed WatchEventType = "listed"
	Added        WatchEventType = "added"
	Modified     WatchEventType = "modified"
	Deleted      WatchEventType = "deleted"
)

// Object is one version of an API object, as delivered by a list or watch.
type Object struct {
	Change WatchEventType `json:"change"`
	// Resource is plural.group, such as "replicasets.apps", or only the plural for the core group.
	Resource  string `json:"resource"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name"`
	// ResourceVersion is metadata.resourceVersion. All kinds share one etcd, so it orders objects across kinds.
	ResourceVersion uint64 `json:"rv"`
	// Body is the object's JSON without managedFields. For pods, it holds only selected fields.
	Body json.RawMessage `json:"body"`
}

// StepEvent marks the start or end of a step of the scenario.
type StepEvent struct {
	Name string `json:"name"`
	// Phase is "begin" or "end".
	Phase string `json:"phase"`
	Error string `json:"error,omitempty"`
	// Move is set at the begin of a step of a repeatable run, except in the recordings of earlier releases.
	Move *Move `json:"move,omitempty"`
}

// Sample is one measured value of a metric.
type Sample struct {
	Series string            `json:"series"`
	Labels map[string]string `json:"labels,omitempty"`
	Value  float64           `json:"value"`
	// AtNS is the measurement time in nanoseconds since Header.StartTime. It is set only if it
	// differs from the receipt time, as for a load client in a pod.
	AtNS int64 `json:"atNS,omitempty"`
}

// Traffic holds the results of the requests that a load client scheduled in one interval. Each
// request is counted in Responses or Failures. A client's intervals are contiguous, so a missing
// Seq means lost data. The record arrives after the interval's last request has finished.
type Traffic struct {
	// Client names the client: "grpc" or "http".
	Client string `json:"client"`
	Seq    int64  `json:"seq"`
	// FromNS and ToNS bound the interval, in nanoseconds since the start of the recording.
	FromNS int64 `json:"fromNS"`
	ToNS   int64 `json:"toNS"`
	// ScheduledRequests is the number of requests scheduled in the interval.
	ScheduledRequests int64          `json:"due"`
	Responses         []PodResponses `json:"answers,omitempty"`
	Failures          []Failure      `json:"failures,omitempty"`
	// MaxSendDelayNS is the maximum delay between a request's scheduled and actual send time.
	MaxSendDelayNS int64 `json:"lateNS,omitempty"`
	// Latency is a histogram of the time from a request's scheduled start to its response, in
	// microseconds. It is an HDR histogram with two significant digits. Only non-empty buckets are
	// listed, by their lowest value.
	Latency []Bucket `json:"latency,omitempty"`
	// ByPod is set only if the run exports the requests as metrics.
	ByPod []PodRequests `json:"byPod,omitempty"`
}

// PodRequests holds the requests that one pod served successfully, or those that it failed.
type PodRequests struct {
	// Pod is empty for requests that got no response from any pod.
	Pod    string `json:"pod,omitempty"`
	Failed bool   `json:"failed,omitempty"`
	// Latency is like Traffic.Latency. Its counts add up to the number of requests.
	Latency []Bucket `json:"latency"`
}

// PodResponses counts the requests that one pod served successfully. A user's application does not identify
// its pods, so only Count is set for it.
type PodResponses struct {
	// Version is the value of the pod's reckon.dev/version label.
	Version string `json:"version"`
	// PodTemplateHash is the pod's rollouts-pod-template-hash or pod-template-hash label.
	PodTemplateHash string `json:"hash,omitempty"`
	Pod             string `json:"pod"`
	Count           int64  `json:"n"`
}

// Failure counts the requests that failed with one cause.
type Failure struct {
	Cause Cause `json:"cause"`
	// Version is the version of the pod that rejected the request, if a pod did.
	Version string `json:"version,omitempty"`
	// Target is the subset or Service that the client had picked, if the error names it. For a user's
	// application, it is NewConnection or KeptAliveConnection.
	Target string `json:"target,omitempty"`
	// Status is set with CauseStatus, except in the recordings of earlier releases.
	Status int `json:"status,omitempty"`
	// FirstError is the first error message of this kind in the interval.
	FirstError string `json:"text"`
	Count      int64  `json:"n"`
}

// Cause is the reason why a request failed.
type Cause string

const (
	// CauseOverloaded means that the server was at its concurrency limit.
	CauseOverloaded Cause = "overloaded"
	// CauseInjected means that the server was configured to fail a fraction of requests.
	CauseInjected Cause = "injected"
	// CauseNoEndpoint means that the request was routed to a version with no ready pod.
	CauseNoEndpoint Cause = "no-endpoint"
	// CauseRefused means that nothing was listening at the endpoint.
	CauseRefused Cause = "refused"
	// CauseReset means that the connection closed before the response arrived.
	CauseReset Cause = "reset"
	// CauseTimedOut means that no response arrived within the client's timeout.
	CauseTimedOut Cause = "timed-out"
	// CauseNoRoute means that the client had no route for the request.
	CauseNoRoute Cause = "no-route"
	// CauseClientRace means that grpc-go picked a cluster that its balancer did not know yet. This is a
	// client fault, never the controller's.
	CauseClientRace Cause = "client-race"
	// CauseClientLimit means that the client hit its circuit breaker or ran out of ports or file
	// descriptors.
	CauseClientLimit Cause = "client-limit"
	// CauseOther covers all remaining failures. Failure.FirstError has the error.
	CauseOther Cause = "other"
)

// Bucket is one latency histogram bucket: its lowest value in microseconds and its count.
type Bucket struct {
	LowMicroseconds int64 `json:"us"`
	Count           int64 `json:"n"`
}

// Connection is a lifecycle event of a proxy's connection to istiod, as observed by the proxy. A
// proxy has one connection at a time.
type Connection struct {
	Event ConnectionEvent `json:"event"`
	// Proxy is the proxy's name, which stays the same across reconnects.
	Proxy string `json:"proxy"`
	// Replica is the name that the istiod replica reported. It may be empty for a rejected attempt.
	Replica string `json:"replica,omitempty"`
	// AtNS is the event time in nanoseconds since Header.StartTime.
	AtNS int64 `json:"atNS"`
	// AgeNS is the time since the first response on the connection's stream.
	AgeNS int64 `json:"ageNS,omitempty"`
	// AttemptDurationNS is the duration of the attempt that ended in Connected or Rejected. AcceptedNS is the
	// part until the server accepted the connection; the rest is stream admission. Both are 0 if
	// not observed.
	AttemptDurationNS int64 `json:"tookNS,omitempty"`
	AcceptedNS        int64 `json:"acceptedNS,omitempty"`
	// GRPCCode is the gRPC status code name of a closed or rejected connection. It is empty if the
	// proxy closed the connection itself.
	GRPCCode string `json:"code,omitempty"`
	// ErrorMessage is the text of the error that closed or rejected the connection.
	ErrorMessage string `json:"text,omitempty"`
}

// ConnectionEvent is the type of a Connection record.
type ConnectionEvent string

const (
	// ProxyStarted means that the proxy has started and is not yet connected.
	ProxyStarted ConnectionEvent = "begun"
	// Connected means that the stream's first response arrived, so istiod admitted it.
	Connected ConnectionEvent = "connected"
	// GoAway means that the server sent an HTTP/2 GOAWAY. The stream is still open.
	GoAway ConnectionEvent = "goaway"
	// Closed means that the stream has ended.
	Closed ConnectionEvent = "closed"
	// Rejected means that a connection attempt ended without a response.
	Rejected ConnectionEvent = "rejected"
	// ProxyStopped means that the proxy has shut down, along with any connection.
	ProxyStopped ConnectionEvent = "left"
)

const (
	// ConnectionsGapResource is the Gap.Resource for missing connection events.
	ConnectionsGapResource = "connections.xds"
	// SimulatedProxiesSampler names the periodic sampler in the process that simulates Istio proxies.
	// Delays of its ticks show that the process was starved of CPU, which makes its event times
	// unreliable.
	SimulatedProxiesSampler = "fleet"
)

// Replica is a lifecycle event of an istiod replica.
type Replica struct {
	// Name is the replica's POD_NAME, which it reports in xDS responses.
	Name  string       `json:"name"`
	Event ReplicaEvent `json:"event"`
	// AtNS is the event time in nanoseconds since Header.StartTime.
	AtNS int64 `json:"atNS"`
	// RemovalMethod is the method used to remove the replica, such as "SIGKILL" or "eviction".
	RemovalMethod string `json:"how,omitempty"`
}

// ReplicaEvent is the type of a Replica record.
type ReplicaEvent string

const (
	// ReplicaStarted means that the process or pod was created.
	ReplicaStarted ReplicaEvent = "started"
	// ReplicaReady means that the replica can receive new connections. Behind a Service, kube-proxy
	// must also add it to its rules.
	ReplicaReady ReplicaEvent = "ready"
	// ReplicaUnready means that the replica still exists but gets no new connections.
	ReplicaUnready ReplicaEvent = "unready"
	// ReplicaStopped means that the kubelet reported the container as terminated. The pod's network
	// is gone by then. It does not occur for local processes.
	ReplicaStopped ReplicaEvent = "stopped"
	// ReplicaGone means that the process has exited or the pod was deleted.
	ReplicaGone ReplicaEvent = "gone"
)

// Metric and resource names under which the load client records the routes that it receives from
// istiod.
const (
	// DeliveredWeightMetric is the weight that istiod delivered for a target (label
	// "target") of a route (label "route"), in percent.
	DeliveredWeightMetric = "delivered_weight"
	// XDSStreamGapResource is the Gap.Resource for interruptions of the xDS stream from istiod.
	XDSStreamGapResource = "delivered.xds"
)

// CFS metrics of a container with a CPU limit, named as the kubelet exports them. For a local
// process they are read from its cgroup.
const (
	CPUPeriodsMetric          = "container_cpu_cfs_periods_total"
	CPUThrottledPeriodsMetric = "container_cpu_cfs_throttled_periods_total"
	CPUThrottledSecondsMetric = "container_cpu_cfs_throttled_seconds_total"
	CPUUsageSecondsMetric     = "container_cpu_usage_seconds_total"
	// ContainerLabel is the label that holds the container name. IstiodContainer is its value for
	// istiod.
	ContainerLabel  = "container"
	IstiodContainer = "discovery"
	// MachineCPUsMetric is the metric for the machine's CPU count.
	MachineCPUsMetric = "machine_cpu_cores"
)

// Memory metrics of a replica, in bytes, with the label "replica".
const (
	// ResidentMemoryMetric is the process's RSS and PeakMemoryMetric its high-water mark. AnonymousMemoryMetric is
	// the RSS that is not file-backed, so it excludes the program text.
	ResidentMemoryMetric  = "memory_resident_bytes"
	PeakMemoryMetric      = "memory_peak_bytes"
	AnonymousMemoryMetric = "memory_anonymous_bytes"
	// LiveHeapMetric is the Go heap in use after a garbage collection that the script forced. The label
	// "at" names the point in the script.
	LiveHeapMetric = "heap_live_bytes"
)

// HeartbeatSeries is the metric that counts responses which prove that a component is working.
// HeartbeatComponentLabel names the component. Older recordings have no heartbeats and so do not
// show when a component was working.
const (
	HeartbeatSeries         = "signs_of_life_total"
	HeartbeatComponentLabel = "part"
)

// ControllerIdleMetric is recorded when the controller under test has finished a reconcile that Reckon
// triggered, and its metrics show neither queued work nor a pending timer.
const ControllerIdleMetric = "controller_idle"

// APICall is a write request that Reckon sent to the API server, with its response and duration.
// Record.ReceivedNS is the time of the response.
type APICall struct {
	Verb     string          `json:"verb"`
	Resource string          `json:"resource"`
	Name     string          `json:"name"`
	Body     json.RawMessage `json:"body,omitempty"`
	Error    string          `json:"error,omitempty"`
	// HTTPStatusCode is the HTTP status code, or 0 if there was no response.
	HTTPStatusCode int `json:"code,omitempty"`
	// FailureStatus is the Status object of a rejected request, including its causes.
	FailureStatus json.RawMessage `json:"failure,omitempty"`
	DurationNS    int64           `json:"durationNS"`
	// ResourceVersion is the resourceVersion that the write produced, 0 if none.
	ResourceVersion uint64 `json:"rv,omitempty"`
}

// Log is one line that a component wrote.
type Log struct {
	Component string `json:"component"`
	// ProcessNumber numbers the component's processes from 1 in start order. It is 0 if the run has only
	// one.
	ProcessNumber int    `json:"process,omitempty"`
	Line          string `json:"line"`
}

// Gap marks an interval in which the watch of a resource was interrupted.
type Gap struct {
	Resource string `json:"resource"`
	// FromNS and ToNS bound the interval, in nanoseconds since the start of the recording.
	FromNS int64 `json:"fromNS"`
	ToNS   int64 `json:"toNS"`
	// Lossless is true if the watch resumed from its last resourceVersion, so only the receipt
	// times in the interval are uncertain. Otherwise the resource was relisted and intermediate
	// states are lost.
	Lossless bool   `json:"lossless"`
	Reason   string `json:"reason"`
}

// LateSamplerTick records that a periodic measurement ran later than its interval allows.
type LateSamplerTick struct {
	Sampler string `json:"sampler"`
	DelayNS int64  `json:"byNS"`
	// AtNS is when the tick finally ran, in nanoseconds since Header.StartTime. It is set only if
	// it differs from the receipt time.
	AtNS int64 `json:"atNS,omitempty"`
}

// FaultStop is the RunFailure.FailedPart of a run that was stopped deliberately, not by a failure.
const FaultStop = "stop"

// RunFailure records a failure of the environment or the recorder, which invalidates the run.
type RunFailure struct {
	// FailedPart names the part that failed, such as "argo-rollouts", "kube-apiserver", "recorder" or
	// "script".
	FailedPart string `json:"what"`
	Detail     string `json:"detail"`
	// IsTimeout is set if the set-up timed out, or a wait on a starved machine. Another attempt may succeed.
	IsTimeout bool `json:"timeout,omitempty"`
}

// Trailer is the last line of a recording. A file without one is truncated.
type Trailer struct {
	RecordCount int64 `json:"facts"`
	// Bytes counts the uncompressed bytes before the trailer.
	Bytes int64 `json:"bytes"`
	// EndNS is when the recorder stopped, in nanoseconds since Header.StartTime.
	EndNS int64 `json:"endNS"`
	// Digest is "sha256:" over all lines before the trailer, newlines included,
	// and then "<facts> facts, <bytes> bytes, end <endNS>".
	Digest string `json:"digest"`
}

type line struct {
	Header  *Header  `json:"header,omitempty"`
	Trailer *Trailer `json:"trailer,omitempty"`
	Record
}
