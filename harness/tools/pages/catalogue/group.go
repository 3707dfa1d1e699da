package catalogue

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/tools/pages/trackrecord"
	"reckon.dev/reckon/harness/util/lists"
)

// versionGroup holds the results of a row's versions that behave the same.
type versionGroup rowResults

// groups partitions a table row's versions into groups that have equal results for the IDs in
// apart.
func (l rowResults) groups(apart []string) []versionGroup {
	var out []versionGroup
	for _, s := range l {
		i := slices.IndexFunc(out, func(a versionGroup) bool { return a[0].equalIn(s, apart) })
		if i < 0 {
			i, out = len(out), append(out, nil)
		}
		out[i] = append(out[i], s)
	}
	return out
}

// equalIn reports whether two results have the same predictions for ids, the same mismatches and
// the same exceeded guards, and whether both or neither were run.
func (s cellResult) equalIn(other cellResult, ids []string) bool {
	return !slices.ContainsFunc(ids, func(id string) bool { return s.predicted(id) != other.predicted(id) }) &&
		slices.Equal(s.differs(), other.differs()) && slices.Equal(s.unsafe(), other.unsafe()) && len(s.runs) > 0 == (len(other.runs) > 0)
}

// versions lists the group's versions, or returns "all" if it covers the whole row.
func (a versionGroup) versions(component string, of int) string {
	if len(a) == of && of > 1 {
		return "all"
	}
	var out []string
	for _, s := range a {
		out = append(out, strings.Join(append([]string{s.cell.Versions[component]}, s.cell.UpgradeVersions[component]...), " → "))
	}
	return strings.Join(out, ", ")
}

// describe formats the group's behavior: the given claims, the exceeded guards and any mismatches.
func (a versionGroup) describe(ids []string) string {
	var out []string
	s := a[0]
	for _, id := range ids {
		if s.predicted(id) != "" && !slices.Contains(s.unsafe(), id) {
			out = append(out, trackrecord.EscapeTableCell(s.describePrediction(id))+s.observedSuffix(id))
		}
	}
	for _, id := range s.unsafe() {
		label := s.label(id)
		out = append(out, fmt.Sprintf("**%s: %s**", label.Title, judge.FormatValue(a.worst(id), label.Unit)))
	}
	if len(s.runs) == 0 {
		out = append(out, trackrecord.NotRunLabel)
	}
	if ids := s.differs(); len(ids) > 0 {
		titles := lists.Map(ids, func(id string) string { return s.label(id).Title })
		out = append(out, trackrecord.EscapeTableCell(strings.Join(titles, ", "))+": [not as predicted](#prediction-mismatches)")
	}
	return strings.Join(out, "; ")
}

// worst returns a guard's worst value across the group's versions.
func (a versionGroup) worst(id string) float64 {
	var out float64
	for _, s := range a {
		v := s.representative.Verdict
		out = max(out, *s.worst(v.Guards[guardAt(v, id)]))
	}
	return out
}

// worst returns a guard's observed worst value, or the predicted one if the cell was not run.
func (s cellResult) worst(g judge.GuardResult) *float64 {
	if len(s.runs) == 0 {
		return g.PredictedWorst
	}
	return g.Worst
}
