package requestmetrics

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// MetricType is the type of a Metric.
type MetricType string

// The supported types of metric.
const (
	// Counter counts requests.
	Counter MetricType = "counter"
	// Histogram measures their duration.
	Histogram MetricType = "histogram"
	// NativeHistogram measures it in one series, with exponential buckets.
	NativeHistogram MetricType = "native-histogram"
	// Summary measures it with quantiles that each pod computes.
	Summary MetricType = "summary"
)

// Unit is the unit of a duration.
type Unit string

// The values of Metric.Unit.
const (
	Seconds      Unit = "seconds"
	Milliseconds Unit = "milliseconds"
)

// StatusFormat is the form of the values of Metric.StatusLabel.
type StatusFormat string

// The formats of a status, which give 500 and 5xx.
const (
	StatusCode  StatusFormat = "code"
	StatusClass StatusFormat = "class"
)

// Format returns the label value for an HTTP status.
func (f StatusFormat) Format(status int) string {
	if f == StatusClass {
		return strconv.Itoa(status/100) + "xx"
	}
	return strconv.Itoa(status)
}

// Outcome tells failed requests from the others.
type Outcome string

// The values of Metric.Counts.
const (
	Errors    Outcome = "errors"
	Successes Outcome = "successes"
)

// Metric declares a metric that each pod of the application exports.
type Metric struct {
	// Name is the name of a counter, or that of a histogram without _bucket, _sum or _count.
	Name string `json:"name"`
	// Type defaults to Counter.
	Type MetricType `json:"type,omitempty"`
	// Labels holds labels in addition to those of the pod. A value can contain ${pod}, ${hash},
	// ${version}, ${service} and ${namespace}.
	Labels map[string]string `json:"labels,omitempty"`
	// StatusLabel names the label that holds the HTTP status code.
	StatusLabel string `json:"statusLabel,omitempty"`
	// StatusFormat defaults to StatusCode.
	StatusFormat StatusFormat `json:"statusFormat,omitempty"`
	// ErrorLabels replaces values in Labels for a request that failed, as in result="error".
	ErrorLabels map[string]string `json:"errorLabels,omitempty"`
	// NewVersionLabels replaces values in Labels for the version under test.
	NewVersionLabels map[string]string `json:"newVersionLabels,omitempty"`
	// Counts restricts a counter to the requests with one outcome.
	Counts Outcome `json:"counts,omitempty"`
	// Buckets holds the upper bounds of a histogram, and defaults to those of the Prometheus client
	// libraries.
	Buckets []float64 `json:"buckets,omitempty"`
	// Quantiles holds those of a summary, or of a histogram that also publishes some.
	Quantiles []float64 `json:"quantiles,omitempty"`
	// Unit defaults to Milliseconds if Name ends in _milliseconds or _ms, and to Seconds otherwise.
	Unit Unit `json:"unit,omitempty"`
}

// String returns the declaration as YAML in flow style.
func (m Metric) String() string {
	var node yaml.Node
	raw, _ := json.Marshal(m) // it keeps the order and the names of the fields
	if err := yaml.Unmarshal(raw, &node); err != nil {
		return string(raw)
	}
	unquote(&node)
	out, _ := yaml.Marshal(&node)
	return strings.TrimSpace(string(out))
}

// plainWord matches the strings that no version of YAML reads as another type.
var plainWord = regexp.MustCompile(`^[a-zA-Z][\w-]{3,}$|^(app|job|pod|env|uri)$`)

// unquote removes the quotes that a document does not need. The encoder restores those of true and null.
func unquote(node *yaml.Node) {
	if node.Kind == yaml.ScalarNode && plainWord.MatchString(node.Value) {
		node.Style = 0
	}
	for _, child := range node.Content {
		unquote(child)
	}
}

// SeriesNames returns the names of the metric's series.
func (m Metric) SeriesNames() []string { return m.family("").names() }

// BucketBounds returns the upper bounds of a histogram, which may be the default ones.
func (m Metric) BucketBounds() []float64 { return m.family("").buckets }

var (
	metricName = regexp.MustCompile(`^[a-zA-Z_:][a-zA-Z0-9_:]*$`)
	// labelName excludes the names that start with two underscores, which Prometheus reserves.
	labelName = regexp.MustCompile(`^_?[a-zA-Z][a-zA-Z0-9_]*$`)
)

// ValidateMetrics returns an error if a metric is invalid, or if two series would have the same name.
func ValidateMetrics(metrics []Metric) error {
	for _, m := range metrics {
		if err := m.Validate(); err != nil {
			return err
		}
	}
	var seen []string
	for _, m := range metrics {
		for _, name := range m.family("").names() {
			if slices.Contains(seen, name) {
				return fmt.Errorf("metric %s is declared twice; remove one declaration", name)
			}
			seen = append(seen, name)
		}
	}
	return nil
}

// Validate returns an error if the metric cannot be exported.
func (m Metric) Validate() error {
	if err := cmp.Or(m.validateShape(), m.validateDurations(), m.validateOutcomes(), m.validateLabels()); err != nil {
		return fmt.Errorf("metric %q: %w", m.Name, err)
	}
	return nil
}

func (m Metric) validateShape() error {
	isBuiltIn := func(name string) bool {
		return slices.ContainsFunc(Config{}.families(), func(f *family) bool { return slices.Contains(f.names(), name) })
	}
	switch {
	case m.Name == "":
		return errors.New("the name is missing")
	case !slices.Contains([]MetricType{"", Counter, Histogram, NativeHistogram, Summary}, m.Type):
		return fmt.Errorf("unknown type %q; expected %s, %s, %s or %s", m.Type, Counter, Histogram, NativeHistogram, Summary)
	case m.Type == NativeHistogram && len(m.Buckets)+len(m.Quantiles) > 0:
		return errors.New("a native histogram has fixed buckets and no quantiles; remove them")
	case isBucket(m.Name):
		return fmt.Errorf("the name ends in _bucket; declare %s with type %s", strings.TrimSuffix(m.Name, "_bucket"), Histogram)
	case slices.ContainsFunc(m.family("").names(), isBuiltIn):
		return fmt.Errorf("%s is always exported; remove the declaration", m.Name)
	case m.Type != Histogram && len(m.Buckets) > 0:
		return fmt.Errorf("a %s has no buckets; remove them, or set type to %s", cmp.Or(m.Type, Counter), Histogram)
	case !slices.IsSorted(m.Buckets) || len(lists.Unique(m.Buckets)) < len(m.Buckets) || len(m.Buckets) > 0 && m.Buckets[0] <= 0:
		return fmt.Errorf("buckets are %v; expected positive numbers in increasing order", m.Buckets)
	}
	return nil
}

func (m Metric) validateDurations() error {
	switch {
	case m.Unit != "" && m.Unit != Seconds && m.Unit != Milliseconds:
		return fmt.Errorf("unknown unit %q; expected %s or %s", m.Unit, Seconds, Milliseconds)
	case cmp.Or(m.Type, Counter) == Counter && (m.Unit != "" || len(m.Quantiles) > 0):
		return fmt.Errorf("a counter has no unit and no quantiles; remove them, or set type to %s", Summary)
	case len(lists.Unique(m.Quantiles)) < len(m.Quantiles) || slices.ContainsFunc(m.Quantiles, func(q float64) bool { return !(q > 0 && q <= 1) }):
		return fmt.Errorf("quantiles are %v; expected distinct numbers above 0 and up to 1", m.Quantiles)
	}
	return nil
}

func (m Metric) validateOutcomes() error {
	switch {
	case m.StatusFormat != "" && m.StatusFormat != StatusCode && m.StatusFormat != StatusClass:
		return fmt.Errorf("unknown statusFormat %q; expected %s (500) or %s (5xx), and use errorLabels for words",
			m.StatusFormat, StatusCode, StatusClass)
	case m.StatusFormat != "" && m.StatusLabel == "":
		return errors.New("statusFormat needs a statusLabel; add one")
	case m.Counts != "" && m.Counts != Errors && m.Counts != Successes:
		return fmt.Errorf("unknown value %q for counts; expected %s or %s", m.Counts, Errors, Successes)
	}
	return nil
}

// ValidateForPrometheus2 returns an error if only Prometheus 3 can store the metric.
func (m Metric) ValidateForPrometheus2() error {
	names := append(m.labelNames(), m.StatusLabel)
	switch i := slices.IndexFunc(names, func(name string) bool { return name != "" && !labelName.MatchString(name) }); {
	case m.Type == NativeHistogram:
		return fmt.Errorf("metric %q: a native histogram needs Prometheus 3", m.Name)
	case !metricName.MatchString(m.Name):
		return fmt.Errorf("metric %q: invalid name; expected one that matches %s", m.Name, metricName)
	case i >= 0:
		return fmt.Errorf("metric %q: invalid label name %q; expected one that matches %s", m.Name, names[i], labelName)
	}
	return nil
}

func (m Metric) labelNames() []string {
	return slices.Concat(slices.Sorted(maps.Keys(m.Labels)), slices.Sorted(maps.Keys(m.ErrorLabels)),
		slices.Sorted(maps.Keys(m.NewVersionLabels)))
}

func (m Metric) validateLabels() error {
	names := m.labelNames()
	if m.StatusLabel != "" {
		if slices.Contains(names, m.StatusLabel) {
			return fmt.Errorf("label %s is also the statusLabel; remove it from labels", m.StatusLabel)
		}
		names = append(names, m.StatusLabel)
	}
	for _, name := range names {
		switch {
		case name == "" || strings.HasPrefix(name, "__"):
			return fmt.Errorf("invalid label name %q; expected one that does not start with two underscores", name)
		case strings.Contains(m.ErrorLabels[name]+m.NewVersionLabels[name], "${"):
			return fmt.Errorf("label %s: only labels can have placeholders; move it there", name)
		case name == instanceLabel || name == bucketLabel:
			return fmt.Errorf("label %s is set automatically; remove it", name)
		case strings.Contains(placeholders("", recording.RequestFlow{}).Replace(m.Labels[name]), "${"):
			return fmt.Errorf("label %s: unknown placeholder in %q; expected ${pod}, ${hash}, ${version}, ${service} or ${namespace}",
				name, m.Labels[name])
		}
	}
	return nil
}

func placeholders(namespace string, f recording.RequestFlow) *strings.Replacer {
	return strings.NewReplacer("${pod}", f.Pod, "${hash}", f.PodLabels[recording.RolloutHashLabel],
		"${version}", f.PodLabels[recording.VersionLabel], "${service}", f.Service, "${namespace}", namespace)
}

func (m Metric) family(namespace string) *family {
	out := &family{counter: m.Name, unit: time.Second, statusLabel: m.StatusLabel, isInPod: true,
		statusFormat: m.StatusFormat, errorLabels: m.ErrorLabels, newVersionLabels: m.NewVersionLabels, counts: m.Counts}
	out.labels = func(f recording.RequestFlow) labels {
		l, replacer := labels{}, placeholders(namespace, f)
		for name, value := range m.Labels {
			value = replacer.Replace(value)
			if value != "" {
				l[name] = value
			}
		}
		return l
	}
	if cmp.Or(m.Type, Counter) == Counter {
		return out
	}
	out.counter, out.histogram, out.buckets = "", m.Name, clientBuckets
	out.quantiles, out.isSummary = m.Quantiles, m.Type == Summary
	if m.Unit == Milliseconds || m.Unit == "" && (strings.HasSuffix(m.Name, "_milliseconds") || strings.HasSuffix(m.Name, "_ms")) {
		out.unit, out.buckets = time.Millisecond, lists.Map(clientBuckets, func(seconds float64) float64 { return 1000 * seconds })
	}
	if len(m.Buckets) > 0 {
		out.buckets = m.Buckets
	}
	if m.Type == NativeHistogram {
		out.counter, out.histogram, out.buckets, out.isNative = m.Name, "", nativeBuckets(), true
	}
	return out
}
