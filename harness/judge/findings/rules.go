package findings

import (
	"slices"

	"reckon.dev/reckon/harness/util/lists"
)

// Severity tells how much attention a finding needs. Only errors fail a check.
type Severity string

const (
	// SeverityError is for harm that ordinary operations cause and that the owner can prevent.
	SeverityError Severity = "error"
	// SeverityWarning is for harm that may be deliberate, or that only another controller version prevents.
	SeverityWarning Severity = "warning"
	// SeverityInfo is for harm that needs a setting which the workload does not have.
	SeverityInfo Severity = "info"
)

// A Rule documents one kind of finding.
type Rule struct {
	// ID is stable. It names the rule in reports, baselines and annotations.
	ID    string
	Title string
	// Explanation says what the rule finds and why it matters. Remedy says how owners usually fix it.
	Explanation, Remedy string
}

// Rules lists every rule of "reckon check".
var Rules = slices.Concat(rolloutRules, manifestRules)

// RuleIDs returns the IDs of all rules.
func RuleIDs() []string { return lists.Map(Rules, func(r Rule) string { return r.ID }) }

// RuleByID returns the rule with the given ID.
func RuleByID(id string) (Rule, bool) {
	if i := slices.IndexFunc(Rules, func(r Rule) bool { return r.ID == id }); i >= 0 {
		return Rules[i], true
	}
	return Rule{ID: id, Title: id}, false
}
