package resolve

import (
	"cmp"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
)

// CoverageNotes returns a warning for each component version in the runs that Reckon's controller
// models have not been verified against.
func CoverageNotes(runs []report.RunData) []string {
	used := scenario.VersionSet{}
	for _, r := range runs {
		for _, c := range r.Header.Components {
			used.Add(c.Name, cmp.Or(c.BaseRelease, c.Version))
		}
	}
	return used.CoverageNotes()
}
