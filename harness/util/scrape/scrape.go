// Package scrape describes how a Prometheus scrapes a workload: how often, and which labels it attaches
// to the series of each pod.
package scrape

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	k8slabels "k8s.io/apimachinery/pkg/labels"
)

// AssumedInterval applies where neither the manifests nor the user specify an interval.
const AssumedInterval = 15 * time.Second

// Labels is a label set. A label with an empty value counts as missing.
type Labels = map[string]string

// Config is how a workload is scraped. The zero value is the usual kubernetes-pods job at AssumedInterval.
type Config struct {
	// Default is the interval of everything that has no Job.
	Default Interval `json:"default,omitzero"`
	// App and Sidecar hold the jobs that scrape the application and Istio's sidecar. Where there is
	// none, the usual kubernetes-pods job applies, which copies all labels of the pod.
	App     []Job `json:"app,omitempty"`
	Sidecar []Job `json:"sidecar,omitempty"`
	// Labels are added to every target in the workload's pods.
	Labels Labels `json:"labels,omitempty"`
	// CopiesPodLabels, if it is true, makes the jobs copy all labels of the pod too. If it is false, the
	// kubernetes-pods job copies none.
	CopiesPodLabels *bool `json:"copiesPodLabels,omitempty"`
	// HasFloatBounds is true if the bound of a bucket is stored as "1.0" instead of "1", as in Prometheus 3.
	HasFloatBounds bool `json:"floatBounds,omitempty"`
	// Notes describes the monitors that are meant for the workload but cannot be used.
	Notes []string `json:"notes,omitempty"`
	// Problems holds those Notes that are about a damaged or unsupported setting, and not about a port
	// that the workload does not have.
	Problems []string `json:"-"`
}

// Interval is the time between two scrapes.
type Interval struct {
	Duration time.Duration `json:"ns,omitempty"`
	// Source names what sets it, such as "ServiceMonitor shop/web". It is empty if the interval is assumed.
	Source string `json:"source,omitempty"`
}

// Job is one endpoint of a PodMonitor, or of a ServiceMonitor for one Service.
type Job struct {
	// Monitor has the form "ServiceMonitor shop/web", and Location is its file and line.
	Monitor  string   `json:"monitor,omitempty"`
	Location string   `json:"location,omitempty"`
	Interval Interval `json:"interval,omitzero"`
	// Service is empty for a PodMonitor.
	Service string `json:"service,omitempty"`
	// PodSelector is the label selector of the PodMonitor or of the Service, as it is written.
	PodSelector string `json:"podSelector,omitempty"`
	// Discovered holds the labels from service discovery that are the same for all pods.
	Discovered Labels `json:"discovered,omitempty"`
	// Relabelings turn these into the target's labels, and MetricRelabelings change each series.
	Relabelings       []Relabeling `json:"relabelings,omitempty"`
	MetricRelabelings []Relabeling `json:"metricRelabelings,omitempty"`
}

// Selects reports whether the job's PodSelector matches.
func (j Job) Selects(podLabels Labels) bool {
	selector, err := k8slabels.Parse(j.PodSelector)
	return err == nil && selector.Matches(k8slabels.Set(podLabels))
}

// Pod is a pod as service discovery sees it.
type Pod struct {
	Namespace, Name string
	Labels          Labels
	// OtherServices lists the Services that a controller has restricted to other pods, such as the
	// stableService for a canary pod.
	OtherServices []string
}

// Target is a pod as one job scrapes it. A pod behind two monitored Services is scraped twice.
type Target struct {
	Labels   Labels
	Interval time.Duration

	metricRelabelings []Relabeling
}

// Series returns the labels with which Prometheus stores a series of the target, or nil if it drops it.
// own includes __name__, and takes precedence over the target's labels.
func (t Target) Series(own Labels) Labels {
	out := Labels{}
	maps.Copy(out, t.Labels)
	maps.Copy(out, own)
	return relabel(out, t.metricRelabelings)
}

// DefaultInterval returns the interval of everything that has no Job.
func (c Config) DefaultInterval() Interval {
	return Interval{cmp.Or(c.Default.Duration, AssumedInterval), c.Default.Source}
}

// SetInterval replaces every interval.
func (c *Config) SetInterval(interval Interval) {
	c.Default = interval
	for _, jobs := range [][]Job{c.App, c.Sidecar} {
		for i := range jobs {
			jobs[i].Interval = interval
		}
	}
}

// Intervals returns the longest interval, and the longest time of which every interval is a multiple.
func (c Config) Intervals() (longest, divisor time.Duration) {
	longest = c.DefaultInterval().Duration
	divisor = longest
	for _, job := range slices.Concat(c.App, c.Sidecar) {
		longest = max(longest, job.Interval.Duration)
		for rest := job.Interval.Duration; rest > 0; {
			divisor, rest = rest, divisor%rest
		}
	}
	return longest, divisor
}

// foreignMetric matches the metrics that come from outside the workload's pods, or from Linkerd's proxy.
var foreignMetric = regexp.MustCompile(`^((nginx_ingress_controller|traefik|kube|kubelet|container|node|probe)_|` +
	`(route_)?(request_total|response_total|response_latency_ms))|:`)

// IsFromPod reports whether a metric comes from the application or from Istio's sidecar.
func IsFromPod(metric string) bool { return !foreignMetric.MatchString(metric) }

// IsFromApp reports whether a metric is assumed to come from the application itself.
func IsFromApp(metric string) bool { return IsFromPod(metric) && !isFromSidecar(metric) }

func isFromSidecar(metric string) bool {
	return strings.HasPrefix(metric, "istio_") || strings.HasPrefix(metric, "envoy_")
}

// JobsOf returns the jobs that scrape a metric, or nil if they are not known.
func (c Config) JobsOf(metric string) []Job {
	switch {
	case isFromSidecar(metric):
		return c.Sidecar
	case !IsFromPod(metric):
		return nil
	}
	return c.App
}

// IntervalOf returns the interval at which a metric is scraped, or the shortest if there are several.
func (c Config) IntervalOf(metric string) Interval {
	jobs := c.JobsOf(metric)
	if len(jobs) == 0 {
		return c.DefaultInterval()
	}
	return slices.MinFunc(jobs, func(a, b Job) int { return cmp.Compare(a.Interval.Duration, b.Interval.Duration) }).Interval
}

// AppTargets returns the targets through which the application's own metrics of a pod are scraped.
func (c Config) AppTargets(pod Pod) []Target { return c.targets(c.App, pod) }

// TargetsOf returns the targets through which a metric of a pod is scraped.
func (c Config) TargetsOf(metric string, pod Pod) []Target { return c.targets(c.JobsOf(metric), pod) }

func (c Config) targets(jobs []Job, pod Pod) (out []Target) {
	if len(jobs) == 0 {
		if c.CopiesPodLabels != nil && !*c.CopiesPodLabels {
			pod.Labels = nil
		}
		out = []Target{{Labels: PodJobLabels(pod), Interval: c.DefaultInterval().Duration}}
	}
	for _, job := range jobs {
		if !job.Selects(pod.Labels) || slices.Contains(pod.OtherServices, job.Service) {
			continue
		}
		if c.CopiesPodLabels != nil && *c.CopiesPodLabels {
			job.Relabelings = append([]Relabeling{{Action: "labelmap", Regex: MetaPrefix + "pod_label_(.+)"}}, job.Relabelings...)
		}
		if l := job.targetLabels(pod); l != nil {
			out = append(out, Target{Labels: l, Interval: job.Interval.Duration, metricRelabelings: job.MetricRelabelings})
		}
	}
	for _, t := range out {
		maps.Copy(t.Labels, c.Labels)
	}
	return out
}

// MetaPrefix starts the names of the labels from Kubernetes service discovery.
const MetaPrefix = "__meta_kubernetes_"

// targetLabels returns nil if a relabeling drops the target. The pod's name stands for its address.
func (j Job) targetLabels(pod Pod) Labels {
	l := Labels{"__address__": pod.Name, MetaPrefix + "namespace": pod.Namespace, MetaPrefix + "pod_name": pod.Name}
	l[MetaPrefix+"pod_controller_name"] = pod.Name[:max(0, strings.LastIndex(pod.Name, "-"))] // the ReplicaSet
	maps.Copy(l, j.Discovered)
	AddMeta(l, "pod_label", pod.Labels)
	l = relabel(l, j.Relabelings)
	if l == nil {
		return nil
	}
	l["instance"] = cmp.Or(l["instance"], pod.Name)
	maps.DeleteFunc(l, func(name, value string) bool { return strings.HasPrefix(name, "__") || value == "" })
	return l
}

// AddMeta adds an object's labels or annotations as service discovery does. group is a prefix such as
// "service_label".
func AddMeta(to Labels, group string, from Labels) {
	for _, name := range slices.Sorted(maps.Keys(from)) {
		to[MetaPrefix+group+"_"+LabelName(name)] = from[name]
		to[MetaPrefix+group+"present_"+LabelName(name)] = "true"
	}
}

var (
	invalidCharacter = regexp.MustCompile(`[^a-zA-Z0-9_]`)
	// validName excludes a leading digit, which Prometheus 2 rejects.
	validName = regexp.MustCompile(`^[a-zA-Z_][a-zA-Z0-9_]*$`)
)

// LabelName returns the name that a Kubernetes label has in Prometheus.
func LabelName(name string) string { return invalidCharacter.ReplaceAllString(name, "_") }

// PodJobLabels returns the labels that the usual kubernetes-pods job attaches. The kubernetes_ labels
// are those of its older form.
func PodJobLabels(pod Pod) Labels {
	out := Labels{}
	for name, value := range pod.Labels {
		name = LabelName(name)
		if validName.MatchString(name) {
			out[name] = max(out[name], value) // makes a collision deterministic
		}
	}
	maps.Copy(out, Labels{"job": "kubernetes-pods", "instance": pod.Name, "namespace": pod.Namespace, "pod": pod.Name,
		"kubernetes_namespace": pod.Namespace, "kubernetes_pod_name": pod.Name})
	return out
}
