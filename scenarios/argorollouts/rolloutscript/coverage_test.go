package rolloutscript_test

import (
	"cmp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/routing"
)

func TestCoverage(t *testing.T) {
	t.Parallel()
	const shortPause = "steps: [30, pause 3s, 60, pause forever, 100]\n"
	for _, c := range []struct {
		name, params, version string
		forRun                bool
		// want is the start of the coverage and its reason, or "" for a complete prediction.
		want string
		// simulates reports that `check` and `search` get an answer.
		simulates bool
	}{
		{name: "a covered script", params: "script: [update, abort]", simulates: true},
		{name: "a move that races with a timer", params: shortPause + "script: [update, promote, update, until 30, abort]",
			want: "predicted up to move 2: abort: the pause ends after 3 s"},
		{name: "a race after the first move", params: shortPause + "script: [update, until 30, abort]", want: "not predicted: abort: "},
		{name: "the controller stays stopped", params: "script: [update, stop controller, abort]",
			want: "predicted up to move 1: stop controller: "},
		{name: "more minimum pods than replicas", params: "script: [update]\nminPodsPerReplicaSet: 11", want: "not predicted: a minimum of 11"},
		{name: "a run of a new release line", params: "script: [update]", version: "v1.99.0", forRun: true, simulates: true,
			want: "not predicted: Argo Rollouts v1.99.0 is outside"},
		{name: "a prediction for a new release line", params: "script: [update]", version: "v1.99.0", simulates: true},
		{name: "a run of a new patch release", params: "script: [update]", version: "v1.9.99", forRun: true, simulates: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := rolloutscript.Scenario.AsScenario()
			params := s.Defaults()
			if err := yaml.Unmarshal([]byte(c.params), params); err != nil {
				t.Fatal(err)
			}
			in := scenario.PredictionInput{Versions: map[string]string{scenario.ArgoRollouts: cmp.Or(c.version, "v1.8.2")}, ForRun: c.forRun}
			if err := s.Check(params, in.Versions); err != nil {
				t.Fatalf("the run is refused: %v", err)
			}
			if _, err := scenario.Evaluate(s, params, in); (err == nil) != c.simulates {
				t.Errorf("Evaluate returned %v", err)
			}
			p, err := scenario.Predict(s, params, in)
			if err != nil || (p.Coverage == nil) != (c.want == "") {
				t.Fatalf("coverage %v, error %v; want %q", p.Coverage, err, c.want)
			}
			if p.Coverage == nil {
				return
			}
			if got := p.Coverage.String() + ": " + p.Coverage.Reason; !strings.HasPrefix(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if (len(p.Claims) == 0) != (p.Coverage.PredictedMoves == 0) {
				t.Errorf("%d claims", len(p.Claims))
			}
			for _, g := range p.Guards {
				if g.PredictedWorst != nil && !g.IsPredictedUnsafe() {
					t.Errorf("guard %s is predicted to hold", g.ID)
				}
				if g.ID == routing.GuardOverload && (!strings.HasPrefix(g.Window.FirstStep, "1: ") || g.Window.LastStep != runner.StepQuietPeriod) {
					t.Errorf("guard %s covers only %v", g.ID, g.Window)
				}
			}
		})
	}
}
