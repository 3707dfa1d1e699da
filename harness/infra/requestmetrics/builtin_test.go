package requestmetrics

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"reckon.dev/reckon/harness/infra/component/prometheus/prometheustest"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/promql"
)

var testRules = Rules{
	{Record: "service:errors:ratio", Expr: `service:failed:rate / service:all:rate`, IntervalSeconds: 30},
	{Record: "service:all:rate", Expr: `sum by (dst_service) (rate(response_total[1m]))`, IntervalSeconds: 30},
	{Record: "service:failed:rate", Expr: `sum by (dst_service) (rate(response_total{classification="failure"}[2m]))`, IntervalSeconds: 30},
	{Record: "slo:target", Expr: `0.99`, Labels: labels{"slo": "web"}, IntervalSeconds: 60},
	{Record: "slo:target", Expr: `other_total`, Labels: labels{"slo": "other"}, IntervalSeconds: 60},
	{Record: "renamed:up", Expr: `label_replace(up, "name", "$1", "pod", "(.*)")`, IntervalSeconds: 30},
	{Record: "loop:a", Expr: `loop:a + 1`, IntervalSeconds: 30},
	{Record: "broken:rate", Expr: `rate(up)`, IntervalSeconds: 30},
}

func TestExpand(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		query, selectors, rules string
		lookback                time.Duration
	}{
		{`rate(x[5m])`, "x", "", 5 * time.Minute},
		{`max_over_time(service:errors:ratio{dst_service="a"}[5m])`,
			`response_total{classification="failure",dst_service="a"} response_total{dst_service="a"}`,
			"service:failed:rate service:all:rate service:errors:ratio", 8 * time.Minute},
		{`slo:target{slo="web"}`, "", "slo:target", time.Minute},
		{`slo:target{slo="typo"}`, `slo:target{slo="typo"}`, "", 0},
		{`renamed:up{name="a",job="b"}`, `up{job="b"}`, "renamed:up", 30 * time.Second},
		{`loop:a`, "loop:a", "loop:a", 30 * time.Second},
	} {
		got, err := testRules.Expand(c.query)
		selectors := strings.Join(lists.Map(got.Selectors, promql.Selector.String), " ")
		rules := strings.Join(lists.Map(got.Rules, func(r Rule) string { return r.Record }), " ")
		if err != nil || selectors != c.selectors || rules != c.rules || got.Lookback != c.lookback {
			t.Errorf("%s: got selectors %q, rules %q, lookback %s, error %v", c.query, selectors, rules, got.Lookback, err)
		}
	}
}

func TestFamiliesAreExportedOnDemand(t *testing.T) {
	t.Parallel()
	q, _ := promql.Parse(`request_total`)
	for want, c := range map[int]Config{0: {}, 2: {Reads: q.Selectors}, 1: {Reads: q.Selectors, Metrics: []Metric{{Name: "request_total"}}}} {
		if got := len(c.families()) - len(Config{}.families()); got != want || ValidateMetrics(c.Metrics) != nil {
			t.Errorf("%+v: %d further families, expected %d", c, got, want)
		}
	}
}

// canaryObjects returns the ready pods of canaryFlows, one that is starting, and their ReplicaSets.
func canaryObjects() (out Objects, _ error) {
	for _, hash := range []string{"a", "b"} {
		out.ReplicaSets = append(out.ReplicaSets, appsv1.ReplicaSet{ObjectMeta: metav1.ObjectMeta{Name: "web-" + hash, UID: types.UID(hash)}})
	}
	for _, f := range canaryFlows(0) {
		hash := f.PodLabels[recording.RolloutHashLabel]
		out.Pods = append(out.Pods, corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: f.Pod, Labels: f.PodLabels,
				OwnerReferences: []metav1.OwnerReference{{Kind: "ReplicaSet", Name: "web-" + hash, UID: types.UID(hash), Controller: new(true)}}},
			Status: corev1.PodStatus{Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
				ContainerStatuses: []corev1.ContainerStatus{{Name: "app", Ready: true}, {Name: "sidecar", Ready: true}}},
		})
	}
	out.Pods = append(out.Pods, corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "web-b-2"}})
	return out, nil
}

func TestARuleFindsOneSampleForEachScrapeInterval(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"", "v2.34.0"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			f := &fixture{t: t}
			rules := Rules{{Record: "all:samples", Expr: `max(count_over_time(istio_requests_total[15s]))`, IntervalSeconds: 30}}
			config := Config{PrometheusURL: prometheustest.StartRelease(t, release).URL(), Speed: frozen, Namespace: "shop", Workload: "web",
				Rules: rules, Record: func(r recording.Record) { f.change(func() { f.records = append(f.records, r) }) },
				Flows: func(context.Context) ([]recording.RequestFlow, error) { return canaryFlows(10), nil }}
			exporter, err := Start(t.Context(), config, canaryLoad(100, Behavior{}))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = exporter.Close() })
			f.Exporter = exporter
			f.advance(2 * time.Minute)
			f.expect("all:samples", "1")
		})
	}
}

func TestPrometheusAnswersWithBuiltInFamiliesAndRules(t *testing.T) {
	t.Parallel()
	// After 5 minutes, the canary has crashed 6 times and waits for its sixth restart.
	want := map[string]string{
		`sum(up{job="web"})`:                                                            "2",
		`up{pod="web-b-1"}`:                                                             "0",
		`count(kube_pod_info{namespace="shop"})`:                                        "3",
		`sum(kube_pod_container_status_restarts_total)`:                                 "5",
		`sum(kube_pod_container_status_ready{pod="web-b-1"})`:                           "1",
		`sum(kube_pod_status_ready{condition="false"})`:                                 "1",
		`sum(kube_pod_status_phase{phase="Running"})`:                                   "3",
		`kube_pod_container_status_waiting_reason{reason="CrashLoopBackOff"}`:           "1",
		`kube_pod_container_status_last_terminated_reason{reason="OOMKilled"}`:          "",
		`count(kube_pod_labels{label_rollouts_pod_template_hash="a"})`:                  "2",
		`kube_replicaset_status_ready_replicas{replicaset="web-a"}`:                     "2",
		`kube_replicaset_status_ready_replicas{replicaset="web-b"}`:                     "0",
		`sum(rate(request_total[1m]))`:                                                  "200",
		`sum(rate(response_total{replicaset="web-b",classification="failure"}[1m]))`:    "2",
		`sum(rate(request_total{direction="outbound",authority=~"canary.*:8080"}[1m]))`: "10",
		`sum(rate(response_latency_ms_bucket{direction="inbound",le="50"}[1m]))`:        "90",
		`rate(traefik_service_requests_total{service="shop-canary@x",code="500"}[1m])`:  "2",
		`service:errors:ratio{dst_service="canary"}`:                                    "0.2",
		`count_over_time(slo:target{slo="web"}[10m])`:                                   "5",

		`request_total{direction="inbound",authority!=""}`: "",
		`response_total{deployment="web"}`:                 "",
		`service:all:rate{dst_service="other"}`:            "",
		`broken:rate`:                                      "",
	}
	f := &fixture{t: t}
	config := Config{PrometheusURL: prometheustest.Start(t).URL(), Speed: frozen, Namespace: "shop", Workload: "web", Objects: canaryObjects,
		Metrics:  []Metric{{Name: Up, Labels: labels{"job": "web"}}},
		Services: map[string]Service{"canary": {Port: "8080", TraefikName: "shop-canary@x"}},
		Flows:    func(context.Context) ([]recording.RequestFlow, error) { return canaryFlows(10), nil },
		Record:   func(r recording.Record) { f.change(func() { f.records = append(f.records, r) }) }}
	for query := range want {
		expanded, _ := testRules.Expand(query)
		config.Reads, config.Rules = append(config.Reads, expanded.Selectors...), config.Rules.With(expanded.Rules...)
	}
	var err error
	f.Exporter, err = Start(t.Context(), config, canaryLoad(100, Behavior{ErrorRate: 0.2, Latency: time.Second, Crashes: true}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	f.advance(5 * time.Minute)
	for query, value := range want {
		f.expect(query, value)
	}
	got := slices.Sorted(slices.Values(lists.Map(f.UnknownSelectors(), func(s recording.UnknownSelector) string { return s.Query })))
	if want := []string{`broken:rate`, `request_total{direction="inbound",authority!=""}`,
		`response_total{deployment="web"}`, `service:all:rate{dst_service="other"}`}; !slices.Equal(got, want) {
		t.Errorf("unknown selectors are %+v, expected those of %q", f.UnknownSelectors(), want)
	}
}
