package requestmetrics

import (
	"context"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/component/prometheus/prometheustest"
	"reckon.dev/reckon/harness/recording"
)

func TestANativeHistogramEndsWithItsPod(t *testing.T) {
	t.Parallel()
	f := &fixture{t: t, flows: canaryFlows(10)}
	config := Config{PrometheusURL: prometheustest.Start(t).URL(), Speed: frozen,
		Metrics: []Metric{{Name: "duration_ms", Type: NativeHistogram}},
		Rules:   Rules{{Record: "all:duration", Expr: "sum(duration_ms)", IntervalSeconds: 60}},
		Record:  func(r recording.Record) { f.change(func() { f.records = append(f.records, r) }) }}
	config.Flows = func(context.Context) (flows []recording.RequestFlow, _ error) {
		f.change(func() { flows = f.flows })
		return flows, nil
	}
	var err error
	if f.Exporter, err = Start(t.Context(), config, canaryLoad(100, Behavior{Latency: 300 * time.Millisecond})); err != nil {
		t.Fatal(err)
	}
	f.advance(5 * time.Minute)
	f.expect(`histogram_quantile(0.99, rate(duration_ms{version="v2"}[1m]))`, "540")
	f.expect(`histogram_count(sum(rate(duration_ms[1m])))`, "100")
	f.expect(`sum(resets(duration_ms[5m]))`, "0")
	f.change(func() { f.flows = canaryFlows(0)[:2] })
	f.advance(time.Minute)
	f.expect(`count(duration_ms)`, "2")
	f.expect(`histogram_count(all:duration)`, "")
	if unknown := f.UnknownSelectors(); len(unknown) != 1 || unknown[0].Selector != "all:duration" {
		t.Errorf("a rule that records a histogram must be reported, got %+v", unknown)
	}
	if err := f.Close(); err != nil {
		t.Error(err)
	}
}
