package findings

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"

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

// A RuleID names a rule in reports, baselines and annotations, so it never changes.
type RuleID string

// IDs of the rules that this package and reports treat specially.
const (
	// RuleIDUnchecked is the rule of a finding about an object that could not be checked.
	RuleIDUnchecked RuleID = "unchecked"
	// RuleIDUpgrade is the rule under which reports show an UpgradeEffect.
	RuleIDUpgrade RuleID = "upgrade"
	// RuleIDEarlyStop is the rule of a finding about pods that stop before the proxy has caught up.
	RuleIDEarlyStop RuleID = "early-stop"
	// RuleIDShutdownDelay is the same for pods that any update deletes.
	RuleIDShutdownDelay RuleID = "shutdown-delay"
	// RuleIDInvalidSpec is the rule for specs that the controller or the API server rejects.
	RuleIDInvalidSpec RuleID = "invalid-spec"
)

// A Rule documents one kind of finding.
type Rule struct {
	ID    RuleID
	Title string
	// Explanation says what the rule finds and why it matters. Remedy says how owners usually fix it.
	Explanation, Remedy string
}

//go:embed rules.md
var rulesMarkdown string

// Rules lists every rule of "reckon check".
var Rules = mustParseRules(rulesMarkdown)

// mustParseRules reads the format that rules.md describes. It panics if a rule is malformed, because the
// text is part of the program.
func mustParseRules(markdown string) []Rule {
	sections := strings.Split(strings.ReplaceAll(markdown, "\r\n", "\n"), "\n## ")
	return lists.Map(sections[1:], func(section string) Rule {
		paragraphs := lists.Map(strings.Split(strings.TrimSpace(section), "\n\n"), func(paragraph string) string {
			return strings.ReplaceAll(paragraph, "\n", " ")
		})
		id, title, hasTitle := strings.Cut(paragraphs[0], ": ")
		remedy, hasRemedy := strings.CutPrefix(paragraphs[len(paragraphs)-1], "Remedy: ")
		if len(paragraphs) != 3 || !hasTitle || !hasRemedy {
			panic(fmt.Sprintf(`rules.md, %q: expected "## ID: TITLE", an explanation and "Remedy: TEXT", one paragraph each`, id))
		}
		return Rule{ID: RuleID(id), Title: title, Explanation: paragraphs[1], Remedy: remedy}
	})
}

// RuleIDs returns the IDs of all rules.
func RuleIDs() []RuleID { return lists.Map(Rules, func(r Rule) RuleID { return r.ID }) }

// RuleByID returns the rule with the given ID.
func RuleByID(id RuleID) (Rule, bool) {
	if i := slices.IndexFunc(Rules, func(r Rule) bool { return r.ID == id }); i >= 0 {
		return Rules[i], true
	}
	return Rule{ID: id, Title: string(id)}, false
}
