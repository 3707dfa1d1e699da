package changes

import (
	"cmp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
)

// Effect says what a change means for the safety of an update.
type Effect string

// The effects.
const (
	// LessSafe means that only the new version breaks a guarantee, or makes several times the API requests for an
	// unknown reason.
	LessSafe Effect = "less safe"
	// Intermittent means that only the new version has broken a guarantee, but too rarely to rule out a race.
	Intermittent Effect = "intermittent"
	// Caution marks a known change whose only harm is more API requests.
	Caution Effect = "caution"
	Changed Effect = "changed"
	// Safer means that only the old version breaks a guarantee, or that the table says so.
	Safer Effect = "safer"
	// Reworded marks the differences in the text of messages.
	Reworded Effect = "reworded"
	// Existing marks a problem that both versions have.
	Existing Effect = "in both versions"
)

func (e Effect) rank() int {
	return slices.Index([]Effect{LessSafe, Intermittent, Caution, Changed, Safer, Reworded, Existing}, e)
}

// An Entry is a group of differences with one cause.
type Entry struct {
	// ID is the name by which users accept the change.
	ID     string `json:"id"`
	Effect Effect `json:"effect"`
	// Guarantee is the most serious one that only the new version breaks, or for a problem both.
	Guarantee states.Guarantee `json:"guarantee,omitempty"`
	// Summary says why the change matters, in one or two sentences. Trigger is the move and the state that show it.
	Summary string `json:"summary"`
	Trigger string `json:"trigger,omitempty"`
	// Caution says for whom a known change matters.
	Caution string `json:"caution,omitempty"`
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
	// IsOnlyListed is set for reworded messages, and for a panic or a loop that only the old version has.
	IsOnlyListed bool `json:"onlyListed,omitempty"`
	// IsConfirmed is set if reruns, or the table of known changes, have ruled out a race.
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

	// all holds every occurrence, and worst those that decide the Effect.
	all, worst []Occurrence
	row        *row
}

// IsExpected reports whether the change lets an upgrade pass.
func (e Entry) IsExpected() bool {
	isHarmless := e.Effect == Existing || e.Effect == Intermittent || e.IsOnlyListed
	return e.Accepted != "" || e.IsUnused || isHarmless || e.Known != nil && e.Effect != LessSafe
}

// Fails reports whether the change blocks the upgrade.
func (e Entry) Fails() bool { return !e.IsExpected() && e.IsConfirmed }

// IsUndecided reports whether the gate needs more runs to decide on the change.
func (e Entry) IsUndecided() bool { return !e.IsExpected() && !e.IsConfirmed }

// newEntry returns the entry of occurrences with one cause.
func newEntry(all []Occurrence, isProblem bool, o Options) Entry {
	e := Entry{all: all, row: all[0].row, worst: worstOf(all)}
	e.Cases = lists.Unique(lists.Map(all, func(o Occurrence) int { return o.Case }))
	slices.Sort(e.Cases)
	e.Example, e.Guarantee = e.worst[0], e.worst[0].guarantee()
	e.Evidence = lists.Map(lists.GroupBy(e.worst, func(o Occurrence) int { return o.Case }),
		func(inCase []Occurrence) Occurrence { return inCase[0] })
	e.IsConfirmed = e.row != nil || e.Example.isConfirmed()
	e.IsOnlyListed = lists.Count(all, Occurrence.isOnlyListed) == len(all)
	e.Effect = e.effect()
	if isProblem {
		e.Effect = Existing
	}
	if e.row != nil {
		e.Known = e.row.known()
		e.Needs = lists.Map(e.row.Needs, func(need string) string { return strings.TrimSuffix(need, ".") })
	}
	e.describe()
	e.ID = e.newID(o)
	e.matchWorkloads(o)
	return e
}

// worstOf returns the occurrences that decide an entry's effect: those with harm, unless all of that is intermittent
// beside a steady change. The best evidence comes first.
func worstOf(all []Occurrence) []Occurrence {
	worst := lists.Filter(all, func(o Occurrence) bool { return o.guarantee() != "" })
	if len(worst) == 0 {
		worst = slices.Clone(all)
	}
	doubt := func(o Occurrence) int {
		return slices.Index([]bool{o.isConfirmed(), o.isSteady(), !o.isIntermittent(), true}, true)
	}
	slices.SortStableFunc(worst, func(a, b Occurrence) int {
		return cmp.Or(doubt(a)-doubt(b), a.rank()-b.rank(), b.Runs-a.Runs, a.Move-b.Move, a.Case-b.Case)
	})
	return worst
}

// maxIntermittent is the number of steps that are repeated in vain before rare harm is called intermittent.
const maxIntermittent = 2

func (e Entry) effect() Effect {
	switch addsRequests := slices.ContainsFunc(e.all, Occurrence.addsRequests); {
	case e.Guarantee != "" && e.row == nil && e.isIntermittent():
		return Intermittent
	case e.Guarantee != "":
		return LessSafe
	case e.row != nil && addsRequests:
		return Caution
	case e.row != nil:
		return e.row.effect()
	case addsRequests:
		return LessSafe
	case e.Example.aspect() == states.AspectWording:
		return Reworded
	case !slices.ContainsFunc(e.all, func(o Occurrence) bool { return len(o.Repairs) == 0 }):
		return Safer
	}
	return Changed
}

// isIntermittent reports whether no step shows the change in all runs, and the reruns have confirmed none.
func (e Entry) isIntermittent() bool {
	return !slices.ContainsFunc(e.all, Occurrence.isSteady) && !e.Example.isConfirmed() &&
		lists.Count(e.worst, Occurrence.isIntermittent) >= min(len(e.worst), maxIntermittent)
}

// A Demand asks for runs of one step on each version. The step 0 stands for the whole script.
type Demand struct{ Case, Step, Runs int }

// firstRepeats is the number of an entry's steps that are repeated at a time, until one shows it twice.
const firstRepeats = 4

// Demands returns the runs that take the entry nearer to a decision. A race mostly ends with the first of them.
func (e Entry) Demands() []Demand {
	if e.IsConfirmed || e.IsExpected() && (!e.IsOnlyListed || e.Accepted != "") {
		return nil
	}
	demand := func(o Occurrence) Demand {
		runs := 2 * o.Runs
		if o.Runs < o.RunsNeeded {
			runs = min(runs, o.RunsNeeded)
		}
		return Demand{o.Case, o.Move, min(runs, states.MaxRuns)}
	}
	open := lists.Filter(e.worst, func(o Occurrence) bool { return !o.isIntermittent() })
	if len(open) == 0 { // only a step without harm can still show the change
		open = lists.Filter(e.all, Occurrence.isSteady)
	}
	if open[0].Runs > 1 {
		return []Demand{demand(open[0])}
	}
	return lists.Map(open[:min(len(open), firstRepeats)], demand)
}

// SetExample replaces the example with a shorter one. needs is nil unless the change has been seen to need each
// of those fields.
func (e *Entry) SetExample(example Occurrence, needs []string, o Options) {
	example.Runs = e.Example.Runs
	e.Example = example
	e.describe()
	if e.row == nil {
		e.Needs = needs
		e.matchWorkloads(o)
	}
}

// IsSteady reports whether every run of the example's step shows the change.
func (e Entry) IsSteady() bool { return e.Example.isSteady() }
