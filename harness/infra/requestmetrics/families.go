package requestmetrics

import (
	"cmp"
	"maps"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/scrape"
)

// labels is a label set. A label with an empty value counts as missing.
type labels = map[string]string

// family is one program's view of the requests: a counter, a histogram of durations, or both.
type family struct {
	counter, histogram string
	buckets            []float64
	unit               time.Duration
	statusLabel        string
	// A summary has quantiles, and no series for its buckets.
	quantiles []float64
	isSummary bool
	// isNative is true for a native histogram. Like a counter, it is one series, whose name is in counter.
	isNative bool
	// The next four fields are those of a Metric.
	newVersionLabels labels
	statusFormat     StatusFormat
	errorLabels      labels
	counts           Outcome
	// isInPod is true if the pod that serves a request exports the series. They then get that pod's
	// target labels, and end with it.
	isInPod bool
	// isDeclared is true for a Metric.
	isDeclared bool
	// needsFixedHost is true if requests to an Ingress without a fixed host are not counted. Queries for
	// them are valid, and have no result.
	needsFixedHost bool
	scrape         scrape.Config
	// labels returns the labels for the requests of a flow, or nil if the program does not see them.
	labels func(recording.RequestFlow) labels
}

const (
	istioCounter   = "istio_requests_total"
	istioHistogram = "istio_request_duration_milliseconds"
	nginxCounter   = "nginx_ingress_controller_requests"
	nginxHistogram = "nginx_ingress_controller_request_duration_seconds"

	instanceLabel = "instance"
	bucketLabel   = "le"
	flagsLabel    = "response_flags"
	unknown       = "unknown"
)

var (
	// envoyBuckets are Envoy's default buckets in milliseconds, which Istio keeps.
	envoyBuckets = []float64{0.5, 1, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10000, 30000, 60000, 300000, 600000,
		1800000, 3600000}
	// clientBuckets are the default of Prometheus' Go client in seconds, which ingress-nginx keeps.
	clientBuckets = []float64{0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10}
)

func (c Config) families() []*family {
	istio := func(isInPod bool, l func(recording.RequestFlow) labels) *family {
		return &family{counter: istioCounter, histogram: istioHistogram, buckets: envoyBuckets, unit: time.Millisecond,
			statusLabel: "response_code", isInPod: isInPod, labels: l}
	}
	out := []*family{
		istio(false, c.istioSourceLabels), istio(true, c.istioDestinationLabels),
		{counter: nginxCounter, histogram: nginxHistogram, buckets: clientBuckets, unit: time.Second, statusLabel: "status",
			labels: c.nginxLabels, needsFixedHost: !c.CountsUndefinedHosts},
	}
	for _, f := range c.proxyFamilies() {
		if c.exportsOnDemand(f.names()...) {
			out = append(out, f)
		}
	}
	for _, m := range c.Metrics {
		if m.Name == Up {
			continue
		}
		declared := m.family(c.Namespace)
		declared.isDeclared = true
		out = append(out, declared)
	}
	for _, f := range out {
		f.scrape = c.Scrape
	}
	return out
}

// istioDestinationLabels returns the labels that the sidecar of the serving pod reports. The client is
// the ingress gateway.
func (c Config) istioDestinationLabels(f recording.RequestFlow) labels {
	// The order of the pod labels is that of istio/pkg/kube/labels/labels.go. The workload of a Rollout's
	// pod is the Rollout (istio/pkg/kube/util.go); older releases reported the ReplicaSet.
	pod := f.PodLabels
	name := cmp.Or(pod["service.istio.io/canonical-name"], pod["app.kubernetes.io/name"], pod["app"])
	revision := cmp.Or(pod["service.istio.io/canonical-revision"], pod["app.kubernetes.io/version"], pod["version"])
	host := unknown
	if f.Service != "" {
		host = f.Service + "." + c.Namespace + ".svc.cluster.local"
	}
	return labels{
		"reporter": "destination", "request_protocol": "http", flagsLabel: "-", "connection_security_policy": "mutual_tls",

		"source_workload": gatewayName, "source_workload_namespace": gatewayNamespace, "source_cluster": "Kubernetes",
		"source_app": gatewayName, "source_version": unknown,
		"source_canonical_service": gatewayName, "source_canonical_revision": "latest",
		"source_principal": "spiffe://cluster.local/ns/" + gatewayNamespace + "/sa/" + gatewayName + "-service-account",

		"destination_workload": c.Workload, "destination_workload_namespace": c.Namespace, "destination_cluster": "Kubernetes",
		"destination_app": cmp.Or(pod["app"], name, unknown), "destination_version": cmp.Or(pod["version"], revision, unknown),
		"destination_canonical_service": cmp.Or(name, c.Workload), "destination_canonical_revision": cmp.Or(revision, "latest"),
		"destination_principal": "spiffe://cluster.local/ns/" + c.Namespace + "/sa/default",
		"destination_service":   host, "destination_service_name": cmp.Or(f.Service, unknown),
		"destination_service_namespace": c.Namespace,
	}
}

const (
	gatewayName      = "istio-ingressgateway"
	gatewayNamespace = "istio-system"
)

// istioSourceLabels returns the labels that the client reports. Its series have the client's target
// labels, so they cannot be selected by the serving pod or its hash.
func (c Config) istioSourceLabels(f recording.RequestFlow) labels {
	out := c.istioDestinationLabels(f)
	out["reporter"], out["connection_security_policy"] = "source", unknown
	if f.Pod == "" { // no healthy upstream, so the client learns nothing about its peer
		out[flagsLabel] = "UH"
		for _, name := range []string{"workload", "workload_namespace", "cluster", "canonical_service", "principal"} {
			out["destination_"+name] = unknown
		}
	}
	return withTargetLabels(out, gatewayNamespace, gatewayName+"-0", labels{"app": gatewayName, "istio": "ingressgateway"})
}

// nginxLabels returns the labels of ingress-nginx. The Ingress' namespace and Service are in namespace
// and service if the scrape configuration honors labels, and in exported_namespace and exported_service
// if it does not. Both pairs are set, so that queries for either configuration work.
func (c Config) nginxLabels(f recording.RequestFlow) labels {
	in := f.Ingress
	if in.Name == "" {
		return nil
	}
	const namespace, pod = "ingress-nginx", "ingress-nginx-controller-0"
	out := labels{
		"controller_class": "k8s.io/ingress-nginx", "controller_namespace": namespace, "controller_pod": pod,
		"ingress": in.Name, "host": cmp.Or(in.Host, "_"), "path": cmp.Or(in.Path, "/"), "method": "GET",
		"namespace": c.Namespace, "exported_namespace": c.Namespace, "service": in.Service, "exported_service": in.Service,
	}
	if in.CanaryBackend != "" {
		out["canary"] = c.Namespace + "-" + in.CanaryBackend
	}
	return withTargetLabels(out, namespace, pod, labels{"app.kubernetes.io/name": "ingress-nginx"})
}

// IsFixedHost reports whether ingress-nginx counts the requests for the host of an Ingress rule by default
// (internal/ingress/metric/collectors/socket.go).
func IsFixedHost(host string) bool { return host != "" && !strings.HasPrefix(host, "*") }

// withTargetLabels returns own with the labels that the usual kubernetes-pods scrape job attaches.
func withTargetLabels(own labels, namespace, pod string, podLabels labels) labels {
	out := scrape.PodJobLabels(scrape.Pod{Namespace: namespace, Name: pod, Labels: podLabels})
	maps.Copy(out, own)
	return out
}

// names returns the names of the family's series, with a histogram's buckets last.
func (f *family) names() (out []string) {
	if f.counter != "" {
		out = append(out, f.counter)
	}
	if f.histogram != "" {
		out = append(out, f.histogram+"_count", f.histogram+"_sum")
	}
	if len(f.quantiles) > 0 {
		out = append(out, f.histogram)
	}
	if f.histogram != "" && !f.isSummary {
		out = append(out, f.histogram+"_bucket")
	}
	return out
}

func isBucket(name string) bool { return strings.HasSuffix(name, "_bucket") }
