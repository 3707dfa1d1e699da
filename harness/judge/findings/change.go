package findings

import "slices"

// Change is how a report differs from that of another state of the fleet, or of another
// version of the controller.
type Change struct {
	// From and To name both.
	From string `json:"from"`
	To   string `json:"to"`
	// Come are findings that are new or worse, Gone those that are not there any more.
	Come []Finding `json:"come"`
	Gone []Finding `json:"gone"`
	// Edited are Rollouts that were changed.
	Edited []Edited `json:"edited,omitempty"`
	// Touched are Rollouts that the change of the version does something to by itself.
	Touched []Touched `json:"touched,omitempty"`
}

// Edited are Rollouts that differ in the same from what they were.
type Edited struct {
	Rollouts []Rollout `json:"rollouts"`
	Fields   []Field   `json:"fields"`
	// Matters: a situation goes otherwise.
	Matters bool `json:"matters"`
}

// Field is one with both values, "" where it is not there.
type Field struct {
	Path string `json:"path"`
	Was  string `json:"was"`
	Is   string `json:"is"`
}

// Touched are Rollouts that another version of the controller changes by itself.
type Touched struct {
	Rollouts []Rollout `json:"rollouts"`
	Effect   string    `json:"effect"`
	Why      string    `json:"why"`
	// Disturbs: pods or traffic move.
	Disturbs bool `json:"disturbs"`
}

// Disturbed is how many Rollouts lose pods or traffic by the change of the version alone.
func (c *Change) Disturbed() (rollouts int) {
	for _, t := range c.Touched {
		if t.Disturbs {
			rollouts += len(t.Rollouts)
		}
	}
	return rollouts
}

// key tells findings of one report apart. Lines move.
type key struct{ situation, rollout, file, end string }

func (f Finding) key() key {
	k := key{f.Situation, f.Rollout, f.Manifest.File, ""}
	if f.Situation == Unchecked {
		k.end = f.Harms[0].End
	}
	return k
}

// New are the findings that others do not have, or not as bad.
func New(findings, others []Finding) []Finding {
	worst := map[key]float64{}
	for _, f := range others {
		worst[f.key()] = max(worst[f.key()], f.Severity())
	}
	return slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool {
		before, there := worst[f.key()]
		return there && f.Severity() <= before
	})
}

// Compare says what became of the findings of another report.
func (r *Report) Compare(was *Report, from, to string) {
	now, then := slices.Concat(r.Findings, r.Accepted), slices.Concat(was.Findings, was.Accepted)
	r.Change = &Change{From: from, To: to, Come: New(r.Findings, then), Gone: New(then, now)}
	r.Change.Gone = slices.DeleteFunc(r.Change.Gone, func(f Finding) bool { // it is only milder now
		return slices.ContainsFunc(now, func(other Finding) bool { return other.key() == f.key() })
	})
}

// AcceptKnown sets the findings apart that others have too, and not milder.
func (r *Report) AcceptKnown(others []Finding, reason string) {
	fresh := map[key]bool{}
	for _, f := range New(r.Findings, others) {
		fresh[f.key()] = true
	}
	r.Accept(func(f Finding) string {
		if fresh[f.key()] {
			return ""
		}
		return reason
	})
}
