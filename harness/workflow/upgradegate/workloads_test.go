package upgradegate

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/repeatable/casegen"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

func rolloutText(name, spec string) string {
	return fmt.Sprintf(`---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: %[1]s, namespace: shop, annotations: null}
spec:
  selector: {matchLabels: {app: %[1]s}}
  template:
    metadata: {labels: {app: %[1]s}}
    spec: {containers: [{name: app, image: %[1]s, env: [{name: DB_PASSWORD, value: hunter2-secret}]}]}
  %[2]s
`, name, spec)
}

const (
	paused   = "replicas: 20\n  strategy: {canary: {steps: [{setWeight: 10}, {pause: {duration: 30s}}]}}"
	windowed = "rollbackWindow: {revisions: 1}\n  strategy: {canary: {}}"
	analyzed = `strategy: {canary: {analysis: {templates: [{templateName: errors}]}}}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: errors, namespace: shop}
spec:
  args: [{name: token, value: hunter2-argument}]
  metrics:
  - name: rate
    count: 50
    failureLimit: 9
    interval: 5m
    failureCondition: result[0] > 0.01
    provider: {prometheus: {address: "http://prometheus.example:9090", query: "errors{{args.token}}"}}
  - {name: other, provider: {datadog: {query: errors}}}`
)

// planManifests plans a gate with the first generated case, which has a rollbackWindow.
func planManifests(t *testing.T, text string) (*Gate, *plan.Plan) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "rollouts.yaml")
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	f := &Gate{Component: scenario.ArgoRollouts, OldVersion: "v1.10.1", NewVersion: "v1.10.1", ManifestsPath: file,
		Cases: &campaign.CaseOptions{Seed: 1, Count: 26, Only: []int{1}}}
	p, err := f.Plan(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	joined := p.Combined(f)
	return f, joined
}

func TestRolloutsThatDifferOnlyInNamesShareACase(t *testing.T) {
	t.Parallel()
	otherSelector := strings.Replace(rolloutText("a", paused), "matchLabels: {app: a}", "matchLabels: {app: x}", 1)
	f, p := planManifests(t, otherSelector+rolloutText("b", paused)+rolloutText("c", paused)+
		rolloutText("d", strings.Replace(paused, "setWeight: 10", "setWeight: 20", 1))+
		rolloutText("e", strings.Replace(paused, "30s", "0s", 1))+
		rolloutText("f", strings.Replace(paused, "replicas: 20", "replicas: 50.0", 1))+
		rolloutText("g", "strategy: {canary: {steps: [null]}}"))
	got := lists.Map(f.Cases.Workloads, func(w changes.Workload) string { return fmt.Sprint(w.Name, "=", w.Case) })
	want := "shop/a=2 shop/b=3 shop/c=3 shop/d=4 shop/e=5 shop/f=3 shop/g=6"
	if strings.Join(got, " ") != want || len(f.UserManifests(p)) != 10 {
		t.Errorf("got %q in the cells %v, want %s", got, f.UserManifests(p), want)
	}
}

func TestAUsersCaseIsSmallAndHasNoValueOrAddress(t *testing.T) {
	t.Parallel()
	f, p := planManifests(t, rolloutText("a", paused)+rolloutText("b", analyzed))
	whole, _ := json.Marshal([]any{p, f.Cases})
	for _, private := range []string{"hunter2", "prometheus.example"} {
		if strings.Contains(string(whole), private) {
			t.Errorf("the plan has %q", private)
		}
	}
	for _, part := range []string{`"replicas":3`, `"duration":"1h"`, `"count":2`, `"failureLimit":1`, "analysis fails",
		"Substituted Rollout a spec.replicas: 3"} {
		if !strings.Contains(string(p.Cells[2].Params)+string(p.Cells[4].Params), part) {
			t.Errorf("no case of the user's has %s", part)
		}
	}
}

// withFault has a change that needs a rollbackWindow.
func TestAChangeFailsOnlyIfARolloutHasItsFeature(t *testing.T) {
	t.Parallel()
	for spec, want := range map[string][]string{
		paused: {"PASSED", "shop/a, shop/b: no change in its test case.",
			"none of your Rollouts uses", "rollbackWindow"},
		windowed: {"FAILED", "shop/b: affected by metadata-", "shop/a: no change in its test case.", "Affects: shop/b"},
	} {
		f, p := planManifests(t, rolloutText("a", paused)+rolloutText("b", spec))
		result, _ := withFault.runGate(t, f, CasesOf(p.Cells), p.Cells)
		if len(result.Changes) != 1 {
			t.Fatalf("got %+v, want one change", result.Changes)
		}
		var text strings.Builder
		if err := report.WriteGateText(&text, result, report.TextOptions{}); err != nil {
			t.Fatal(err)
		}
		rest := text.String()
		for _, part := range want {
			_, after, isFound := strings.Cut(rest, part)
			if !isFound {
				t.Fatalf("%q is missing, or out of order:\n%s", part, text.String())
			}
			rest = after
		}
	}
}

func TestAFailedVariantProvesNoNeed(t *testing.T) {
	t.Parallel()
	f, p := planManifests(t, rolloutText("a", paused))
	var failsWithoutWindow fakeController = func(side plan.Side, made statescript.Params) ending {
		if made.Workload().Name() == "app" && !slices.Contains(casegen.FieldsOf(made), "rollbackWindow") {
			return breaksRun
		}
		return withFault(side, made)
	}
	if result, _ := failsWithoutWindow.runGate(t, f, CasesOf(p.Cells), p.Cells); result.Outcome != judge.Fail {
		t.Errorf("got %s with %+v", result.Outcome, result.Changes)
	}
}

func TestWhatDidNotRunLeavesTheGateUndecided(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, strategy string
		hasPods        bool
		// shortened is the side whose run of the last case has lost half of its steps.
		shortened plan.Side
		want      judge.Outcome
	}{
		{"everything runs", paused, true, "", judge.Pass},
		{"an unreadable manifest", "strategy: {canary: [", true, "", judge.OutcomeInconclusive},
		{"a Rollout without pods", paused, false, "", judge.OutcomeInconclusive},
		{"half of a reference", paused, true, plan.SideOld, judge.OutcomeInconclusive},
		{"half of a Rollout's moves", paused, true, plan.SideNew, judge.OutcomeInconclusive},
	} {
		f, p := planManifests(t, rolloutText("a", paused)+rolloutText("b", c.strategy))
		cases := CasesOf(p.Cells)
		for _, each := range cases {
			run := withFault.run(each.Old.Cell, each.Params)
			for _, step := range run.Steps {
				maps.DeleteFunc(step.After, func(name string, _ states.Fields) bool { return !c.hasPods })
			}
			each.Old.Runs, each.New.Runs = []states.Run{run}, []states.Run{run}
		}
		if c.shortened != "" {
			run := &cases[len(cases)-1].sideOf(plan.Cell{Role: plan.Role{Side: c.shortened}}).Runs[0]
			run.Steps = run.Steps[:len(run.Steps)/2]
		}
		if result, err := f.Decide(GateRuns{}, cases, nil); err != nil || result.Outcome != c.want {
			t.Errorf("%s: got %s, %v; want %s", c.name, result.Outcome, err, c.want)
		}
	}
}

func TestAVersionThatCannotStartIsNotChargedToTheOther(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		failing []plan.Side
		want    judge.Outcome
	}{
		{[]plan.Side{plan.SideOld}, judge.Pass},
		{[]plan.Side{plan.SideNew}, judge.Fail},
		{[]plan.Side{plan.SideOld, plan.SideNew}, judge.OutcomeInconclusive},
	} {
		f, p := planManifests(t, rolloutText("a", paused))
		f.Cases.Count = 0 // nothing is shrunk
		cases := CasesOf(p.Cells)
		var controller fakeController = func(side plan.Side, made statescript.Params) ending {
			if made.Workload().Name() == "a" && slices.Contains(c.failing, side) {
				return panics
			}
			return usual
		}
		if result, _ := controller.runGate(t, f, cases, p.Cells); result.Outcome != c.want {
			t.Errorf("%v: got %s with %+v", c.failing, result.Outcome, result.Changes)
		}
	}
}

func TestASubstitutionRepairsNothing(t *testing.T) {
	t.Parallel()
	for written, want := range map[string]string{
		"pause: {duration: 90}":            `"duration":"1h"`,
		"pause: {duration: 0s}":            `"duration":"0s"`,
		"pause: {duration: banana}":        `"duration":"banana"`,
		"setCanaryScale: {replicas: 10}":   `"setCanaryScale":{"replicas":3}`,
		"setCanaryScale: {replicas: '10'}": `"setCanaryScale":{"replicas":"10"}`,
	} {
		_, p := planManifests(t, rolloutText("a", "strategy: {canary: {steps: [{"+written+"}]}}"))
		if got := string(p.Cells[len(p.Cells)-1].Params); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", written, got, want)
		}
	}
}
