// Package requestmetrics gives a real Prometheus the request metrics of a simulated workload, and lets
// a controller query them on a simulated clock.
//
// An Exporter derives counters and histograms from the share of traffic that each pod receives, and
// pushes them through Prometheus' remote-write receiver. Its gateway forwards queries to Prometheus and
// replaces only their evaluation time, so range windows and offsets need no scaling.
package requestmetrics

import (
	"context"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/promql"
	"reckon.dev/reckon/harness/util/scrape"
)

// Config configures an Exporter.
type Config struct {
	// PrometheusURL is the base URL of an empty Prometheus that accepts remote writes. It must scrape
	// nothing, because it rejects samples that are much older than its newest one.
	PrometheusURL string
	// Speed is the number of simulated seconds in one second.
	Speed float64
	// Namespace and Workload are the names that appear in labels.
	Namespace, Workload string
	// Scrape specifies the intervals and the target labels.
	Scrape scrape.Config
	// CountsUndefinedHosts makes ingress-nginx count the requests to an Ingress without a fixed host.
	CountsUndefinedHosts bool
	// Metrics lists the application's own metrics.
	Metrics []Metric
	// Rules lists the recording rules to evaluate, each after those that it reads.
	Rules Rules
	// Reads lists the selectors of the queries and the rules. The metrics of Linkerd, Traefik and
	// kube-state-metrics, and up, are exported only if one of them names the metric.
	Reads []promql.Selector
	// Services holds the Services by name.
	Services map[string]Service
	// Objects is called after Flows, if a metric needs the objects.
	Objects func() (Objects, error)
	// CountsRequests makes the metrics come from Exporter.CountRequests. The flows then only provide
	// the labels, and the load only fills the time that Exporter.Advance skips.
	CountsRequests bool
	// Flows returns the current share of the requests of each pod. It is called several times a second,
	// never concurrently.
	Flows func(context.Context) ([]recording.RequestFlow, error)
	// Record receives the clock readings, the queries and the unknown selectors. Neither function may
	// call the Exporter.
	Record func(recording.Record)
}

// Load describes the requests and how the workload responds to them.
type Load struct {
	// RequestsPerSecond is the production traffic. PreviewRequestsPerSecond is the test traffic to the
	// preview Service of a blue-green Rollout. Both can be 0.
	RequestsPerSecond, PreviewRequestsPerSecond float64
	// Default applies to the versions that are not in ByVersion.
	Default Behavior
	// ByVersion is keyed by the value of the pods' recording.VersionLabel.
	ByVersion map[string]Behavior
}

// Behavior describes how the pods of one version respond.
type Behavior struct {
	// ErrorRate is the fraction of requests that get status 500, from 0 to 1.
	ErrorRate float64
	// Latency is the median. Latencies are log-normal, and the 99th percentile is 1.8 times the median.
	Latency time.Duration
	// Crashes puts each pod in a crash loop, which only up and kube-state-metrics show. It has no effect
	// in Load.Default.
	Crashes bool
}
