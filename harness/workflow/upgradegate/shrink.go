package upgradegate

import (
	"encoding/json"
	"slices"

	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/repeatable/casegen"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// variantsPerCase limits the variants that a gate runs. One takes about a fifth of the time of a case, and a
// change needs 20 to 40.
const variantsPerCase = 4

func variantKey(params statescript.Params) string {
	text, _ := json.Marshal(params) // they were planned from JSON
	return string(text)
}

// addVariant returns the variant with the given parameters, and adds it if it is new.
func (c *Case) addVariant(params statescript.Params) *Case {
	key := variantKey(params)
	if c.variants == nil {
		c.variants = map[string]*Case{}
	}
	if c.variants[key] == nil {
		c.variants[key] = &Case{Number: c.Number, Params: params,
			Old: Side{Cell: c.Old.Cell}, New: Side{Cell: c.New.Cell}}
	}
	return c.variants[key]
}

// A shrinking looks for the smallest variant of a case that shows a change. It removes ever smaller groups of
// parts. It depends only on the variants that have run, so it continues after a resume or a merge.
type shrinking struct {
	entry   changes.Entry
	options changes.Options
	source  *Case
	// origin is the source up to the change, and parts are its parts.
	origin statescript.Params
	parts  []casegen.Part

	// smallest is the smallest case so far, and example is where it shows the change.
	smallest statescript.Params
	example  changes.Occurrence
	// needs is set once no part of smallest can be removed, and another run of it has shown the change.
	needs []string
	// isShown is set at the same time.
	isShown bool
	// pending holds the variants that must run before the shrinking can go on.
	pending []statescript.Params
}

// shrink returns how far the variants so far shrink an entry.
func shrink(e changes.Entry, cases []*Case, o changes.Options) *shrinking {
	if !isShrunk(e) {
		return &shrinking{}
	}
	var best *shrinking
	for _, occurrence := range e.Evidence {
		c := caseNumbered(cases, occurrence.Case)
		origin := c.madeMoves(occurrence.Move)
		s := &shrinking{entry: e, options: o, source: c, origin: origin, parts: casegen.PartsOf(origin),
			smallest: origin, example: occurrence}
		s.run()
		if best == nil || s.cost() < best.cost() {
			best = s
		}
	}
	return best
}

// cost estimates the work that is left. A case with a cluster of its own is the last choice.
func (s *shrinking) cost() int {
	const ownCluster = 1000
	cost := len(casegen.PartsOf(s.smallest)) * len(s.smallest.Script)
	if !s.source.Old.Cell.SharesCluster && len(s.pending) > 0 {
		cost += ownCluster
	}
	return cost
}

func (s *shrinking) run() {
	removed := s.guess()
	if len(s.pending) > 0 {
		return
	}
	var kept []int
	for i := range s.parts {
		if !slices.Contains(removed, i) {
			kept = append(kept, i)
		}
	}
	const firstGroups = 4
	for size := (len(kept) + firstGroups - 1) / firstGroups; len(kept) > 0; {
		spare := lists.Filter(slices.Collect(slices.Chunk(kept, size)), func(group []int) bool {
			return s.showsWithout(slices.Concat(removed, group))
		})
		if len(s.pending) > 0 {
			return
		}
		all := slices.Concat(spare...)
		if len(spare) > 1 && !s.showsWithout(slices.Concat(removed, all)) { // the groups stand in for each other
			if len(s.pending) > 0 {
				return
			}
			all = spare[0]
		}
		removed = append(removed, all...)
		kept = slices.DeleteFunc(slices.Clone(kept), func(i int) bool { return slices.Contains(all, i) })
		if size == 1 && len(spare) == 0 {
			break
		}
		size = (size + 1) / 2
	}
	_, s.isShown = s.find(s.confirmation())
	if !s.isShown {
		return
	}
	proven := lists.Filter(kept, func(i int) bool { return s.isProvenNeed(i, removed) })
	s.needs = lists.Unique(lists.Map(proven, func(i int) string { return s.parts[i].Field }))
	if !s.origin.HasRollout() { // a case keeps its kind
		s.needs = slices.Insert(s.needs, 0, s.origin.Workload().Kind())
	}
}

// guess returns the largest of the usual groups of parts without which the change shows.
func (s *shrinking) guess() []int {
	spare := lists.Filter(casegen.Guesses(s.parts), func(group []int) bool {
		return len(group) > 0 && s.showsWithout(group)
	})
	if len(spare) == 0 {
		return nil
	}
	return slices.MaxFunc(spare, func(a, b []int) int { return len(a) - len(b) })
}

// isProvenNeed reports whether a part that cannot be removed is a field that the change needs. That is not shown
// by a variant that has no valid run, or whose Rollout is invalid without the field.
func (s *shrinking) isProvenNeed(part int, removed []int) bool {
	result := s.source.variants[variantKey(s.without(slices.Concat(removed, []int{part})))].Compare()
	return s.parts[part].Field != "" && result.IsComplete && result.FirstEnding == ""
}

func (s *shrinking) without(removed []int) statescript.Params {
	return casegen.Without(s.origin, lists.Map(removed, func(i int) casegen.Part { return s.parts[i] }))
}

// showsWithout reports whether the change shows without some parts, and keeps the smallest case that does.
func (s *shrinking) showsWithout(removed []int) bool {
	params := s.without(removed)
	occurrence, ok := s.find(params)
	if !ok {
		return false
	}
	shortest := s.source.variants[variantKey(params)].madeMoves(occurrence.Move)
	if sizeOf(shortest) <= sizeOf(s.smallest) {
		s.smallest, s.example = shortest, occurrence
	}
	return true
}

// confirmation returns the smallest case as a variant that has not run yet.
func (s *shrinking) confirmation() statescript.Params {
	out := s.smallest
	out.Features, out.Notes = nil, []string{"This is the smallest case that shows " + s.entry.ID + "."}
	return out
}

// find returns where a variant shows the change. It adds a variant that has not run to s.pending.
func (s *shrinking) find(params statescript.Params) (_ changes.Occurrence, ok bool) {
	variant := s.source.variants[variantKey(params)]
	if variant == nil {
		s.pending = append(s.pending, params)
		return changes.Occurrence{}, false
	}
	return s.entry.FindIn(variant.forGrouping(), s.options)
}

func sizeOf(p statescript.Params) int { return len(casegen.PartsOf(p)) }

// isShrunk reports whether the gate looks for the smallest case of an entry. One run of a variant says nothing about a
// change that only some runs show.
func isShrunk(e changes.Entry) bool { return e.Fails() && e.Known == nil && e.IsSteady() }

// nextVariants returns the cells that shrink the failing changes that are not known, the worst first. budget is a
// number of cases.
func nextVariants(cases []*Case, o changes.Options, budget int) (out []plan.Cell) {
	// reserve keeps variants for the changes that come first, so that the budget finishes some.
	const reserve = 25
	left := budget * variantsPerCase
	for _, c := range cases {
		left -= len(c.variants)
	}
	entries, _ := changes.Group(lists.Map(cases, (*Case).forGrouping), o)
	for _, e := range entries {
		s := shrink(e, cases, o)
		if len(s.pending) > left {
			break
		}
		if len(s.pending) > 0 {
			left -= max(len(s.pending), reserve)
		}
		for _, params := range s.pending {
			out = append(out, s.source.variantCells(params)...)
		}
	}
	return out
}

// variantCells returns the cells of a variant on both versions, unless it has been requested before.
func (c *Case) variantCells(params statescript.Params) (out []plan.Cell) {
	if c.variants[variantKey(params)] != nil {
		return nil
	}
	c.addVariant(params)
	for _, cell := range c.rerunBoth() {
		cell.Rerun.IsVariant = true
		cell.ExpectedDurationSec *= float64(len(params.Script)) / float64(len(c.Params.Script))
		cell.Params, _ = json.Marshal(params) // they were planned from JSON
		out = append(out, cell)
	}
	return out
}
