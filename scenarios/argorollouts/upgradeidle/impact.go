package upgradeidle

import (
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/model/rollouts"
)

// UpgradeImpact is the predicted effect of a controller upgrade on one Rollout.
type UpgradeImpact struct {
	Rollout manifest.Object
	Effect  rollouts.UpgradeEffect
	Reason  string
}

// PredictImpacts returns the impact on each valid Rollout in f that the upgrade affects.
func PredictImpacts(v rolloutproblem.Validator, f *manifest.Set, from, to string) []UpgradeImpact {
	p := &Params{FromVersion: from, ToVersion: to, validator: v}
	p.Inventory = p.inventory(f)
	var out []UpgradeImpact
	for i, c := range newPredictor(p).predictions {
		if cause := c.effects[0]; !c.Rejected && cause.Effect != rollouts.EffectUntouched {
			out = append(out, UpgradeImpact{f.Rollouts[i], cause.Effect, cause.Reason})
		}
	}
	return out
}

// IsDisruptive reports whether the impact replaces pods or moves traffic.
func (t UpgradeImpact) IsDisruptive() bool { return t.Effect != rollouts.EffectTemplateRewritten }

// GuardDisrupted is the ID of the guard on the Rollouts that the upgrade disrupts.
const GuardDisrupted = guardDisruptedByUpgrade

// An Outlook is what is known about a run with one Rollout before it starts.
type Outlook struct {
	// UntestableReason explains why the run would give no answer, or is "".
	UntestableReason string
	// Reason and Advice are set if the upgrade is predicted to disrupt the Rollout.
	Reason, Advice string
}

// PredictOutlook returns the outlook for one Rollout of f.
func PredictOutlook(v rolloutproblem.Validator, f *manifest.Set, ro manifest.Object, from, to string) Outlook {
	alone, err := f.Only(ro)
	if err != nil {
		return Outlook{UntestableReason: err.Error()}
	}
	p := &Params{FromVersion: from, ToVersion: to, validator: v}
	p.Inventory = p.inventory(alone)
	all := newPredictor(p).predictions
	if len(all) == 0 {
		return Outlook{UntestableReason: "it is not a valid Rollout"}
	}
	c := all[0]
	if effect := c.effects[0].Effect; c.isUntestable() || effect == rollouts.EffectUntouched || effect == rollouts.EffectTemplateRewritten {
		return Outlook{UntestableReason: c.UntestableReason}
	}
	return Outlook{Reason: c.effects[0].Reason, Advice: c.advice(0)}
}
