package changes

import (
	"slices"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
)

// An Occurrence is the part of a difference that has one cause.
type Occurrence struct {
	Case int `json:"case"`
	states.Difference

	// causes are the first of the Changes. The others follow from them.
	causes []states.Change
	// row is the known change that explains the causes, if one does.
	row *row
	// fields are those of the case.
	fields []string
}

// A splitter hands the changes and the harm of one step to its occurrences.
type splitter struct {
	whole Occurrence
	rest  []states.Change
	parts []Occurrence
}

// attribute splits the differences of a case by cause.
func attribute(c Case, rows []*row) (out []Occurrence) {
	rows = lists.Filter(rows, func(r *row) bool { return r.isPossibleWith(c.Fields) })
	for _, d := range c.Differences {
		s := splitter{whole: Occurrence{Case: c.Number, Difference: d, fields: c.Fields}, rest: slices.Clone(d.Changes)}
		slices.SortStableFunc(s.rest, func(a, b states.Change) int { return a.Aspect().Rank() - b.Aspect().Rank() })
		s.takeKnown(lists.Filter(rows, func(r *row) bool { return r.appliesTo(d) }))
		for len(s.rest) > 0 {
			aspect := s.rest[0].Aspect()
			s.take(nil, func(c states.Change) bool { return c.Aspect() == aspect })
			s.takeEffects(len(s.parts) - 1)
		}
		for _, h := range d.Harm {
			s.addHarm(h)
		}
		out = append(out, s.parts...)
	}
	return out
}

// takeKnown gives each row the changes that its patterns match, and then their effects.
func (s *splitter) takeKnown(rows []*row) {
	for _, r := range rows {
		if slices.ContainsFunc(s.rest, func(c states.Change) bool { return r.isShownBy(c, s.whole.Difference) }) {
			s.take(r, func(c states.Change) bool { return r.covers(c, s.whole.Difference) })
		}
	}
	for i := range s.parts {
		s.takeEffects(i)
	}
}

// take makes an occurrence of the remaining changes that match.
func (s *splitter) take(r *row, matches func(states.Change) bool) {
	part := s.whole
	part.row, part.causes, part.Harm = r, lists.Filter(s.rest, matches), nil
	part.Changes = slices.Clone(part.causes)
	s.parts, s.rest = append(s.parts, part), slices.DeleteFunc(s.rest, matches)
}

// takeEffects adds to an occurrence the remaining changes that can follow from its causes.
func (s *splitter) takeEffects(i int) {
	part := &s.parts[i]
	aspects := lists.Unique(lists.Map(part.causes, states.Change.Aspect))
	follows := func(c states.Change) bool {
		aspect := c.Aspect()
		return slices.ContainsFunc(aspects, func(a states.Aspect) bool { return a.LeadsTo(aspect) })
	}
	part.Changes = append(part.Changes, lists.Filter(s.rest, follows)...)
	s.rest = slices.DeleteFunc(s.rest, follows)
}

// addHarm gives harm to the known change that is known for it, or else to the first unknown cause. Harm that has no
// such cause, or that only some runs show, is an occurrence of its own: no row excuses it.
func (s *splitter) addHarm(h states.Harm) {
	i := slices.IndexFunc(s.parts, func(o Occurrence) bool { return o.row != nil && o.row.isKnownFor(h.Guarantee) })
	if i < 0 && h.Shown == h.NewRuns {
		i = slices.IndexFunc(s.parts, func(o Occurrence) bool {
			return o.row == nil && o.aspect() != states.AspectWording && o.isSteady()
		})
	}
	if i < 0 {
		part := s.whole
		part.Changes, part.Harm = []states.Change{changeOf(h)}, nil
		i, s.parts = len(s.parts), append(s.parts, part)
	}
	s.parts[i].Harm = append(s.parts[i].Harm, h)
}

// aspect returns the aspect of the occurrence's first cause. It is empty for harm without a cause.
func (o Occurrence) aspect() states.Aspect {
	if len(o.causes) == 0 {
		return ""
	}
	return o.causes[0].Aspect()
}

// guarantee returns the most serious guarantee that only the new version breaks, or "".
func (o Occurrence) guarantee() states.Guarantee {
	if len(o.Harm) == 0 {
		return ""
	}
	return o.Harm[0].Guarantee
}

// isSteady reports whether every run shows the occurrence.
func (o Occurrence) isSteady() bool { return len(o.Harm) == 0 || o.Harm[0].Shown == o.Harm[0].NewRuns }

func (o Occurrence) isConfirmed() bool {
	if len(o.Harm) > 0 {
		return o.Harm[0].IsConfirmedBy(o.RunsNeeded)
	}
	return o.Runs >= o.RunsNeeded || o.isOnlyListed() && o.Runs >= listingRuns
}

// listingRuns is the number of runs that confirm a change which fails no gate.
const listingRuns = 3

// isOnlyListed reports whether the occurrence is a reworded message, or a panic or loop of the old version only.
func (o Occurrence) isOnlyListed() bool {
	isFailure := func(b states.Breach) bool { return b.Guarantee.IsAboutTheController() }
	return len(o.Harm) == 0 && (slices.ContainsFunc(o.Repairs, isFailure) || o.aspect() == states.AspectWording)
}

// isIntermittent reports whether further runs would not confirm the harm of the occurrence.
func (o Occurrence) isIntermittent() bool {
	return !o.isSteady() && !o.isConfirmed() &&
		(o.Runs >= states.MaxRuns || o.Runs >= o.RunsNeeded && o.Harm[0].Shown == 1)
}

// addsRequests reports whether the new version makes several times as many API requests of some kind.
func (o Occurrence) addsRequests() bool {
	return slices.ContainsFunc(o.causes, func(c states.Change) bool {
		return c.Object == states.RequestsObject && directionOf(c) == more
	})
}

// signatures returns those of the occurrence's causes.
func (o Occurrence) signatures() []signature { return lists.Unique(lists.Map(o.causes, signatureOf)) }

// hasCauseOf reports whether two occurrences belong to one entry: they have the same row, or no row and either the
// same broken guarantee or a cause in common. All rewordings are one entry.
func (o Occurrence) hasCauseOf(other Occurrence) bool {
	switch {
	case o.row != nil || other.row != nil:
		return o.row != nil && other.row != nil && o.row.ID == other.row.ID
	case o.guarantee() != "" && o.guarantee() == other.guarantee():
		return true
	case o.aspect() != other.aspect():
		return false
	}
	theirs := other.signatures()
	return o.aspect() == states.AspectWording ||
		slices.ContainsFunc(o.signatures(), func(s signature) bool { return slices.Contains(theirs, s) })
}

// attributeProblems returns an occurrence for each guarantee that both versions break in a step.
func attributeProblems(c Case, rows []*row) []Occurrence {
	return lists.Map(c.Problems, func(d states.Difference) Occurrence {
		d.Changes = []states.Change{changeOf(d.Harm[0])}
		known, _ := lists.Find(rows, func(r *row) bool {
			return r.isPossibleWith(c.Fields) && r.appliesTo(d) && r.isShownBy(d.Changes[0], d)
		})
		return Occurrence{Case: c.Number, Difference: d, row: known, fields: c.Fields}
	})
}

// changeOf returns harm in the form of a change.
func changeOf(h states.Harm) states.Change {
	return states.Change{Object: states.GuardsObject, Field: string(h.Guarantee), Old: states.Unset, New: h.Detail}
}
