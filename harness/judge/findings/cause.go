package findings

import (
	"cmp"
	"slices"
)

// Cause groups the findings that are fixed by editing the same field with the same value. Findings
// without a known fix are grouped by rule.
type Cause struct {
	// Field and CurrentValue are the field to edit and its value. They are empty if no fix is
	// known.
	Field, CurrentValue string
	// Precondition is the manifest change, if any, that must happen before these findings affect the
	// workloads.
	Precondition string
	// Findings has one entry per rule and workload, worst first.
	Findings []Finding
}

// GroupByCause groups findings by cause, worst first.
func GroupByCause(findings []Finding) []Cause {
	type key struct{ field, now, behind, rule, kind string }
	number := map[key]int{}
	var out []Cause
	for _, f := range findings {
		k := key{behind: f.Precondition, rule: f.Rule}
		if f.SuggestedEdit != nil {
			k = key{field: f.SuggestedEdit.Field, now: f.SuggestedEdit.CurrentValue, behind: f.Precondition}
		}
		k.kind = f.Kind
		i, seen := number[k]
		if !seen {
			i, number[k] = len(out), len(out)
			out = append(out, Cause{Field: k.field, CurrentValue: k.now, Precondition: k.behind})
		}
		out[i].Findings = append(out[i].Findings, f)
	}
	for _, c := range out {
		slices.SortStableFunc(c.Findings, func(a, b Finding) int { return cmp.Compare(b.Magnitude(), a.Magnitude()) })
	}
	slices.SortStableFunc(out, func(a, b Cause) int {
		return cmp.Or(cmp.Compare(b.Findings[0].Magnitude(), a.Findings[0].Magnitude()), cmp.Compare(len(b.Findings), len(a.Findings)))
	})
	return out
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

// WorkloadCount is the number of workloads that share a value, such as a location or a fix.
type WorkloadCount struct {
	SharedValue  string
	NumWorkloads int
}

// Locations returns the lines to fix, each with its number of workloads.
func (c Cause) Locations() []WorkloadCount {
	return c.tally(func(f Finding) string { return f.FixLocation.String() })
}

// Edits returns the suggested fixes, each with its number of workloads.
func (c Cause) Edits() []WorkloadCount {
	return c.tally(func(f Finding) string {
		if f.SuggestedEdit == nil {
			return "no known fix"
		}
		return f.SuggestedEdit.Instruction
	})
}

// tally counts workloads by a property of their findings, in descending order.
func (c Cause) tally(of func(Finding) string) []WorkloadCount {
	type pair struct {
		rollout WorkloadRef
		of      string
	}
	seen := map[pair]bool{}
	number := map[string]int{}
	var out []WorkloadCount
	for _, f := range c.Findings {
		p := pair{f.Workload(), of(f)}
		if seen[p] {
			continue
		}
		seen[p] = true
		i, known := number[p.of]
		if !known {
			i, number[p.of] = len(out), len(out)
			out = append(out, WorkloadCount{SharedValue: p.of})
		}
		out[i].NumWorkloads++
	}
	slices.SortStableFunc(out, func(a, b WorkloadCount) int { return cmp.Compare(b.NumWorkloads, a.NumWorkloads) })
	return out
}

// NumWorkloads returns the number of affected workloads.
func (c Cause) NumWorkloads() int { return c.tally(func(Finding) string { return "" })[0].NumWorkloads }

// Kind returns the Kubernetes kind of the affected workloads.
func (c Cause) Kind() string { return cmp.Or(c.Findings[0].Kind, "Rollout") }

// WorstPerRule returns the worst finding of each rule.
func (c Cause) WorstPerRule() []Finding {
	seen := map[string]bool{}
	var out []Finding
	for _, f := range c.Findings {
		if !seen[f.Rule] {
			seen[f.Rule] = true
			out = append(out, f)
		}
	}
	return out
}

// WorstReproducible returns the worst finding that has a command to reproduce it, or nil.
func (c Cause) WorstReproducible() *Finding {
	for i := range c.Findings {
		if len(c.Findings[i].ReproduceArgs) > 0 {
			return &c.Findings[i]
		}
	}
	return nil
}
