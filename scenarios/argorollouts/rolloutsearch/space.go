package rolloutsearch

import (
	"context"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario/explore"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
)

// searchSpace defines the states and moves to explore. A state is one Rollout, or the same Rollout
// on two releases.
type game[S any] struct {
	// rollouts is the number of Rollouts in each state.
	rollouts int
	begin    func() S
	form     func(to []byte, state S) []byte
	moves    func(state S) []rollout.Move
	// apply applies a move. It omits violations that known reports as already found.
	make func(from S, move rollout.Move, known func(fault) bool) outcome[S]
}

func none(fault) bool { return false }

// outcome is the result of applying a move.
type outcome[S any] struct {
	// stops lists the idle state first, because it gives the simplest scripts.
	stops []stop[S]
	wrong []fault
}

// branchPoint is a state in which the next move can be applied.
type stop[S any] struct {
	then when
	at   S
}

// ruleViolation is a violation's ID with the model rules that cause it.
type fault struct {
	what string
	by   []rollouts.Rule
}

// violationKey is the comparable identity of a ruleViolation.
type kind struct{ what, by string }

func (f fault) kind() kind { return kind{f.what, fmt.Sprint(f.by)} }

// maxFrontier limits how many Rollouts the search holds for expansion, which keeps memory below 1
// GB.
const room = 200_000

// search explores all scripts of up to the given number of moves. It stops early if ctx ends.
func (g game[S]) search(ctx context.Context, moves int) explore.Result[turn, kind] {
	space := explore.Space[S, turn, kind]{Room: room / g.rollouts, Form: g.form, Next: func(from S, known func(kind) bool) []explore.Step[S, turn, kind] {
		var out []explore.Step[S, turn, kind]
		for _, move := range g.moves(from) {
			played := g.make(from, move, func(f fault) bool { return known(f.kind()) })
			for i, stop := range played.stops {
				next := explore.Step[S, turn, kind]{Move: turn{move, stop.then}, To: stop.at}
				if i == 0 {
					for _, f := range played.wrong {
						next.Found = append(next.Found, f.kind())
					}
				}
				out = append(out, next)
			}
		}
		return out
	}}
	return space.Search(ctx, g.begin(), moves)
}

// minimize removes and simplifies moves for as long as the same violation still occurs.
func (g game[S]) least(what kind, turns []turn) []turn {
	for {
		next := g.less(what, turns)
		if next == nil {
			return turns
		}
		turns = next
	}
}

// simplifyOnce returns a script with one move removed or simplified that still causes the
// violation, or nil if there is none.
func (g game[S]) less(what kind, turns []turn) []turn {
	is := func(f fault) bool { return f.kind() == what }
	for i := range turns {
		if out, _ := g.upTo(is, slices.Delete(slices.Clone(turns), i, i+1)); out != nil {
			return out
		}
	}
	for i, t := range turns {
		var simpler []turn
		if t.then != atRest && i+1 < len(turns) {
			simpler = append(simpler, turn{t.move, atRest})
		}
		if lost := t.move.Lose; lost != nil && lost.Pods > 1 {
			simpler = append(simpler, turn{lose(1, lost.Of), t.then})
		}
		for _, t := range simpler {
			with := slices.Clone(turns)
			with[i] = t
			if out, _ := g.upTo(is, with); out != nil {
				return out
			}
		}
	}
	return nil
}

// prefixUntil returns the moves up to the first matching violation and the state before the last of
// them. It returns nil if no violation matches.
func (g game[S]) upTo(is func(fault) bool, turns []turn) ([]turn, S) {
	at := g.begin()
	for i, t := range turns {
		played := g.make(at, t.move, none)
		if slices.ContainsFunc(played.wrong, is) {
			return turns[:i+1], at
		}
		next := slices.IndexFunc(played.stops, func(s stop[S]) bool { return s.then == t.then })
		if next < 0 {
			break
		}
		at = played.stops[next].at
	}
	return nil, at
}
