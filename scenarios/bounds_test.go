package scenarios_test

import (
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios"
	"reckon.dev/reckon/scenarios/istiod/connections"
)

func TestTooShortQuietPeriodIsRejected(t *testing.T) {
	t.Parallel()
	for _, s := range scenarios.All() {
		// The quiet period of istiod-throttle precedes the script, and no claim depends on it.
		if !slices.Contains(scenario.ParamNames(s.Defaults()), "quiet") || s.Name == "istiod-throttle" {
			continue
		}
		params, err := scenario.WithParam(s.Defaults(), "quiet", []byte(`"999ms"`))
		if err == nil {
			err = scenario.CheckBounds(params)
		}
		if err == nil || !strings.HasPrefix(err.Error(), "quiet: 999ms is too short") {
			t.Errorf("%s: %v", s.Name, err)
		}
	}
}

func TestInvalidProxyParametersAreRejected(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, value, want string
		recorded          bool // a recording may have it
	}{
		{"requestLimit", "-1", "requestLimit: -1 is too small, expected 0 to 10000", true},
		{"requestLimit", "10000.5", "requestLimit: 10000.5 is too large, expected 0 to 10000", true},
		{"requestLimit", "0.001", "requestLimit: at 0.001 streams/s, 4 replicas need over an hour", true},
		{"steady", `"2562047h"`, "steady: 2562047h0m0s is too long, expected at most 6h", true},
		{"replicas", "0", "replicas: 0 is too small", false},
	} {
		s := connections.RestartScenario.AsScenario()
		params, err := scenario.WithParam(s.Defaults(), c.name, []byte(c.value))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := scenario.Evaluate(s, params, scenario.PredictionInput{}); err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%s=%s: %v", c.name, c.value, err)
		}
		if err := scenario.CheckRecordedBounds(params); (err == nil) != c.recorded {
			t.Errorf("%s=%s in a recording: %v", c.name, c.value, err)
		}
	}
}

func TestDurationsOfMovesAreLimitedExceptInRecordings(t *testing.T) {
	t.Parallel()
	const tooLong = "script[1]: wait 99999h0m0s is too long, expected a duration up to 168h"
	for _, c := range []struct{ scenario, move, want string }{
		{"rollout", `"wait 168h"`, ""},
		{"rollout", `"wait 99999h"`, tooLong},
		{"rollout", `{"wait": "99999h"}`, tooLong},
		{"rollout", `{"steps": [50, "pause 99999h"]}`, "script[1]: pause 99999h0m0s is too long"},
		{"deployment", `"wait 99999h"`, tooLong},
		{"statefulset", `"wait 99999h"`, tooLong},
	} {
		s, err := scenarios.Get(c.scenario)
		if err != nil {
			t.Fatal(err)
		}
		params, err := scenario.WithParam(s.Defaults(), "script", []byte(`["update", `+c.move+`]`))
		if err != nil {
			t.Fatal(err)
		}
		if err := scenario.CheckBounds(params); (err == nil) != (c.want == "") || err != nil && !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%s, %s: got %v, want %q", c.scenario, c.move, err, c.want)
		}
		if err := scenario.CheckRecordedBounds(params); err != nil {
			t.Errorf("%s, %s in a recording: %v", c.scenario, c.move, err)
		}
	}
}
