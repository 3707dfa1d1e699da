package upgradeidle

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/scenariotest"
)

// plannedParams returns the defaults with change applied, loaded and validated as planning does.
func plannedParams(t testing.TB, change func(*Params)) *Params {
	t.Helper()
	p := Scenario.Defaults()
	change(p)
	p.UseValidator(rolloutvalidation.Validator)
	if err := Scenario.LoadParamFiles(p, noDirectory); err != nil {
		t.Fatal(err)
	}
	if err := Scenario.Check(p, nil); err != nil {
		t.Fatal(err)
	}
	return p
}

// pairs yields every pair of releases that the model distinguishes, plus one release that it does
// not know.
func pairs(yield func(name string, from, to string, back bool)) {
	versions := []string{"v1.7.2", "v1.8.3", "v1.9.2", "v1.10.1", "v1.99.0"}
	for _, from := range versions {
		for _, to := range versions {
			for _, back := range []bool{false, true} {
				yield(fmt.Sprintf("%s to %s, back %t", from, to, back), from, to, back)
			}
		}
	}
}

func TestPredictionsUseDefinedSeriesAndCiteSources(t *testing.T) {
	t.Parallel()
	pairs(func(name, from, to string, back bool) {
		p := plannedParams(t, func(p *Params) { p.FromVersion, p.ToVersion, p.RevertAfterwards = from, to, back })
		prediction, err := Scenario.Predict(p, scenario.PredictionInput{Capabilities: cluster.CapabilitiesOf(cluster.ProviderEmbedded)})
		if err != nil {
			t.Fatal(err)
		}
		scenariotest.CheckSeriesDefined(t, name, prediction)
		scenariotest.CheckWellFormed(t, name, prediction)
	})
}

// affectedRollouts returns the predicted effect of an upgrade on each Rollout that it affects.
func affectedRollouts(k *predictor, upgradeIndex int) map[string]rollouts.UpgradeEffect {
	out := map[string]rollouts.UpgradeEffect{}
	for _, c := range k.predictions {
		if c.effects[upgradeIndex].Effect != rollouts.EffectUntouched {
			out[c.Name] = c.effects[upgradeIndex].Effect
		}
	}
	return out
}

func TestGeneratedRolloutsCoverEachEffect(t *testing.T) {
	t.Parallel()
	up := map[string]rollouts.UpgradeEffect{
		"required": rollouts.EffectTemplateRewritten, "preferred-beside-own": rollouts.EffectTemplateRewritten,
		"preferred":       rollouts.EffectRedeployed,
		"preferred-steps": rollouts.EffectRedeployed, "preferred-paused": rollouts.EffectRedeployed,
		"bluegreen-anti-affinity": rollouts.EffectRedeployed, "edited": rollouts.EffectRedeployed,
		"edited-paused":      rollouts.EffectRedeployed,
		"twin":               rollouts.EffectOldReplicaSetReused,
		"analysis-reapplied": rollouts.EffectStepsRestarted,
	}
	down := maps.Clone(up)
	down["analysis-paused"] = rollouts.EffectStepsRestarted
	back := map[string]rollouts.UpgradeEffect{"analysis-reapplied": rollouts.EffectStepsRestarted}
	for name, e := range up {
		if e == rollouts.EffectRedeployed || e == rollouts.EffectOldReplicaSetReused {
			back[name] = rollouts.EffectOldReplicaSetReused
		}
	}
	for name, c := range map[string]struct {
		from, to string
		leg      int
		want     map[string]rollouts.UpgradeEffect
	}{
		"up":             {"v1.8.3", "v1.9.2", 0, up},
		"and back":       {"v1.8.3", "v1.9.2", 1, back},
		"down":           {"v1.9.2", "v1.8.3", 0, down},
		"within a group": {"v1.9.2", "v1.10.1", 0, map[string]rollouts.UpgradeEffect{}},
		"not at all":     {"v1.8.3", "v1.8.3", 0, map[string]rollouts.UpgradeEffect{}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			k := newPredictor(plannedParams(t, func(p *Params) { p.FromVersion, p.ToVersion, p.RevertAfterwards = c.from, c.to, true }))
			if got := affectedRollouts(k, c.leg); !maps.Equal(got, c.want) {
				t.Errorf("touched %v, want %v", got, c.want)
			}
		})
	}
}

func TestGeneratedManifestsAreValid(t *testing.T) {
	t.Parallel()
	p := plannedParams(t, func(*Params) {})
	if n := len(p.Inventory.Rollouts); n < 25 || len(p.Inventory.Problems) > 0 || len(p.Inventory.UnknownDocuments) > 0 {
		t.Errorf("%d Rollouts, problems %v, unknown %v", n, p.Inventory.Problems, p.Inventory.UnknownDocuments)
	}
	for _, m := range p.Inventory.Rollouts {
		if m.UntestableReason != "" || m.PausedMidUpdate && !m.WaitsForManualPromotion ||
			m.WaitsForManualPromotion && !m.PausedMidUpdate && slices.Contains(m.Features, setupPaused) {
			t.Errorf("%+v", m)
		}
	}
}

func TestReleasesAreEachVersionOnce(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		from, to string
		want     []string
	}{{"v1.8.3", "v1.9.2", []string{"v1.8.3", "v1.9.2"}}, {"v1.8.3", "v1.8.3", []string{"v1.8.3"}}} {
		p := &Params{FromVersion: c.from, ToVersion: c.to, RevertAfterwards: true}
		if got := Scenario.Releases(p)[scenario.ArgoRollouts]; !slices.Equal(got, c.want) {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestInvalidParametersAreRejected(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*Params)
		field  string
	}{
		"no version":                  {func(p *Params) { p.FromVersion = "" }, "from"},
		"no release":                  {func(p *Params) { p.ToVersion = "latest" }, "to"},
		"a directory without release": {func(p *Params) { p.ToVersion = "../fork" }, "to"},
		"paused without a fleet":      {func(p *Params) { p.KeepPaused = true }, "paused"},
		"no time to watch":            {func(p *Params) { p.WatchDuration = 0 }, "watch"},
	} {
		p := Scenario.Defaults()
		c.change(p)
		if err, ok := cmp.Or(scenario.CheckBounds(p), Scenario.Check(p, nil)).(*scenario.FieldError); !ok || err.Field != c.field {
			t.Errorf("%s: %v", name, err)
		}
	}
	p := Scenario.Defaults()
	p.ManifestPath = "no such directory"
	if err, ok := Scenario.LoadParamFiles(p, noDirectory).(*scenario.FieldError); !ok || err.Field != "fleet" {
		t.Errorf("a directory that is not there: %v", err)
	}
}
