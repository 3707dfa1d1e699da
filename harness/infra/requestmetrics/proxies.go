package requestmetrics

import (
	"maps"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/scrape"
)

// Service holds the names under which proxies report the requests to a Kubernetes Service.
type Service struct {
	// Port is the Service's first port, or "".
	Port string
	// TraefikName is a name such as shop-web-80@kubernetescrd, or "" if Traefik has no route to the Service.
	TraefikName string
}

var (
	// linkerdBuckets are in milliseconds.
	linkerdBuckets = []float64{1, 2, 3, 4, 5, 10, 20, 30, 40, 50, 100, 200, 300, 400, 500, 1000, 2000, 3000, 4000, 5000,
		10000, 20000, 30000, 40000, 50000}
	traefikBuckets = []float64{0.1, 0.3, 1.2, 5}
)

// proxyFamilies returns the families that are exported only if a query reads them.
func (c Config) proxyFamilies() []*family {
	out := []*family{{counter: "traefik_service_requests_total", histogram: "traefik_service_request_duration_seconds",
		buckets: traefikBuckets, unit: time.Second, statusLabel: "code", labels: c.traefikLabels}}
	for _, isInbound := range []bool{true, false} {
		with := func(extra labels) func(recording.RequestFlow) labels {
			return func(f recording.RequestFlow) labels { return c.linkerdLabels(f, isInbound, extra) }
		}
		out = append(out,
			&family{counter: "request_total", unit: time.Millisecond, labels: with(nil), isInPod: isInbound},
			&family{counter: "response_total", unit: time.Millisecond, statusLabel: "status_code",
				labels: with(labels{"classification": "success"}), errorLabels: labels{"classification": "failure"},
				isInPod: isInbound},
			&family{histogram: "response_latency_ms", buckets: linkerdBuckets, unit: time.Millisecond, statusLabel: "status_code",
				labels: with(nil), isInPod: isInbound})
	}
	return out
}

// traefikLabels returns the labels of Traefik's metrics for one service. A ServiceMonitor renames
// service to exported_service unless it honors labels, so both are set.
func (c Config) traefikLabels(f recording.RequestFlow) labels {
	name := c.Services[f.Service].TraefikName
	if name == "" {
		return nil
	}
	return labels{"service": name, "exported_service": name, "method": "GET", "protocol": "http", "job": "traefik",
		instanceLabel: "traefik-0", "pod": "traefik-0"}
}

// linkerdLabels returns the labels that Linkerd's scrape job gives the series of the serving pod's proxy,
// or of the client's. Linkerd does not accept a Rollout as the owner of a ReplicaSet (isValidRSParent in
// linkerd2/controller/k8s), so the pods have the label replicaset, and no label deployment.
func (c Config) linkerdLabels(f recording.RequestFlow, isInbound bool, extra labels) labels {
	const client = "client"
	if f.Pod == "" && isInbound {
		return nil
	}
	hash, out := f.PodLabels[recording.RolloutHashLabel], labels{"job": "linkerd-proxy", "tls": "true"}
	if f.Service != "" && !isInbound { // the proxy dropped it from inbound series in v2.277.0 (Linkerd 2.18)
		out["authority"] = f.Service + "." + c.Namespace + ".svc.cluster.local"
		if port := c.Services[f.Service].Port; port != "" && port != "80" { // clients omit the default port
			out["authority"] += ":" + port
		}
	}
	replicaSet := ""
	if hash != "" {
		replicaSet = c.Workload + "-" + hash
	}
	maps.Copy(out, extra)
	if isInbound {
		maps.Copy(out, labels{"direction": "inbound", "namespace": c.Namespace, "workload_ns": c.Namespace, "pod": f.Pod,
			instanceLabel: f.Pod, "replicaset": replicaSet})
		own := prefixed("", f.PodLabels)
		maps.Copy(own, out)
		return own
	}
	maps.Copy(out, labels{"direction": "outbound", "namespace": client, "pod": client + "-0", instanceLabel: client + "-0",
		"deployment": client, "dst_namespace": c.Namespace, "dst_service": f.Service, "dst_pod": f.Pod, "dst_replicaset": replicaSet})
	return out
}

// prefixed returns the labels of a Kubernetes object under valid label names.
func prefixed(prefix string, of labels) labels {
	out := labels{}
	for name, value := range of {
		name = prefix + scrape.LabelName(name)
		if labelName.MatchString(name) {
			out[name] = max(out[name], value) // makes a collision deterministic
		}
	}
	return out
}
