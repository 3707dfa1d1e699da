package requestmetrics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/component/prometheus/prometheustest"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/scrape"
	"reckon.dev/reckon/harness/util/testutil/await"
)

// frozen is a speed at which only Advance moves the clock noticeably.
const frozen = 1e-6

var testMetrics = []Metric{
	{Name: "http_requests_total", StatusLabel: "code", Labels: map[string]string{"job": "${service}", "revision": "r-${hash}"}},
	{Name: "http_duration_ms", Type: Histogram},
}

// canaryFlows sends a percentage to pod web-b-1 of version v2, and the rest to two pods of version v1.
func canaryFlows(percent float64) []recording.RequestFlow {
	flow := func(pod, version, service, canaryBackend string, percent float64) recording.RequestFlow {
		return recording.RequestFlow{Percent: percent, Service: service, Pod: pod,
			Ingress:   recording.IngressPath{Name: "web", Host: "shop.example", Path: "/", Service: "stable", CanaryBackend: canaryBackend},
			PodLabels: labels{"app": "web", "version": version, recording.VersionLabel: version, recording.RolloutHashLabel: pod[4:5]}}
	}
	return []recording.RequestFlow{
		flow("web-a-1", "v1", "stable", "", (100-percent)/2), flow("web-a-2", "v1", "stable", "", (100-percent)/2),
		flow("web-b-1", "v2", "canary", "canary-80", percent),
	}
}

func canaryLoad(rate float64, canary Behavior) Load {
	return Load{RequestsPerSecond: rate, Default: Behavior{Latency: 20 * time.Millisecond}, ByVersion: map[string]Behavior{"v2": canary}}
}

type fixture struct {
	*Exporter
	t *testing.T

	lock    sync.Mutex
	flows   []recording.RequestFlow
	err     error
	records []recording.Record
}

func start(t *testing.T, prometheusURL string, speed float64) *fixture {
	f := &fixture{t: t, flows: canaryFlows(10)}
	var err error
	f.Exporter, err = Start(t.Context(), Config{
		PrometheusURL: prometheusURL, Speed: speed, Namespace: "shop", Workload: "web", Metrics: testMetrics,
		Flows: func(context.Context) ([]recording.RequestFlow, error) {
			f.lock.Lock()
			defer f.lock.Unlock()
			return f.flows, f.err
		},
		Record: func(r recording.Record) { f.change(func() { f.records = append(f.records, r) }) },
	}, canaryLoad(100, Behavior{}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return f
}

func (f *fixture) change(do func()) {
	f.lock.Lock()
	defer f.lock.Unlock()
	do()
}

func (f *fixture) lastRecord() (r recording.Record) {
	f.change(func() { r = f.records[len(f.records)-1] })
	return r
}

func (f *fixture) advance(d time.Duration) {
	f.t.Helper()
	if err := f.Advance(f.t.Context(), d); err != nil {
		f.t.Fatal(err)
	}
}

// send sends a query, and returns its record and the client's error.
func (f *fixture) send(method, path string, form url.Values) (*recording.Query, error) {
	f.t.Helper()
	client := &http.Client{Transport: &http.Transport{}}
	var response *http.Response
	var err error
	if method == http.MethodGet {
		response, err = client.Get(f.URL() + path + "?" + form.Encode())
	} else {
		response, err = client.PostForm(f.URL()+path, form)
	}
	q := f.lastRecord().Query
	if q == nil || q.Text != form.Get("query") {
		f.t.Fatalf("query %s was not recorded (error: %v)", form.Get("query"), err)
	}
	if err != nil {
		return q, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if values, _ := parseResponse(body); response.StatusCode != q.HTTPStatusCode || !slices.Equal(values, q.Values) {
		f.t.Errorf("the client got %s %s, but the record is %+v", response.Status, body, q)
	}
	return q, err
}

// expect checks an instant query. want is "" for an empty result, or a number that must be within 2 %.
func (f *fixture) expect(query, want string) {
	f.t.Helper()
	q, err := f.send(http.MethodPost, instantPath, url.Values{"query": {query}, "time": {fmt.Sprint(time.Now().Unix())}})
	got := strings.Join(q.Values, " ")
	gotNumber, parseErr := strconv.ParseFloat(got, 64)
	wantNumber, _ := strconv.ParseFloat(want, 64)
	isClose := parseErr == nil && want != "" && math.Abs(gotNumber-wantNumber) <= 0.02*wantNumber
	if err != nil || q.Error != "" || got != want && !isClose {
		f.t.Errorf("%s = %q, expected %q (errors: %v, %s)", query, got, want, err, q.Error)
	}
}

func TestPrometheusAnswersWithTheSimulatedTraffic(t *testing.T) {
	t.Parallel()
	const (
		canaryErrors = `sum(rate(istio_requests_total{reporter="source",destination_service_name="canary",response_code=~"5.."}[5m]))`
		canaryTotal  = `sum(rate(istio_requests_total{reporter="source",destination_service_name="canary"}[5m]))`
		canaryRatio  = canaryErrors + "/" + canaryTotal
	)
	healthy := canaryLoad(100, Behavior{Latency: 20 * time.Millisecond})
	relabeled := canaryFlows(10)
	relabeled[2].PodLabels["role"] = "stable"
	f := start(t, prometheustest.Start(t).URL(), frozen)
	// The phases follow each other in one Prometheus.
	for _, phase := range []struct {
		name     string
		flows    []recording.RequestFlow
		load     Load
		duration time.Duration
		want     map[string]string
	}{
		{"history", canaryFlows(0), healthy, 3 * time.Hour, map[string]string{
			`sum(increase(istio_requests_total{reporter="destination"}[1h] offset 1h))`: "360000",
			`sum(rate(istio_requests_total[1m]))`:                                       "200",
			canaryTotal:                                                                 "",
			`hour()`:                                                                    "15",
		}},
		{"healthy canary", canaryFlows(10), healthy, 10 * time.Minute, map[string]string{
			canaryTotal: "10", canaryRatio: "",
			`sum(rate(istio_requests_total{rollouts_pod_template_hash="b",pod="web-b-1",namespace="shop"}[1m]))`:     "10",
			`sum(rate(istio_requests_total{destination_version="v2",destination_workload="web"}[1m]))`:               "20",
			`sum(rate(nginx_ingress_controller_requests{service="stable",canary="shop-canary-80"}[1m]))`:             "10",
			`sum(rate(nginx_ingress_controller_requests{ingress="web",exported_namespace="shop",status="200"}[1m]))`: "100",
			`sum(rate(http_requests_total{job="canary",revision="r-b"}[1m]))`:                                        "10",
			`histogram_quantile(0.99, sum by (le) (rate(istio_request_duration_milliseconds_bucket[5m]))) < bool 50`: "1",
			`sum(rate(http_duration_ms_sum[5m])) / sum(rate(http_duration_ms_count[5m]))`:                            "20.6",
			`sum(rate(nginx_ingress_controller_request_duration_seconds_bucket{le="0.05"}[5m]))`:                     "100",
		}},
		{"errors", canaryFlows(10), canaryLoad(100, Behavior{ErrorRate: 0.2}), 10 * time.Minute, map[string]string{
			canaryRatio: "0.2",
			`sum(rate(http_requests_total{code="500"}[5m])) / sum(rate(http_requests_total[5m]))`: "0.02",
		}},
		{"rare errors", canaryFlows(10), canaryLoad(100, Behavior{ErrorRate: 0.001}), 2 * time.Hour, map[string]string{
			`sum(increase(http_requests_total{code="500"}[100m]))`: "60",
		}},
		{"slow", canaryFlows(10), canaryLoad(100, Behavior{Latency: time.Second}), 10 * time.Minute, map[string]string{
			canaryRatio: "0",
			`histogram_quantile(0.5, sum by (le) (rate(istio_request_duration_milliseconds_bucket{version="v2"}[5m])))`: "1000",
		}},
		{"no traffic", canaryFlows(10), Load{}, 10 * time.Minute, map[string]string{canaryTotal: "0", canaryRatio: "NaN"}},
		{"pod relabeled", relabeled, healthy, scrape.AssumedInterval, map[string]string{
			`count(http_requests_total{pod="web-b-1",code="200"})`: "1", `count(http_requests_total{role="stable",code="200"})`: "1",
		}},
		{"pod gone", canaryFlows(0)[:2], healthy, scrape.AssumedInterval, map[string]string{
			`http_requests_total{pod="web-b-1"}`: "", `count(istio_requests_total{destination_version="v2",response_code="200"})`: "1",
		}},
		{"no endpoint", []recording.RequestFlow{{Percent: 100, Service: "canary"}}, healthy, 10 * time.Minute, map[string]string{
			`sum(rate(istio_requests_total{response_code="503",response_flags="UH"}[5m]))`: "100", `http_requests_total`: "",
		}},
	} {
		t.Log(phase.name)
		f.change(func() { f.flows = phase.flows })
		f.SetLoad(phase.load)
		f.advance(phase.duration)
		for query, want := range phase.want {
			f.expect(query, want)
		}
	}
	if unknown := f.UnknownSelectors(); len(unknown) > 0 {
		t.Errorf("unknown selectors: %+v", unknown)
	}
	if err := f.Close(); err != nil {
		t.Error(err)
	}
}

func TestGateway(t *testing.T) {
	t.Parallel()
	server := prometheustest.Start(t)
	f := start(t, server.URL(), 100)
	f.advance(10 * time.Minute)
	const isFresh = `time() - max(timestamp(http_requests_total)) < bool 15`

	for _, method := range []string{http.MethodGet, http.MethodPost} {
		q, err := f.send(method, instantPath, url.Values{"query": {isFresh}})
		if err != nil || !slices.Equal(q.Values, []string{"1"}) || q.PercentByVersion["v2"] != 10 || q.SimulatedNS < int64(10*time.Minute) {
			t.Errorf("%s of an instant query: %+v, %v", method, q, err)
		}
		// The end lies in the future, and is moved to the present.
		q, err = f.send(method, rangePath, url.Values{"query": {isFresh}, "step": {"3m"},
			"start": {time.Now().Add(-4 * time.Minute).Format(time.RFC3339)}, "end": {fmt.Sprint(time.Now().Unix() + 3600)}})
		if err != nil || !q.IsRange || !slices.Equal(q.Values, []string{"1", "1"}) {
			t.Errorf("%s of a range query: %+v, %v", method, q, err)
		}
	}
	q, err := f.send(http.MethodGet, instantPath, url.Values{"query": {"sum("}})
	if err != nil || q.HTTPStatusCode != http.StatusBadRequest || !strings.Contains(q.Error, "parse error") {
		t.Errorf("invalid query: %+v, %v", q, err)
	}

	expectDown := func(how string) {
		q, err := f.send(http.MethodPost, instantPath, url.Values{"query": {how}})
		if err == nil || q.HTTPStatusCode != 0 || q.Error == "" {
			t.Errorf("%s: %+v, %v", how, q, err)
		}
	}
	f.SetDown(true)
	expectDown("unreachable")
	f.advance(2 * time.Hour)
	if err := server.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	f.SetDown(false)
	expectDown("stopped")
	f.SetDown(true) // a server that is still starting rejects writes
	if err := server.Start(await.Context(t)); err != nil {
		t.Fatal(err)
	}
	f.SetDown(false)
	f.expect(`min(count_over_time(http_requests_total[2h]))`, "480")

	f.expect("typo_total", "")
	if err := f.Close(); err != nil {
		t.Error(err)
	}
	if s := f.lastRecord().UnknownSelector; s == nil || s.Selector != "typo_total" {
		t.Errorf("the last record has the unknown selector %+v, expected typo_total", s)
	}
}

func TestIncompleteSamplesAreNeverQueried(t *testing.T) {
	t.Parallel()
	for want, flowsErr := range map[string]error{"out of bounds": nil, "no pods": errors.New("no pods")} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				http.Error(w, "out of bounds", http.StatusBadRequest)
			}))
			defer server.Close()
			f := start(t, server.URL, frozen)
			f.change(func() { f.err = flowsErr })
			advanceErr := f.Advance(t.Context(), time.Minute)
			if _, err := f.send(http.MethodGet, instantPath, url.Values{"query": {"up"}}); err == nil {
				t.Error("the query was answered")
			}
			for _, err := range []error{advanceErr, f.Close()} {
				if !strings.Contains(cmp.Or(err, io.EOF).Error(), want) {
					t.Errorf("got error %v, expected %q", err, want)
				}
			}
		})
	}
}

func TestSamplesDoNotDependOnPolling(t *testing.T) {
	t.Parallel()
	run := func(step time.Duration) (out []string) {
		s := newSimulation(Config{Metrics: testMetrics}, canaryLoad(0.7, Behavior{ErrorRate: 0.3, Latency: time.Second}))
		s.setFlows(canaryFlows(25))
		for s.now < 10*time.Minute {
			s.advanceTo(min(s.now+step, 10*time.Minute))
		}
		for _, one := range s.batch {
			out = append(out, string(one.labels)+string(one.samples))
		}
		return slices.Sorted(slices.Values(out))
	}
	if once := run(time.Hour); len(once) == 0 || !slices.Equal(once, run(1700*time.Millisecond)) {
		t.Error("the samples differ")
	}
}

func FuzzParseResponse(f *testing.F) {
	for _, result := range []string{`[]`, `[1,"2"]`, `[{"value":[1,"NaN"]}]`, `[{"values":[[1,"2"],[3]]}]`, `null`, `{`} {
		f.Add([]byte(`{"data":{"result":` + result + `}}`))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		if values, _ := parseResponse(body); len(values) > maxRecordedValues {
			t.Errorf("got %d values", len(values))
		}
	})
}
