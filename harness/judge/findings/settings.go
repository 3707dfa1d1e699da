package findings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/plural"
)

// SettingsEffect tells what a settings file has changed about a result.
type SettingsEffect struct {
	File string `json:"file"`
	// ExcludedPaths counts the files and directories that were left out.
	ExcludedPaths int `json:"excludedPaths"`
	// SwitchedOff, Lowered, Raised and Accepted count findings.
	SwitchedOff int `json:"switchedOff"`
	Lowered     int `json:"lowered"`
	Raised      int `json:"raised"`
	Accepted    int `json:"accepted"`
	// WorkloadsWithAssumptions counts the workloads about which the file states something.
	WorkloadsWithAssumptions int `json:"workloadsWithAssumptions"`
	// Limits holds the limits that replace the defaults, by guard.
	Limits map[string]float64 `json:"limits,omitempty"`
	// Changes lists how the file differs from that of the older revision.
	Changes []string `json:"changes,omitempty"`
}

func (e SettingsEffect) String() string {
	var parts []string
	for _, count := range []struct {
		n          int
		noun, verb string
	}{
		{e.ExcludedPaths, "path", "excluded"}, {e.SwitchedOff, "problem", "switched off"},
		{e.Lowered, "problem", "lowered"},
		{e.Raised, "problem", "raised"}, {e.Accepted, "problem", "accepted"},
		{e.WorkloadsWithAssumptions, "workload", "with assumptions"},
	} {
		if count.n > 0 {
			parts = append(parts, plural.Count(count.n, count.noun)+" "+count.verb)
		}
	}
	for _, guard := range slices.Sorted(maps.Keys(e.Limits)) {
		parts = append(parts, fmt.Sprintf("limit of %s is %g", guard, e.Limits[guard]))
	}
	if len(parts) == 0 {
		return e.File + ": nothing is switched off"
	}
	return e.File + ": " + strings.Join(parts, ", ")
}

// SetSeverities gives each finding the severity that severityOf returns, and counts the changes in effect.
// A finding for which it returns "" moves to r.SwitchedOff.
func (r *Report) SetSeverities(effect *SettingsEffect, severityOf func(Finding) Severity) {
	all := slices.Concat(r.Findings, r.Advisories)
	r.Findings, r.Advisories = []Finding{}, nil
	for _, f := range all {
		severity := severityOf(f)
		switch order := severity.Compare(f.Severity); {
		case severity == "":
			effect.SwitchedOff++
			f.Severity, f.AcceptReason = SeverityInfo, "the rule is off in "+effect.File
			r.SwitchedOff = append(r.SwitchedOff, f)
			continue
		case order > 0:
			effect.Lowered++
		case order < 0:
			effect.Raised++
		}
		f.Severity = severity
		r.Add(f)
	}
}
