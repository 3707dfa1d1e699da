package check_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/workflow/check"
)

const successRatio = `sum(rate(requests_total{code="200"}[1m])) / sum(rate(requests_total[1m]))`

// analysedCart returns a Rollout and its template, whose conditions start on line 17.
func analysedCart(provider, conditions string) string {
	return cartRollout("", cartPod, `canary: {steps: [{analysis: {templates: [{templateName: health}], args: [{name: min, value: "0.9"}]}}]}`) +
		fmt.Sprintf(`apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: health}
spec:
  metrics:
  - name: success
    provider: {%s}
    %s
  args: [{name: min, value: wrong}, {name: secret, valueFrom: {secretKeyRef: {name: s, key: k}}}]
`, provider, strings.ReplaceAll(conditions, "\n", "\n    "))
}

func prometheus(query string) string { return fmt.Sprintf("prometheus: {query: '%s'}", query) }

func TestAnalysisConditions(t *testing.T) {
	t.Parallel()
	const invalid, empty, nan = "error analysis-condition:17", "warning analysis-empty:17", "warning analysis-nan:17"
	const guarded = "successCondition: len(result) == 0 || isNaN(result[0]) || "
	ratio, datadog := prometheus(successRatio), "datadog: {query: errors}"
	for name, c := range map[string]struct{ version, provider, conditions, want string }{
		"correct":                     {"v1.8.2", ratio, guarded + "result[0] >= 0.9", ""},
		"an argument":                 {"v1.8.2", ratio, guarded + "result[0] >= {{ args.min }}", ""},
		"a secret argument":           {"v1.8.2", ratio, "successCondition: result > {{args.secret}}", "partial"},
		"a placeholder":               {"v1.8.2", ratio, "successCondition: result > ${MIN}", "partial"},
		"no condition":                {"v1.8.2", ratio, "count: 1", ""},
		"an invalid interval":         {"v1.8.2", ratio, "count: 2\ninterval: 1d", "error broken-reference:18"},
		"a placeholder as interval":   {"v1.8.2", ratio, "count: 2\ninterval: ${INTERVAL}", ""},
		"a step that never ends":      {"v1.8.2", ratio, "interval: 1m", "error broken-reference:17"},
		"unguarded":                   {"v1.8.2", ratio, "successCondition: result[0] >= 0.9", empty + "; " + nan},
		"a failure condition":         {"v1.8.2", ratio, "failureCondition: result[0] < 0.9", empty},
		"NaN is inconclusive":         {"v1.8.2", ratio, "successCondition: 'any(result, # > 0.9)'\nfailureCondition: 'any(result, # <= 0.9)'", ""},
		"no data fails on purpose":    {"v1.8.2", ratio, "successCondition: len(result) > 0 && result[0] > 0.9", ""},
		"the guard comes too late":    {"v1.8.2", ratio, "successCondition: result[0] > 0.9 || isNaN(result[0]) || len(result) == 0", empty},
		"a default value":             {"v1.8.2", prometheus("sum(rate(requests_total[1m])) or vector(0)"), "successCondition: result[0] < 1", ""},
		"a default that misses NaN":   {"v1.8.2", prometheus(successRatio + " or vector(1)"), "successCondition: result[0] > 0.9", nan},
		"a scalar":                    {"v1.8.2", prometheus("scalar(sum(rate(requests_total[1m])))"), "successCondition: result < 1", ""},
		"an element of a scalar":      {"v1.8.2", prometheus("scalar(up)"), "successCondition: result[0] < 1", invalid},
		"a vector as a number":        {"v1.8.2", ratio, "successCondition: result > 0.9", invalid},
		"a vector as a number, 1.10":  {"v1.10.1", ratio, "successCondition: result > 0.9", invalid},
		"a second element":            {"v1.8.2", ratio, "successCondition: len(result) < 2 || result[1] > 0.9", ""},
		"not a boolean":               {"v1.8.2", ratio, "successCondition: result[0]", invalid},
		"a query of unknown type":     {"v1.8.2", prometheus("${QUERY}"), "successCondition: result > 0.9", ""},
		"a chained comparison":        {"v1.9.2", ratio, guarded + "0 < result[0] < 1", invalid},
		"a chained comparison, 1.10":  {"v1.10.1", ratio, guarded + "0 < result[0] < 1", "partial"},
		"max of a list, 1.10":         {"v1.10.1", ratio, guarded + "max(result) < 1", "partial"},
		"an optional element, 1.10":   {"v1.10.1", ratio, guarded + "(result?.[0] ?? 1) > 0.9", "partial"},
		"an empty list":               {"v1.9.2", ratio, "failureCondition: result != [] && result[0] < 0.9", empty},
		"an empty list, 1.10":         {"v1.10.1", ratio, "failureCondition: result != [] && result[0] < 0.9", ""},
		"a dry run":                   {"v1.8.2", ratio, "successCondition: result > 0.9\n#DRYRUN", ""},
		"another provider":            {"v1.8.2", "web: {url: a}", "successCondition: result.rows[0].ok", ""},
		"Datadog without data":        {"v1.8.2", datadog, "successCondition: result < 0.05", empty},
		"Datadog without data, 1.10":  {"v1.10.1", datadog, "successCondition: result < 0.05", empty},
		"Datadog with a default":      {"v1.8.2", datadog, "successCondition: default(result, 0) < 0.05", ""},
		"Datadog with default_zero":   {"v1.8.2", "datadog: {query: default_zero(errors)}", "successCondition: result < 0.05", ""},
		"Datadog as a list":           {"v1.8.2", datadog, "successCondition: result[0] < 0.05", invalid},
		"CloudWatch as numbers":       {"v1.10.1", "cloudWatch: {metricDataQueries: []}", "successCondition: result[0] < 0.05", invalid},
		"CloudWatch as structures":    {"v1.8.2", "cloudWatch: {metricDataQueries: []}", "successCondition: result[0].Values[0] < 0.05", ""},
		"New Relic as a number":       {"v1.8.2", "newRelic: {query: a}", "successCondition: 5 > result", invalid},
		"New Relic as a map":          {"v1.8.2", "newRelic: {query: a}", "successCondition: result.result < 5", ""},
		"another provider, a typo":    {"v1.8.2", datadog, "successCondition: reslut < 1", invalid},
		"another provider, a syntax":  {"v1.10.1", datadog, "successCondition: result =< 1", invalid},
		"a job ignores its condition": {"v1.8.2", "job: {spec: {template: {}}}", "successCondition: reslut < 1", ""},
	} {
		text := strings.Replace(analysedCart(c.provider, c.conditions), "    #DRYRUN", "  dryRun: [{metricName: .*}]", 1)
		r := checked(t, c.version, text)
		got := severitiesAndLines(r, "analysis-condition", "analysis-empty", "analysis-nan", "broken-reference", "invalid-spec")
		if slices.ContainsFunc(r.Coverage.Partial, func(n findings.WorkloadNote) bool { return strings.Contains(n.Text, "a condition") }) {
			got += "partial"
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestProviderSettings(t *testing.T) {
	t.Parallel()
	const rejected, safe = "error analysis-query:16", "default(result, 0) < 1"
	for _, c := range []struct{ provider, condition, want, fix string }{
		{"datadog: {apiVersion: v2, queries: {a: x, b: z}, formula: a / b}", safe, "", ""},
		{"datadog: {queries: {a: x, b: z}, formula: a / b}", safe, rejected, "apiVersion: v2"},
		{"datadog: {apiVersion: v2, queries: {a: x, b: z}}", safe, rejected, ""},
		{"datadog: {apiVersion: v2, query: x, queries: {a: x}}", safe, rejected, ""},
		{"datadog: {query: x}", "result > 0.9", "warning analysis-empty:17", "default(result, 1) > 0.9"},
		{"web: {url: a, jsonBody: {a: b}}", safe, rejected, "method: POST"},
		{"web: {url: a, jsonBody: {a: b}, method: PUT}", safe, "", ""},
	} {
		r := checkFile(t, analysedCart(c.provider, "successCondition: "+c.condition))
		if got := severitiesAndLines(r, "analysis-query", "analysis-empty"); got != c.want {
			t.Errorf("%s: got %q, want %q", c.provider, got, c.want)
		} else if found := analysisProblems(r); c.fix != "" && !hasFirstFix(found[0], c.fix) {
			t.Errorf("%s: want a diff with %q, got %+v", c.provider, c.fix, found[0].Fixes)
		}
	}
}

func hasFirstFix(f findings.Finding, text string) bool {
	return len(f.Fixes) > 0 && strings.Contains(f.Fixes[0].Diff, text)
}

func checkFile(t *testing.T, text string) *findings.Report {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "cart.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	r, err := check.Repository(t.Context(), check.Request{Paths: []string{"."}, Render: render.Options{BaseDir: dir}, Version: "v1.10.1"})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestConditionFixes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ query, condition, want, reproduce string }{
		{successRatio, "successCondition: result >= {{args.min}}", "len(result) == 0 || isNaN(result[0]) || result[0] >= {{args.min}}", "healthy"},
		{successRatio, "successCondition: len(result) == 0 || result[0] > 0.9", "len(result) == 0 || isNaN(result[0]) || result[0] > 0.9", "all"},
		{successRatio, "failureCondition: result[0] < 0.9", "len(result) > 0 && (result[0] < 0.9)", "no-traffic"},
		{"scalar(" + successRatio + ")", "successCondition: result[0] > 0.9", "isNaN(result) || result > 0.9", "healthy"},
	} {
		r := checkFile(t, analysedCart(prometheus(c.query), c.condition))
		all := slices.Concat(r.Findings, r.Advisories)
		if len(all) != 1 || len(all[0].Fixes) != 1 {
			t.Errorf("%s: want one finding with one fix, got %+v", c.condition, all)
		} else if f := all[0]; !strings.Contains(f.Fixes[0].Diff, c.want) || !strings.HasSuffix(f.Command(), "case="+c.reproduce+" --fail-on unsafe") {
			t.Errorf("%s: got %s and\n%s", c.condition, f.Command(), f.Fixes[0].Diff)
		}
	}
}

func TestTemplateAcceptsItsFindings(t *testing.T) {
	t.Parallel()
	r := checkFile(t, strings.Replace(analysedCart(prometheus(successRatio), "successCondition: result[0] > 0.9"), "{name: health}",
		"{name: health, annotations: {reckon.dev/accept: 'analysis-empty: there is always traffic'}}", 1))
	if got := severitiesAndLines(r); got != "warning analysis-nan:17" || len(r.AcceptedFindings) != 1 {
		t.Errorf("got %q and %d accepted findings", got, len(r.AcceptedFindings))
	}
}
