package findings

import (
	"cmp"
	"slices"

	"reckon.dev/reckon/harness/util/lists"
)

// A Problem is one cause in one workload. It is what reports count as one error or warning.
type Problem struct {
	// Finding is the most severe finding with this cause, and among those the first.
	Finding
	// OtherRules lists the further rules that report the same cause with the same severity.
	OtherRules []RuleID
}

// causeID identifies a cause within one workload.
type causeID struct {
	workload WorkloadRef
	key      string
	rule     RuleID
}

func (f Finding) causeID() causeID {
	switch {
	case f.Rule == RuleIDUnchecked:
		return causeID{f.Workload(), f.Sentence(), f.Rule}
	case f.CauseKey != "":
		return causeID{workload: f.Workload(), key: f.CauseKey}
	case f.SuggestedEdit != nil:
		return causeID{workload: f.Workload(), key: f.SuggestedEdit.Field}
	}
	return causeID{f.Workload(), f.Sentence(), f.Rule}
}

// MergeByCause merges the findings of each workload that have the same cause.
func MergeByCause(findings []Finding) []Problem {
	findings = slices.Clone(findings)
	slices.SortStableFunc(findings, func(a, b Finding) int { return a.Severity.Compare(b.Severity) })
	index := map[causeID]int{}
	var out []Problem
	for _, f := range findings {
		i, seen := index[f.causeID()]
		if !seen {
			index[f.causeID()], out = len(out), append(out, Problem{Finding: f})
		} else if p := &out[i]; f.Severity == p.Severity && f.Rule != p.Rule && !slices.Contains(p.OtherRules, f.Rule) {
			p.OtherRules = append(p.OtherRules, f.Rule)
		}
	}
	return out
}

// WithoutCauses returns the problems whose cause is not among the others.
func WithoutCauses(problems, others []Problem) []Problem {
	known := map[causeID]bool{}
	for _, p := range others {
		known[p.causeID()] = true
	}
	return lists.Filter(problems, func(p Problem) bool { return !known[p.causeID()] })
}

// A Group lists problems of one rule and severity that have the same kind of cause, worst first.
type Group []Problem

// GroupProblems groups problems across workloads. The most severe group comes first, and what could
// not be checked comes after what is known to be wrong.
func GroupProblems(problems []Problem) []Group {
	type key struct {
		severity Severity
		rule     RuleID
		variant  Variant
		cause    string
	}
	problems = slices.Clone(problems)
	rank := func(p Problem) int { return slices.Index([]RuleID{RuleIDUnchecked}, p.Rule) }
	slices.SortStableFunc(problems, func(a, b Problem) int {
		return cmp.Or(a.Severity.Compare(b.Severity), cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Magnitude(), a.Magnitude()))
	})
	return groupBy(problems, func(p Problem) key {
		k := key{severity: p.Severity, rule: p.Rule, variant: p.Variant}
		if p.Source != nil {
			k.cause = p.Source.Cause
		} else if p.SuggestedEdit != nil {
			k.cause = p.SuggestedEdit.Field
		}
		return k
	})
}

// IsRepeatedWarning reports whether the group is one warning for several workloads or sources.
func (g Group) IsRepeatedWarning() bool { return len(g) > 1 && g[0].Severity == SeverityWarning }

// ByLine splits the group by the line that causes each problem.
func (g Group) ByLine() []Group { return groupBy(g, func(p Problem) Location { return p.FixLocation }) }

func groupBy[K comparable](problems []Problem, key func(Problem) K) []Group {
	return lists.Map(lists.GroupBy(problems, key), func(same []Problem) Group { return same })
}

// Magnitude returns how far the finding exceeds its safety limits: the highest ratio of a worst
// value to its limit, or the value itself if the limit is 0. A violation without a number, such as
// a bad final state, counts as 0.
func (f Finding) Magnitude() float64 {
	worst := 0.0
	for _, h := range f.Violations {
		if h.Limit > 0 {
			worst = max(worst, h.Worst/h.Limit)
		} else {
			worst = max(worst, h.Worst)
		}
	}
	return worst
}
