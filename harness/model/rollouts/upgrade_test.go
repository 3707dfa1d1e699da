package rollouts

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// applyUpgrades starts at the first release and switches to each following one.
func applyUpgrades(m UpgradeTraits, groups ...ReleaseGroup) []UpgradeEffect {
	life := NewUpgradeHistory(m, groups[0])
	var out []UpgradeEffect
	for _, to := range groups[1:] {
		var c UpgradeOutcome
		life, c = life.ChangeVersion(to)
		out = append(out, c.Effect)
	}
	return out
}

func TestUpgradeEffects(t *testing.T) {
	t.Parallel()
	there, newer, back := []ReleaseGroup{Group183, Group19}, []ReleaseGroup{Group19, Group110}, []ReleaseGroup{Group183, Group19, Group183}
	for name, c := range map[string]struct {
		member UpgradeTraits
		groups []ReleaseGroup
		want   []UpgradeEffect
	}{
		"no ordinary Rollout": {UpgradeTraits{CreatedByUpdate: true}, back, []UpgradeEffect{EffectUntouched, EffectUntouched}},
		"no paused one": {UpgradeTraits{CreatedByUpdate: true, WaitsForManualPromotion: true, PausedMidUpdate: true},
			back, []UpgradeEffect{EffectUntouched, EffectUntouched}},
		"preferred anti-affinity, there and back": {UpgradeTraits{CreatedByUpdate: true, AntiAffinity: AntiAffinityPreferred},
			back, []UpgradeEffect{EffectRedeployed, EffectOldReplicaSetReused}},
		"preferred anti-affinity, of a downgrade": {UpgradeTraits{CreatedByUpdate: true, AntiAffinity: AntiAffinityPreferred},
			[]ReleaseGroup{Group110, Group183}, []UpgradeEffect{EffectRedeployed}},
		"no preferred anti-affinity without a change of the hash": {UpgradeTraits{CreatedByUpdate: true,
			AntiAffinity: AntiAffinityPreferred},
			newer, []UpgradeEffect{EffectUntouched}},
		"no preferred anti-affinity before the first update": {UpgradeTraits{AntiAffinity: AntiAffinityPreferred},
			there, []UpgradeEffect{EffectUntouched}},
		"preferred anti-affinity beside one of the template": {UpgradeTraits{CreatedByUpdate: true,
			AntiAffinity: AntiAffinityPreferred, TemplateHasPodAntiAffinity: true}, there, []UpgradeEffect{EffectTemplateRewritten}},
		"required anti-affinity once": {UpgradeTraits{CreatedByUpdate: true, AntiAffinity: AntiAffinityRequired},
			[]ReleaseGroup{Group183, Group19, Group183, Group19}, []UpgradeEffect{EffectTemplateRewritten, EffectUntouched, EffectUntouched}},
		"no required anti-affinity in the middle of an update": {UpgradeTraits{CreatedByUpdate: true, WaitsForManualPromotion: true,
			PausedMidUpdate: true, AntiAffinity: AntiAffinityRequired}, there, []UpgradeEffect{EffectUntouched}},
		"an edited template": {UpgradeTraits{CreatedByUpdate: true, ReplicaSetTemplateEdited: true},
			back, []UpgradeEffect{EffectRedeployed, EffectOldReplicaSetReused}},
		"no edited template that is found by its hash": {UpgradeTraits{CreatedByUpdate: true, ReplicaSetTemplateEdited: true},
			newer, []UpgradeEffect{EffectUntouched}},
		"a twin": {UpgradeTraits{CreatedByUpdate: true, HasDuplicateReplicaSet: true}, back,
			[]UpgradeEffect{EffectOldReplicaSetReused, EffectOldReplicaSetReused}},
		"no inline analysis that v1.8 has stored whole": {UpgradeTraits{CreatedByUpdate: true,
			WaitsForManualPromotion: true, PausedMidUpdate: true, AnalysisStepOmitsDefaults: true}, back,
			[]UpgradeEffect{EffectUntouched, EffectUntouched}},
		"inline analysis whose manifest was applied again": {UpgradeTraits{CreatedByUpdate: true,
			WaitsForManualPromotion: true, PausedMidUpdate: true, AnalysisStepOmitsDefaults: true, ManifestReapplied: true},
			back, []UpgradeEffect{EffectStepsRestarted, EffectStepsRestarted}},
		"inline analysis of a downgrade": {UpgradeTraits{CreatedByUpdate: true,
			WaitsForManualPromotion: true, PausedMidUpdate: true, AnalysisStepOmitsDefaults: true},
			[]ReleaseGroup{Group19, Group183}, []UpgradeEffect{EffectStepsRestarted}},
		"no inline analysis outside of an update": {UpgradeTraits{CreatedByUpdate: true,
			WaitsForManualPromotion: true, AnalysisStepOmitsDefaults: true, ManifestReapplied: true}, there, []UpgradeEffect{EffectUntouched}},
		"no inline analysis within versions that write it alike": {UpgradeTraits{CreatedByUpdate: true,
			WaitsForManualPromotion: true, PausedMidUpdate: true, AnalysisStepOmitsDefaults: true, ManifestReapplied: true},
			[]ReleaseGroup{Group17, Group183}, []UpgradeEffect{EffectUntouched}},
		"anti-affinity first, of one that is paused in front of analysis": {UpgradeTraits{CreatedByUpdate: true,
			WaitsForManualPromotion: true,
			PausedMidUpdate:         true, AnalysisStepOmitsDefaults: true, ManifestReapplied: true, AntiAffinity: AntiAffinityPreferred},
			there, []UpgradeEffect{EffectRedeployed}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := applyUpgrades(c.member, c.groups...); !slices.Equal(got, c.want) {
				t.Errorf("over %v: %v, want %v", c.groups, got, c.want)
			}
		})
	}
}

func TestReapplyAfterV18DefaultsRestartsUpdate(t *testing.T) {
	t.Parallel()
	m := UpgradeTraits{CreatedByUpdate: true, WaitsForManualPromotion: true, PausedMidUpdate: true, AnalysisStepOmitsDefaults: true}
	life := NewUpgradeHistory(m, Group183)
	if _, c := life.ReapplyManifest(); c.Effect != EffectUntouched {
		t.Errorf("under 1.8: %s", c.Effect)
	}
	life, _ = life.ChangeVersion(Group19)
	life, c := life.ReapplyManifest()
	if c.Effect != EffectStepsRestarted || c.Reason == "" || len(c.Basis) == 0 {
		t.Errorf("under 1.9: %+v", c)
	}
	if _, c := life.ReapplyManifest(); c.Effect != EffectUntouched {
		t.Errorf("twice under 1.9: %s", c.Effect)
	}
}

// allUpgradeTraits returns every possible combination of traits.
func allUpgradeTraits(t *rapid.T) UpgradeTraits {
	b := func(name string) bool { return rapid.Bool().Draw(t, name) }
	m := UpgradeTraits{
		AntiAffinity: rapid.SampledFrom([]AntiAffinity{AntiAffinityNone, AntiAffinityPreferred, AntiAffinityRequired}).Draw(t,
			"anti-affinity"),
		TemplateHasPodAntiAffinity: b("own"), AnalysisStepOmitsDefaults: b("bare"), ManifestReapplied: b("reapplied"),
		WaitsForManualPromotion:  b("pauses"),
		ReplicaSetTemplateEdited: b("edited"), HasDuplicateReplicaSet: b("twin"),
	}
	m.PausedMidUpdate = m.WaitsForManualPromotion && b("paused")
	m.CreatedByUpdate = m.PausedMidUpdate || m.HasDuplicateReplicaSet || b("updated")
	return m
}

func TestNothingIsTouchedWithoutAReasonAndWithinOneGroup(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		m := allUpgradeTraits(rt)
		at := rapid.SampledFrom(Groups()).Draw(rt, "from")
		to := rapid.SampledFrom(Groups()).Draw(rt, "to")
		_, c := NewUpgradeHistory(m, at).ChangeVersion(to)
		if at.serialization() == to.serialization() && c.Effect != EffectUntouched {
			rt.Fatalf("%+v from %s to %s: %s", m, at, to, c.Effect)
		}
		if (c.Effect == EffectUntouched) != (c.Reason == "") || (c.Effect == EffectUntouched) != (len(c.Basis) == 0) {
			rt.Fatalf("%+v", c)
		}
		for _, b := range c.Basis {
			if b.String() == "" {
				rt.Fatalf("%+v cites %+v", c, b)
			}
		}
	})
}

func TestRepeatedUpgradeReusesReplicaSets(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		m := allUpgradeTraits(rt)
		m.AnalysisStepOmitsDefaults = false
		effects := applyUpgrades(m, Group183, Group19, Group183, Group19)
		if touched := effects[0] == EffectRedeployed ||
			effects[0] == EffectOldReplicaSetReused; touched != (effects[1] == EffectOldReplicaSetReused) {
			rt.Fatalf("%+v: %v", m, effects)
		}
		if effects[2] == EffectRedeployed || effects[2] == EffectTemplateRewritten {
			rt.Fatalf("%+v: the second upgrade finds nothing that the first left: %v", m, effects)
		}
	})
}
