package states

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// ConfirmingRuns is the number of runs of each version that must show a difference. A race that both
// versions lose half of the time then passes for a difference once in 500 cases that have it.
const ConfirmingRuns = 5

// A Difference is a move after which the runs of two versions have no value of a field in common.
type Difference struct {
	// Move counts from 1. It is 0 for the controller's start.
	Move int `json:"move"`
	// MoveName is the move's step in the recordings.
	MoveName string   `json:"moveName"`
	Changes  []Change `json:"changes"`
	// Runs is the number of runs that show the difference, for the version that has fewer.
	Runs int `json:"runs"`
	// FollowsDivergence is set if the versions had diverged before the move, which may explain all its changes.
	FollowsDivergence bool `json:"-"`
}

// A Comparison is the result of all runs of one case.
type Comparison struct {
	// Difference is the first one. It is nil if the versions agree wherever both have a run.
	Difference *Difference
	// Later holds the differences of further moves, which may all follow from the first.
	Later []Difference
	// Race is the first move, up to the Difference, after which two runs of one version differ.
	Race *Difference
	// Moves counts the moves that both versions began alike, and DivergedMoves the others. Neither counts
	// skipped ones.
	Moves, DivergedMoves int
	// IsComplete reports that the versions were compared up to the end of the script, or up to a move with
	// which a version ends it.
	IsComplete bool
	// SharedEnding says how both versions ended the script early, if they did.
	SharedEnding string
	// Problems holds the harm that all runs of both versions show. Each has one change, whose old value is Unset.
	Problems []Difference
}

// Differences returns all differences in the order of their moves.
func (c Comparison) Differences() []Difference {
	if c.Difference == nil {
		return nil
	}
	return append([]Difference{*c.Difference}, c.Later...)
}

// Compare compares the runs of two versions on a script with the given number of moves. A run may have
// made only the first moves. A change counts at the move that causes it, and not again while it lasts, so
// the lasting result of a race is not taken for a difference.
func Compare(old, new []Run, moves int) (out Comparison) {
	var lasting []Change
	isEndedByOne := false
	for i := 0; i <= moves; i++ {
		before, after := movesAt(old, i), movesAt(new, i)
		if len(before) == 0 || len(after) == 0 {
			if !isEndedByOne {
				out.SharedEnding = sharedEnding(old, new, i-1)
			}
			out.IsComplete = isEndedByOne || out.SharedEnding != ""
			return out
		}
		if out.Race == nil {
			out.Race = cmp.Or(raceOf(i, before), raceOf(i, after))
		}
		out.Problems = append(out.Problems, problemsOf(i, before, after)...)
		hadDiverged := out.Difference != nil && slices.ContainsFunc(lasting, Change.Diverges)
		all := after[0].State.ChangesFrom(before[0].State)
		caused := lists.Filter(all, func(c Change) bool { return !slices.Contains(lasting, c) })
		lasting = all
		changes := disjointChanges(caused, before, after)
		isEndedByOne = slices.ContainsFunc(changes, Change.EndsScript)
		if len(changes) > 0 {
			out.add(&Difference{i, before[0].Name, changes, min(len(before), len(after)), hadDiverged})
		}
		switch {
		case i == 0 || before[0].IsSkipped && after[0].IsSkipped:
		case hadDiverged:
			out.DivergedMoves++
		default:
			out.Moves++
		}
	}
	out.add(compareRequests(old, new, moves, out.DivergedMoves > 0))
	out.IsComplete = true
	return out
}

func (c *Comparison) add(d *Difference) {
	if c.Difference == nil {
		c.Difference = d
	} else if d != nil {
		c.Later = append(c.Later, *d)
	}
}

func movesAt(runs []Run, i int) (out []Move) {
	for _, r := range runs {
		if i < len(r.Moves) {
			out = append(out, r.Moves[i])
		}
	}
	return out
}

// raceOf returns how the runs of one version differ after move i, or nil.
func raceOf(i int, moves []Move) *Difference {
	for _, m := range moves[1:] {
		if changes := m.State.ChangesFrom(moves[0].State); len(changes) > 0 {
			return &Difference{Move: i, MoveName: m.Name, Changes: changes, Runs: len(moves)}
		}
	}
	return nil
}

// sharedEnding returns how move i ended a run of each version, or "".
func sharedEnding(old, new []Run, i int) string {
	endsThere := func(r Run) bool { return r.IsCutShort && len(r.Moves) == i+1 }
	ended, ok := lists.Find(old, endsThere)
	if !ok || !slices.ContainsFunc(new, endsThere) {
		return ""
	}
	last := ended.Moves[i]
	if text := last.State[ControllerObject][FieldPanic]; text != "" {
		return fmt.Sprintf("at %s, the controller panicked: %s", last.Name, text)
	}
	return fmt.Sprintf("at %s, %s", last.Name, last.State[ControllerObject][FieldOutcome])
}

// disjointChanges returns the candidates for which no run of one version has the value of a run of the other.
func disjointChanges(candidates []Change, before, after []Move) []Change {
	changes := lists.Filter(candidates, func(c Change) bool {
		old, new := valuesOf(before, c), valuesOf(after, c)
		return !slices.ContainsFunc(old, func(value string) bool { return slices.Contains(new, value) })
	})
	// If a move ended the script for one version only, all objects are missing in its state.
	if ending := lists.Filter(changes, Change.EndsScript); len(ending) > 0 {
		return ending
	}
	slices.SortStableFunc(changes, func(a, b Change) int { return rankOf(a) - rankOf(b) })
	return changes
}

func valuesOf(moves []Move, c Change) []string {
	return lists.Map(moves, func(m Move) string { return m.State.valueOf(c) })
}

// rankOf orders changes by how much they say about the cause: what the controller set comes before what
// follows from it.
func rankOf(c Change) int {
	switch {
	case c.Object == GuardsObject || c.Object == ControllerObject || strings.HasPrefix(c.Object, "Pod "):
		return 3
	case c.Field == "" || strings.HasPrefix(c.Field, "spec."):
		return 0
	case strings.HasPrefix(c.Field, "status.conditions"):
		return 2
	}
	return 1
}

// One version makes more requests of a kind than the other if it makes requestFactor times as many, plus
// requestSlack. The number of reconciles, and so of requests, varies with the order of watch events.
const (
	requestFactor = 3
	requestSlack  = 20
)

// RequestsObject is the Change.Object of a difference in the number of API requests.
const RequestsObject = "API requests"

// compareRequests compares the runs that made exactly that many moves.
func compareRequests(old, new []Run, moves int, haveDiverged bool) *Difference {
	isComplete := func(r Run) bool { return len(r.Moves) == moves+1 && len(r.Requests) > 0 }
	old, new = lists.Filter(old, isComplete), lists.Filter(new, isComplete)
	if len(old) == 0 || len(new) == 0 {
		return nil
	}
	var changes []Change
	for _, request := range KeysOf(old[0].Requests, new[0].Requests) {
		count := func(r Run) int { return r.Requests[request] }
		before, after := lists.Map(old, count), lists.Map(new, count)
		if isSeveralTimes(before, after) || isSeveralTimes(after, before) {
			changes = append(changes, Change{RequestsObject, request, strconv.Itoa(before[0]), strconv.Itoa(after[0])})
		}
	}
	if len(changes) == 0 {
		return nil
	}
	return &Difference{moves, "the whole script", changes, min(len(old), len(new)), haveDiverged}
}

func isSeveralTimes(more, fewer []int) bool {
	return slices.Min(more) >= requestFactor*slices.Max(fewer)+requestSlack
}
