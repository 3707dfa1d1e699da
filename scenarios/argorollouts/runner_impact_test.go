package argorollouts_test

import (
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios"
)

func TestImpactsNamePodCounts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		scenario, script, guard string
		// withoutState is the impact if the other series are unknown.
		event, impact, withoutState string
	}{
		{"rollback-window", "", "overload",
			"a rollback", "100 % of traffic to 1 of 20 pods", "the load per canary pod to 20x normal"},
		{"rollout", `["update", "lose 3 canary"]`, "overload",
			"the script [update, lose 3 canary]", "50 % of traffic to 2 of 10 pods", "the load per pod to 2.5x normal"},
		{"rollout", `["lose 4 stable"]`, "missing",
			"the script [lose 4 stable]", "6 of 10 pods serving traffic", "a shortfall of 4 pods"},
	} {
		s, err := scenarios.Get(c.scenario)
		if err != nil {
			t.Fatal(err)
		}
		params := s.Defaults()
		if c.script != "" {
			if params, err = scenario.WithParam(params, "script", []byte(c.script)); err != nil {
				t.Fatal(err)
			}
		}
		p, err := s.Predict(params, scenario.PredictionInput{Versions: map[string]string{scenario.ArgoRollouts: "v1.8.2"}})
		if err != nil {
			t.Fatal(err)
		}
		var got [3]string
		for _, g := range p.Guards {
			if g.ID == c.guard {
				got = [3]string{p.Event, g.Impact(judge.Peak{Value: *g.PredictedWorst, State: g.PredictedState}).Object,
					g.Impact(judge.Peak{Value: *g.PredictedWorst}).Object}
			}
		}
		if want := [3]string{c.event, c.impact, c.withoutState}; got != want {
			t.Errorf("%s %s: got %q, want %q", c.scenario, c.script, got, want)
		}
	}
}
