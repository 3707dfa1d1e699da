package kubernetes_test

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/scenariotest"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/scenarios/kubernetes/eviction"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// evictionVersions has one release for each set of refusal messages, and one that the model does not cover.
var evictionVersions = []string{"v1.34.2", "v1.36.3", "v1.37.2", "v1.99.0"}

func predictEviction(t testing.TB, p *eviction.Params, version string) judge.Prediction {
	t.Helper()
	out, err := eviction.Scenario.Predict(p, scenario.PredictionInput{Versions: map[string]string{scenario.Kubernetes: version}})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func evictionParams(change func(*eviction.Params)) *eviction.Params {
	p := eviction.Scenario.Defaults()
	change(p)
	return p
}

// forEachEvictionCase calls yield for every valid parameter combination, at a few replica counts.
func forEachEvictionCase(t testing.TB, yield func(name string, p *eviction.Params, version string)) {
	t.Helper()
	limits := []deployment.IntOrPercent{deployment.Int(0), deployment.Int(2), deployment.Percent(50)}
	for _, replicas := range []int{1, 3} {
		for _, budget := range []string{eviction.PDBMinAvailable, eviction.PDBMaxUnavailable, eviction.NoPDB} {
			for _, limit := range limits {
				for _, policy := range []string{eviction.PolicyUnset, "AlwaysAllow"} {
					for _, how := range []string{eviction.MethodEvictions, eviction.MethodDrain, eviction.MethodKubectl} {
						for _, replacement := range []string{eviction.ReplacementAfterStartup, eviction.ReplacementNeverReady} {
							for i, version := range evictionVersions {
								p := evictionParams(func(p *eviction.Params) {
									p.Replicas, p.PDBLimitField, p.PDBLimit, p.UnhealthyPodEvictionPolicy, p.Method, p.ReplacementReadiness = replicas,
										budget, limit, policy, how, replacement
									p.UnreadyPods, p.PDBCount = i%(replicas+1), 1+i%2
								})
								if budget == eviction.NoPDB {
									p.UnhealthyPodEvictionPolicy, p.PDBCount = eviction.PolicyUnset, 1
								}
								if err := eviction.Scenario.Check(p, nil); err != nil {
									t.Fatal(err)
								}
								yield(fmt.Sprintf("%+v at %s", *p, version), p, version)
							}
						}
					}
				}
			}
		}
	}
}

func TestEvictionPredictionsUseDefinedSeries(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t) // it sweeps all parameter combinations
	t.Parallel()
	forEachEvictionCase(t, func(name string, p *eviction.Params, version string) {
		out := predictEviction(t, p, version)
		scenariotest.CheckSeriesDefined(t, name, out)
	})
}

func TestEvictionClaimsAreWellFormed(t *testing.T) {
	t.Parallel()
	forEachEvictionCase(t, func(name string, p *eviction.Params, version string) {
		out := predictEviction(t, p, version)
		scenariotest.CheckWellFormed(t, name, out)
		if len(out.Notes) > 0 {
			t.Errorf("%s: notes %q", name, out.Notes)
		}
		if eviction.Scenario.ExpectedDuration(p) <= 0 {
			t.Errorf("%s: takes no time", name)
		}
	})
}

func predicted(t testing.TB, p *eviction.Params, id string) string {
	t.Helper()
	for _, c := range predictEviction(t, p, "v1.37.2").Claims {
		if c.ID == id {
			return c.Check.Predicted()
		}
	}
	return "no claim"
}

// TestEvictionPredictions checks the predictions for common configurations.
func TestEvictionPredictions(t *testing.T) {
	t.Parallel()
	one := func(change func(*eviction.Params)) *eviction.Params {
		return evictionParams(func(p *eviction.Params) {
			p.Replicas, p.PDBLimit, p.Evictions = 1, deployment.Int(1), 3
			change(p)
		})
	}
	for name, c := range map[string]struct {
		params   *eviction.Params
		id, want string
	}{
		"one pod that must be available is never evicted": {one(func(*eviction.Params) {}), "answers", "429 → 429 → 429"},
		"a refused eviction creates no pod":               {one(func(*eviction.Params) {}), "live", "1"},
		"without a budget there is a gap": {one(func(p *eviction.Params) { p.PDBLimitField = eviction.NoPDB }),
			"outage", "1.000 s to 6.000 s"},
		"it has no end if the new pod is never ready": {one(func(p *eviction.Params) {
			p.PDBLimitField, p.ReplacementReadiness = eviction.NoPDB, eviction.ReplacementNeverReady
		}), "outage", "0 pods"},
		"a crash loop blocks a drain": {one(func(p *eviction.Params) {
			p.UnreadyPods, p.Method = 1, eviction.MethodDrain
		}), "answers", "429 → 429 → 429"},
		"AlwaysAllow evicts a crash-looping pod": {one(func(p *eviction.Params) {
			p.UnreadyPods, p.Method, p.UnhealthyPodEvictionPolicy = 1, eviction.MethodDrain, "AlwaysAllow"
		}), "answers", "201"},
		"a second budget is an error": {evictionParams(func(p *eviction.Params) { p.PDBCount = 2 }), "answers", "500 → 500 → 500"},
		"a drain fails at once with two PDBs": {evictionParams(func(p *eviction.Params) {
			p.PDBCount, p.Method = 2, eviction.MethodDrain
		}), "left-on-node", "3 pods"},
		"a drain waits for the new pods": {evictionParams(func(p *eviction.Params) { p.Method = eviction.MethodDrain }),
			"answers", "201 → 429 → 429 → 201 → 429 → 201"},
		"the cause names both numbers": {one(func(*eviction.Params) {}), "cause",
			"The disruption budget drill needs 1 healthy pods and has 1 currently"},
		"a budget that lets the only pod go is a gap too": {one(func(p *eviction.Params) {
			p.PDBLimitField, p.Evictions = eviction.PDBMaxUnavailable, 1
		}), "outage", "1.000 s to 6.000 s"},
		"desiredHealthy of zero pods is not predicted": {one(func(p *eviction.Params) {
			p.PDBLimit, p.UnreadyPods, p.UnhealthyPodEvictionPolicy = deployment.Percent(100), 1, "AlwaysAllow"
		}), "desired", "no claim"},
	} {
		if got := predicted(t, c.params, c.id); got != c.want {
			t.Errorf("%s: %s is %q, want %q", name, c.id, got, c.want)
		}
	}
}

// Guard limits default to 0. If evictions run in parallel and new pods become ready, the outage is
// not predictable.
func TestGuardsTakeTheDrillsLimits(t *testing.T) {
	t.Parallel()
	onDrain := func(change func(*eviction.Params)) *eviction.Params {
		return evictionParams(func(p *eviction.Params) { p.Method = eviction.MethodDrain; change(p) })
	}
	kubectl := func(change func(*eviction.Params)) *eviction.Params {
		return evictionParams(func(p *eviction.Params) {
			p.Method, p.PDBLimitField = eviction.MethodKubectl, eviction.NoPDB
			change(p)
		})
	}
	for name, c := range map[string]struct {
		params *eviction.Params
		limits map[string]float64
		want   string // id, limit and expected value of each guard
	}{
		"evictions":       {evictionParams(func(*eviction.Params) {}), nil, "gap 0 0"},
		"a drill's limit": {evictionParams(func(*eviction.Params) {}), map[string]float64{workload.OutageGuard: 1}, "gap 1 0"},
		"a drain":         {onDrain(func(*eviction.Params) {}), nil, "gap 0 0, left 0 0"},
		"a drain that never finishes": {onDrain(func(p *eviction.Params) {
			p.ReplacementReadiness = eviction.ReplacementNeverReady
		}), map[string]float64{eviction.PodsLeftOnNodeGuard: 2}, "gap 0 0, left 2 2"},
		"a drain without budget": {onDrain(func(p *eviction.Params) { p.PDBLimitField = eviction.NoPDB }), nil, "gap 0 1, left 0 0"},
		"all at once":            {kubectl(func(*eviction.Params) {}), nil, "gap 0 -, left 0 0"},
		"parallel evictions, permanent outage": {kubectl(func(p *eviction.Params) {
			p.ReplacementReadiness = eviction.ReplacementNeverReady
		}), nil, "gap 0 1, left 0 0"},
		"parallel evictions, one pod": {kubectl(func(p *eviction.Params) { p.Replicas = 1 }), nil, "gap 0 1, left 0 0"},
		"all at once, a floor": {kubectl(func(p *eviction.Params) { p.PDBLimitField = eviction.PDBMinAvailable }),
			nil, "gap 0 0, left 0 0"},
	} {
		out, err := eviction.Scenario.Predict(c.params, scenario.PredictionInput{Guards: c.limits,
			Versions: map[string]string{scenario.Kubernetes: "v1.37.2"}})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, g := range out.Guards {
			expected := "-"
			if g.PredictedWorst != nil {
				expected = fmt.Sprint(*g.PredictedWorst)
			}
			got = append(got, fmt.Sprintf("%s %g %s", g.ID, g.Limit, expected))
		}
		if text := strings.Join(got, ", "); text != c.want {
			t.Errorf("%s: %s, want %s", name, text, c.want)
		}
	}
}

func TestEvictionInvalidParametersAreRejected(t *testing.T) {
	t.Parallel()
	for want, p := range map[string]*eviction.Params{
		"unready: 4 unready pods exceed the 3 replicas; lower unready or raise replicas": evictionParams(func(p *eviction.Params) { p.UnreadyPods = 4 }),
		"budgets: cannot create 2 PodDisruptionBudgets with budget=none; set budget to minAvailable or maxUnavailable": evictionParams(func(p *eviction.Params) {
			p.PDBLimitField, p.PDBCount = eviction.NoPDB, 2
		}),
		"unhealthyPodEvictionPolicy: an eviction policy for unhealthy pods needs a PodDisruptionBudget; set budget to minAvailable or maxUnavailable": evictionParams(func(p *eviction.Params) {
			p.PDBLimitField, p.UnhealthyPodEvictionPolicy = eviction.NoPDB, "AlwaysAllow"
		}),
		"replicas: 0 is too small, expected 1 to 100":                                              evictionParams(func(p *eviction.Params) { p.Replicas = 0 }),
		`how: unknown value "drains", expected evictions | drain | kubectl, did you mean "drain"?`: evictionParams(func(p *eviction.Params) { p.Method = "drains" }),
	} {
		if err := eviction.Scenario.Check(p, nil); fmt.Sprint(err) != want {
			t.Errorf("error %v, want %s", err, want)
		}
	}
}
