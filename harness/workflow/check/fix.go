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
