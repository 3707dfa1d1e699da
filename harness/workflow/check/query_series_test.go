package check_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/lists"
)

const (
	hashedStep = "canary: {steps: [{setWeight: 50}, {analysis: {templates: [{templateName: health}], " +
		"args: [{name: hash, valueFrom: {podTemplateHashValue: Latest}}]}}]}"
	byHash      = `rollouts_pod_template_hash="{{args.hash}}"`
	hashedRatio = `sum(rate(requests_total{code=~"5..",` + byHash + `}[2m])) / sum(rate(requests_total{` + byHash + `}[2m]))`
	acceptsNone = "len(result) == 0 || isNaN(result[0]) || result[0] < 0.02"
)

func monitoredCart(query, condition, copiedLabels, otherMetrics string) string {
	return cartRollout("replicas: 10", cartPod, hashedStep) + fmt.Sprintf(`apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: health}
spec:
  args: [{name: hash}]
  metrics:
  - name: errors
    successCondition: %s
    provider: {prometheus: {address: 'http://prometheus', query: '%s'}}
%s
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: cart}
spec: {selector: {matchLabels: {app: cart}}, podTargetLabels: [%s], podMetricsEndpoints: [{interval: 15s}]}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: cart}
spec:
  groups:
  - name: cart
    rules:
    - {record: 'hash:all:rate', expr: 'sum by (rollouts_pod_template_hash) (rate(requests_total[2m]))'}
    - {record: 'hash:errors:ratio', expr: 'sum by (rollouts_pod_template_hash) (rate(requests_total{code=~"5.."}[2m])) / hash:all:rate'}
    - {record: 'job:errors:rate', expr: 'sum(rate(requests_total{code=~"5.."}[2m])) or vector(0)'}
    - {record: 'job:loop:rate', expr: 'job:loop:rate + job:loop:rate'}
`, condition, query, otherMetrics, copiedLabels)
}

func TestQueriesAreCheckedAgainstMonitorsAndRules(t *testing.T) {
	t.Parallel()
	const hash, recorded, strict = "rollouts-pod-template-hash", "hash:errors:ratio{" + byHash + "}", "result[0] < 0.02"
	for name, c := range map[string]struct{ query, condition, copied, want, fix string }{
		"the label is copied":            {hashedRatio, acceptsNone, hash, "", ""},
		"the label is not copied":        {hashedRatio, strict, "", "analysis-query", ""},
		"empty results hide that":        {hashedRatio, acceptsNone, "", "analysis-query", ""},
		"a rule hides that":              {recorded, acceptsNone, "", "analysis-query", ""},
		"a pattern without =~":           {strings.Replace(hashedRatio, "=~", "=", 1), strict, hash, "analysis-query", ""},
		"a recorded ratio can be NaN":    {recorded, "len(result) == 0 || " + strict, hash, "analysis-nan", "isNaN(result[0])"},
		"a recorded ratio with guards":   {recorded, acceptsNone, hash, "", ""},
		"a rule with a fallback":         {"job:errors:rate", strict, hash, "", ""},
		"a matcher misses that fallback": {`job:errors:rate{app="cart"}`, strict, "app", "analysis-empty", "len(result) == 0"},
		"a rule that reads itself":       {"job:loop:rate", acceptsNone, hash, "", ""},
	} {
		found := analysisProblems(checkFile(t, monitoredCart(c.query, c.condition, c.copied, "")))
		var rules []string
		for _, f := range found {
			rules = append(rules, string(f.Rule))
		}
		if got := strings.Join(lists.Unique(rules), " "); got != c.want {
			t.Errorf("%s: got %q, want %q: %+v", name, got, c.want, found)
		} else if c.fix != "" && (len(found[0].Fixes) == 0 || !strings.Contains(found[0].Fixes[0].Diff, c.fix)) {
			t.Errorf("%s: want a diff with %q, got %+v", name, c.fix, found[0].Fixes)
		}
	}
}

func TestSeriesThatProductionLacksOrHas(t *testing.T) {
	t.Parallel()
	const (
		endpoint, noTarget = "{interval: 15s}", "scrapes none of the Rollout's pods"
		copied             = "podTargetLabels: [rollouts-pod-template-hash], "
		server             = "---\n{apiVersion: monitoring.coreos.com/v1, kind: Prometheus, metadata: {name: a}, spec: {" + copied + "}}\n"
	)
	direct := monitoredCart(hashedRatio, acceptsNone, "rollouts-pod-template-hash", "")
	recorded := strings.Replace(direct, hashedRatio, "hash:errors:ratio{"+byHash+"}", 1)
	scraping := func(with string) string { return strings.Replace(direct, endpoint, with, 1) }
	keeping := func(label string) string {
		return scraping("{relabelings: [{action: keep, regex: other, sourceLabels: [__meta_kubernetes_" + label + "]}]}")
	}
	linkerd := func(direction string) string {
		return strings.Replace(direct, hashedRatio, `sum(rate(response_total{direction="`+direction+`",authority=~"next.*"}[2m]))`, 1)
	}
	for name, c := range map[string]struct{ text, want, fix string }{
		"a long timeout":             {scraping("{interval: 15s, scrapeTimeout: 30s}"), noTarget, "{interval: 15s}"},
		"a short timeout":            {scraping("{interval: 15s, scrapeTimeout: 15s}"), "", ""},
		"an unknown interval":        {scraping("{scrapeTimeout: 45s}"), "", ""},
		"no target label":            {scraping("{relabelings: [{sourceLabels: [pod]}]}"), noTarget, ""},
		"an undeclared port":         {scraping("{portNumber: 9102}"), noTarget, ""},
		"an unknown port name":       {scraping("{port: metrics}"), noTarget, ""},
		"another endpoint works":     {scraping("{port: metrics}, " + endpoint), "", ""},
		"a monitor for all pods":     {strings.Replace(scraping("{port: metrics}"), "{selector: {matchLabels: {app: cart}}", "{selector: {}", 1), "", ""},
		"a proxy's metric":           {strings.ReplaceAll(scraping("{port: metrics}"), "(requests_total", "(istio_requests_total"), "", ""},
		"dropped by a label":         {keeping("pod_label_team"), noTarget, ""},
		"dropped by the node":        {keeping("pod_node_name"), "", ""},
		"the server copies":          {strings.Replace(direct, copied, "", 1) + server, "", ""},
		"a rule and a long interval": {strings.Replace(recorded, endpoint, "{interval: 2m}", 1), "recording rule hash:all:rate", ""},
		"one rule's range is short": {strings.Replace(recorded, "(rate(requests_total[2m]))", "(rate(requests_total[15s]))", 1),
			"recording rule hash:all:rate", "[1m]"},
		"inbound authority":  {linkerd("inbound"), "Linkerd 2.18", ""},
		"outbound authority": {linkerd("outbound"), "", ""},
	} {
		found := analysisProblems(checkFile(t, c.text))
		switch {
		case len(found) != min(1, len(c.want)):
			t.Errorf("%s: got %+v, want %q", name, found, c.want)
		case c.want == "":
		case found[0].Severity != "warning" || !strings.Contains(found[0].Summary, c.want) || c.fix != "" && !hasFirstFix(found[0], c.fix):
			t.Errorf("%s: got %+v, want a warning with %q and the fix %q", name, found[0], c.want, c.fix)
		}
	}
}

func TestAJobBesidePrometheusIsReproducedByFailedMeasurements(t *testing.T) {
	t.Parallel()
	const job = "  - {name: smoke, failureLimit: 1, provider: {job: {spec: {template: {spec: {containers: [{name: a, image: a}]}}}}}}"
	found := analysisProblems(checkFile(t, monitoredCart(hashedRatio, acceptsNone, "rollouts-pod-template-hash", job)))
	if len(found) != 1 || !slices.Contains(found[0].ReproduceArgs, "case=failed-measurements") {
		t.Errorf("got %+v", found)
	}
}
