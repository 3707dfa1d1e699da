package argorollouts_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/scenariotest"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/testutil/golden"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/scenarios"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// versions lists one release from each group that the model distinguishes. unknownRelease is in no
// group.
var versions = []string{"v1.7.2", "v1.8.2", "v1.8.3", "v1.9.2", "v1.10.1"}

const unknownRelease = "v1.99.0"

// upgradePaths maps each release to the from and to parameters used for upgrade-mid-flight.
var upgradePaths = map[string]string{
	"v1.7.2": "from: v1.7.2, to: v1.8.2", "v1.8.2": "from: v1.9.2, to: v1.9.2", "v1.8.3": "from: v1.9.2, to: v1.8.3",
	"v1.9.2": "from: v1.8.3, to: v1.9.2", "v1.10.1": "from: v1.9.2, to: v1.10.1", unknownRelease: "to: " + unknownRelease,
}

// eachScenario runs test as a subtest for each scenario in cells.
func eachScenario(t *testing.T, test func(*testing.T, scenario.Scenario)) {
	t.Parallel()
	for name := range cells {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, err := scenarios.Get(name)
			if err != nil {
				t.Fatal(err)
			}
			test(t, s)
		})
	}
}

// eachCell runs test as a subtest for each of the cells, or for a sample in the quick tier.
func eachCell(t *testing.T, test func(t *testing.T, s scenario.Scenario, cell string)) {
	eachScenario(t, func(t *testing.T, s scenario.Scenario) {
		for _, cell := range cells[s.Name] {
			t.Run(cell, func(t *testing.T) {
				tier.SkipUnlessSampled(t)
				test(t, s, cell)
			})
		}
	})
}

// testInput is a scenario's parameters together with its other input.
type testInput struct {
	Params any
	scenario.PredictionInput
}

// input returns a scenario's defaults with the given YAML overrides.
func input(t testing.TB, s scenario.Scenario, version string, params ...string) testInput {
	t.Helper()
	in := testInput{s.Defaults(), scenario.PredictionInput{Capabilities: cluster.CapabilitiesOf(cluster.ProviderEmbedded),
		Versions: map[string]string{scenario.ArgoRollouts: version, scenario.Kubernetes: "v1.34.2"}}}
	if s.Name == "upgrade-mid-flight" {
		params = append([]string{upgradePaths[version]}, params...)
	}
	for _, text := range params {
		doc, err := strictyaml.Parse("params", []byte("{"+text+"}"))
		if err == nil {
			err = doc.Decode(in.Params)
		}
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
	}
	return in
}

// predict returns the prediction for in. It fails the test if the parameters are rejected.
func predict(t testing.TB, s scenario.Scenario, in testInput) judge.Prediction {
	t.Helper()
	key, err := s.Predict(in.Params, in.PredictionInput)
	if refusal := s.Check(in.Params, in.Versions); err != nil || refusal != nil {
		t.Fatalf("%+v: %v, %v", in.Params, refusal, err)
	}
	return key
}

// text formats a prediction without its source references.
func text(p judge.Prediction) string {
	var b strings.Builder
	for _, c := range p.Claims {
		fmt.Fprintf(&b, "    %-12s %s\n", c.ID, c.Check.Predicted())
	}
	for _, g := range p.Guards {
		fmt.Fprintf(&b, "    guard %-8s limit %g, predicted worst %.4g\n", g.ID, g.Limit, *g.PredictedWorst)
	}
	return b.String()
}

// TestPredictionsMatchGoldenFiles checks each cell's prediction, grouping releases with the same
// one, and the errors for invalid parameters.
func TestPredictionsMatchGoldenFiles(t *testing.T) {
	eachScenario(t, func(t *testing.T, s scenario.Scenario) {
		var b strings.Builder
		for _, cell := range cells[s.Name] {
			keys, of := []string{}, map[string][]string{}
			for _, version := range versions {
				key := text(predict(t, s, input(t, s, version, cell)))
				of[key] = append(of[key], version)
				if len(of[key]) == 1 {
					keys = append(keys, key)
				}
			}
			fmt.Fprintf(&b, "{%s}\n", cell)
			for _, key := range keys {
				fmt.Fprintf(&b, "  %s\n%s", strings.Join(of[key], " "), key)
			}
		}
		for _, cell := range rejectedCells[s.Name] {
			in := input(t, s, "v1.8.2", cell)
			err := s.Check(in.Params, in.Versions)
			fmt.Fprintf(&b, "{%s}\n  refused: %v\n", cell, err)
			if err == nil {
				t.Errorf("%s is accepted", cell)
			}
		}
		golden.Check(t, "predictions/"+s.Name+".golden", []byte(b.String()))
	})
}

// TestPredictionsAreWellFormed checks that predictions read only defined series, that each claim
// cites a source, and that parameters predict the same after a JSON round trip.
func TestPredictionsAreWellFormed(t *testing.T) {
	eachCell(t, func(t *testing.T, s scenario.Scenario, cell string) {
		for _, version := range append([]string{unknownRelease}, versions...) {
			in, name := input(t, s, version, cell), cell+" on "+version
			key := predict(t, s, in)
			scenariotest.CheckSeriesDefined(t, name, key)
			scenariotest.CheckWellFormed(t, name, key)
			written, err := json.Marshal(in.Params)
			if err != nil || text(key) != text(predict(t, s, input(t, s, version, string(written[1:len(written)-1])))) {
				t.Errorf("%s: the prediction differs after a JSON round trip (%v)", name, err)
			}
		}
	})
}

// TestAcceptedParametersCanBeJudged combines cells with each other and with random sizes and steps.
func TestAcceptedParametersCanBeJudged(t *testing.T) {
	eachScenario(t, func(t *testing.T, s scenario.Scenario) {
		rapid.Check(t, func(rt *rapid.T) {
			params := rapid.SliceOfN(rapid.SampledFrom(cells[s.Name]), 1, 3).Draw(rt, "cells")
			if s.Name != "blue-green" && rapid.Bool().Draw(rt, "other steps") {
				step := rapid.SampledFrom([]string{"0", "10", "50", "100", "pause", "pause forever",
					"{setCanaryScale: {replicas: 3}}", "{setCanaryScale: {matchTrafficWeight: true}}"})
				params = append(params,
					fmt.Sprintf("minPodsPerReplicaSet: %d, steps: [%s]", rapid.IntRange(0, 4).Draw(rt, "minPods"),
						strings.Join(rapid.SliceOfN(step, 0, 5).Draw(rt, "steps"), ", ")))
			}
			in := input(t, s, rapid.SampledFrom(versions).Draw(rt, "version"),
				append(params, fmt.Sprint("replicas: ", 12-rapid.IntRange(0, 12).Draw(rt, "fewer")))...)
			if s.Check(in.Params, in.Versions) != nil {
				return
			}
			seen := map[string]bool{}
			for _, phase := range planOf(in).Phases() {
				if seen[phase.Title] {
					rt.Fatalf("two steps %q", phase.Title)
				}
				seen[phase.Title] = true
			}
			scenariotest.CheckSeriesDefined(t, fmt.Sprint(params), predict(t, s, in))
		})
	})
}

// TestAGuardHasOneUnit checks that a guard ID means the same in every scenario, and that
// scenario-specific aliases keep their meaning.
func TestAGuardHasOneUnit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ scenario, params, limited, want string }{
		{"canary-abort", "stableMissing: 8", "", "overload 5, missing 30, nowhere 0"},
		{"canary-abort", "stableMissing: 8", "missing-percent to-nobody", "overload 5, missing-percent 30, to-nobody 0"},
		{"canary-abort", "stableMissing: 8", "missing missing-percent", "overload 5, missing 30, nowhere 0, missing-percent 30"},
		{"rollout", "script: [lose 3 stable]", "missing-percent", "overload 1.43, missing 3, to-nobody 0, missing-percent 30"},
		{"rollout", "routing: none, script: [lose 10 stable]", "missing-pods", "overload 10, missing-pods 10, to-nobody 100"},
		{"rollback-window", "", "canary-overload missing-pods", "canary-overload 20, missing-pods 19"},
	} {
		s, _ := scenarios.Get(c.scenario)
		in := input(t, s, "v1.8.2", c.params)
		in.Guards = map[string]float64{}
		for name := range strings.FieldsSeq(c.limited) {
			in.Guards[name] = 1
		}
		key, got := predict(t, s, in), []string{}
		for _, g := range key.Guards {
			if !outcome.IsGuard(g.ID) {
				got = append(got, fmt.Sprintf("%s %.3g", g.ID, *g.PredictedWorst))
			}
		}
		scenariotest.CheckSeriesDefined(t, c.scenario, key)
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestNotesExplainSurprisingScripts(t *testing.T) {
	t.Parallel()
	s, _ := scenarios.Get("rollout")
	for script, want := range map[string]string{
		"update, {set: {minPodsPerReplicaSet: 20}}, promote": "the update is stuck",
		"update, promote full, abort":                        "the update has already finished. To act during it, write `update, until ",
		"update, analysis fails":                             "no analysis is running at this point",
	} {
		if notes := predict(t, s, input(t, s, "v1.8.2", "script: ["+script+"]")).Notes; !strings.Contains(strings.Join(notes, "; "), want) {
			t.Errorf("%s: %q", script, notes)
		}
	}
}

func TestABlueGreenRollbackIsPredictedStuck(t *testing.T) {
	t.Parallel()
	s, _ := scenarios.Get("blue-green")
	for params, stuck := range map[string]bool{"course: rollback, rollbackWindow: 3": true, "course: rollback": false,
		"course: rollback-early": false} {
		isStuck := func(g judge.Guard) bool { return g.ID == outcome.GuardStuck && *g.PredictedWorst > g.Limit }
		if got := slices.ContainsFunc(predict(t, s, input(t, s, "v1.8.2", params)).Guards, isStuck); got != stuck {
			t.Errorf("%s: stuck is %t, want %t", params, got, stuck)
		}
	}
}

func TestTheMetricsStubIsNoted(t *testing.T) {
	t.Parallel()
	s, _ := scenarios.Get("canary-autoscaled")
	if notes := predict(t, s, input(t, s, "v1.9.2")).Notes; !strings.Contains(strings.Join(notes, "; "), "stub") {
		t.Errorf("notes %q", notes)
	}
}

func TestAnUpdateBlockedByAStaleAnnotationIsNoted(t *testing.T) {
	t.Parallel()
	s, _ := scenarios.Get("rollout")
	const params = "replicas: 4, scaleDownDelaySeconds: 3600, steps: [50, pause forever], script: [update, promote, scale 6, update]"
	for _, version := range versions {
		notes := predict(t, s, input(t, s, version, params)).Notes
		if strings.Contains(strings.Join(notes, "; "), "the update is stuck: v3 does not start") != (version == "v1.7.2") {
			t.Errorf("%s: notes %q", version, notes)
		}
	}
}
