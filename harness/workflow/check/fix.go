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
	// related lists further objects that the finding or its fixes depend on.
	related []manifest.Object
	// proposed lists alternative fixes, the least drastic first.
	proposed []proposedFix
	// hidesErrors is set if other rules cannot apply before a fix, so that it may reveal errors.
	hidesErrors bool
}

// proposedFix is a change to rendered objects that should remove a finding.
type proposedFix struct {
	description, cost string
	edits             []render.Edit
}
