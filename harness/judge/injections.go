package judge

import (
	"fmt"

	"reckon.dev/reckon/harness/recording/series"
)

// FaultResult reports what one injected fault did.
type FaultResult struct {
	Name  string  `json:"name"`
	AtSec float64 `json:"atSeconds"`
	// EffectCount is how often the fault acted. A fault that never did makes the run inconclusive.
	EffectCount int    `json:"effects"`
	FirstEffect string `json:"firstEffect,omitempty"`
}

func faultResults(set *series.Set) (out []FaultResult) {
	for _, f := range set.InjectedFaults {
		r := FaultResult{Name: f.Name, AtSec: RoundSeconds(f.Begin), EffectCount: len(f.Effects)}
		if len(f.Effects) > 0 {
			r.FirstEffect = f.Effects[0].Value.Text
		}
		out = append(out, r)
	}
	return out
}

// IneffectiveFaults returns a reason for each injected fault that never acted.
func (v Verdict) IneffectiveFaults() (out []string) {
	for _, f := range v.Faults {
		if f.EffectCount == 0 {
			out = append(out, fmt.Sprintf("the fault %q did not take effect", f.Name))
		}
	}
	return out
}
