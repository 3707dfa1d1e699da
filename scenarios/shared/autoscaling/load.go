package autoscaling

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"reckon.dev/reckon/harness/model/hpa"
)

// A Load is the demand on a workload during one HPA sync. It sets every metric of the HPA:
//
//   - an Object or External metric with a Value target is Percent of the target;
//   - with an AverageValue target, it is Percent of the target times Replicas;
//   - a Resource, ContainerResource or Pods metric is, for each pod, that pod's Percent of the target.
type Load struct {
	// Percent is 100 if Replicas pods that share the load evenly are exactly at the target.
	Percent, Replicas int
	Pods              []PodLoad
}

// A PodLoad is one pod's part of a Load.
type PodLoad struct {
	// Pod needs only a spec in a prediction.
	Pod     *corev1.Pod
	IsReady bool
	Percent int
}

// A metricSource identifies the values that the controller requests from a metrics API.
type metricSource struct {
	kind autoscalingv2.MetricSourceType
	// name is that of the metric or the resource.
	name string
	// of is the container, or the described object as in the API's path, such as "services/web".
	of       string
	selector string
}

// A metric is one entry of an HPA's spec.metrics.
type metric struct {
	metricSource
	formula hpa.MetricType
	// target is in milli-units, or a percentage for hpa.PerPodUtilization.
	target int64
	// whyUnserved is why the test cluster cannot provide the metric, or "".
	whyUnserved string
}

func (m metricSource) String() string { return fmt.Sprintf("%s metric %s", m.kind, m.name) }

func (h *HPA) metrics() (out []metric) {
	for _, spec := range h.Spec.Metrics {
		m, target := metric{metricSource: metricSource{kind: spec.Type}}, autoscalingv2.MetricTarget{}
		identify := func(id autoscalingv2.MetricIdentifier) {
			m.name = id.Name
			if selector, err := metav1.LabelSelectorAsSelector(id.Selector); err != nil {
				m.whyUnserved = "its selector is invalid"
			} else {
				m.selector = selector.String()
			}
		}
		switch {
		case spec.Resource != nil:
			m.name, target = string(spec.Resource.Name), spec.Resource.Target
		case spec.ContainerResource != nil:
			m.name, m.of, target = string(spec.ContainerResource.Name), spec.ContainerResource.Container, spec.ContainerResource.Target
		case spec.Pods != nil:
			identify(spec.Pods.Metric)
			m.of, target = allPods, spec.Pods.Target
		case spec.External != nil:
			identify(spec.External.Metric)
			m.formula, target = hpa.TotalAverageValue, spec.External.Target
		case spec.Object != nil:
			identify(spec.Object.Metric)
			m.formula, target = hpa.TotalAverageValue, spec.Object.Target
			m.of = h.objectPath(spec.Object.DescribedObject)
			if m.of == "" {
				m.whyUnserved = fmt.Sprintf("the test cluster does not serve the kind %s of its describedObject", spec.Object.DescribedObject.Kind)
			}
		}
		switch isTotal := m.formula == hpa.TotalAverageValue; {
		case spec.Object != nil && target.Type == autoscalingv2.ValueMetricType && target.Value != nil,
			spec.External != nil && target.AverageValue == nil && target.Value != nil:
			m.formula, m.target = hpa.TotalValue, target.Value.MilliValue()
		case target.AverageValue != nil:
			m.target = target.AverageValue.MilliValue()
		case target.AverageUtilization != nil && !isTotal && spec.Pods == nil:
			m.formula, m.target = hpa.PerPodUtilization, int64(*target.AverageUtilization)
		}
		if m.target <= 0 {
			m.whyUnserved = "it has no valid target"
		}
		out = append(out, m)
	}
	return out
}

// The paths in the custom metrics API that name no single object.
const (
	allPods      = "pods/*"
	ownNamespace = "metrics"
)

// objectPath returns an object's path in the custom metrics API. It returns "" for a custom resource other
// than the workload, because the controller looks the kind up on the cluster.
func (h *HPA) objectPath(ref autoscalingv2.CrossVersionObjectReference) string {
	kind := schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind)
	if kind.GroupKind() == (schema.GroupKind{Kind: "Namespace"}) {
		return ownNamespace
	}
	builtIn := kind.Group != "extensions" && scheme.Scheme.Recognizes(kind.GroupKind().WithVersion("v1"))
	if workload := h.Spec.ScaleTargetRef; !builtIn && (ref.Kind != workload.Kind || ref.APIVersion != workload.APIVersion) {
		return ""
	}
	resource, _ := meta.UnsafeGuessKindToResource(kind)
	return resource.GroupResource().String() + "/" + ref.Name
}

// A reading holds the values of one source in milli-units: one for each pod of the Load, or one in total.
type reading []int64

// readings returns the values that the metrics APIs report under a load. If several metrics have the
// same source, the target of the first one sets its values.
func (h *HPA) readings(l Load) map[metricSource]reading {
	out := map[metricSource]reading{}
	for _, m := range h.metrics() {
		if _, isSet := out[m.metricSource]; isSet || m.whyUnserved != "" {
			continue
		}
		values := reading{}
		switch m.formula {
		case hpa.TotalValue:
			values = reading{percentOf(m.target, int64(l.Percent))}
		case hpa.TotalAverageValue:
			values = reading{percentOf(m.target, int64(l.Percent*l.Replicas))}
		default:
			for _, p := range l.Pods {
				target := m.target
				if m.formula == hpa.PerPodUtilization {
					target = percentOf(m.request(&p.Pod.Spec), m.target)
				}
				values = append(values, percentOf(target, int64(p.Percent)))
			}
		}
		out[m.metricSource] = values
	}
	return out
}

// percentOf rounds down, and does not overflow for gibibytes in milli-units.
func percentOf(n, percent int64) int64 { return n/100*percent + n%100*percent/100 }

// request returns the request that a Utilization target refers to, in milli-units. It returns 0 if a
// container has none (calculateRequests, replica_calculator.go:475, v1.37.2).
func (m metric) request(pod *corev1.PodSpec) (total int64) {
	of := func(r corev1.ResourceRequirements) int64 { // a limit is the default request
		request, limit := r.Requests[corev1.ResourceName(m.name)], r.Limits[corev1.ResourceName(m.name)]
		return cmp.Or(request.MilliValue(), limit.MilliValue())
	}
	if pod.Resources != nil && m.of == "" && of(*pod.Resources) > 0 {
		return of(*pod.Resources)
	}
	for _, c := range runningContainers(pod) {
		if m.of == "" || m.of == c.Name {
			if of(c.Resources) == 0 {
				return 0
			}
			total += of(c.Resources)
		}
	}
	return total
}

// runningContainers returns a pod's containers and its native sidecars.
func runningContainers(pod *corev1.PodSpec) []corev1.Container {
	return slices.Concat(pod.Containers, slices.DeleteFunc(slices.Clone(pod.InitContainers), func(c corev1.Container) bool {
		return c.RestartPolicy == nil
	}))
}

// isReportedFor reports whether a pod has the container that the metric names, if any.
func (m metricSource) isReportedFor(pod *corev1.PodSpec) bool {
	return m.kind != autoscalingv2.ContainerResourceMetricSourceType ||
		slices.ContainsFunc(runningContainers(pod), func(c corev1.Container) bool { return c.Name == m.of })
}

func (m metricSource) isResource() bool { return strings.HasSuffix(string(m.kind), "Resource") }
