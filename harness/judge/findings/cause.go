package findings

import (
	"cmp"
	"slices"
)

// Cause is what findings have in common: a field with a value that one edit or another of it
// mends, or where none is known, the situation.
type Cause struct {
	// Field and Now are those of the edits, "" where there are none.
	Field, Now string
	// Behind is that of the findings.
	Behind string
	// Findings are there once for each situation and Rollout, the worst first.
	Findings []Finding
}

// Causes groups findings, the worst first.
func Causes(findings []Finding) []Cause {
	type key struct{ field, now, behind, situation, kind string }
	number := map[key]int{}
	var out []Cause
	for _, f := range findings {
		k := key{behind: f.Behind, situation: f.Situation}
		if f.Edit != nil {
			k = key{field: f.Edit.Field, now: f.Edit.Now, behind: f.Behind}
		}
		k.kind = f.Kind
		i, seen := number[k]
		if !seen {
			i, number[k] = len(out), len(out)
			out = append(out, Cause{Field: k.field, Now: k.now, Behind: k.behind})
		}
		out[i].Findings = append(out[i].Findings, f)
	}
	for _, c := range out {
		slices.SortStableFunc(c.Findings, func(a, b Finding) int { return cmp.Compare(b.Severity(), a.Severity()) })
	}
	slices.SortStableFunc(out, func(a, b Cause) int {
		return cmp.Or(cmp.Compare(b.Findings[0].Severity(), a.Findings[0].Severity()), cmp.Compare(len(b.Findings), len(a.Findings)))
	})
	return out
}

// Severity orders findings: how many times as much as it may be the worst guard is, or the
// percentage of what may not be at all. An end is none of either.
func (f Finding) Severity() float64 {
	worst := 0.0
	for _, h := range f.Harms {
		if h.Limit > 0 {
			worst = max(worst, h.Worst/h.Limit)
		} else {
			worst = max(worst, h.Worst)
		}
	}
	return worst
}

// Count is something with how many Rollouts have it.
type Count struct {
	Of       string
	Rollouts int
}

// Places are the lines that decide.
func (c Cause) Places() []Count { return c.tally(func(f Finding) string { return f.Decided.String() }) }

// Edits are what heals.
func (c Cause) Edits() []Count {
	return c.tally(func(f Finding) string {
		if f.Edit == nil {
			return "none is known"
		}
		return f.Edit.Do
	})
}

// tally counts Rollouts by something of their findings, the most first.
func (c Cause) tally(of func(Finding) string) []Count {
	type pair struct {
		rollout Rollout
		of      string
	}
	seen := map[pair]bool{}
	number := map[string]int{}
	var out []Count
	for _, f := range c.Findings {
		p := pair{f.Of(), of(f)}
		if seen[p] {
			continue
		}
		seen[p] = true
		i, known := number[p.of]
		if !known {
			i, number[p.of] = len(out), len(out)
			out = append(out, Count{Of: p.of})
		}
		out[i].Rollouts++
	}
	slices.SortStableFunc(out, func(a, b Count) int { return cmp.Compare(b.Rollouts, a.Rollouts) })
	return out
}

// Rollouts is how many have one of the findings.
func (c Cause) Rollouts() int { return c.tally(func(Finding) string { return "" })[0].Rollouts }

// Kind is what those are.
func (c Cause) Kind() string { return cmp.Or(c.Findings[0].Kind, "Rollout") }

// Situations are the worst findings of each situation.
func (c Cause) Situations() []Finding {
	seen := map[string]bool{}
	var out []Finding
	for _, f := range c.Findings {
		if !seen[f.Situation] {
			seen[f.Situation] = true
			out = append(out, f)
		}
	}
	return out
}

// Proof is the worst finding that can be proven, nil if none can.
func (c Cause) Proof() *Finding {
	for i := range c.Findings {
		if len(c.Findings[i].Run) > 0 {
			return &c.Findings[i]
		}
	}
	return nil
}
