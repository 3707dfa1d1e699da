package upgradeidle

import (
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/rollouts"
)

// UpgradeImpact is the predicted effect of a controller upgrade on one Rollout.
type UpgradeImpact struct {
	Rollout manifest.Object
	Effect  rollouts.UpgradeEffect
	Reason  string
}

// PredictImpacts returns the impact on each valid Rollout in f that the upgrade affects.
func PredictImpacts(f *manifest.Set, from, to string) []UpgradeImpact {
	p := &Params{FromVersion: from, ToVersion: to}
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
