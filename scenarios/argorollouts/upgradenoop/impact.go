package upgradenoop

import (
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/rollouts"
)

// UpgradeImpact is the predicted effect of a controller upgrade on one Rollout.
type Touch struct {
	Rollout manifest.Object
	Effect  rollouts.Effect
	Why     string
}

// PredictImpacts returns the impact on each valid Rollout in f that the upgrade affects.
func Touches(f *manifest.Fleet, from, to string) []Touch {
	p := &Params{From: from, To: to}
	p.Inventory = p.inventory(f)
	var out []Touch
	for i, c := range newKey(p).fates {
		if cause := c.legs[0]; f.Rollouts[i].Flaw == "" && cause.Effect != rollouts.Untouched {
			out = append(out, Touch{f.Rollouts[i], cause.Effect, cause.Why})
		}
	}
	return out
}

// IsDisruptive reports whether the impact replaces pods or moves traffic.
func (t Touch) Disturbs() bool { return t.Effect != rollouts.Rewritten }
