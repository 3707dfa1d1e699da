package findings

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// Alert groups the findings of one rule that point to the same line, so that a code review shows
// one comment per line.
type Alert struct {
	RuleID      RuleID
	FixLocation Location
	// Findings has one entry per workload, worst first.
	Findings []Finding
}

// GroupByLine groups findings into alerts, worst first.
func GroupByLine(findings []Finding) []Alert {
	type key struct {
		rule     RuleID
		field    string
		severity Severity
		at       Location
	}
	findings = slices.Clone(findings)
	slices.SortStableFunc(findings, func(a, b Finding) int {
		return cmp.Or(a.Severity.Compare(b.Severity), cmp.Compare(b.Magnitude(), a.Magnitude()))
	})
	groups := lists.GroupBy(findings, func(f Finding) key {
		k := key{rule: f.Rule, severity: f.Severity, at: f.FixLocation}
		if f.SuggestedEdit != nil {
			k.field = f.SuggestedEdit.Field
		}
		return k
	})
	return lists.Map(groups, func(same []Finding) Alert { return Alert{same[0].Rule, same[0].FixLocation, same} })
}

// Fingerprint returns an ID that does not change when lines move or more Rollouts inherit the line.
func (a Alert) Fingerprint() string {
	worst := a.Findings[0]
	parts := []string{string(a.RuleID), a.FixLocation.File}
	if worst.SuggestedEdit != nil {
		parts = append(parts, worst.SuggestedEdit.Field)
	}
	if worst.WrittenAs.Manifest.File == a.FixLocation.File {
		parts = append(parts, worst.WrittenAs.Name) // the same for all overlays of a base
	} else if !worst.FixLineIsShared {
		parts = append(parts, worst.WorkloadName)
	}
	sum := sha256.Sum256([]byte(strings.Join(parts, "\n")))
	return hex.EncodeToString(sum[:16])
}
