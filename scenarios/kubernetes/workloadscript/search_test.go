package workloadscript

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/testutil/tier"
)

func paramsOf(t testing.TB, of scenario.Scenario, set string) any {
	t.Helper()
	params := of.Defaults()
	if err := json.Unmarshal([]byte(set), params); err != nil {
		t.Fatal(err)
	}
	return params
}

func TestTheShortestScriptIsFound(t *testing.T) {
	t.Parallel()
	const parallel = `{"policy":"Parallel"}`
	for _, c := range []struct {
		of                        scenario.Scenario
		set, releases, what, want string
	}{
		{DeploymentScenario.AsScenario(), `{}`, "v1.34.3", "gap", ""},
		{DeploymentScenario.AsScenario(), `{}`, "v1.34.3", "short", "bad update, scale 5, scale 15, bad update, scale 10"},
		{DeploymentScenario.AsScenario(), `{"strategy":"Recreate"}`, "v1.34.3", "gap", "update"},
		{DeploymentScenario.AsScenario(), `{"strategy":"Recreate"}`, "v1.33.4 v1.34.3", "gap", ""},
		{StatefulSetScenario.AsScenario(), `{}`, "v1.34.3", faultStuck, "bad update, update"},
		{StatefulSetScenario.AsScenario(), `{}`, "v1.34.3", "gap", "bad update, scale 1"},
		{StatefulSetScenario.AsScenario(), parallel, "v1.34.3", faultStuck, ""},
		{StatefulSetScenario.AsScenario(), parallel, "v1.34.3 v1.35.0", faultStuck, "bad update, update"},
		{StatefulSetScenario.AsScenario(), `{"policy":"Parallel","replicas":6,"maxUnavailable":2}`, "v1.34.3 v1.35.0",
			faultStuck, "bad update, update"},
		{StatefulSetScenario.AsScenario(), parallel, "v1.34.3 v1.35.4", faultDiverged, ""},
	} {
		got := ""
		for _, f := range (FaultSearch{paramsOf(t, c.of, c.set), strings.Fields(c.releases), DefaultSearchLimits()}).Run(t.Context(),
			5).Discoveries {
			if f.Finding.Type == c.what && got == "" {
				got = strings.Join(f.ShortestMoves, ", ")
			}
		}
		if got != c.want {
			t.Errorf("%s %s on %s: %s after %q, want %q", c.of.Name, c.set, c.releases, c.what, got, c.want)
		}
	}
}

// The search skips scripts that lead to a known state. Trying all scripts must find no other faults
// and no shorter scripts.
func TestDeduplicationLosesNoFault(t *testing.T) {
	t.Parallel()
	moves := 3
	if tier.Wide.Enabled() {
		moves++
	}
	for _, params := range []any{
		paramsOf(t, DeploymentScenario.AsScenario(), `{"replicas":3,"maxSurge":"100%","maxUnavailable":0}`),
		paramsOf(t, StatefulSetScenario.AsScenario(), `{"partition":1}`),
		paramsOf(t, StatefulSetScenario.AsScenario(), `{"policy":"Parallel"}`),
	} {
		s := FaultSearch{params, []string{"v1.34.3"}, DefaultSearchLimits()}
		all, forms := map[FaultKind]int{}, map[string]bool{}
		var walk func(script []move)
		walk = func(script []move) {
			on := s.simulateReleases(script)
			if on == nil {
				return
			}
			forms[stateKey(on)] = true
			for _, k := range s.faults(on) {
				if all[k] == 0 || len(script) < all[k] {
					all[k] = len(script)
				}
			}
			for _, m := range s.moves(on[0]) {
				if len(script) < moves {
					walk(append(slices.Clone(script), m))
				}
			}
		}
		walk(nil)
		result, got := s.Run(t.Context(), moves), map[FaultKind]int{}
		for _, f := range result.Discoveries {
			got[f.Finding] = len(f.ShortestMoves)
		}
		if !maps.Equal(got, all) || result.StatesVisited != len(forms) {
			t.Errorf("%+v: %v in %d states, want %v in %d", params, got, result.StatesVisited, all, len(forms))
		}
	}
}
