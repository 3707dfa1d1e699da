package judge

// RoutingResult describes where a workload's traffic went, according to the recorded routes, Services
// and pods. It is reported, but only guards affect the outcome.
type RoutingResult struct {
	// Entry states how production traffic reaches the pods, and whether that was assumed.
	Entry        string              `json:"entry"`
	Destinations []DestinationResult `json:"destinations,omitempty"`
	// Notes state what the recording is missing, and what was used in its place.
	Notes []string `json:"notes,omitempty"`
	// PredictedLoss is set in runs with real requests through Traefik, and in runs with a Warning.
	PredictedLoss *PredictedLoss `json:"predictedLoss,omitempty"`
	// Warning describes requests that fail only if pods stop before the proxy has caught up.
	Warning string `json:"warning,omitempty"`
}

// DestinationResult holds the worst values of one Service, or of one subset of a Service.
type DestinationResult struct {
	// Service is empty for a route destination without a host.
	Service string `json:"service"`
	Subset  string `json:"subset,omitempty"`
	// Production is false if no production route points to the destination. PeakLoad and
	// PeakNoEndpointPercent then describe a client that sends all traffic to it.
	Production bool `json:"production"`
	// MinEndpoints and MaxEndpoints bound the number of ready endpoints.
	MinEndpoints int `json:"minEndpoints"`
	MaxEndpoints int `json:"maxEndpoints"`
	// PeakLoad is the highest load per pod, as a multiple of normal.
	PeakLoad float64 `json:"peakLoad"`
	// PeakNoEndpointPercent is the highest percentage of traffic that was sent to the destination
	// while it had no ready endpoint. NoEndpointSeconds is how long any traffic was.
	PeakNoEndpointPercent float64 `json:"peakNoEndpointPercent"`
	NoEndpointSeconds     float64 `json:"noEndpointSeconds"`
}
