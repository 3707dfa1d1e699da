package findings

import (
	"cmp"
	"slices"

	"reckon.dev/reckon/harness/util/lists"
)

// Severity tells how much attention a finding needs. By default only errors fail a check.
type Severity string

const (
	// SeverityError is for harm that ordinary operations cause and that the owner can prevent.
	SeverityError Severity = "error"
	// SeverityWarning is for harm that may be deliberate, or that only another controller version prevents.
	SeverityWarning Severity = "warning"
	// SeverityInfo is for harm that the manifest asks for, or that needs a setting which the workload does not have.
	SeverityInfo Severity = "info"
)

// Compare orders severities, the most severe first. An empty severity counts as an error.
func (s Severity) Compare(other Severity) int {
	milder := []Severity{SeverityWarning, SeverityInfo}
	return cmp.Compare(slices.Index(milder, s), slices.Index(milder, other))
}

// A Rule documents one kind of finding.
type Rule struct {
	// ID is stable. It names the rule in reports, baselines and annotations.
	ID    string
	Title string
	// Explanation says what the rule finds and why it matters. Remedy says how owners usually fix it.
	Explanation, Remedy string
}

// Rules lists every rule of "reckon check".
var Rules = slices.Concat(rolloutRules, manifestRules, []Rule{upgradeRule})

// RuleIDUpgrade is the rule ID under which reports show an UpgradeEffect.
const RuleIDUpgrade = "upgrade"

var upgradeRule = Rule{
	ID: RuleIDUpgrade, Title: "Upgrading the controller disrupts a Rollout",
	Explanation: "With --from and --to, Reckon predicts what the new controller does to Rollouts whose manifests are unchanged. " +
		"The rule reports pods that are replaced and traffic that shifts.",
	Remedy: "Plan the upgrade as an update of these Rollouts, and test it first with reckon gate. The annotation " +
		AcceptAnnotation + " does not apply to this rule.",
}

// RuleIDs returns the IDs of all rules.
func RuleIDs() []string { return lists.Map(Rules, func(r Rule) string { return r.ID }) }

// RuleByID returns the rule with the given ID.
func RuleByID(id string) (Rule, bool) {
	if i := slices.IndexFunc(Rules, func(r Rule) bool { return r.ID == id }); i >= 0 {
		return Rules[i], true
	}
	return Rule{ID: id, Title: id}, false
}
