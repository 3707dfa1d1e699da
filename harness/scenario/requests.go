package scenario

import (
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
)

// RequestParams configures the requests that a scenario sends to its workload. It is ignored on
// clusters whose pods cannot receive traffic.
type RequestParams struct {
	RequestsPerSecond int      `json:"rate" min:"0" max:"2000" doc:"requests per second sent to real pods; 0 sends none"`
	Concurrency       int      `json:"concurrency" min:"0" max:"1000" doc:"concurrent requests that a real pod accepts; 0 means unlimited"`
	WorkPerRequest    Duration `json:"work" doc:"time that a real pod spends on each request"`
}

// RequestTimeout is how long a request may take before it counts as failed. It is much longer than
// WorkPerRequest and much shorter than any phase of a scenario.
const RequestTimeout = time.Second

// SendsRequests reports whether requests are sent on a cluster with these capabilities.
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
