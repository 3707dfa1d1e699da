package recording

// SimulatedClock is a reading of the clock on which request metrics are written. One is recorded when
// the clock starts and after each jump.
type SimulatedClock struct {
	// NowNS is the simulated time in nanoseconds since the clock started.
	NowNS int64 `json:"nowNS"`
	// Speed is the number of simulated seconds in one second.
	Speed float64 `json:"speed"`
}

// Query is a Prometheus query of the controller, with its answer.
type Query struct {
	// SimulatedNS is the simulated time at which the query arrived.
	SimulatedNS int64  `json:"simulatedNS"`
	Text        string `json:"text"`
	// IsRange is true for a range query.
	IsRange bool `json:"range,omitempty"`
	// HTTPStatusCode is Prometheus' response, or 0 if it was down.
	HTTPStatusCode int `json:"code,omitempty"`
	// Error is Prometheus' error message, or the reason why it did not respond.
	Error string `json:"error,omitempty"`
	// Values holds the numbers in the answer as Prometheus prints them, such as "0.98" or "NaN". It is
	// empty for an empty result, and has at most the first 100.
	Values []string `json:"values,omitempty"`
	// PercentByVersion is the share of production traffic that each version received at that time.
	PercentByVersion map[string]float64 `json:"percentByVersion,omitempty"`
	// MixesVersions is true if one selector of the query matches the requests of several versions that
	// received traffic at that time.
	MixesVersions bool `json:"mixesVersions,omitempty"`
}

// UnknownSelector is a selector in a query that no exported series can ever match, so the answer to
// the query says nothing about the workload. Series that are only absent for now do not count.
type UnknownSelector struct {
	// Query is the Query.Text that contains the selector.
	Query    string `json:"query"`
	Selector string `json:"selector"`
	// Reason names the metric, label or label value that does not exist.
	Reason string `json:"reason"`
}

// RequestFlow is the share of a workload's requests that reaches one pod through one Service.
type RequestFlow struct {
	// Percent is the share of the production traffic, or of the preview traffic. It can be 0.
	Percent float64
	// IsPreview is true for requests to the preview Service of a blue-green Rollout.
	IsPreview bool
	// Service is empty if the requests pass through no known Service.
	Service string
	// Ingress is the zero value if the requests pass through no Ingress.
	Ingress IngressPath
	// Pod is empty if the destination has no ready endpoint. If PodLabels is set nevertheless, the flow
	// describes the pods that a ReplicaSet can create, and Percent is 0.
	Pod       string
	PodLabels map[string]string
	// OtherServices lists the Services in the namespace that do not select PodLabels, sorted by name.
	OtherServices []string
}

// IngressPath is a path of an NGINX Ingress.
type IngressPath struct {
	// Name and Service are those of the main Ingress, even for requests that a canary Ingress takes.
	Name, Host, Path, Service string
	// CanaryBackend is "SERVICE-PORT" for requests that a canary Ingress takes.
	CanaryBackend string
}
