// Package monitors reads from ServiceMonitors and PodMonitors how the Prometheus Operator scrapes a workload.
package monitors

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/scrape"
	"reckon.dev/reckon/harness/util/tree"
)

// operatorInterval is the default of a Prometheus object's scrapeInterval.
const operatorInterval = 30 * time.Second

// monitor is a ServiceMonitor or a PodMonitor.
type monitor struct {
	object manifest.Object
	monitorSpec
}

type monitorSpec struct {
	Selector          metav1.LabelSelector `json:"selector"`
	NamespaceSelector struct {
		Any        bool     `json:"any"`
		MatchNames []string `json:"matchNames"`
	} `json:"namespaceSelector"`
	JobLabel            string     `json:"jobLabel"`
	TargetLabels        []string   `json:"targetLabels"`
	PodTargetLabels     []string   `json:"podTargetLabels"`
	Endpoints           []endpoint `json:"endpoints"`
	PodMetricsEndpoints []endpoint `json:"podMetricsEndpoints"`
}

type endpoint struct {
	Port              string              `json:"port"`
	PortNumber        int32               `json:"portNumber"`
	TargetPort        *intstr.IntOrString `json:"targetPort"`
	Path              string              `json:"path"`
	Interval          string              `json:"interval"`
	ScrapeTimeout     string              `json:"scrapeTimeout"`
	Relabelings       []scrape.Relabeling `json:"relabelings"`
	MetricRelabelings []scrape.Relabeling `json:"metricRelabelings"`
}

// Read returns how the monitors in the manifests scrape a workload. It assumes that the Prometheus that
// is queried selects all of them.
func Read(f *manifest.Set, w manifest.Object) scrape.Config { return readAll(f, w).Config }

func readAll(f *manifest.Set, w manifest.Object) *reader {
	r := &reader{workload: readWorkload(f, w)}
	for _, o := range f.MonitoringObjects(w, "Prometheus") {
		copied, _, _ := unstructured.NestedStringSlice(o.Object, "spec", "podTargetLabels") // the API server rejects another type
		r.podTargetLabels = append(r.podTargetLabels, copied...)
		written := tree.MapAt(o.Object, "spec")["scrapeInterval"]
		if written == nil || isUnset(fmt.Sprint(written)) {
			continue
		}
		d, err := parseInterval(fmt.Sprint(written))
		if err != nil {
			r.report(o, "is not used", err)
			continue
		}
		r.Default = scrape.Interval{Duration: d, Source: o.String()}
	}
	for _, o := range slices.Concat(f.MonitoringObjects(w, "ServiceMonitor"), f.MonitoringObjects(w, "PodMonitor")) {
		if err := r.read(o); err != nil {
			r.report(o, "is not used", err)
		}
	}
	return r
}

type reader struct {
	scrape.Config
	workload *workload
	// podTargetLabels are those of the Prometheus objects, which apply to every monitor.
	podTargetLabels []string
	failures        []Failure
}

// report records why an object, or a part of it, does not apply.
func (r *reader) report(o manifest.Object, outcome string, err error) {
	note := fmt.Sprintf("%s in %s %s: %v", o, o.Location(), outcome, err)
	r.Notes = append(r.Notes, note)
	if !errors.As(err, new(missingPortError)) && !errors.Is(err, errDropped) {
		r.Problems = append(r.Problems, note)
	}
}

func (r *reader) read(o manifest.Object) error {
	m, spec := monitor{object: o}, tree.MapAt(o.Object, "spec")
	// The fields are converted as far as possible, so an error matters only if the monitor is the workload's.
	invalid := manifest.ConvertUnstructured(spec, &m.monitorSpec)
	if !m.watches(r.workload.namespace) {
		return nil
	}
	if spec["selector"] == nil { // it may be a patch, so only a typo counts
		return misspelledField(spec, specFields)
	}
	selector, err := metav1.LabelSelectorAsSelector(&m.Selector)
	if err != nil {
		return fmt.Errorf("selector: %w", err)
	}
	m.PodTargetLabels = append(m.PodTargetLabels, r.podTargetLabels...)
	var candidates []candidate
	isSelected, list := false, "endpoints"
	if o.GetKind() == "PodMonitor" {
		isSelected, list = r.workload.hasPod(selector), "podMetricsEndpoints"
		if isSelected {
			candidates = lists.Map(m.PodMetricsEndpoints, func(e endpoint) candidate { return candidate{m, e, nil, selector} })
		}
	} else {
		for _, s := range r.workload.services {
			if !selector.Matches(labels.Set(s.Labels)) {
				continue
			}
			isSelected = true
			for _, e := range m.Endpoints {
				candidates = append(candidates, candidate{m, e, &s, labels.SelectorFromSet(s.Spec.Selector)})
			}
		}
	}
	switch {
	case !isSelected:
		return nil
	case invalid != nil:
		return invalid
	case len(candidates) == 0:
		return fmt.Errorf("spec.%s is missing or empty", list)
	}
	if err := firstMisspelledField(spec, list); err != nil {
		r.report(o, "is used in part", err)
	}
	return r.use(m, list, candidates)
}

// addJobs adds the jobs of one monitor. It returns an error if no candidate can be used.
func (r *reader) addJobs(o manifest.Object, candidates []candidate) error {
	var noTarget, invalid error
	isUsed := false
	for _, c := range candidates {
		job, err := c.job(r.workload, r.Default)
		if errors.As(err, new(missingPortError)) {
			noTarget = cmp.Or(noTarget, err)
			continue
		}
		if err != nil {
			invalid = cmp.Or(invalid, err)
			continue
		}
		isKept := r.workload.isKeptBy(job)
		if !isKept && c.isDropCertain() {
			noTarget = errDropped
			continue
		}
		isUsed = true
		jobs := &r.App
		if c.isSidecar() {
			jobs = &r.Sidecar
		}
		// Only one port of a pod serves a given metric. The first one is assumed.
		isRepeated := slices.ContainsFunc(*jobs, func(j scrape.Job) bool { return j.Monitor == job.Monitor && j.Service == job.Service })
		if !isRepeated && isKept {
			*jobs = append(*jobs, job)
		}
	}
	if !isUsed {
		return cmp.Or(invalid, noTarget)
	}
	if invalid != nil {
		r.report(o, "is used in part", invalid)
	}
	return nil
}

// watches reports whether the monitor looks at a namespace. An unknown namespace may be any.
func (m monitor) watches(namespace string) bool {
	switch s := m.NamespaceSelector; {
	case s.Any || namespace == "":
		return true
	case len(s.MatchNames) > 0:
		return slices.Contains(s.MatchNames, namespace)
	}
	return cmp.Or(m.object.GetNamespace(), namespace) == namespace
}

// isUnset reports whether an interval is empty or zero. Prometheus uses its default for both.
func isUnset(interval string) bool {
	d, err := model.ParseDuration(interval)
	return interval == "" || err == nil && d == 0
}

func parseInterval(text string) (time.Duration, error) {
	d, err := model.ParseDuration(text)
	if err != nil || time.Duration(d) < time.Second || time.Duration(d) > time.Hour {
		return 0, fmt.Errorf("interval is %q, expected a duration from 1s to 1h", text)
	}
	return time.Duration(d).Round(time.Second), nil
}
