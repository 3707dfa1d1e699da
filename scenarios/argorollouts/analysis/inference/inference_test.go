package inference

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/monitors"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/promql"
)

const rollout = `
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: cart, namespace: shop}
spec:
  selector: {matchLabels: {app: cart}}
  template:
    metadata: {labels: {app: cart}}
    spec: {containers: [{name: web, image: "registry.example/cart:1.4"}]}
  strategy:
    canary:
      canaryService: cart-canary
      stableService: cart-stable
      canaryMetadata: {labels: {role: canary}}
---
apiVersion: v1
kind: Service
metadata: {name: cart-canary, namespace: shop, labels: {app: cart}}
spec: {selector: {app: cart}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: cart-stable, namespace: shop, labels: {app: cart}}
spec: {selector: {app: cart}, ports: [{name: http, port: 80}]}
`

const monitor = `
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: cart, namespace: shop}
spec: {selector: {matchLabels: {app: cart}}, endpoints: [{port: http}]}
`

// metricsService is the only Service with the port that its monitor scrapes.
const metricsService = `
---
apiVersion: v1
kind: Service
metadata: {name: cart-metrics, namespace: shop, labels: {app: cart}}
spec: {selector: {app: cart}, ports: [{name: metrics, port: 9090}]}
---
apiVersion: v1
kind: Service
metadata: {name: cart-annotated, namespace: shop, annotations: {prometheus.io/scrape: "true"}}
spec: {selector: {app: cart, role: canary}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: basket, namespace: shop}
spec: {selector: {app: basket}, ports: [{name: http, port: 80}]}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: cart, namespace: shop}
spec: {selector: {matchLabels: {app: cart}}, endpoints: [{port: metrics}]}
`

func TestALabelThatTheMonitorDoesNotCopyIsAPremise(t *testing.T) {
	r := infer(t, workloadIn(t, rollout+monitor), `rate(calls_total{app="cart"}[1m])`)
	if got, want := strings.Join(r.Premises, "|"), `the application sets app="cart" itself`; got != want {
		t.Errorf("got the premises %q, want %q", got, want)
	}
}

func workloadIn(t *testing.T, text string) Workload {
	t.Helper()
	f, err := manifest.Parse("cart.yaml", []byte(text)).GroupIntoSet("shop")
	if err != nil {
		t.Fatal(err)
	}
	return ReadWorkload(f, f.Rollouts[0], "shop", monitors.Read(f, f.Rollouts[0]))
}

func infer(t *testing.T, w Workload, text string, declared ...requestmetrics.Metric) Result {
	t.Helper()
	parsed, err := promql.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return Infer(w, []Query{{Query: parsed, Template: text, Threshold: 300}}, declared)
}

func TestDeclarationsFollowFromQueries(t *testing.T) {
	w := workloadIn(t, rollout)
	for query, want := range map[string]string{
		`rate(calls_total{job="cart",code=~"5.."}[1m]) / rate(calls_total{job="cart"}[1m])`:   `{name: calls_total, labels: {job: cart}, statusLabel: code}`,
		`rate(calls_total{status="5xx",role="canary",path!="/health"}[1m])`:                   `{name: calls_total, statusLabel: status, statusFormat: class}`,
		`rate(calls_total{result=~"timeout|failure"}[1m])`:                                    `{name: calls_total, labels: {result: success}, errorLabels: {result: failure}}`,
		`rate(calls_total{success="true"}[1m])`:                                               `{name: calls_total, labels: {success: "true"}, errorLabels: {success: "false"}}`,
		`rate(calls_total{pod=~"cart-latesthash-.*",container="web",method=~"POST|PUT"}[1m])`: `{name: calls_total, labels: {container: "web", method: POST}}`,
		`rate(calls_total{hash="latesthash"}[1m])`:                                            `{name: calls_total, labels: {hash: "${hash}"}}`,
		`rate(calls_total{version="1.4"}[1m])`:                                                `{name: calls_total, labels: {version: previous}, newVersionLabels: {version: "1.4"}}`,
		`rate(orders_failed_total[1m]) / rate(orders_total[1m])`:                              `{name: orders_failed_total, counts: errors} {name: orders_total}`,
		`rate(http_server_requests_seconds_count{outcome!="SUCCESS"}[1m])`:                    `{name: http_server_requests_seconds, type: histogram, labels: {outcome: SUCCESS}, errorLabels: {outcome: SERVER_ERROR}}`,
		`rate(latency_seconds_sum[1m]) / rate(latency_seconds_count[1m])`:                     `{name: latency_seconds, type: histogram}`,
		`rate(latency_seconds_bucket{le="0.3"}[1m])`:                                          `{name: latency_seconds, type: histogram, buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.3, 0.5, 1, 2.5, 5, 10]}`,
		`histogram_quantile(0.9, rate(request_duration_bucket[1m]))`:                          `{name: request_duration, type: histogram, unit: milliseconds}`,
		`latency_seconds{quantile="0.99"}`:                                                    `{name: latency_seconds, type: summary, quantiles: [0.99]}`,
		`rate(nodejs_http_requests_total[1m])`:                                                `{name: nodejs_http_requests_total}`,
		`rate(istio_requests_total[1m])`:                                                      ``,
	} {
		r := infer(t, w, query)
		if got := strings.Join(lists.Map(r.Metrics, requestmetrics.Metric.String), " "); got != want || r.Gaps[0] != nil {
			t.Errorf("%s:\n got %s (gap %v)\nwant %s", query, got, r.Gaps[0], want)
		}
	}
}

func TestWrongAndUnknownQueriesGetNoData(t *testing.T) {
	for _, c := range []struct {
		extra, query string
		kind         GapKind
		reason       string
	}{
		{"", `calls_total{job="crat"}`, Mismatch, `job="crat" matches no Service`},
		{"", `calls_total{application="crat"}`, Mismatch, `matches no Service`},
		{"", `calls_total{app="basket"}`, Mismatch, `its values are cart`},
		{"", `calls_total{namespace="prod"}`, Mismatch, `its values are shop`},
		{"", `calls_total{track="canary"}`, Mismatch, `matches no label`},
		{"", `calls_total{version="latesthash"}`, Mismatch, `version="<new pod template hash>" matches no label`},
		{"", `calls_total{pod=~"cart-canary-.*"}`, Empty, `no pod has`},
		{"", `calls_total{code="5.."}`, Empty, `needs =~`},
		{"", `flask_http_request_total{status="5xx"}`, Empty, `codes such as 500`},
		{"", `http_request_total{code="500"} / http_requests_total`, Mismatch, `misspelled`},
		{"", `calls_total{service="cart-canary.shop.svc.cluster.local"}`, Empty, `(cart-canary), not its DNS name`},
		{monitor, `calls_total{service="cart-canary.shop"}`, Empty, `not its DNS name`},
		{"", `calls_total{service="basket.shop.svc"}`, Mismatch, `matches no Service`},
		{"", `calls_total{job="cart-canary.shop.svc"}`, Mismatch, `job=`},
		{metricsService, `calls_total{service="cart-canary"}`, Empty, `no monitor selects that Service`},
		{metricsService, `calls_total{service="cart-annotated"}`, Mismatch, `its values are cart-metrics`},
		{metricsService, `calls_total{service="basket"}`, Mismatch, `its values are cart-metrics`},
		{monitor, `calls_total{job="basket"}`, Mismatch, `its values are`},
		{monitor, `calls_total{job="cart"}`, Empty, `its values are cart-canary, cart-stable`},
		{monitor, `calls_total{role="canary"}`, Empty, `podTargetLabels`},
		{"", `calls_total{cache="miss"} / calls_total`, Unknown, `not evident`},
		{"", `calls_total{status="declined"}`, Unknown, `neither successful nor failed`},
		{"", `http_error_rate`, Unknown, `neither a count`},
		{"", `job:errors:ratio`, Unknown, `recording rule`},
		{"", `rate(container_cpu_usage_seconds_total[1m])`, Resource, `describes resources`},
	} {
		r := infer(t, workloadIn(t, rollout+c.extra), c.query)
		if gap := r.Gaps[0]; gap == nil || gap.Kind != c.kind || !strings.Contains(gap.Reason, c.reason) {
			t.Errorf("%s: got %v, want kind %d with %q", c.query, gap, c.kind, c.reason)
		}
		if c.kind == Empty && (len(r.Metrics) != 1 || r.Metrics[0].Labels != nil) || c.kind != Empty && len(r.Metrics) > 0 {
			t.Errorf("%s: got the metrics %v", c.query, r.Metrics)
		}
	}
}

func TestAServiceSelectsOnlyItsPods(t *testing.T) {
	w := workloadIn(t, rollout)
	const query = `rate(calls_total{service="cart-canary",namespace="shop",app="cart"}[1m])`
	inferred := infer(t, w, query)
	for _, r := range []Result{inferred, infer(t, w, query, inferred.Metrics...)} {
		for i, want := range []string{"cart-canary", "cart-stable"} {
			if got := r.Scrape.AppTargets(w.pods[i]); r.Gaps[0] != nil || len(got) != 1 || got[0].Labels["service"] != want {
				t.Errorf("pod %s has the targets %v (gap %v), want service %s", w.pods[i].Name, got, r.Gaps[0], want)
			}
		}
	}
	r := infer(t, w, query, requestmetrics.Metric{Name: "calls_total", Labels: map[string]string{"service": "cart-canary"}})
	if len(r.Metrics)+len(r.Scrape.App) > 0 {
		t.Errorf("a declaration does not override the inference: %+v", r)
	}
}

func TestANameBesideAHashIsTheApplication(t *testing.T) {
	w := workloadIn(t, strings.ReplaceAll(rollout, "cart-stable", "cart"))
	for query, want := range map[string]string{
		`rate(calls_total{job="cart",rollouts_pod_template_hash="latesthash"}[1m])`: "cart",
		`rate(calls_total{job="cart"}[1m])`:                                         "", // the stable Service
	} {
		r := infer(t, w, query)
		if got := r.Metrics[0].Labels["job"]; got != want || r.Gaps[0] != nil {
			t.Errorf("%s: all pods have job=%q (gap %v), want %q", query, got, r.Gaps[0], want)
		}
	}
}
