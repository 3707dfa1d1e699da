package upgradenoop

import (
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/rollouts"
)

// Touch is what another version of the controller does to a Rollout by taking over.
type Touch struct {
	Rollout manifest.Object
	Effect  rollouts.Effect
	Why     string
}

// Touches are those of a fleet, of the Rollouts that are touched.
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

// Disturbs says whether pods or traffic move.
func (t Touch) Disturbs() bool { return t.Effect != rollouts.Rewritten }
