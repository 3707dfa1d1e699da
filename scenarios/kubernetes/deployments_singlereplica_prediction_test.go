package kubernetes_test

import (
	"encoding/json"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/deployments"
)

func with(t *testing.T, text string) *deployments.SingleReplicaRestartParams {
	t.Helper()
	params := deployments.SingleReplicaRestartScenario.Defaults()
	if err := json.Unmarshal([]byte(text), params); err != nil {
		t.Fatal(err)
	}
	return params
}

// TestPredictedPeakErrorRate checks the error guard's expected value on real pods, in percent.
func TestPredictedPeakErrorRate(t *testing.T) {
	t.Parallel()
	none, all := 0.0, 100.0
	for name, c := range map[string]struct {
		params string
		want   *float64
	}{
		"drain: the error rate is unpredictable":    {`{}`, nil},
		"preStop: none":                             {`{"preStop":"3s"}`, &none},
		"linger: none":                              {`{"linger":"3s"}`, &none},
		"no surge: all requests of one second fail": {`{"maxSurge":0,"maxUnavailable":1}`, &all},
		"no surge with preStop: depends on timing":  {`{"maxSurge":0,"maxUnavailable":1,"preStop":"3s"}`, nil},
		"Recreate: all of a second":                 {`{"strategy":"Recreate","preStop":"3s"}`, &all},
		"pods with a concurrency limit":             {`{"preStop":"3s","concurrency":1}`, nil},
	} {
		p, err := deployments.SingleReplicaRestartScenario.Predict(with(t, c.params),
			scenario.PredictionInput{Capabilities: cluster.CapabilitiesOf(cluster.ProviderKind)})
		if err != nil {
			t.Fatal(err)
		}
		for _, g := range p.Guards {
			if g.ID != judge.ErrorsGuard {
				continue
			}
			if (g.PredictedWorst == nil) != (c.want == nil) || c.want != nil && *g.PredictedWorst != *c.want {
				t.Errorf("%s: expected %v, want %v", name, g.PredictedWorst, c.want)
			}
		}
	}
}

func TestFlapRequiresScriptedReadiness(t *testing.T) {
	t.Parallel()
	needs := deployments.SingleReplicaRestartScenario.RequiredCapabilities(with(t, `{"minReadySeconds":4,"flap":true}`))
	if missing := cluster.CapabilitiesOf(cluster.ProviderKind).Missing(needs); len(missing) != 1 ||
		missing[0] != cluster.CapabilityScriptedReadiness {
		t.Errorf("kind lacks %v", missing)
	}
}
