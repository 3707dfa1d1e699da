package autoscaling

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/clock"
)

type fields = map[string]any

// metricsHandler answers the HPA controller's requests from fixed readings.
type metricsHandler struct {
	readings map[metricSource]reading
	pods     []PodLoad
	clock    clock.PassiveClock
}

// ServeHTTP serves /apis/GROUP/VERSION and /apis/GROUP/VERSION/namespaces/NAMESPACE/....
func (h metricsHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path := strings.Split(strings.Trim(r.URL.Path, "/"), "/")
	var body fields
	switch {
	case len(path) == 3: // clients take a version without resources for a failure
		body = fields{"apiVersion": "v1", "kind": "APIResourceList", "groupVersion": path[1] + "/" + path[2],
			"resources": []metav1.APIResource{{Name: "readings", Kind: "Reading", Namespaced: true, Verbs: []string{"get"}}}}
	case len(path) > 5:
		api := schema.GroupVersion{Group: path[1], Version: path[2]}
		if kind, items := h.list(api, path[5:], r); items != nil {
			body = fields{"apiVersion": api.String(), "kind": kind, "items": items}
		}
	}
	if body == nil {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(body) // the client retries or reports a broken response
}

// list returns the kind and the items of the response for a path below a namespace.
func (h metricsHandler) list(api schema.GroupVersion, path []string, r *http.Request) (kind string, items []fields) {
	query, now := r.URL.Query(), h.clock.Now().UTC().Format(time.RFC3339)
	source := metricSource{kind: autoscalingv2.ObjectMetricSourceType, name: path[len(path)-1],
		of: strings.Join(path[:len(path)-1], "/"), selector: query.Get("metricLabelSelector")}
	kind = "MetricValueList"
	switch {
	case api == resourceAPI:
		for _, i := range h.selectPods(query.Get("labelSelector")) {
			// Without a window, the controller also accepts the CPU usage of a pod that has only just become ready.
			items = append(items, fields{"metadata": fields{"name": h.pods[i].Pod.Name}, "timestamp": now, "window": "0s",
				"containers": h.containerUsage(i)})
		}
		return "PodMetricsList", items
	case api == externalAPI:
		kind, source.kind, source.selector = "ExternalMetricValueList", autoscalingv2.ExternalMetricSourceType, query.Get("labelSelector")
	case source.of == allPods:
		source.kind = autoscalingv2.PodsMetricSourceType
	}
	values, isServed := h.readings[source]
	switch {
	case !isServed:
		return kind, nil
	case source.of != allPods:
		return kind, []fields{{"timestamp": now, "value": formatMilli(values[0])}}
	}
	for _, i := range h.selectPods(query.Get("labelSelector")) {
		items = append(items, fields{"describedObject": fields{"name": h.pods[i].Pod.Name}, "timestamp": now, "value": formatMilli(values[i])})
	}
	return kind, items
}

// selectPods returns the indexes of the pods that match a label selector.
func (h metricsHandler) selectPods(selector string) (out []int) {
	parsed, err := labels.Parse(selector)
	for i, p := range h.pods {
		if err == nil && parsed.Matches(labels.Set(p.Pod.Labels)) {
			out = append(out, i)
		}
	}
	return out
}

// containerUsage returns the containers of a pod's PodMetrics. The controller adds them up for a Resource
// metric, so one without a name makes up the difference from the ContainerResource metrics.
func (h metricsHandler) containerUsage(pod int) (out []fields) {
	usage, resources := map[string]map[string]int64{"": {}}, map[string]bool{}
	for source, values := range h.readings {
		if !source.isResource() || !source.isReportedFor(&h.pods[pod].Pod.Spec) {
			continue
		}
		resources[source.name] = true
		if usage[source.of] == nil {
			usage[source.of] = map[string]int64{}
		}
		usage[source.of][source.name] += values[pod]
		if source.of != "" {
			usage[""][source.name] -= values[pod]
		}
	}
	for container, amounts := range usage {
		quantities := fields{}
		for name := range resources {
			quantities[name] = formatMilli(amounts[name])
		}
		out = append(out, fields{"name": container, "usage": quantities})
	}
	return out
}

func formatMilli(n int64) string { return fmt.Sprintf("%dm", n) }
