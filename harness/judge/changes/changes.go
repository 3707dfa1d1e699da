// Package changes groups the differences between two versions of a controller by their cause, and decides
// which of them block an upgrade. It does no I/O.
package changes

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
)

// A Case is the comparison of all runs of one test case.
type Case struct {
	Number int
	// Fields lists the optional fields of the API that the case sets, such as "canary.dynamicStableScale".
	Fields []string
	states.Comparison
}

// Options hold what decides whether a change is expected.
type Options struct {
	// Component selects the table of known changes.
	Component string
	// OldRelease and NewRelease select the known changes. For a fork, they are its base.
	OldRelease, NewRelease string
	// Accept is as in findings.MatchAcceptances.
	Accept map[string]string
	// Workloads are the user's. If HasAllWorkloads is set, a change that cannot affect any of them is expected.
	Workloads       []Workload
	HasAllWorkloads bool

	// firstConditions holds those of each case, by its number. Group sets it.
	firstConditions map[int][]states.Condition
}

// Group returns one entry for each cause, those that need attention first. The notes name the acceptances
// that have no effect, and the known changes that no run can show.
func Group(cases []Case, o Options) (entries []Entry, notes []string) {
	o.firstConditions = map[int][]states.Condition{}
	for _, c := range cases {
		o.firstConditions[c.Number] = c.FirstConditions
	}
	rows := o.changeRows()
	all := slices.Concat(lists.Map(cases, func(c Case) []Occurrence { return attribute(c, rows) })...)
	for _, group := range joinCompanions(groupByCause(all)) {
		entries = append(entries, newEntry(group, false, o))
	}
	notes = append(accept(entries, o.Accept), untestedNotes(rows, o.Workloads)...)
	Sort(entries)
	return entries, notes
}

// groupByCause joins the occurrences that have a cause in common, directly or through others.
func groupByCause(all []Occurrence) (groups [][]Occurrence) {
	// Many occurrences are alike, so only the first of each kind is compared with the others.
	kinds := lists.GroupBy(all, func(o Occurrence) string {
		return fmt.Sprintf("%p %s %v", o.row, o.guarantee(), o.signatures())
	})
	var joined [][][]Occurrence
	for _, kind := range kinds {
		isRelated := func(group [][]Occurrence) bool {
			return slices.ContainsFunc(group, func(other []Occurrence) bool { return kind[0].hasCauseOf(other[0]) })
		}
		related := slices.Concat(lists.Filter(joined, isRelated)...)
		joined = append(slices.DeleteFunc(joined, isRelated), append(related, kind))
	}
	return lists.Map(joined, func(group [][]Occurrence) []Occurrence { return slices.Concat(group...) })
}

// joinCompanions joins an unknown change to another one without which it never occurs. That must occur in the same
// steps, or be one from which anything can follow.
func joinCompanions(groups [][]Occurrence) (out [][]Occurrence) {
	type step struct{ inCase, move int }
	stepsOf := func(group []Occurrence) sets.Set[step] {
		return sets.New(lists.Map(group, func(o Occurrence) step { return step{o.Case, o.Move} })...)
	}
	isUnknown := func(group []Occurrence) bool {
		return group[0].row == nil && group[0].aspect() != states.AspectWording && group[0].isSteady()
	}
	slices.SortStableFunc(groups, func(a, b []Occurrence) int { return len(stepsOf(b)) - len(stepsOf(a)) })
	for _, group := range groups {
		steps := stepsOf(group)
		i := slices.IndexFunc(out, func(other []Occurrence) bool {
			others := stepsOf(other)
			return isUnknown(group) && isUnknown(other) && others.IsSuperset(steps) &&
				(len(others) == len(steps) || other[0].aspect().LeadsTo(states.AspectPods))
		})
		if i < 0 {
			out = append(out, group)
		} else {
			out[i] = append(out[i], group...)
		}
	}
	return out
}

// GroupProblems returns one entry for each guarantee that both versions break in some way. Those that are not known
// come first.
func GroupProblems(cases []Case, o Options) []Entry {
	rows := o.problemRows()
	all := slices.Concat(lists.Map(cases, func(c Case) []Occurrence { return attributeProblems(c, rows) })...)
	groups := lists.GroupBy(all, func(o Occurrence) string {
		if o.row != nil {
			return o.row.ID
		}
		return problemKey(o)
	})
	entries := lists.Map(groups, func(group []Occurrence) Entry { return newEntry(group, true, o) })
	isKnown := func(e Entry) bool { return e.Known != nil }
	return append(slices.DeleteFunc(slices.Clone(entries), isKnown), lists.Filter(entries, isKnown)...)
}

// Sort puts the entries that need attention first, and among them the most serious and those that the user's
// workloads show.
func Sort(entries []Entry) {
	slices.SortStableFunc(entries, func(a, b Entry) int {
		return cmp.Or(a.rank()-b.rank(), a.Effect.rank()-b.Effect.rank(), len(b.Workloads)-len(a.Workloads),
			a.Example.rank()-b.Example.rank(), len(b.Cases)-len(a.Cases), cmp.Compare(a.ID, b.ID))
	})
}

// rank orders entries by how much attention they need.
func (e Entry) rank() int {
	switch {
	case e.Fails():
		return 0
	case e.IsUndecided():
		return 1
	}
	return 2
}

// rank is lower for an occurrence that says more about why its entry matters.
func (o Occurrence) rank() int {
	const afterAllGuarantees = 100
	if g := o.guarantee(); g != "" {
		return g.Rank()
	}
	return afterAllGuarantees + o.aspect().Rank()
}

// FindIn returns where another case shows the same change, with the same harm.
func (e Entry) FindIn(c Case, o Options) (Occurrence, bool) {
	return lists.Find(attribute(c, o.changeRows()), func(found Occurrence) bool {
		return found.hasCauseOf(e.Example) && found.guarantee() == e.Guarantee && found.isSteady()
	})
}
