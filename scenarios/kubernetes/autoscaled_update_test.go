package kubernetes_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/scenariotest"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/scenarios/kubernetes/autoscaled"
)

// autoscaledVersions has one release from each version group of the models, and one that no group covers.
var autoscaledVersions = []string{"v1.34.2", "v1.35.4", "v1.36.3", "v1.37.2", "v1.99.0"}

// autoscaledParams returns the default parameters with change applied.
func autoscaledParams(change func(*autoscaled.UpdateParams)) *autoscaled.UpdateParams {
	p := autoscaled.UpdateScenario.Defaults()
	if change != nil {
		change(p)
	}
	return p
}

func checkAutoscaled(p *autoscaled.UpdateParams) error {
	if err := scenario.CheckBounds(p); err != nil {
		return err
	}
	return autoscaled.UpdateScenario.Check(p, nil)
}

func predictAutoscaled(t testing.TB, version string, p *autoscaled.UpdateParams) judge.Prediction {
	t.Helper()
	out, err := autoscaled.UpdateScenario.Predict(p, scenario.PredictionInput{Versions: map[string]string{scenario.Kubernetes: version}})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// forEachAutoscaledCase calls yield with parameters that cover all branches of the prediction.
func forEachAutoscaledCase(yield func(name, version string, p *autoscaled.UpdateParams)) {
	for _, version := range autoscaledVersions {
		for _, replicas := range []int{1, 3, 8} {
			for _, usage := range []int{1, 50, 85, 90, 100, 110, 130, 400} {
				for _, upper := range []int{3, 10, 30} {
					for _, surge := range []deployment.IntOrPercent{deployment.Int(0), deployment.Percent(25), deployment.Percent(100)} {
						p := autoscaledParams(func(p *autoscaled.UpdateParams) {
							p.Replicas, p.UsagePercentOfTarget, p.MaxReplicas, p.MaxSurge = replicas, usage, upper, surge
						})
						if checkAutoscaled(p) == nil {
							yield(fmt.Sprintf("%s: %d replicas, usage %d, most %d, surge %s", version, replicas, usage, upper, surge),
								version, p)
						}
					}
				}
			}
		}
	}
}

func TestAutoscaledPredictionsUseDefinedSeries(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t) // it sweeps all parameter combinations
	t.Parallel()
	n := 0
	forEachAutoscaledCase(func(name, version string, p *autoscaled.UpdateParams) {
		n++
		prediction := predictAutoscaled(t, version, p)
		scenariotest.CheckSeriesDefined(t, name, prediction)
	})
	if n < 200 {
		t.Errorf("only %d predictions were tried", n)
	}
}

func TestAutoscaledClaimsAreWellFormed(t *testing.T) {
	t.Parallel()
	forEachAutoscaledCase(func(name, version string, p *autoscaled.UpdateParams) {
		prediction := predictAutoscaled(t, version, p)
		scenariotest.CheckWellFormed(t, name, prediction)
		if !slices.ContainsFunc(prediction.Notes, func(n string) bool { return strings.Contains(n, "API is simulated") }) {
			t.Errorf("%s: no note says that the metrics are simulated", name)
		}
	})
}

// TestAutoscaledPredictions checks the predictions for common configurations.
func TestAutoscaledPredictions(t *testing.T) {
	t.Parallel()
	at := func(usage, upper int, change func(*autoscaled.UpdateParams)) *autoscaled.UpdateParams {
		return autoscaledParams(func(p *autoscaled.UpdateParams) {
			p.UsagePercentOfTarget, p.MaxReplicas = usage, upper
			if change != nil {
				change(p)
			}
		})
	}
	startup := func(d time.Duration) func(*autoscaled.UpdateParams) {
		return func(p *autoscaled.UpdateParams) { p.PodStartupTime = scenario.Duration(d) }
	}
	noSurge := func(p *autoscaled.UpdateParams) { p.MaxSurge = deployment.Int(0) }
	double := func(p *autoscaled.UpdateParams) { p.MaxSurge = deployment.Percent(100) }
	for name, c := range map[string]struct {
		params   *autoscaled.UpdateParams
		id, want string
	}{
		"no scaling at the target":                                   {at(100, 20, nil), "replicas", "8"},
		"no scaling within the tolerance":                            {at(110, 20, nil), "replicas", "8"},
		"above the target, the update runs at maxReplicas":           {at(130, 12, nil), "replicas", "12"},
		"above the target, maxReplicas is reached before the update": {at(130, 12, nil), "settled", "8 → 11 → 12"},
		"below the target, the update scales up":                     {at(85, 9, nil), "replicas", "8 → 9"},
		"the scale-up repeats during the update":                     {at(85, 10, startup(13*time.Second)), "replicas", "8 → 9 → 10"},
		"the final size depends on timing":                           {at(85, 40, startup(13*time.Second)), "replicas", "highest 11 to 40 pods"},
		"not without a surge":                                        {at(85, 20, noSurge), "replicas", "8"},
		"far below the target, the default surge is too small":       {at(60, 20, nil), "replicas", "8"},
		"far below the target, a full surge scales up":               {at(60, 10, double), "replicas", "highest exactly 10 pods"},
		"the update is seen more than once in general":               {at(100, 20, nil), "syncs", "at least 2 syncs"},
	} {
		if err := checkAutoscaled(c.params); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		prediction := predictAutoscaled(t, "v1.37.2", c.params)
		i := slices.IndexFunc(prediction.Claims, func(x judge.Claim) bool { return x.ID == c.id })
		if got := prediction.Claims[i].Check.Predicted(); got != c.want {
			t.Errorf("%s: %s is %q, want %q", name, c.id, got, c.want)
		}
	}
}

func TestAutoscaledInvalidParametersAreRejected(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*autoscaled.UpdateParams){
		"<nil>": nil,
		`strategy: the strategy "Recreate" creates no surge pods, which this scenario tests; use RollingUpdate`:                  func(p *autoscaled.UpdateParams) { p.Strategy = "Recreate" },
		"replicas: the replica count 8 is outside the HPA's minReplicas and maxReplicas; expected 9 to 20":                       func(p *autoscaled.UpdateParams) { p.MinReplicas = 9 },
		"replicas: the replica count 8 is outside the HPA's minReplicas and maxReplicas; expected 1 to 7":                        func(p *autoscaled.UpdateParams) { p.MaxReplicas = 7 },
		"maxUnavailable: the update could make all pods unavailable, which leaves the HPA without metrics; lower maxUnavailable": func(p *autoscaled.UpdateParams) { p.MaxUnavailable = deployment.Percent(100) },
		"startup: with a startup time of 1s, the surge can end between two HPA syncs; use at least 6s": func(p *autoscaled.UpdateParams) {
			p.PodStartupTime = scenario.Duration(time.Second)
		},
		"quiet: 5s is too short, expected at least 10s": func(p *autoscaled.UpdateParams) {
			p.QuietPeriod = scenario.Duration(5 * time.Second)
		},
		"startup: the run would take 10m29s, too close to the HPA's 5m0s stabilization window; lower startup or the replica count": func(p *autoscaled.UpdateParams) {
			p.PodStartupTime = scenario.Duration(5 * time.Minute)
		},
		"usage: 0 is too small, expected 1 to 1000": func(p *autoscaled.UpdateParams) { p.UsagePercentOfTarget = 0 },
	} {
		if err := checkAutoscaled(autoscaledParams(change)); fmt.Sprint(err) != want {
			t.Errorf("error %v, want %s", err, want)
		}
	}
}
