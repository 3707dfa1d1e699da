package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
)

// A Comparison is the result of one run of a case.
type Comparison struct {
	RunID string `json:"runID"`
	Link  string `json:"link,omitempty"`
	// Inconclusive says why the run shows nothing. It is empty if the run was compared.
	Inconclusive string `json:"inconclusive,omitempty"`
	// Write describes the write that the fault followed in this run. The order of a controller's writes
	// varies, so it can differ from Case.Point. It is empty if the write was rejected.
	Write string `json:"write,omitempty"`
	// Seconds is the time to reconverge in the move with the fault. It is nil if the workload did not.
	Seconds     *float64     `json:"reconvergeSeconds,omitempty"`
	Differences []Difference `json:"differences,omitempty"`
}

// Kind is the way in which a run is worse than the undisturbed run.
type Kind string

// The kinds of difference.
const (
	KindState Kind = "state" // the workload settled in another state
	KindStuck Kind = "stuck" // the workload did not reconverge
	KindGuard Kind = "guard" // a guard is beyond its limit, and worse than undisturbed
)

// Recovery says whether the controller's periodic resync repairs a difference.
type Recovery string

// The recoveries. The empty one means that no resync was tried.
const (
	AtResync Recovery = "at-resync"
	Never    Recovery = "never"
)

// A Difference is one way in which a run is worse than the undisturbed run.
type Difference struct {
	Kind Kind `json:"kind"`
	// Summary is one clause: "after move 1 (update), ReplicaSet v2 has 0 replicas instead of 2".
	Summary string `json:"summary"`
	// Guard is the guard's ID. It is empty for a difference after a move.
	Guard string `json:"guard,omitempty"`
	// Move is the first move after which the state differs. Later differences follow from it.
	Move     int      `json:"move,omitempty"`
	Changes  []Change `json:"changes,omitempty"`
	Recovery Recovery `json:"recovery,omitempty"`
	// HiddenByLaterMove is set if the script ends in the undisturbed state nevertheless.
	HiddenByLaterMove bool `json:"hiddenByLaterMove,omitempty"`
}

// stuckGuard is the ID of the guard that reports a workload that did not reconverge.
const stuckGuard = "stuck"

// compare compares a run that had a fault at point with the undisturbed runs.
func compare(undisturbed []Run, run Run, point Write) Comparison {
	out := Comparison{RunID: run.Verdict.RunID, Link: run.Link}
	if err := CheckUndisturbed(undisturbed); err != nil {
		out.Inconclusive = err.Error()
		return out
	}
	out.Inconclusive = cmp.Or(run.unusableReason(), strings.Join(run.Verdict.IneffectiveFaults(), "; "))
	if out.Inconclusive != "" {
		return out
	}
	if len(run.Verdict.Faults) == 0 {
		out.Inconclusive = "the fault was not injected"
		return out
	}
	script := undisturbed[0].moves
	pairs := pairMoves(script, run.moves)
	if i := slices.IndexFunc(script, func(m move) bool { return m.number == point.Move }); i >= 0 && i < len(pairs) {
		out.Seconds = pairs[i].seconds()
		for _, w := range run.Writes {
			if w.Move == pairs[i].number && w.ID() == point.ID() && !w.Rejected {
				out.Write = w.Description
			}
		}
	}
	d, differs := compareMoves(undisturbed, pairs)
	if differs && d.Move < point.Move {
		out.Inconclusive = "the run differed before the fault: " + d.Summary
		return out
	}
	worse, unknown := compareGuards(undisturbed, run.Verdict)
	if differs {
		worse = slices.Insert(slices.DeleteFunc(worse, func(g Difference) bool { return g.Guard == stuckGuard }), 0, d)
	}
	out.Differences = worse
	switch {
	case len(worse) > 0:
	case len(pairs) < len(script):
		out.Inconclusive = fmt.Sprintf("the run ended before move %d", script[len(pairs)].number)
	default:
		out.Inconclusive = unknown
	}
	return out
}

// A pairedMove is a move of the script in a run with a fault.
type pairedMove struct {
	move
	// resync is the ResyncMove that followed it, if any.
	resync *move
}

// pairMoves finds the script's moves among those of a run, which also has the fault's moves.
func pairMoves(script, made []move) (out []pairedMove) {
	for _, m := range made {
		if len(out) < len(script) && m.text == script[len(out)].text {
			out = append(out, pairedMove{move: m})
		} else if m.text == ResyncMove && len(out) > 0 {
			out[len(out)-1].resync = &m
		}
	}
	return out
}

// compareMoves returns the first move after which the run is in none of the undisturbed runs' states.
func compareMoves(undisturbed []Run, pairs []pairedMove) (Difference, bool) {
	script := undisturbed[0].moves
	for i, m := range pairs {
		changes, same := compareMove(undisturbed, i, m.move)
		if same || !endsInSteadyState(undisturbed, i) {
			continue
		}
		d := Difference{Kind: KindState, Move: script[i].number, Changes: changes}
		d.Summary = fmt.Sprintf("after move %d (%s), ", d.Move, m.text)
		switch {
		case len(changes) == 0:
			d.Kind, d.Summary = KindStuck, d.Summary+"the workload does not reconverge"
		case m.isUnsettled():
			d.Kind, d.Summary = KindStuck, d.Summary+"the workload does not reconverge: "+changes[0].String()
		default:
			d.Summary += changes[0].String()
		}
		if m.resync != nil {
			d.Recovery = Never
			if _, repaired := compareMove(undisturbed, i, *m.resync); repaired {
				d.Recovery = AtResync
			}
		}
		if last := len(script) - 1; len(pairs) > last && d.Recovery != AtResync && i < last {
			_, d.HiddenByLaterMove = compareMove(undisturbed, last, pairs[last].move)
		}
		return d, true
	}
	return Difference{}, false
}

// compareMove returns the changes from the closest undisturbed state after the move at index i.
func compareMove(undisturbed []Run, i int, m move) (changes []Change, same bool) {
	candidates := lists.Map(undisturbed, func(r Run) []Change { return changesBetween(r.moves[i].state, m.state) })
	changes = slices.MinFunc(candidates, func(a, b []Change) int { return len(a) - len(b) })
	return changes, len(changes) == 0 && !m.isUnsettled()
}

// endsInSteadyState reports whether the script waits for a steady state after the move at index i.
// Otherwise the state at the next move depends on timing.
func endsInSteadyState(undisturbed []Run, i int) bool {
	script := undisturbed[0].moves
	if i == len(script)-1 {
		return true
	}
	return !script[i].endsAtWeight && !script[i+1].startsAtOnce &&
		!slices.ContainsFunc(undisturbed, func(r Run) bool { return r.moves[i].isUnsettled() })
}

// A guard that measures time is worse only above slowFactor times the undisturbed value, because
// durations vary with the load on the machine.
const slowFactor = 2

// compareGuards returns the guards that are worse than in every undisturbed run. How long a limit was
// exceeded does not count, because every fault delays the controller. unknown names a guard that has a
// result only in the undisturbed runs.
func compareGuards(undisturbed []Run, v judge.Verdict) (worse []Difference, unknown string) {
	usual := map[string]float64{}
	for _, r := range undisturbed {
		for _, g := range lists.Filter(r.Verdict.Guards, isMeasured) {
			usual[g.ID] = max(usual[g.ID], *g.Worst)
		}
	}
	measured := lists.Filter(v.Guards, isMeasured)
	for _, id := range states.KeysOf(usual) {
		if !slices.ContainsFunc(measured, func(g judge.GuardResult) bool { return g.ID == id }) {
			unknown = fmt.Sprintf("the guard %s has no result", id)
		}
	}
	for _, g := range measured {
		threshold, known := usual[g.ID]
		if g.Unit == judge.UnitSeconds {
			threshold *= slowFactor
		}
		if g.Status != judge.StatusBroken || !judge.Exceeds(*g.Worst, threshold) {
			continue
		}
		if !known {
			unknown = fmt.Sprintf("the guard %s is beyond its limit, but has no result in the undisturbed run", g.ID)
			continue
		}
		d := Difference{Kind: KindGuard, Guard: g.ID, Summary: fmt.Sprintf("%s: %s instead of %s", g.Name(),
			judge.FormatValue(*g.Worst, g.Unit), judge.FormatValue(usual[g.ID], g.Unit))}
		if g.Impact != "" {
			d.Summary = fmt.Sprintf("the workload %s (%s)", g.Impact, d.Summary)
		}
		if g.ID == stuckGuard {
			d.Kind = KindStuck
		}
		worse = append(worse, d)
	}
	return worse, unknown
}

func isMeasured(g judge.GuardResult) bool { return g.Worst != nil && g.Status != judge.Inconclusive }
