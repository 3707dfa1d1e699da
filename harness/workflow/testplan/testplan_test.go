package testplan

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/plan"
)

// workloadYAML returns a workload in the namespace shop. spec holds further fields, in flow style.
func workloadYAML(kind, name string, replicas int, spec string) string {
	group := "apps/v1"
	if kind == "Rollout" {
		group = "argoproj.io/v1alpha1"
	}
	return fmt.Sprintf("---\n{apiVersion: %s, kind: %s, metadata: {name: %s, namespace: shop}, spec: {replicas: %d, "+
		"selector: {matchLabels: {app: %[3]s}}, template: {metadata: {labels: {app: %[3]s}}, "+
		"spec: {containers: [{name: app, image: 'example.com/%[3]s:1'}]}}, %[5]s}}\n", group, kind, name, replicas, spec)
}

func serviceYAML(name, app string) string {
	return fmt.Sprintf("---\n{apiVersion: v1, kind: Service, metadata: {name: %s, namespace: shop}, spec: {selector: {app: %s}, ports: [{port: 80}]}}\n",
		name, app)
}

func ingressYAML(service string) string {
	return "---\n{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop}, spec: {rules: [{http: {paths: " +
		"[{path: /, pathType: Prefix, backend: {service: {name: " + service + ", port: {number: 80}}}}]}}]}}\n"
}

// routedYAML returns the Rollout web with its Services, but without its Ingress.
func routedYAML(spec string) string {
	return workloadYAML("Rollout", "web", 10, spec+"strategy: {canary: {stableService: web, canaryService: web-canary, "+
		"trafficRouting: {nginx: {stableIngress: web}}, steps: [{setWeight: 50}, {pause: {}}]}}") +
		serviceYAML("web", "web") + serviceYAML("web-canary", "web")
}

// errorRateTemplate has a condition that handles neither an empty result nor NaN.
const errorRateTemplate = `---
{apiVersion: argoproj.io/v1alpha1, kind: AnalysisTemplate, metadata: {name: errors, namespace: shop}, spec: {metrics: [{
  name: error-rate, interval: 30s, count: 3, successCondition: 'result[0] < 0.05', provider: {prometheus: {address: 'http://prometheus:9090',
  query: 'sum(rate(http_requests_total{app="web",code=~"5.."}[2m])) / sum(rate(http_requests_total{app="web"}[2m]))'}}}]}}
`

func pdbYAML(spec string) string {
	return "---\n{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: shop}, spec: {" + spec + "}}\n"
}

// inRepository changes to a directory with the given files, and returns a request for it.
func inRepository(t testing.TB, files map[string]string) (q Request) {
	t.Chdir(t.TempDir())
	for name, text := range files {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	q.Paths = []string{"."}
	return q
}

func mustGenerate(t testing.TB, q Request) *Generated {
	t.Helper()
	g, err := Generate(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// describeEntry returns all that an entry says, and the guards that its runs are predicted to exceed.
func describeEntry(t *testing.T, g *Generated, e scorecard.PlannedQuestion) string {
	out := []string{e.NotApplicable, e.NotTested}
	for _, d := range e.CertainProblems {
		out = append(out, map[bool]string{false: "defect ", true: "caution "}[d.IsCaution]+string(d.Rule), d.Summary)
	}
	for _, plannedRun := range e.Runs {
		cell := g.Plan.CellsNamed([]string{plannedRun.Cell})[0]
		s, params, err := cell.LoadScenario()
		if err != nil {
			t.Fatal(err)
		}
		p, err := s.Predict(params, scenario.PredictionInput{Versions: plan.ModelVersions(cell.Versions),
			Capabilities: cluster.CapabilitiesOf(cell.Provider), Guards: cell.GuardLimits})
		if err != nil {
			t.Fatal(err)
		}
		exceeded := lists.Map(lists.Filter(p.Guards, judge.Guard.IsPredictedUnsafe), func(g judge.Guard) string { return g.ID })
		out = append(out, plannedRun.Cell, strings.Join(plannedRun.Args, " "), plannedRun.Caveat, plannedRun.Assumption, fmt.Sprint("exceeds ", exceeded))
	}
	return strings.Join(out, "\n")
}

func TestQuestions(t *testing.T) {
	const timedSteps = "{setWeight: 20}, {pause: {duration: 1m}}, {setWeight: 40}, {pause: {duration: 1m}}, {setWeight: 60}, {pause: {duration: 1m}}"
	type wants = map[scorecard.Question][]string
	for name, c := range map[string]struct {
		manifests string
		want      wants
	}{
		"the rollback hits the predicted hazard, and reproduces it too": {routedYAML("rollbackWindow: {revisions: 3}, ") + ingressYAML("web"), wants{
			"update":      {"script=[update, promote] --fail-on", "requests=true", "no preStop hook", "exceeds []"},
			"rollback":    {"script=[update, promote, roll back]", "exceeds [overload]"},
			"abort":       {"script=[update, until last weight, abort]", "exceeds []"},
			"bad-release": {"it has no analysis"},
			"findings":    {"shop/web rollback", "exceeds [overload]"},
		}},
		"a rollback without a window walks the steps": {routedYAML("") + ingressYAML("web"), wants{
			"rollback": {"script=[update, promote, roll back, promote]", "exceeds []"},
			"findings": {"check predicts no error"},
		}},
		"the update before a rollback skips many pauses": {workloadYAML("Rollout", "web", 5, "strategy: {canary: {steps: ["+timedSteps+"]}}"), wants{
			"rollback": {"script=[update, until 20, promote full, roll back]", "no Service", "exceeds []"},
		}},
		"what maxUnavailable allows is no harm": {workloadYAML("Rollout", "web", 4, "strategy: {canary: {maxUnavailable: 2}}") + serviceYAML("web", "web"), wants{
			"update": {"overload=2", "exceeds []"},
			"abort":  {"script=[bad update, abort]"},
		}},
		"a good release depends on traffic": {workloadYAML("Rollout", "web", 5, "strategy: {canary: {steps: [{setWeight: 20}, "+
			"{analysis: {templates: [{templateName: errors}]}}]}}") + errorRateTemplate, wants{
			"good-release": {"tested with steady traffic"},
		}},
		"a rejected Rollout needs no run": {routedYAML("") + ingressYAML("other"), wants{
			"update": {"defect broken-reference"}, "drain": {rejectedReason}, "findings": {"defect broken-reference"},
		}},
		"Recreate is an outage by design": {workloadYAML("Deployment", "web", 2, "strategy: {type: Recreate}") + serviceYAML("web", "web"), wants{
			"update": {"gap=1", "to-nobody=100", "no real requests, because its strategy stops all pods"},
			"abort":  {"it is not a Rollout"},
		}},
		"a Service that misses its pods is named": {workloadYAML("Deployment", "web", 2, "paused: false") + serviceYAML("web", "typo"), wants{
			"update": {"the Service at app.yaml:4 selects none of its pods: they do not match app", "defect service-selector"},
		}},
		"a misplaced field is named": {workloadYAML("Rollout", "web", 2, "strategy: {canary: {trafficRouting: {nginx: {stableService: web}}}}"), wants{
			"update": {"defect invalid-spec", "unknown field spec.strategy.canary.trafficRouting.nginx.stableService"},
		}},
		"findings that no run shows decide their question": {workloadYAML("Deployment", "web", 2, "paused: false") + serviceYAML("web", "web") +
			pdbYAML("minAvailable: 1, selector: {matchLabels: {app: wbe}}"), wants{
			"update": {"caution shutdown-delay", "caution readiness-probe"}, "drain": {"caution pdb-selector"},
		}},
		"OnDelete has no update": {workloadYAML("StatefulSet", "db", 3, "serviceName: db, updateStrategy: {type: OnDelete}"), wants{
			"update": {"OnDelete"}, "drain": {"script=[drain node]"},
		}},
		"the drain reproduces a blocking PDB": {workloadYAML("Deployment", "web", 2, "paused: false") + pdbYAML("minAvailable: 2, selector: {matchLabels: {app: web}}"), wants{
			"findings": {"shop/web drain"},
		}},
		"the pods that share a PDB run": {workloadYAML("Deployment", "web", 1, "paused: false") + workloadYAML("Deployment", "api", 2, "paused: false") +
			pdbYAML("minAvailable: 1, selector: {}"), wants{
			"drain": {"drain node", "replicas=1"},
		}},
		"one Deployment stands for many pods of a PDB": {workloadYAML("Deployment", "web", 1, "paused: false") +
			workloadYAML("Deployment", "api", 50, "paused: false") + pdbYAML("minAvailable: 1, selector: {}"), wants{
			"drain": {"eviction", "replicas=51"},
		}},
		"a template is not tested": {workloadYAML("Deployment", "SERVICE_NAME", 2, "paused: false"), wants{"update": {"not a valid name"}}},
		"no replicas":              {workloadYAML("Deployment", "web", 0, "paused: false"), wants{"update": {"it has 0 replicas"}}},
	} {
		t.Run(name, func(t *testing.T) {
			q := inRepository(t, map[string]string{"app.yaml": c.manifests})
			q.All = true
			g := mustGenerate(t, q)
			entries := g.Scorecard.Rows[0].Questions
			for question, parts := range c.want {
				got := describeEntry(t, g, entries[slices.IndexFunc(entries, func(e scorecard.PlannedQuestion) bool { return e.Question == question })])
				for _, part := range parts {
					if !strings.Contains(got, part) {
						t.Errorf("%s: missing %q in:\n%s", question, part, got)
					}
				}
			}
		})
	}
}

func TestSelection(t *testing.T) {
	canary := "strategy: {canary: {steps: [{setWeight: 50}, {pause: {}}]}}"
	q := inRepository(t, map[string]string{"app.yaml": workloadYAML("Rollout", "cart", 4, canary) + workloadYAML("Rollout", "search", 4, canary) +
		workloadYAML("Rollout", "mail", 8, canary) + workloadYAML("Deployment", "fine", 3, "paused: false") +
		workloadYAML("Deployment", "web", 1, "strategy: {rollingUpdate: {maxUnavailable: 1}}")})
	q.Questions = []scorecard.Question{scorecard.QuestionUpdate}
	for _, c := range []struct {
		patterns []string
		all      bool
		want     string
	}{
		{nil, false, "[shop/cart+1 shop/mail+0 Deployment shop/web+0], 1 not selected"},
		{nil, true, "[shop/cart+1 shop/mail+0 Deployment shop/fine+0 Deployment shop/web+0], 0 not selected"},
		{[]string{"shop/s*", "fine"}, false, "[shop/search+0 Deployment shop/fine+0], 3 not selected"},
	} {
		q.Workloads, q.All = c.patterns, c.all
		g := mustGenerate(t, q)
		rows := lists.Map(g.Scorecard.Rows, func(r scorecard.Row) string { return fmt.Sprint(r.Name, "+", len(r.Equivalent)) })
		if got := fmt.Sprintf("%v, %d not selected", rows, g.Scorecard.NotSelected); got != c.want || len(g.Plan.Cells) != len(rows) {
			t.Errorf("%v: got %s in %d runs, want %s", c.patterns, got, len(g.Plan.Cells), c.want)
		}
		if g.Scorecard.IsSelectedByName != (c.patterns != nil) {
			t.Errorf("%v: IsSelectedByName is %t", c.patterns, g.Scorecard.IsSelectedByName)
		}
	}
	q.Workloads = []string{"carts"}
	if _, err := Generate(t.Context(), q); err == nil || !strings.Contains(err.Error(), `did you mean "cart"`) {
		t.Errorf("a pattern without a match: got %v", err)
	}
}

func TestNoWorkloadGoesUnmentioned(t *testing.T) {
	q := inRepository(t, map[string]string{"app.yaml": workloadYAML("Deployment", "fine", 3, "paused: false")})
	q.Questions = []scorecard.Question{scorecard.QuestionAbort}
	rows := mustGenerate(t, q).Scorecard.Rows
	if len(rows) != 1 || !strings.Contains(rows[0].Questions[0].NotTested, "it is not a Rollout") {
		t.Errorf("got %+v, want the only workload, as not tested", rows)
	}
}

func TestBrokenMetricsWithOneRunAreReportedSeparately(t *testing.T) {
	broken := strings.Replace(errorRateTemplate, "[2m]", "", 1)
	q := inRepository(t, map[string]string{"web.yaml": broken + strings.Replace(broken, "name: errors", "name: more", 1) + workloadYAML("Rollout", "web", 4,
		"strategy: {canary: {steps: [{setWeight: 50}, {analysis: {templates: [{templateName: errors}]}}, {analysis: {templates: [{templateName: more}]}}]}}")})
	q.Questions = []scorecard.Question{scorecard.QuestionFindings}
	e := mustGenerate(t, q).Scorecard.Rows[0].Questions[0]
	if len(e.Runs) != 1 || len(e.CertainProblems) != 1 || !slices.Contains(e.Runs[0].IgnoredGuards, "spread") {
		t.Errorf("got %+v, want one run that ignores the placement, and one problem without a run", e)
	}
}

func TestTheTextAloneGivesTheSamePlan(t *testing.T) {
	q := inRepository(t, map[string]string{"app.yaml": routedYAML(""), "ingress.yaml": ingressYAML("web")})
	q.Overrides = plan.Overrides{KubernetesVersion: "v1.33.4", RealTime: true}
	g := mustGenerate(t, q)
	d, err := drills.Load("test.yaml", g.Text)
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.New(d, plan.Overrides{}, rolloutvalidation.Validator)
	if err != nil {
		t.Fatal(err)
	}
	if len(p.Cells) != 5 || len(g.Plan.Cells) != 5 {
		t.Fatalf("got %d and %d cells, want 5", len(p.Cells), len(g.Plan.Cells))
	}
	for i, cell := range p.Cells {
		if want := g.Plan.Cells[i]; string(cell.Params) != string(want.Params) || cell.Versions[scenario.Kubernetes] != "v1.33.4" {
			t.Errorf("%s differs from %s", cell.Name, want.Name)
		}
	}
	if args := strings.Join(g.Scorecard.Rows[0].Questions[0].Runs[0].Args, " "); !strings.Contains(args, "--kubernetes v1.33.4 --real-time") {
		t.Errorf("the command omits the overrides: %s", args)
	}
}

func TestNamesakesGetRunsOfTheirOwn(t *testing.T) {
	const name = "a-service-with-a-name-that-is-too-long-for-a-label"
	q := inRepository(t, map[string]string{
		"a.yaml": workloadYAML("Rollout", name, 2, "strategy: {canary: {}}") + workloadYAML("Rollout", name, 3, "strategy: {canary: {}}"),
		"b.yaml": workloadYAML("Rollout", name, 4, "strategy: {canary: {}}"),
	})
	q.Questions = []scorecard.Question{scorecard.QuestionUpdate}
	g := mustGenerate(t, q)
	if len(g.Plan.Cells) != 3 {
		t.Errorf("got %d runs, want 3: %+v", len(g.Plan.Cells), g.Scorecard.Rows)
	}
}

func TestAnIngressFromElsewhereCanRejectTheRollout(t *testing.T) {
	g := mustGenerate(t, inRepository(t, map[string]string{"rollouts/web.yaml": routedYAML(""),
		"base/kustomization.yaml": "resources: [ingress.yaml]\n", "base/ingress.yaml": ingressYAML("other")}))
	if got := describeEntry(t, g, g.Scorecard.Rows[0].Questions[0]); len(g.Plan.Cells) > 0 || !strings.Contains(got, "defect broken-reference") {
		t.Errorf("got %d runs and %s", len(g.Plan.Cells), got)
	}
}

func TestRunsDoWithoutAnUnavailableProxy(t *testing.T) {
	q := inRepository(t, map[string]string{"web.yaml": routedYAML("") + ingressYAML("web")})
	q.Questions = []scorecard.Question{scorecard.QuestionUpdate}
	for reason, caveat := range map[string]string{"": "", "it is gone": "no real requests, because it is gone"} {
		q.WhyNoProxy = func() string { return reason }
		g := mustGenerate(t, q)
		hasProxy := g.Plan.Cells[0].Versions[scenario.Traefik] != ""
		if plannedRun := g.Scorecard.Rows[0].Questions[0].Runs[0]; plannedRun.Caveat != caveat || hasProxy != (reason == "") {
			t.Errorf("reason %q: got %+v with the versions %v", reason, plannedRun, g.Plan.Cells[0].Versions)
		}
	}
}

func TestTheVersionOfPrometheusReachesRunsAndFindings(t *testing.T) {
	template := strings.NewReplacer("rate(", "holt_winters(", "[2m]", "[2m], 0.5, 0.5").Replace(errorRateTemplate)
	q := inRepository(t, map[string]string{"web.yaml": template +
		workloadYAML("Rollout", "web", 4, "strategy: {canary: {steps: [{setWeight: 50}, {analysis: {templates: [{templateName: errors}]}}]}}")})
	q.Questions = []scorecard.Question{scorecard.QuestionGoodRelease}
	for selected, want := range map[string]string{"": "v3.14.0 [warning]", "v3.5.0": "v3.5.0 [error]", "v2.34.0": "v2.34.0 []"} {
		q.PrometheusVersion = selected
		g := mustGenerate(t, q)
		plannedRun := g.Scorecard.Rows[0].Questions[0].Runs[0]
		var severities []string
		for _, f := range plannedRun.Findings {
			severities = append(severities, string(f.Severity))
		}
		got := fmt.Sprint(g.Plan.Cells[0].Versions[scenario.Prometheus], " ", severities)
		if got != want || strings.Contains(strings.Join(plannedRun.Args, " "), "--version prometheus="+selected) != (selected != "") {
			t.Errorf("got %s and the command %v, want %s", got, plannedRun.Args, want)
		}
	}
}
