package recorder

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"reckon.dev/reckon/harness/recording"
)

// maxMetrics is the maximum size of one scrape, in bytes.
const maxMetrics = 64 << 20

// MetricsEndpoint describes a Prometheus text endpoint and selects the metrics to sample.
type MetricsEndpoint struct {
	URL string
	// HTTPClient is the client to use. nil means http.DefaultClient.
	HTTPClient *http.Client
	// NamePrefixes selects metrics by name prefix. Empty selects all.
	NamePrefixes []string
	// RequiredLabels selects only metrics that have these labels.
	RequiredLabels map[string]string
	// BucketedHistograms names the histograms whose buckets are sampled too.
	BucketedHistograms []string
	// ExtraLabels are added to every sample, for example to identify the replica.
	ExtraLabels map[string]string
}

// MetricsSampler returns a sampler that scrapes an endpoint. Counters, gauges and untyped values
// keep their name. Histograms and summaries become <name>_sum and <name>_count, and cumulative
// buckets become <name>_bucket with the label le. NaN and infinite values are dropped.
//
// The first scrape records every value and later ones only changes. A missing sample therefore
// means "unchanged", unless the sampler logged an error.
func MetricsSampler(name string, interval time.Duration, page MetricsEndpoint) Sampler {
	m := &scraper{MetricsEndpoint: page, last: map[string]float64{}}
	m.HTTPClient = cmp.Or(m.HTTPClient, http.DefaultClient)
	return Sampler{Name: name, Interval: interval, Sample: m.sample}
}

type scraper struct {
	MetricsEndpoint
	last map[string]float64
	page bytes.Buffer
}

func (m *scraper) sample(ctx context.Context) ([]recording.Sample, error) {
	families, err := m.scrape(ctx)
	if err != nil {
		return nil, err
	}
	var out []recording.Sample
	for _, name := range slices.Sorted(maps.Keys(families)) {
		if !m.selected(name) {
			continue
		}
		for _, metric := range families[name].GetMetric() {
			if m.hasRequiredLabels(metric) {
				out = m.appendChanged(out, name, metric)
			}
		}
	}
	return out, nil
}

func (m *scraper) scrape(ctx context.Context) (map[string]*dto.MetricFamily, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, m.URL, nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept", string(expfmt.NewFormat(expfmt.TypeTextPlain)))
	req.Header.Set("Accept-Encoding", "identity") // compression costs CPU time in the component under test
	resp, err := m.HTTPClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("GET %s: %s", m.URL, resp.Status)
	}
	m.page.Reset()
	if _, err := m.page.ReadFrom(io.LimitReader(resp.Body, maxMetrics)); err != nil {
		return nil, fmt.Errorf("GET %s: %w", m.URL, err)
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(m.dropUnusedLines(m.page.Bytes())))
	if err != nil {
		return nil, fmt.Errorf("GET %s: %w", m.URL, err)
	}
	return families, nil
}

// dropUnusedLines empties the lines of a page that cannot become samples, in place. Parsing them would
// take most of the time of a scrape. Line numbers stay the same, and so do lines of an unexpected form.
func (m *scraper) dropUnusedLines(page []byte) []byte {
	out := page[:0]
	var family, bucket string
	isSelected := true
	for line := range bytes.Lines(page) {
		declaration, isType := bytes.CutPrefix(line, []byte("# TYPE "))
		if isType {
			name, kind, _ := strings.Cut(strings.TrimSpace(string(declaration)), " ")
			family, bucket, isSelected = name, "", m.selected(name)
			if kind == "histogram" && !slices.Contains(m.BucketedHistograms, name) {
				bucket = name + "_bucket"
			}
		}
		name := line[:max(bytes.IndexAny(line, "{ "), 0)]
		isUnused := string(name) == bucket || bytes.HasPrefix(line, []byte("# HELP ")) ||
			!isSelected && (isType || string(name) == family)
		if isUnused && len(name) > 0 && bytes.HasSuffix(line, []byte("\n")) {
			line = line[len(line)-1:]
		}
		out = append(out, line...)
	}
	return out
}

func (m *scraper) selected(name string) bool {
	return len(m.NamePrefixes) == 0 ||
		slices.ContainsFunc(m.NamePrefixes, func(p string) bool { return strings.HasPrefix(name, p) })
}

// hasRequiredLabels reports whether a metric has all of RequiredLabels.
func (m *scraper) hasRequiredLabels(metric *dto.Metric) bool {
	found := 0
	for _, l := range metric.GetLabel() {
		if want, ok := m.RequiredLabels[l.GetName()]; ok && want == l.GetValue() {
			found++
		}
	}
	return found == len(m.RequiredLabels)
}

// appendChanged appends the metric's values that differ from the previous scrape.
func (m *scraper) appendChanged(out []recording.Sample, name string, metric *dto.Metric) []recording.Sample {
	labels, id := m.labelsOf(metric)
	add := func(series string, value float64, le ...string) {
		key, labels := series+id, labels
		if len(le) > 0 {
			key += "\xff" + le[0]
			labels = maps.Clone(labels)
			labels["le"] = le[0]
		}
		last, known := m.last[key]
		if !finite(value) || known && last == value {
			return
		}
		m.last[key] = value
		out = append(out, recording.Sample{Series: series, Labels: labels, Value: value})
	}
	switch {
	case metric.Counter != nil:
		add(name, metric.Counter.GetValue())
	case metric.Gauge != nil:
		add(name, metric.Gauge.GetValue())
	case metric.Untyped != nil:
		add(name, metric.Untyped.GetValue())
	case metric.Histogram != nil:
		add(name+"_sum", metric.Histogram.GetSampleSum())
		add(name+"_count", float64(metric.Histogram.GetSampleCount()))
		if slices.Contains(m.BucketedHistograms, name) {
			for _, b := range metric.Histogram.GetBucket() {
				add(name+"_bucket", float64(b.GetCumulativeCount()), strconv.FormatFloat(b.GetUpperBound(), 'g', -1, 64))
			}
		}
	case metric.Summary != nil:
		add(name+"_sum", metric.Summary.GetSampleSum())
		add(name+"_count", float64(metric.Summary.GetSampleCount()))
	}
	return out
}

// labelsOf returns the metric's labels merged with the endpoint's, and a key that identifies them.
func (m *scraper) labelsOf(metric *dto.Metric) (labels map[string]string, id string) {
	var b strings.Builder
	labels = make(map[string]string, len(metric.GetLabel())+len(m.ExtraLabels))
	maps.Copy(labels, m.ExtraLabels)
	for _, l := range metric.GetLabel() { // the endpoint's label order is stable
		labels[l.GetName()] = l.GetValue()
		fmt.Fprintf(&b, "\xff%s\xff%s", l.GetName(), l.GetValue())
	}
	return labels, b.String()
}
