package requestmetrics

import (
	"context"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/component/prometheus/prometheustest"
	"reckon.dev/reckon/harness/recording"
)

func TestValidateMetrics(t *testing.T) {
	t.Parallel()
	for want, metrics := range map[string][]Metric{
		"":                      testMetrics,
		"name is missing":       {{}},
		"has fixed buckets":     {{Name: "a", Type: NativeHistogram, Buckets: []float64{1}}},
		"unknown type":          {{Name: "a", Type: "gauge"}},
		"ends in _bucket":       {{Name: "a_bucket"}},
		"always exported":       {{Name: istioHistogram, Type: Histogram}},
		"counter has no bucket": {{Name: "a", Buckets: []float64{1}}},
		"increasing order":      {{Name: "a", Type: Histogram, Buckets: []float64{1, 1}}},
		"invalid label name":    {{Name: "a", StatusLabel: "__name__"}},
		"set automatically":     {{Name: "a", Labels: labels{"instance": "x"}}},
		"also the statusLabel":  {{Name: "a", Labels: labels{"code": "200"}, StatusLabel: "code"}},
		"unknown placeholder":   {{Name: "a", Labels: labels{"x": "${node}"}}},
		"unknown statusFormat":  {{Name: "a", StatusLabel: "code", StatusFormat: "5xx"}},
		"needs a statusLabel":   {{Name: "a", StatusFormat: StatusClass}},
		"for counts":            {{Name: "a", Counts: "failures"}},
		"unknown unit":          {{Name: "a", Type: Summary, Unit: "ms"}},
		"above 0 and up to 1":   {{Name: "a", Type: Summary, Quantiles: []float64{95}}},
		"declared twice":        {{Name: "a", Type: Histogram}, {Name: "a_count"}},
	} {
		if err := ValidateMetrics(metrics); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, expected %q", err, want)
		}
	}
}

func TestDeclaredMetricsReportOutcomesAndQuantiles(t *testing.T) {
	t.Parallel()
	f := &fixture{t: t}
	var err error
	f.Exporter, err = Start(t.Context(), Config{
		PrometheusURL: prometheustest.Start(t).URL(), Speed: frozen, Namespace: "shop", Workload: "web",
		Metrics: []Metric{
			{Name: "by_class", StatusLabel: "status", StatusFormat: StatusClass},
			{Name: "by_word", Labels: labels{"result": "ok", "release": "old"}, ErrorLabels: labels{"result": "error"},
				NewVersionLabels: labels{"release": "new"}},
			{Name: "failures", Counts: Errors},
			{Name: "latency", Type: Summary, Quantiles: []float64{0.5, 0.99}, Unit: Milliseconds},
		},
		Flows:  func(context.Context) ([]recording.RequestFlow, error) { return canaryFlows(10), nil },
		Record: func(r recording.Record) { f.change(func() { f.records = append(f.records, r) }) },
	}, canaryLoad(100, Behavior{ErrorRate: 0.2, Latency: time.Second}))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	f.advance(10 * time.Minute)
	for query, want := range map[string]string{
		`sum(rate(by_class{status="5xx"}[5m]))`:             "2",
		`sum(rate(by_word{result="error"}[5m]))`:            "2",
		`sum(rate(by_word{result="ok",release="new"}[5m]))`: "8",
		`sum(rate(failures[5m]))`:                           "2",
		`sum(failures{version="v1"})`:                       "0",
		`latency{quantile="0.5",version="v2"}`:              "1000",
		`latency{quantile="0.99",version="v2"}`:             "1790",
		`sum(rate(latency_count[5m]))`:                      "100",
	} {
		f.expect(query, want)
	}
	if unknown := f.UnknownSelectors(); len(unknown) > 0 {
		t.Errorf("unknown selectors: %v", unknown)
	}
	f.expect(`latency_bucket`, "")
}
