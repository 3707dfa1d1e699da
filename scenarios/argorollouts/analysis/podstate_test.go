package analysis

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/util/lists"
)

func TestPlanFindsRulesAndPodHealth(t *testing.T) {
	const query = `service:availability:ratio1m{dst_service="{{args.service}}"}`
	for _, c := range []struct {
		name, file string
		edits      []string
		rules      string
		hasCrashes bool
		lookback   time.Duration
	}{
		{"requests", "correct", nil, "", false, time.Minute},
		{"restarts", "restarts", nil, "", true, 0},
		{"labels are not health", "restarts", []string{"kube_pod_container_status_restarts_total", "kube_pod_labels"}, "", false, 0},
		{"needed rules in order", "recording-rule", nil, "service:responses:rate1m service:availability:ratio1m", false, 160 * time.Second},
		{"health behind a rule", "recording-rule", []string{query, "unused:up"}, "unused:up", true, 20 * time.Second},
		{"invalid PrometheusRule", "recording-rule", []string{"interval: 20s", "interval: soon"}, "", false, 0},
	} {
		p, err := loadFile(t, c.file, c.edits...)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		rules := strings.Join(lists.Map(p.Rules, func(r requestmetrics.Rule) string { return r.Record }), " ")
		if lookback := p.timeline().longestLookback(); rules != c.rules || slices.Contains(p.Cases(), CaseCrashes) != c.hasCrashes ||
			lookback != c.lookback {
			t.Errorf("%s: got rules %q, cases %q, lookback %s", c.name, rules, p.Cases(), lookback)
		}
	}
}

func TestSymptomsOfPodHealthAndRules(t *testing.T) {
	rules := requestmetrics.Rules{{Record: "web:good:rate", Expr: `rate(requests_total{code="200"}[1m])`},
		{Record: "web:p99", Expr: `histogram_quantile(0.99, rate(seconds_bucket[1m]))`}}
	for query, want := range map[string]symptom{
		`kube_pod_status_phase{phase="Failed"}`: symptomCrashes, `min(up)`: symptomCrashes,
		`web:good:rate`: symptomErrors, `web:p99`: symptomLatency,
	} {
		u := &recordedUpdate{rules: rules, metrics: []recordedMetric{{spec: v1alpha1.Metric{
			Provider: v1alpha1.MetricProvider{Prometheus: &v1alpha1.PrometheusMetric{Query: query}}}}}}
		for _, s := range []symptom{symptomErrors, symptomLatency, symptomCrashes} {
			if got := len(u.metricsFor(s)) > 0; got != (s == want) {
				t.Errorf("%s shows %s: %t", query, s.name, got)
			}
		}
	}
}
