package analysis

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// planQueries plans a run of a Rollout without a namespace, with one metric for each query.
func planQueries(t *testing.T, queries ...string) (*Params, error) {
	t.Helper()
	text := `
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: cart}
spec:
  selector: {matchLabels: {app: cart}}
  template:
    metadata: {labels: {app: cart}}
    spec: {containers: [{name: web, image: "registry.example/cart:1"}]}
  strategy:
    canary:
      steps:
      - setWeight: 50
      - analysis:
          templates: [{templateName: health}]
          args: [{name: hash, valueFrom: {podTemplateHashValue: Latest}}]
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: health}
spec:
  args: [{name: hash}]
  metrics:
`
	for i, query := range queries {
		text += fmt.Sprintf("  - {name: m%d, successCondition: 'result[0] < 3', provider: {prometheus: {address: 'http://p', query: '%s'}}}\n", i, query)
	}
	p := defaultParams()
	p.File = filepath.Join(t.TempDir(), "rollout.yaml")
	if err := os.WriteFile(p.File, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(rolloutspec.Load(p, func(string) (string, bool) { return "", false }), p.load(nil)); err != nil {
		t.Fatal(err)
	}
	return p, p.check(nil)
}

func TestPlanningReportsWhatWasInferred(t *testing.T) {
	const errorRate, cpu = `sum(rate(calls_total{code="500",pod=~"cart-{{args.hash}}-.*"}[1m]))`, `sum(rate(container_cpu_usage_seconds_total[1m]))`
	for _, c := range []struct {
		queries          []string
		note, untestable string
	}{
		{queries: []string{errorRate}, note: "--set 'metrics=[{name: calls_total, statusLabel: code}]'"},
		{queries: []string{`rate(calls_total{namespace="shop"}[1m])`}, note: "deployed in the namespace shop"},
		{queries: []string{errorRate, "queue_length"}, note: "metric m1 is not measured"},
		{queries: []string{cpu}, note: "metric m0 is not measured"},
		{queries: []string{`rate(calls_total{code="5.."}[1m])`}, note: "metric m0 has a wrong selector"},
		{queries: []string{"queue_length"}, untestable: "cannot be inferred: metric m0 (queue_length"},
		{queries: []string{errorRate, `rate(calls_total{job="crat"}[1m])`}, untestable: `job="crat" matches no Service`},
	} {
		p, err := planQueries(t, c.queries...)
		refusal, isRefused := errors.AsType[*UntestableError](err)
		if c.untestable == "" && err != nil || c.untestable != "" && !(isRefused && strings.Contains(refusal.Reason, c.untestable)) {
			t.Errorf("%v: got the error %v, want %q", c.queries, err, c.untestable)
		}
		if notes := strings.Join(p.PlanNotes(), "\n"); !strings.Contains(notes, c.note) {
			t.Errorf("%v: got the notes %q, want %q", c.queries, notes, c.note)
		}
	}
}

func TestThePrintedDeclarationCanBePasted(t *testing.T) {
	p, err := planQueries(t, `latency_ms{quantile="0.9",success="true",hash="{{args.hash}}",env="null",path="/a, b: c",version="1"}`)
	if err != nil || len(p.Inferred.Metrics) != 1 {
		t.Fatalf("got %+v and %v", p.Inferred, err)
	}
	var pasted requestmetrics.Metric
	m := p.Inferred.Metrics[0]
	if err := yaml.UnmarshalStrict([]byte(m.String()), &pasted); err != nil || !reflect.DeepEqual(pasted, m) {
		t.Errorf("%s is read as %#v (%v)", m, pasted, err)
	}
}

func TestAPromotionIsOpenIfAnUnmeasuredMetricMightHaveStoppedIt(t *testing.T) {
	const requests, cpu = `rate(calls_total[1m])`, `container_memory_usage_bytes`
	u := &recordedUpdate{ending: promoted, metrics: make([]recordedMetric, 2)}
	u.metrics[0].Name, u.metrics[1].Name = "m0", "m1"
	for _, c := range []struct {
		queries []string
		of      Case
		isOpen  bool
	}{
		{[]string{requests, "queue_length"}, CaseErrors, true},
		{[]string{requests, "queue_length"}, CaseHealthy, false},
		{[]string{cpu}, CaseErrors, false},
		{[]string{cpu}, CaseHealthy, true},
	} {
		p, _ := planQueries(t, c.queries...)
		if got := p.standInCaveat(c.of, u); (got != "") != c.isOpen {
			t.Errorf("%v in the case %s: got the caveat %q", c.queries, c.of, got)
		}
	}
}
