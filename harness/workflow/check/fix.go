package check

import (
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
)

// ruleFinding is a finding whose fixes are not verified yet.
type ruleFinding struct {
	findings.Finding
	workload manifest.Object
	// proposed lists alternative fixes, best first.
	proposed []proposedFix
}

// proposedFix is a change to rendered objects that should remove a finding.
type proposedFix struct {
	description, cost string
	edits             []render.Edit
}

// verifyFixes sets the Fixes of each finding from its proposed fixes.
func (w *reportBuilder) verifyFixes(_ *manifest.Set, found []ruleFinding) {
	for i, f := range found {
		for _, p := range f.proposed {
			found[i].Fixes = append(found[i].Fixes, findings.Fix{Description: p.description, Cost: p.cost})
		}
	}
}
