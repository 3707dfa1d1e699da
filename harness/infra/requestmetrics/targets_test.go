package requestmetrics

import (
	"context"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/component/prometheus/prometheustest"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/scrape"
)

func TestSeriesFollowTheScrapeConfiguration(t *testing.T) {
	t.Parallel()
	job := func(service string, interval time.Duration, metricRelabelings ...scrape.Relabeling) scrape.Job {
		return scrape.Job{Service: service, Interval: scrape.Interval{Duration: interval}, MetricRelabelings: metricRelabelings,
			Relabelings: []scrape.Relabeling{{TargetLabel: "service", Replacement: &service}}}
	}
	const nginx = `sum(rate(nginx_ingress_controller_requests[5m]))`
	for _, c := range []struct {
		name, host string
		config     Config
		want       map[string]string
		unknown    int
	}{
		{name: "monitors", host: "shop.example", unknown: 1,
			config: Config{Scrape: scrape.Config{App: []scrape.Job{job("root", time.Minute), job("canary", 20*time.Second)}}},
			want: map[string]string{
				`sum(rate(http_requests_total{service="canary"}[1m]))`:        "10",
				`sum(rate(http_requests_total{service="root"}[1m]))`:          "",
				`sum(rate(http_requests_total{service="root"}[2m]))`:          "100",
				`sum(rate(http_requests_total[5m]))`:                          "110",
				`max(count_over_time(istio_requests_total[1m]))`:              "4",
				`http_requests_total{rollouts_pod_template_hash="b"}`:         "",
				`count(http_duration_ms_bucket{le="500",instance="web-b-1"})`: "2",
				nginx: "100",
			}},
		{name: "relabeling merges series", host: "*.example", unknown: 1,
			config: Config{Scrape: scrape.Config{HasFloatBounds: true,
				App: []scrape.Job{job("root", time.Minute, scrape.Relabeling{Action: "labeldrop", Regex: "instance|code"})}}},
			want: map[string]string{`count(http_duration_ms_bucket{le="500.0"})`: "1", `http_requests_total{code="200"}`: "", nginx: ""}},
		{name: "no host", want: map[string]string{nginx: ""}},
		{name: "no host, but counted", config: Config{CountsUndefinedHosts: true}, want: map[string]string{nginx: "100"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			flows := canaryFlows(10)
			for i := range flows {
				flows[i].Ingress.Host = c.host
			}
			flows[0].OtherServices, flows[1].OtherServices = []string{"canary"}, []string{"canary"}
			f, config := &fixture{t: t}, c.config
			config.PrometheusURL, config.Speed, config.Metrics = prometheustest.Start(t).URL(), frozen, testMetrics
			config.Flows = func(context.Context) ([]recording.RequestFlow, error) { return flows, nil }
			config.Record = func(r recording.Record) { f.change(func() { f.records = append(f.records, r) }) }
			var err error
			if f.Exporter, err = Start(t.Context(), config, canaryLoad(100, Behavior{Latency: time.Millisecond})); err != nil {
				t.Fatal(err)
			}
			f.advance(10*time.Minute + time.Second)
			for query, want := range c.want {
				f.expect(query, want)
			}
			if unknown := f.UnknownSelectors(); len(unknown) != c.unknown {
				t.Errorf("got the unknown selectors %+v, expected %d", unknown, c.unknown)
			}
			if err := f.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}
