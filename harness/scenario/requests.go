package scenario

import (
	"cmp"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/model/podstop"
	"reckon.dev/reckon/harness/scenario/driver"
)

// RequestParams configures the requests that a scenario sends to its workload: always to real pods, and
// to simulated pods if ProxyParams.Requests is set.
type RequestParams struct {
	RequestsPerSecond int      `json:"rate" min:"0" max:"2000" doc:"requests per second sent to real pods, or with the parameter requests; 0 sends none"`
	Concurrency       int      `json:"concurrency" min:"0" max:"1000" doc:"concurrent requests that a pod accepts; 0 means unlimited"`
	WorkPerRequest    Duration `json:"work" doc:"time that a pod spends on each request"`
}

// RequestTimeout is how long a request may take before it counts as failed. It is much longer than
// WorkPerRequest and much shorter than any phase of a scenario.
const RequestTimeout = time.Second

// SendsRequests reports whether requests are sent to real pods on a cluster with these capabilities.
func (r RequestParams) SendsRequests(on cluster.Capabilities) bool {
	return r.RequestsPerSecond > 0 && on.Has(cluster.CapabilityTraffic)
}

// Check rejects a WorkPerRequest duration so long that most requests would time out.
func (r RequestParams) Check() error {
	if r.WorkPerRequest.AsTimeDuration() > RequestTimeout/2 {
		return NewFieldError("work", "expected at most %s, because a request that takes longer than %s counts as failed; got %s",
			RequestTimeout/2, RequestTimeout, r.WorkPerRequest)
	}
	return nil
}

// RequestsParam names the parameter ProxyParams.Requests.
const RequestsParam = "requests"

// ProxyParams describes the proxy in front of a workload's simulated pods.
type ProxyParams struct {
	Requests   bool      `json:"requests,omitempty" asked:"yes" doc:"send real requests through Traefik to the simulated pods, and count those that fail"`
	ProxyDelay *Duration `json:"proxyDelay,omitempty" asked:"yes" max:"10m" doc:"time until a change of weights or endpoints reaches the proxy, for predictions; by default that of the router"`
}

// The requests of a scenario that sets no others.
const (
	DefaultRequestsPerSecond = 100
	DefaultWorkPerRequest    = 20 * time.Millisecond
)

// OptionalRequestParams is RequestParams for scenarios whose stored plans do not have these parameters.
// Plan hashes cover the JSON, so an unset field stands for the default.
type OptionalRequestParams struct {
	RequestsPerSecond int       `json:"rate,omitempty" asked:"yes" min:"0" max:"2000" doc:"requests per second, with the parameter requests; 0 means 100"`
	Concurrency       int       `json:"concurrency,omitempty" asked:"yes" min:"0" max:"1000" doc:"concurrent requests that a pod accepts; 0 means unlimited"`
	WorkPerRequest    *Duration `json:"work,omitempty" asked:"yes" doc:"time that a pod spends on each request; by default 20ms"`
}

// WithDefaults returns the parameters with a value for each unset field.
func (p OptionalRequestParams) WithDefaults() RequestParams {
	out := RequestParams{cmp.Or(p.RequestsPerSecond, DefaultRequestsPerSecond), p.Concurrency, Duration(DefaultWorkPerRequest)}
	if p.WorkPerRequest != nil {
		out.WorkPerRequest = *p.WorkPerRequest
	}
	return out
}

// ShutdownParams states what a simulated pod does with requests after it is deleted.
type ShutdownParams struct {
	Shutdown string    `json:"shutdown,omitempty" asked:"yes" enum:"drain,exit" doc:"what pods do on SIGTERM: drain (finish requests in flight; the default) or exit immediately"`
	PreStop  *Duration `json:"preStop,omitempty" asked:"yes" max:"1h" doc:"time that a deleted pod keeps serving before SIGTERM; by default the sleep of its preStop hook"`
}

// RequestSettings holds the HTTP load settings. A scenario may expose only some of them as parameters.
type RequestSettings struct {
	// UsesTraefik is set if the run sends real requests to simulated pods. The other fields also apply to
	// the prediction of a run that sends none.
	UsesTraefik                    bool
	RequestsPerSecond, Concurrency int
	WorkPerRequest                 time.Duration
	// Shutdown is driver.OnTermDrain or driver.OnTermExit.
	Shutdown string
	// PreStop replaces the preStop sleep of every pod, and ProxyDelay the router's delay. Each may be nil.
	PreStop, ProxyDelay *time.Duration
	// RefusalTime is how long a new pod refuses connections although it is ready.
	RefusalTime time.Duration
	// DropsEmptyServices starts Traefik without allowEmptyServices, like the user's own. It is not a parameter.
	DropsEmptyServices bool
}

// A RequestSender is a set of parameters that embeds ProxyParams.
type RequestSender interface{ RequestSettings() RequestSettings }

// NewRequestSettings combines a scenario's parameters on requests.
func NewRequestSettings(proxy ProxyParams, load RequestParams, stop ShutdownParams) RequestSettings {
	return RequestSettings{UsesTraefik: proxy.Requests, RequestsPerSecond: load.RequestsPerSecond, Concurrency: load.Concurrency,
		WorkPerRequest: load.WorkPerRequest.AsTimeDuration(), Shutdown: cmp.Or(stop.Shutdown, driver.OnTermDrain),
		PreStop: (*time.Duration)(stop.PreStop), ProxyDelay: (*time.Duration)(proxy.ProxyDelay)}
}

// Check rejects settings with which a run could not count failed requests.
func (r RequestSettings) Check() error {
	if r.UsesTraefik && r.RequestsPerSecond == 0 {
		return NewFieldError("rate", "a rate of 0 sends no requests; set it to 1 or more, or turn off requests")
	}
	return RequestParams{WorkPerRequest: Duration(r.WorkPerRequest)}.Check()
}

// StopSettings returns the settings that decide for how long a deleted pod serves.
func (r RequestSettings) StopSettings() podstop.Settings {
	return podstop.Settings{Shutdown: podstop.Shutdown(r.Shutdown), PreStop: r.PreStop}
}

// NeedsTraefik is the entry of Definition.OptionalComponents for Traefik.
func NeedsTraefik[P RequestSender](params P) bool { return params.RequestSettings().UsesTraefik }
