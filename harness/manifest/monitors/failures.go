package monitors

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/prometheus/common/model"
	corev1 "k8s.io/api/core/v1"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/scrape"
)

// A Failure is the reason why a monitor that is meant for a workload scrapes none of its pods.
type Failure struct {
	Monitor manifest.Object
	// Field is the path of the setting in the monitor.
	Field string
	Err   error
}

// ErrLongTimeout is in the error of a Failure whose Field is a scrapeTimeout.
var ErrLongTimeout = errors.New("the Prometheus Operator rejects a scrapeTimeout above the interval")

var errDropped = errors.New("its relabelings drop every pod")

// FindFailure returns why the application's own metrics are not scraped although a monitor selects its
// pods. It returns nil if another monitor or an annotation may get them scraped.
func FindFailure(f *manifest.Set, w manifest.Object) *Failure {
	r := readAll(f, w)
	const annotation = "prometheus.io/scrape"
	isAnnotated := r.workload.template.Annotations[annotation] == "true" ||
		slices.ContainsFunc(r.workload.services, func(s corev1.Service) bool { return s.Annotations[annotation] == "true" })
	if len(r.failures) == 0 || len(r.App) > 0 || isAnnotated || len(r.workload.template.Spec.Containers) == 0 {
		return nil
	}
	return &r.failures[0]
}

// use adds the jobs of a monitor that selects the workload, or its Failure. list is the field that holds
// its endpoints.
func (r *reader) use(m monitor, list string, candidates []candidate) error {
	field, err := m.rejection(list, r.Default)
	isFailure := err != nil
	if err == nil {
		field, err = "spec."+list, r.addJobs(m.object, candidates)
		// A monitor for all pods is expected to miss some.
		isFailure = (errors.As(err, new(missingPortError)) || errors.Is(err, errDropped)) && len(m.Selector.MatchLabels) > 0
	}
	isForApp := slices.ContainsFunc(candidates, func(c candidate) bool { return !c.isSidecar() })
	if isFailure && isForApp && !manifest.HasPlaceholder(err.Error()) {
		r.failures = append(r.failures, Failure{m.object, field, err})
	}
	return err
}

// rejection returns the field for which the Operator skips a whole monitor
// (pkg/prometheus/resource_selector.go, v0.93.0).
func (m monitor) rejection(list string, global scrape.Interval) (field string, _ error) {
	endpoints := m.Endpoints
	if m.object.GetKind() == "PodMonitor" {
		endpoints = m.PodMetricsEndpoints
	}
	for i, e := range endpoints {
		field = fmt.Sprintf("spec.%s[%d]", list, i)
		timeout, _ := model.ParseDuration(e.ScrapeTimeout) // 0 if it is unset or a placeholder
		interval, _ := model.ParseDuration(cmp.Or(e.Interval, model.Duration(global.Duration).String()))
		if interval > 0 && timeout > interval {
			return field + ".scrapeTimeout", fmt.Errorf("%w (%s > %s)", ErrLongTimeout, time.Duration(timeout), time.Duration(interval))
		}
		if slices.ContainsFunc(slices.Concat(e.Relabelings, e.MetricRelabelings), scrape.Relabeling.IsMissingTarget) {
			return field, errors.New("the Prometheus Operator rejects a relabeling that needs a targetLabel and has none")
		}
	}
	return "", nil
}

// writtenLabel matches the labels of service discovery whose values the manifests show in full.
var writtenLabel = regexp.MustCompile("^" + meta + "(pod_label|service_label|service_name)")

// isDropCertain reports whether only the manifests decide which targets the endpoint keeps.
func (c candidate) isDropCertain() bool {
	return !c.isSidecar() && !slices.ContainsFunc(c.endpoint.Relabelings, func(r scrape.Relabeling) bool {
		readsOthers := slices.ContainsFunc(r.SourceLabels, func(name string) bool { return !writtenLabel.MatchString(name) })
		return r.IsFilter() && (readsOthers || manifest.HasPlaceholder(r.Regex))
	})
}
