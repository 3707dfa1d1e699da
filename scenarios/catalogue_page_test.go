package scenarios_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/tools/pages/catalogue"
	"reckon.dev/reckon/harness/tools/pages/trackrecord"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/argorollouts/rollback"
)

const list = `component: argo-rollouts
drills: [rollback-versions]
tells:
  rollback-window: [weights, exposure]
situations:
- what: a rollback in its window
  rows: ["rollback-versions/rollback-window[routing=subsets]"]
- what: something else
  lacks: no drill does it
`

const explained = list + `disagreements:
- drill: rollback-versions
  cells: ["rollback-window[argo-rollouts=v1.8.2,routing=subsets]"]
  of: [exposure]
  why: the model counts pods that are ready, the controller those that are available
  source: rollout/trafficrouting.go:217 (v1.8.2)
`

func TestLoadValidatesCatalogue(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ from, old, new, want string }{
		"nothing": {explained, "", "", ""},
		"a drill": {list, "[rollback-versions]", "[rollback-version]",
			`x.yaml:2: drills[0]: no drill file, built-in drill or scenario is named "rollback-version"`},
		"what is covered":  {list, "what: something else", "what: \"\"", `x.yaml:8: situations[1]: the field "what" is missing`},
		"rows or a reason": {list, "  lacks: no drill does it\n", "", "x.yaml:8: situations[1]: rows or lacks is missing"},
		"a row": {list, "routing=subsets", "routing=subset",
			`x.yaml:7: situations[0].rows[0]: the drill rollback-versions has no row "rollback-window[routing=subset]", did you mean`},
		"a row's drill": {list, `"rollback-versions/`, `"rollback-controls/`,
			`x.yaml:7: situations[0].rows[0]: "rollback-controls/rollback-window[routing=subsets]": no drill "rollback-controls"`},
		"a scenario": {list, "rollback-window: [", "rollback-windows: [",
			"x.yaml:4: tells.rollback-windows: no drill of the catalogue has the scenario rollback-windows, did you mean"},
		"an explanation's cause": {explained, "  why: the model counts pods that are ready, the controller those that are available\n",
			"", `x.yaml:11: disagreements[0]: expected the fields "cells", "of", "why" and "source"`},
		"an explanation's cell": {explained, "v1.8.2,", "v1.8.9,",
			`x.yaml:12: disagreements[0].cells[0]: the drill rollback-versions has no cell "rollback-window[argo-rollouts=v1.8.9,routing=subsets]"`},
		"an explanation's drill": {explained, "- drill: rollback-versions", "- drill: rollback-controls",
			`x.yaml:11: disagreements[0]: no drill "rollback-controls"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := catalogue.Load("x.yaml", []byte(strings.Replace(c.from, c.old, c.new, 1)))
			if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.HasPrefix(err.Error(), c.want)) {
				t.Errorf("\n got %v\nwant %s", err, c.want)
			}
		})
	}
}

// catalogueBaselines returns a passing run of the subset cell on v1.8.2, after applying change.
func catalogueBaselines(t *testing.T, change func(*judge.Verdict)) []trackrecord.Baseline {
	t.Helper()
	d, err := drills.LoadBuiltIn("rollback-versions")
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.New(d, plan.Overrides{}, rolloutvalidation.Validator)
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(p.Cells, func(c plan.Cell) bool {
		return c.Name == "rollback-window[argo-rollouts=v1.8.2,routing=subsets]"
	})
	v, err := trackrecord.PredictedVerdict(p.Cells[i])
	if err != nil {
		t.Fatal(err)
	}
	v.Outcome, v.Components = judge.Pass, []recording.Component{{Name: "argo-rollouts", Version: "v1.8.2"}}
	for i := range v.Claims {
		v.Claims[i].Observed, v.Claims[i].Status = v.Claims[i].Predicted, judge.StatusHeld
	}
	v.Guards[0].Worst, v.Guards[0].Status = v.Guards[0].PredictedWorst, judge.StatusBroken
	change(&v)
	return []trackrecord.Baseline{{Dir: "baselines/it", Verdict: v}}
}

func asPredicted(*judge.Verdict) {}

func broken(v *judge.Verdict) {
	c := &v.Claims[slices.IndexFunc(v.Claims, func(c judge.ClaimResult) bool { return c.ID == "exposure" })]
	c.Observed, c.Status, v.Outcome = "100, first at 1 | 2", judge.StatusBroken, judge.Fail
}

func worst(value float64, s judge.Status) func(*judge.Verdict) {
	return func(v *judge.Verdict) { v.Guards[0].Worst, v.Guards[0].Status = &value, s }
}

func TestCatalogueWriteShowsOnlyMatchingRecordings(t *testing.T) {
	t.Parallel()
	const (
		one = "Canary weights: 0 → 100 → 0 %; Peak weight before ready: 100 %, first reached at 1 available; **Load per pod: 20x**"
		two = "Canary weights: 0 → 100 → 0 %; Peak weight before ready: 100 %, first reached at 2 available; **Load per pod: 10x**"
	)
	for name, c := range map[string]struct {
		list     string
		recorded []trackrecord.Baseline
		want     []string
	}{
		"no recording": {list, nil, []string{
			"| [rollback-window](#rollback-window) | " + rollback.WindowScenario.Summary + " | 2 | 1 |\n",
			"| routing=services | all | " + one + "; not run |\n",
			"| routing=subsets | v1.7.2, v1.8.3 | " + one + "; not run |\n|  | v1.8.2, v1.9.2, v1.10.1 | " + two + "; not run |\n",
			"Versions differ in 1 of 2 cases.", "there are 10 cells.", "Recorded: 0; as predicted: 0; not as predicted: 0.",
			"None: every committed recording matches its prediction.",
			"| a rollback in its window | [rollback-window](#rollback-window): routing=subsets |  |\n",
			"| something else | none | no drill does it |\n",
		}},
		"a recording of another version": {list, catalogueBaselines(t, func(v *judge.Verdict) { v.Components[0].Version = "v1.8.3" }),
			[]string{"Recorded: 0;"}},
		"a recording": {list, catalogueBaselines(t, asPredicted), []string{
			"|  | v1.8.2 | " + two + " |\n|  | v1.9.2, v1.10.1 | " + two + "; not run |\n", "Recorded: 1; as predicted: 1; not as predicted: 0.",
		}},
		"a guard that broke by less": {list, catalogueBaselines(t, worst(9, judge.StatusBroken)), []string{"**Load per pod: 9x** |", "not as predicted: 0."}},
		"a claim that broke": {explained, catalogueBaselines(t, broken), []string{
			`| v1.8.2 | Canary weights: 0 → 100 → 0 %; Peak weight before ready: 100 %, first reached at 2 available, observed 100, first at 1 \| 2; ` +
				`**Load per pod: 10x**; Peak weight before ready: [not as predicted](#prediction-mismatches) |`,
			"Recorded: 1; as predicted: 0; not as predicted: 1.",
			"| rollback-window[argo-rollouts=v1.8.2,routing=subsets] of rollback-versions | exposure | the model counts pods that are ready, the controller those that are available | `rollout/trafficrouting.go:217 (v1.8.2)` |\n",
		}},
		"one of two runs that broke": {explained, append(catalogueBaselines(t, asPredicted), catalogueBaselines(t, broken)...),
			[]string{"Peak weight before ready: [not as predicted]"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := page(t, c.list, c.recorded)
			if err != nil {
				t.Fatal(err)
			}
			for _, want := range c.want {
				if !strings.Contains(got, want) {
					t.Errorf("no %q in\n%s", want, got)
				}
			}
		})
	}
}

func TestExplanationsMustMatchMismatches(t *testing.T) {
	t.Parallel()
	const cell = "rollback-window[argo-rollouts=v1.8.2,routing=subsets] of rollback-versions"
	for name, c := range map[string]struct {
		list     string
		recorded []trackrecord.Baseline
		want     string
	}{
		"a claim that broke": {list, catalogueBaselines(t, broken),
			cell + `: exposure was predicted as "100, first reached at 2 available" and observed as "100, first at 1 | 2": add an explanation under disagreements`},
		"an inconclusive claim": {list, catalogueBaselines(t, func(v *judge.Verdict) { v.Claims[0].Status = judge.Inconclusive }),
			cell + ": weights was predicted"},
		"a guard that broke by more": {list, catalogueBaselines(t, worst(11, judge.StatusBroken)),
			cell + `: overload was predicted as "worst 10" and observed as "worst 11"`},
		"a guard that held against expectation": {list, catalogueBaselines(t, worst(1, judge.StatusHeld)), cell + ": overload was predicted"},
		"an invalid run": {list, catalogueBaselines(t, func(v *judge.Verdict) { v.Outcome = judge.Invalid }),
			cell + ": outcome was predicted"},
		"an explanation of another claim": {strings.Replace(explained, "[exposure]", "[weights]", 1),
			catalogueBaselines(t, broken), cell + ": exposure was predicted"},
		"an explanation of what agrees": {explained, catalogueBaselines(t, asPredicted),
			"disagreements explains exposure of " + cell + ", but it matches its prediction"},
		"an explanation of what was not run": {explained, nil, "disagreements explains exposure of " + cell},
		"an unknown key claim": {strings.Replace(list, "[weights, exposure]", "[weights, exposition]", 1),
			nil, `tells: scenario rollback-window has no claim "exposition", did you mean "exposure"?`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := page(t, c.list, c.recorded)
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("\n got %v\nwant %s", err, c.want)
			}
		})
	}
}

// The weights change at different steps in different versions, so each group of versions has its
// own claim.
func TestVersionSpecificClaimsSeparateVersions(t *testing.T) {
	t.Parallel()
	got, err := page(t, `component: argo-rollouts
drills: [rollouts-catalogue-a]
tells:
  canary-abort: [weights]
situations: []
`, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"| one pod of v1 missing | v1.7.2 | Canary weights: 0 → 50 → 0 %; Canary weights (abort): 50 → 0 %; not run |\n" +
			"|  | v1.8.2, v1.8.3, v1.9.2, v1.10.1 | Canary weights: 0 → 50 → 0 %; " +
			"Canary weights (v1 becomes ready again): 50 → 0 %; not run |\n",
		"| basic canary | all | not run |\n",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
}

// Links use the anchors of the track record's headings.
func TestRowsLinkToIssues(t *testing.T) {
	t.Parallel()
	issues, err := trackrecord.LoadIssues("issues.yaml", []byte(`issues:
- url: https://github.com/argoproj/argo-rollouts/pull/3941
  about: all traffic to one pod
  bad: all
  good: none
  runs:
  - {drill: rollback-versions, cell: "rollback-window[argo-rollouts=v1.8.2,routing=services]", shows: [exposure]}
`))
	if err != nil {
		t.Fatal(err)
	}
	got, err := page(t, list, nil, issues...)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"| routing=services [#3941](track-record.md#argoprojargo-rollouts3941) | all |", "| routing=subsets | "} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
}

func page(t *testing.T, list string, baselines []trackrecord.Baseline, issues ...trackrecord.Issue) (string, error) {
	t.Helper()
	c, err := catalogue.Load("x.yaml", []byte(list))
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	err = c.WriteMarkdown(&out, baselines, issues)
	return out.String(), err
}
