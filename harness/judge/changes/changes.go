// Package changes groups the differences between two versions of a controller by their cause, and decides
// which of them block an upgrade. It does no I/O.
package changes

import (
	"cmp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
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
}

// An Entry is a group of differences with one cause.
type Entry struct {
	// ID is the name by which users accept the change.
	ID     string `json:"id"`
	Effect Effect `json:"effect"`
	// Summary is one or two sentences.
	Summary string `json:"summary"`
	// Needs lists the fields without which the change does not show, as far as that is known.
	Needs []string `json:"needs,omitempty"`
	Known *Known   `json:"known,omitempty"`
	// Accepted is the user's reason for accepting the change.
	Accepted string `json:"accepted,omitempty"`
	// Workloads names the user's workloads whose scripts show the change. MayAffect names the others that have
	// the fields that it needs.
	Workloads []string `json:"workloads,omitempty"`
	MayAffect []string `json:"mayAffect,omitempty"`
	// IsUnused is set if the change needs a feature that none of the user's workloads has.
	IsUnused bool `json:"unused,omitempty"`
	// IsConfirmed is set if reruns have ruled out a race. An expected change is not rerun.
	IsConfirmed bool `json:"confirmed"`
	// Cases lists the cases that show the change.
	Cases []int `json:"cases"`
	// Example is the shortest way that is known to show it.
	Example Occurrence `json:"example"`
	// Script holds the moves of Example, and Command repeats it. The caller sets both.
	Script  []string `json:"script,omitempty"`
	Command []string `json:"command,omitempty"`
	// Evidence holds the earliest occurrence in each case that has the entry's Effect, the shortest first.
	Evidence []Occurrence `json:"-"`

	// all holds every occurrence, and row the known change that they match, if any.
	all []Occurrence
	row *row
}

// An Occurrence is the part of a difference that has one cause.
type Occurrence struct {
	Case int `json:"case"`
	states.Difference

	// fields are those of the case.
	fields []string
}

// IsExpected reports whether the change lets an upgrade pass.
func (e Entry) IsExpected() bool {
	return e.Accepted != "" || e.IsUnused || e.Effect == Existing || e.Known != nil && e.Effect != LessSafe
}

// Fails reports whether the change blocks the upgrade.
func (e Entry) Fails() bool { return !e.IsExpected() && e.IsConfirmed }

// IsUndecided reports whether the change needs more runs.
func (e Entry) IsUndecided() bool { return !e.IsExpected() && !e.IsConfirmed }

// ConfirmingCases is the number of cases that confirm a change if each shows it in two runs of each version.
// That mistakes a race for a change as rarely as states.ConfirmingRuns runs of one case do.
const ConfirmingCases = states.ConfirmingRuns - 1

// Group returns one entry for each cause, those that need attention first. The notes name the acceptances
// that have no effect.
func Group(cases []Case, o Options) (entries []Entry, notes []string) {
	rows := o.changeRows()
	entries = collect(cases, func(c Case) []attribution { return attribute(c, rows) })
	var accepted []string
	for _, text := range o.Accept {
		for id := range findings.Acceptances(text) {
			accepted = append(accepted, id)
		}
	}
	for i := range entries {
		entries[i].complete(o)
		entries[i].ID = entries[i].chooseID(accepted)
	}
	reasons, notes := findings.MatchAcceptances(o.Accept, lists.Map(entries, func(e Entry) string { return e.ID }))
	for i, e := range entries {
		entries[i].Accepted = reasons[e.ID]
	}
	Sort(entries)
	return entries, notes
}

// collect returns an entry for each cause of the attributions of the cases.
func collect(cases []Case, attributionsOf func(Case) []attribution) (entries []Entry) {
	for _, c := range cases {
		for _, a := range attributionsOf(c) {
			i := slices.IndexFunc(entries, a.belongsTo)
			if i < 0 {
				i = len(entries)
				entries = append(entries, Entry{row: a.row})
			}
			entries[i].all = append(entries[i].all, a.Occurrence)
		}
	}
	return entries
}

// Sort puts the entries that need attention first, and among them those that the user's workloads show.
func Sort(entries []Entry) {
	slices.SortStableFunc(entries, func(a, b Entry) int {
		return cmp.Or(a.rank()-b.rank(), a.Effect.rank()-b.Effect.rank(), len(b.Workloads)-len(a.Workloads),
			len(b.Cases)-len(a.Cases))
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

// complete derives the exported fields from the occurrences.
func (e *Entry) complete(o Options) {
	evidence := e.all
	switch harmful := e.withEffect(LessSafe); {
	case e.Effect == Existing:
	case len(harmful) > 0 && (e.row == nil || !e.row.IsNewField || slices.ContainsFunc(harmful, o.isOfUser)):
		e.Effect, evidence = LessSafe, harmful
	case e.row != nil:
		e.Effect = e.row.effect()
	case len(e.withEffect(Safer)) > 0:
		e.Effect = Safer
	default:
		e.Effect = Changed
	}
	caseOf := func(o Occurrence) int { return o.Case }
	e.Cases = lists.Unique(lists.Map(e.all, caseOf))
	e.Evidence = lists.Map(lists.GroupBy(evidence, caseOf), func(inCase []Occurrence) Occurrence { return inCase[0] })
	slices.SortStableFunc(e.Evidence, func(a, b Occurrence) int { return a.Move - b.Move })
	e.Example = slices.MaxFunc(e.Evidence, func(a, b Occurrence) int { return a.Runs - b.Runs })
	e.IsConfirmed = e.Example.Runs >= states.ConfirmingRuns ||
		lists.Count(e.Evidence, func(o Occurrence) bool { return o.Runs >= 2 }) >= ConfirmingCases
	if e.row != nil {
		e.Summary, e.Known = e.row.summary(), e.row.known()
		e.Needs = lists.Map(e.row.Needs, func(need string) string { return strings.TrimSuffix(need, ".") })
	} else {
		e.Summary = e.describeExample()
	}
	e.matchWorkloads(o)
}

func (e Entry) withEffect(effect Effect) []Occurrence {
	return lists.Filter(e.all, func(o Occurrence) bool { return effectOf(o.Changes) == effect })
}

// chooseID returns the entry's ID. The cases of an unknown change can start with different fields, each of
// which gives an ID. One that the user has accepted comes first, so that it holds for another seed.
func (e Entry) chooseID(accepted []string) string {
	ids := lists.Map(e.all, func(o Occurrence) string {
		id := signatureOf(o.Changes[0]).id()
		if e.row != nil {
			id = e.row.ID
		}
		if e.Effect == LessSafe { // accepting a change must not accept harm that turns out to follow from it
			id += "-less-safe"
		}
		return id
	})
	return ids[max(slices.IndexFunc(ids, func(id string) bool { return slices.Contains(accepted, id) }), 0)]
}

// FindIn returns where another case shows the same change, with the same harm.
func (e Entry) FindIn(c Case, o Options) (Occurrence, bool) {
	attributions := attribute(c, o.changeRows())
	if e.Effect == Existing {
		attributions = attributeProblems(c, o.problemRows())
	}
	found, ok := lists.Find(attributions, func(a attribution) bool {
		isSame := a.row == nil && e.row == nil && a.has(e.Example.Changes[0]) || a.row != nil && a.belongsTo(e)
		return isSame && (e.Effect != LessSafe || effectOf(a.Changes) == LessSafe)
	})
	return found.Occurrence, ok
}

// SetExample replaces the example with a shorter one. needs is nil unless the change has been seen to need each
// of those fields.
func (e *Entry) SetExample(example Occurrence, needs []string, o Options) {
	example.Runs = e.Example.Runs
	e.Example = example
	if e.row == nil {
		e.Summary, e.Needs = e.describeExample(), needs
		e.matchWorkloads(o)
	}
}

func (e Entry) describeExample() string {
	if e.Effect == Existing {
		return describeProblem(e.Example.Difference)
	}
	return Describe(e.Example.Difference)
}
