package rolloutsearch

import (
	"context"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario/explore"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
)

// A game is what scripts are played on: a Rollout, or the same one on two releases.
type game[S any] struct {
	// rollouts is how many a state has.
	rollouts int
	begin    func() S
	form     func(to []byte, state S) []byte
	moves    func(state S) []rollout.Move
	// make makes a move. Faults that are known are left out.
	make func(from S, move rollout.Move, known func(fault) bool) outcome[S]
}

func none(fault) bool { return false }

// An outcome is what follows on a move.
type outcome[S any] struct {
	// stops has the state at rest first, as its scripts are the simplest.
	stops []stop[S]
	wrong []fault
}

// A stop is where the next move can come.
type stop[S any] struct {
	then when
	at   S
}

// A fault is what goes wrong, and the rules that decide it.
type fault struct {
	what string
	by   []rollouts.Rule
}

// kind tells faults apart.
type kind struct{ what, by string }

func (f fault) kind() kind { return kind{f.what, fmt.Sprint(f.by)} }

// room is how many Rollouts a search goes on from at once: they stay below 1 GB.
const room = 200_000

// search plays all scripts of up to so many moves, or for as long as the context lasts.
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

// least leaves out of turns what the same goes wrong without, and makes the others simpler.
func (g game[S]) least(what kind, turns []turn) []turn {
	for {
		next := g.less(what, turns)
		if next == nil {
			return turns
		}
		turns = next
	}
}

// less are turns with one thing less after which the same goes wrong, nil if there are none.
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

// upTo are the turns until such a fault, nil if none comes, and the state before the last.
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
