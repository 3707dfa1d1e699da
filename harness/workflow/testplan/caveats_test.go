package testplan

import (
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/testutil/plainwords"
	"reckon.dev/reckon/harness/workflow/plan"
)

// harmlessRuns returns a run of each cell in which every predicted guard held.
func harmlessRuns(t *testing.T, g *Generated) (out []scorecard.Run) {
	for _, cell := range g.Plan.Cells {
		s, params, err := cell.LoadScenario()
		if err != nil {
			t.Fatal(err)
		}
		p, err := scenario.Predict(s, params, scenario.PredictionInput{Versions: plan.ModelVersions(cell.Versions),
			Capabilities: cluster.CapabilitiesOf(cell.Provider), Guards: cell.GuardLimits, ForRun: true})
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(cell.Params), `"decides"`) {
			t.Errorf("a declaration is in the parameters of %s, where it changes the plan's hash", cell.Name)
		}
		guards := lists.Map(p.Guards, func(g judge.Guard) judge.GuardResult { return judge.GuardResult{ID: g.ID, Status: judge.StatusHeld} })
		out = append(out, scorecard.Run{Cell: cell.Name,
			Verdict: &judge.Verdict{Outcome: judge.Pass, Guards: guards, Substitutions: p.Substitutions, SkippedGuards: p.SkippedGuards}})
	}
	return out
}

func TestStandInsLimitOnlyTheAnswersThatTheyCanDecide(t *testing.T) {
	analyzed := func(metric string) string {
		return workloadYAML("Rollout", "web", 5, "strategy: {canary: {steps: [{setWeight: 20}, {analysis: {templates: [{templateName: smoke}]}}]}}") +
			serviceYAML("web", "web") + "---\n{apiVersion: argoproj.io/v1alpha1, kind: AnalysisTemplate, metadata: {name: smoke, namespace: shop}, " +
			"spec: {metrics: [{name: smoke, " + metric + "}]}}\n"
	}
	const job = "provider: {job: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: b}]}}}}}"
	const web = "successCondition: result == true, provider: {web: {url: 'http://example.com', jsonPath: '{$.ok}'"
	routed := routedYAML("") + ingressYAML("web")
	type wants = map[scorecard.Question]string // a part of the answer with its caveats, or "" for a plain "safe"
	for name, c := range map[string]struct {
		manifests string
		want      wants
	}{
		"what most workloads get": {strings.Replace(routed, "containers:", "nodeSelector: {pool: a}, containers:", 1),
			wants{"update": "", "rollback": "", "abort": "", "drain": ""}},
		"a router that cannot run": {strings.Replace(routedYAML(""), "nginx: {stableIngress: web}", "plugins: {example/router: {}}", 1),
			wants{"update": "plugin example/router of Rollout web did not run", "abort": "example/router", "drain": ""}},
		"a Job": {analyzed(job), wants{"update": "", "bad-release": "partly-tested", "good-release": "the Job of AnalysisTemplate smoke did not run"}},
		"a web provider": {analyzed(web + "}}"),
			wants{"bad-release": "partly-tested", "good-release": "a provider of AnalysisTemplate smoke was not called"}},
		"a provider that cannot work": {analyzed(web + ", body: x}}"), wants{"good-release": "(rule analysis-query)"}},
	} {
		t.Run(name, func(t *testing.T) {
			g := mustGenerate(t, inRepository(t, map[string]string{"web.yaml": c.manifests}))
			for i := range g.Scorecard.Rows[0].Questions {
				g.Scorecard.Rows[0].Questions[i].CertainProblems = nil // such as the missing readiness probe
			}
			g.Scorecard.Command = []string{"reckon", "test", "."}
			card := Fill(g.Scorecard, harmlessRuns(t, g))
			var text strings.Builder
			if err := report.WriteScorecardText(&text, card, 0, report.TextOptions{Verbose: true}); err != nil {
				t.Fatal(err)
			}
			plainwords.Check(t, text.String())
			results := card.Rows[0].Results
			for q, want := range c.want {
				r := results[slices.IndexFunc(results, func(r scorecard.Result) bool { return r.Question == q })]
				got := strings.Join(append([]string{string(r.Answer)}, r.Caveats...), "; ")
				if !strings.Contains(got, want) || want == "" && got != string(scorecard.Safe) {
					t.Errorf("%s: got %q (%s), want %q", q, got, r.Detail, want)
				}
			}
		})
	}
}

func TestEveryQuestionListsWhatDecidesIt(t *testing.T) {
	t.Parallel()
	for _, c := range Columns() {
		if len(c.DecidedBy) == 0 && c.Question != scorecard.QuestionFindings { // each finding has a different run
			t.Errorf("set DecidedBy in the row of the question %s, so that its answers mention stand-ins", c.Question)
		}
	}
}
