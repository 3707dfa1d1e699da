package findings

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// Alert groups the findings of one rule that point to the same line, so that a code review shows
// one comment per line.
type Alert struct {
	RuleID      string
	FixLocation Location
	// Findings has one entry per workload, worst first.
	Findings []Finding
}

// GroupByLine groups findings into alerts, in the order of GroupByCause.
func GroupByLine(findings []Finding) []Alert {
	type at struct {
		situation string
		decided   Location
		field     string
	}
	number := map[at]int{}
	var out []Alert
	for _, c := range GroupByCause(findings) {
		for _, f := range c.Findings {
			k := at{f.Rule, f.FixLocation, c.Field}
			i, seen := number[k]
			if !seen {
				i, number[k] = len(out), len(out)
				out = append(out, Alert{RuleID: f.Rule, FixLocation: f.FixLocation})
			}
			out[i].Findings = append(out[i].Findings, f)
		}
	}
	return out
}

// Fingerprint returns an ID that does not change when lines move or more Rollouts inherit the line.
func (a Alert) Fingerprint() string {
	worst := a.Findings[0]
	parts := []string{a.RuleID, a.FixLocation.File}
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
