package xdsgate

import (
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
)

// accept applies the user's acceptances, and notes those that have no effect.
func (r *Result) accept(bySource map[string]string) {
	reasons, notes := findings.MatchAcceptances(bySource, lists.Map(r.Findings, func(f Finding) string { return f.ID }))
	r.Notes = append(r.Notes, notes...)
	for i, f := range r.Findings {
		r.Findings[i].Accepted = reasons[f.ID]
	}
}
