package analysis

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	client "github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/infra/component/prometheus"
	"reckon.dev/reckon/harness/infra/component/prometheus/prometheustest"
	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/manifest/metriceval"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/testutil/await"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/scenarios/argorollouts/analysis/inference"
)

const (
	// comparedWindow is the range of the compared queries.
	comparedWindow = 10 * time.Second
	// comparedRate is the number of requests per second, of which the canary receives a tenth.
	comparedRate = 200
)

// canaryPhases holds how the canary responds while it is healthy, and then while it fails.
var canaryPhases = [2]requestmetrics.Behavior{{Latency: 40 * time.Millisecond}, {ErrorRate: 0.2, Latency: 2 * time.Second}}

// The same templates are measured twice: on the series that Reckon infers from them, and on those that
// Prometheus scrapes from two servers that use its Go client.
func TestInferredSeriesGiveTheVerdictsOfARealScrape(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	const ok, failed, errored = v1alpha1.AnalysisPhaseSuccessful, v1alpha1.AnalysisPhaseFailed, v1alpha1.AnalysisPhaseError
	templates := []struct {
		name, query, condition string
		want                   [2]v1alpha1.AnalysisPhase
	}{
		{"error ratio by hash", `sum(rate(http_requests_total{rollouts_pod_template_hash="{{args.hash}}",code=~"5.."}[10s]))` +
			` / sum(rate(http_requests_total{rollouts_pod_template_hash="{{args.hash}}"}[10s]))`,
			"len(result) == 0 || result[0] < 0.05", [2]v1alpha1.AnalysisPhase{ok, failed}},
		{"success ratio by Service and status class", `sum(rate(api_responses_total{service="web-canary",status!="5xx"}[10s]))` +
			` / sum(rate(api_responses_total{service="web-canary"}[10s]))`,
			"result[0] >= 0.95", [2]v1alpha1.AnalysisPhase{ok, failed}},
		{"quantile by pod name",
			`histogram_quantile(0.95, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~"web-{{args.hash}}-.*"}[10s])))`,
			"result[0] < 0.5", [2]v1alpha1.AnalysisPhase{ok, failed}},
		{"average by a relabeled role", `sum(rate(http_request_duration_seconds_sum{track="canary"}[10s]))` +
			` / sum(rate(http_request_duration_seconds_count{track="canary"}[10s]))`,
			"result[0] < 0.5", [2]v1alpha1.AnalysisPhase{ok, failed}},
		// This one is wrong twice: it has no result before the first error, and the stable version hides the errors.
		{"error ratio of the whole job", `sum(rate(http_requests_total{job="web",namespace="shop",code=~"5.."}[10s]))` +
			` / sum(rate(http_requests_total{job="web",namespace="shop"}[10s]))`,
			"result[0] < 0.05", [2]v1alpha1.AnalysisPhase{errored, ok}},
	}
	var queries []string
	var simulated [][2][]float64
	for _, c := range templates {
		p := planQuery(t, c.query, c.condition)
		must(t, p.checkInferred())
		query := p.plannedQueries()[0].text
		queries, simulated = append(queries, query), append(simulated, measureSimulated(t, p, query))
	}
	scraped := measureScraped(t, queries)
	for i, c := range templates {
		for phase, name := range []string{"healthy", "failing"} {
			verdict := func(result []float64) v1alpha1.AnalysisPhase {
				result = append([]float64{}, result...) // the controller never passes nil
				return new(metriceval.Evaluator).Phase(result, v1alpha1.Metric{SuccessCondition: c.condition})
			}
			inferred, actual := simulated[i][phase], scraped[phase][i]
			t.Logf("%s, %s: inferred %.3g is %s, scraped %.3g is %s", c.name, name, inferred, verdict(inferred), actual, verdict(actual))
			if verdict(inferred) != c.want[phase] || verdict(actual) != c.want[phase] || len(inferred) != len(actual) {
				t.Errorf("%s, %s: expected %s and the same number of series from both", c.name, name, c.want[phase])
			}
		}
	}
}

func queryValues(t *testing.T, server *prometheus.Server, query string) []float64 {
	t.Helper()
	samples, err := server.Query(t.Context(), query)
	if err != nil {
		t.Fatal(err)
	}
	return lists.Map(samples, func(s component.MetricSample) float64 { return s.Value })
}

// measureSimulated returns the result of a query in each of canaryPhases, on the series of a planned run.
func measureSimulated(t *testing.T, p *Params, query string) (out [2][]float64) {
	answers, unknown := querySimulated(t, prometheustest.Start(t), p, nil, query)
	if len(unknown) > 0 {
		t.Errorf("unknown selectors: %+v", unknown)
	}
	for phase, q := range answers {
		out[phase] = lists.Map(q.Values, func(text string) float64 {
			value, err := strconv.ParseFloat(text, 64)
			must(t, err)
			return value
		})
	}
	return out
}

// querySimulated returns what the exporter of a planned run records for a query in each of canaryPhases.
func querySimulated(t *testing.T, server *prometheus.Server, p *Params, versions map[string]string,
	query string) (out [2]recording.Query, unknown []recording.UnknownSelector) {
	flow := func(role, other, hash string, percent float64) recording.RequestFlow {
		return recording.RequestFlow{Percent: percent, Service: "web-" + role, OtherServices: []string{"web-" + other},
			Pod:       "web-" + hash + "-1",
			PodLabels: map[string]string{"app": "web", recording.RolloutHashLabel: hash, recording.VersionLabel: role}}
	}
	flows := []recording.RequestFlow{flow("stable", "canary", inference.StableHash, 90), flow("canary", "stable", inference.LatestHash, 10)}
	flows[1].PodLabels["role"] = "canary"
	answers := make(chan recording.Query, 1)
	config := requestmetrics.Config{PrometheusURL: server.URL(), Speed: 1, Namespace: p.metricsNamespace(),
		Workload: "web", Metrics: p.exportedMetrics(), Scrape: p.scrapeFor(versions)}
	config.Flows = func(context.Context) ([]recording.RequestFlow, error) { return flows, nil }
	config.Record = func(r recording.Record) {
		if r.Query != nil {
			answers <- *r.Query
		} else if r.UnknownSelector != nil {
			unknown = append(unknown, *r.UnknownSelector)
		}
	}
	exporter, err := requestmetrics.Start(t.Context(), config, requestmetrics.Load{})
	must(t, err)
	for phase, behavior := range canaryPhases {
		exporter.SetLoad(requestmetrics.Load{RequestsPerSecond: comparedRate, Default: canaryPhases[0],
			ByVersion: map[string]requestmetrics.Behavior{"canary": behavior}})
		must(t, exporter.Advance(t.Context(), 2*comparedWindow))
		response, err := http.PostForm(exporter.URL()+"/api/v1/query", url.Values{"query": {query}})
		must(t, err)
		must(t, response.Body.Close())
		out[phase] = <-answers
	}
	must(t, exporter.Close())
	return out, unknown
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startInstrumented starts a server that responds as the behavior specifies, and returns its URL. It
// reports the latency without waiting for it, so that a busy machine does not change the histogram.
func startInstrumented(t *testing.T, behavior *atomic.Pointer[requestmetrics.Behavior]) string {
	byCode := client.NewCounterVec(client.CounterOpts{Name: "http_requests_total"}, []string{"code", "method"})
	byClass := client.NewCounterVec(client.CounterOpts{Name: "api_responses_total"}, []string{"status"})
	duration := client.NewHistogram(client.HistogramOpts{Name: "http_request_duration_seconds"})
	registry := client.NewRegistry()
	registry.MustRegister(byCode, byClass, duration)
	var served atomic.Int64
	mux := http.NewServeMux()
	mux.Handle("/metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.Handle("/", promhttp.InstrumentHandlerCounter(byCode, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		b, n, status := behavior.Load(), float64(served.Add(1)), http.StatusOK
		if math.Floor(n*b.ErrorRate) > math.Floor((n-1)*b.ErrorRate) {
			status = http.StatusInternalServerError
		}
		duration.Observe(b.Latency.Seconds())
		byClass.WithLabelValues(fmt.Sprintf("%dxx", status/100)).Inc()
		w.WriteHeader(status)
	})))
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}

// measureScraped returns the results of the queries in each of canaryPhases, on really scraped series.
func measureScraped(t *testing.T, queries []string) (out [2][][]float64) {
	var stable, canary atomic.Pointer[requestmetrics.Behavior]
	stable.Store(&canaryPhases[0])
	canary.Store(&canaryPhases[0])
	server := prometheustest.Start(t)
	stableURL, canaryURL := startInstrumented(t, &stable), startInstrumented(t, &canary)
	// These are the labels that the Prometheus Operator derives from the ServiceMonitor.
	scrape := func(url, service, hash, track string) {
		must(t, server.Scrape(t.Context(), url+"/metrics", map[string]string{"job": "web", "namespace": "shop", "service": service,
			"pod": "web-" + hash + "-1", "container": "app", "endpoint": "http", "rollouts_pod_template_hash": hash, "track": track}))
	}
	scrape(stableURL, "web-stable", inference.StableHash, "")
	scrape(canaryURL, "web-canary", inference.LatestHash, "canary")

	ctx, stop := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer stop()
	load.Go(func() {
		ticks := time.Tick(time.Second / comparedRate)
		for n := 0; ctx.Err() == nil; n++ {
			<-ticks
			url := stableURL
			if n%10 == 0 {
				url = canaryURL
			}
			response, err := http.Get(url)
			if err != nil {
				t.Error(err)
				return
			}
			_ = response.Body.Close()
		}
	})
	awaitScrapesAfter := func(at time.Time) {
		await.Until(t, "scrapes of both servers", func() bool {
			return len(queryValues(t, server, fmt.Sprintf("timestamp(up) > %d and up == 1", at.Unix()+1))) == 2
		})
	}
	awaitScrapesAfter(time.Now())
	for phase := range canaryPhases {
		canary.Store(&canaryPhases[phase])
		awaitScrapesAfter(time.Now().Add(comparedWindow))
		out[phase] = lists.Map(queries, func(query string) []float64 { return queryValues(t, server, query) })
	}
	return out
}
