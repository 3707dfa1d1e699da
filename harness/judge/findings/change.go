package findings

import (
	"slices"
	"strings"
)

// ReportDiff is the difference between two reports, for two revisions of the manifests or two
// controller versions.
type ReportDiff struct {
	// From and To name the old and the new revision or version.
	From string `json:"from"`
	To   string `json:"to"`
	// Added lists the new or worse findings, and Resolved those that no longer occur.
	Added    []Finding `json:"come"`
	Resolved []Finding `json:"gone"`
	// EditedRollouts lists the Rollouts whose manifests changed.
	EditedRollouts []EditedRollouts `json:"edited,omitempty"`
	// UpgradeEffects lists the Rollouts that the controller upgrade itself changes.
	UpgradeEffects []UpgradeEffect `json:"touched,omitempty"`
}

// EditedRollouts is a group of Rollouts with identical manifest changes.
type EditedRollouts struct {
	Rollouts []WorkloadRef `json:"rollouts"`
	Fields   []FieldChange `json:"fields"`
	// AffectsFindings reports whether the edit changes the result of any rule.
	AffectsFindings bool `json:"matters"`
}

// FieldChange holds the old and new value of a field. An absent value is "".
type FieldChange struct {
	Path string `json:"path"`
	Old  string `json:"was"`
	New  string `json:"is"`
}

// UpgradeEffect is a change that a controller upgrade makes to a group of unedited Rollouts.
type UpgradeEffect struct {
	Rollouts []WorkloadRef `json:"rollouts"`
	Effect   string        `json:"effect"`
	Reason   string        `json:"why"`
	// Disruptive reports whether pods are replaced or traffic shifts.
	Disruptive bool `json:"disturbs"`
}

// NumDisrupted returns the number of Rollouts whose pods or traffic the upgrade disrupts.
func (c *ReportDiff) NumDisrupted() (rollouts int) {
	for _, t := range c.UpgradeEffects {
		if t.Disruptive {
			rollouts += len(t.Rollouts)
		}
	}
	return rollouts
}

// key identifies a finding across reports. It omits the line number, because lines move.
type key struct{ rule, rollout, file, end string }

func (f Finding) key() key {
	k := key{f.Rule, f.WorkloadName, f.Manifest.File, ""}
	if f.Rule == RuleIDUnchecked {
		k.end = f.Violations[0].BadOutcome
		// Prefer the field path to the whole message, so that a baseline survives a rewording.
		if field, _, _ := strings.Cut(k.end, ": "); strings.HasPrefix(field, "spec.") {
			k.end = field
		}
	}
	return k
}

// newOrWorse returns the findings of the first list that are absent from the second list or less
// severe there.
func newOrWorse(findings, others []Finding) []Finding {
	worst := map[key]float64{}
	for _, f := range others {
		worst[f.key()] = max(worst[f.key()], f.Magnitude())
	}
	return slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool {
		before, there := worst[f.key()]
		return there && f.Magnitude() <= before
	})
}

// Compare computes the difference between an older report and this one, and stores it in this
// report.
func (r *Report) Compare(was *Report, from, to string) {
	now, then := slices.Concat(r.Findings, r.AcceptedFindings), slices.Concat(was.Findings, was.AcceptedFindings)
	r.Diff = &ReportDiff{From: from, To: to, Added: newOrWorse(r.Findings, then), Resolved: newOrWorse(then, now)}
	r.Diff.Resolved = slices.DeleteFunc(r.Diff.Resolved, func(f Finding) bool { // a finding that only became milder is not resolved
		return slices.ContainsFunc(now, func(other Finding) bool { return other.key() == f.key() })
	})
}

// AcceptKnown marks a finding as accepted if the given list already contains it with at least the
// same severity.
func (r *Report) AcceptKnown(others []Finding, reason string) {
	fresh := map[key]bool{}
	for _, f := range newOrWorse(r.Findings, others) {
		fresh[f.key()] = true
	}
	r.Accept(func(f Finding) string {
		if fresh[f.key()] {
			return ""
		}
		return reason
	})
}
