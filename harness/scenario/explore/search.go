// Package explore searches a state space breadth first, so every discovery comes with a shortest
// sequence of moves. The caller defines the states, the moves and what counts as a discovery.
package explore

import (
	"context"
	"crypto/sha256"
	"runtime"
	"slices"
	"sync"
)

// A Space defines a state space with states of type S, moves of type M and discoveries of type F.
type Space[S, M any, F comparable] struct {
	// AppendKey appends the bytes that identify a state. States with equal keys must behave alike,
	// because only one of them is expanded.
	Form func(to []byte, state S) []byte
	// Next returns the transitions out of a state. It is called concurrently. It may omit
	// discoveries for which known is true, since a path that is no longer has already found them.
	Next func(state S, known func(F) bool) []Step[S, M, F]
	// MaxFrontier limits memory use: the search ends after a level with more new states than this.
	// Zero means no limit.
	Room int
}

// A Transition holds a move, the resulting state, and what was discovered during the move.
type Step[S, M any, F comparable] struct {
	Move  M
	To    S
	Found []F
}

// A Discovery holds something that the search found and a shortest sequence of moves that leads to
// it.
type Find[M any, F comparable] struct {
	What  F
	Moves []M
}

// Result is the outcome of a search.
type Result[M any, F comparable] struct {
	// Found lists each discovery once, ordered by the number of moves.
	Found []Find[M, F]
	// States is the number of distinct states visited, including the start state.
	States int
	// Moves is the depth that was searched completely. Exhausted is true if a deeper search would
	// reach no new state.
	Moves int
	Whole bool
}

// stateHash is a 128-bit hash of a state's key. The chance of a collision among a billion states is
// below one in 10^20.
type form [16]byte

// parentLink records the previous state and the move by which a state was reached.
type place[M any] struct {
	from int32
	move M
}

// batchSize is the number of states expanded at once. It limits the memory held by transitions that
// have not been deduplicated yet.
const batch = 128

type searcher[S, M any, F comparable] struct {
	Space[S, M, F]
	seen   map[form]struct{}
	places []place[M]
	found  map[F]bool
	result Result[M, F]
}

// node is a state that has yet to be expanded.
type node[S any] struct {
	state S
	at    int32
}

// Search visits all states within maxMoves moves of start. It stops early if ctx ends or
// MaxFrontier is exceeded; Result.Moves reports the depth reached.
func (s Space[S, M, F]) Search(ctx context.Context, start S, most int) Result[M, F] {
	x := &searcher[S, M, F]{Space: s, seen: map[form]struct{}{}, found: map[F]bool{}}
	x.add(sum(s.Form(nil, start)), place[M]{from: -1})
	level := []node[S]{{start, 0}}
	for x.result.Moves < most && len(level) > 0 {
		known := len(x.places)
		next, done := x.level(ctx, level, x.result.Moves+1 < most)
		if !done {
			break
		}
		x.result.Moves++
		x.result.Whole, level = len(x.places) == known, next
	}
	x.result.States = len(x.places)
	return x.result
}

func sum(text []byte) form {
	all := sha256.Sum256(text)
	return form(all[:16])
}

// add marks a state as visited and reports whether it is new.
func (x *searcher[S, M, F]) add(of form, at place[M]) bool {
	if _, known := x.seen[of]; known {
		return false
	}
	x.seen[of] = struct{}{}
	x.places = append(x.places, at)
	return true
}

// hashedTransition is a transition with the hash of its target state.
type formed[S, M any, F comparable] struct {
	Step[S, M, F]
	form form
}

// expandLevel visits the states that are one move away from level; done is false if ctx ended
// first. Each level is many times larger than the last, so the new states are returned only if keep
// is set.
func (x *searcher[S, M, F]) level(ctx context.Context, level []node[S], keep bool) (next []node[S], done bool) {
	for part := range slices.Chunk(level, batch) {
		steps := x.steps(ctx, part)
		if ctx.Err() != nil {
			return nil, false
		}
		for i, all := range steps {
			for _, step := range all {
				at := place[M]{part[i].at, step.Move}
				for _, f := range step.Found {
					x.find(f, at)
				}
				if x.add(step.form, at) && keep {
					next = append(next, node[S]{step.To, int32(len(x.places) - 1)})
				}
			}
			part[i].state = *new(S)
		}
		if x.Room > 0 && len(next) > x.Room {
			next, keep = nil, false
		}
	}
	return next, true
}

// transitions computes the transitions out of each state, using all processors.
func (x *searcher[S, M, F]) steps(ctx context.Context, part []node[S]) [][]formed[S, M, F] {
	out := make([][]formed[S, M, F], len(part))
	known := func(what F) bool { return x.found[what] } // x.found is not written while the workers run
	work := make(chan int)
	var all sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		all.Go(func() {
			var text []byte
			for i := range work {
				for _, step := range x.Next(part[i].state, known) {
					text = x.Form(text[:0], step.To)
					out[i] = append(out[i], formed[S, M, F]{step, sum(text)})
				}
			}
		})
	}
	for i := range part {
		if ctx.Err() != nil {
			break
		}
		work <- i
	}
	close(work)
	all.Wait()
	return out
}

func (x *searcher[S, M, F]) find(what F, at place[M]) {
	if x.found[what] {
		return
	}
	x.found[what] = true
	x.result.Found = append(x.result.Found, Find[M, F]{what, x.path(at)})
}

// path returns the moves that lead from the start state to at.
func (x *searcher[S, M, F]) path(at place[M]) []M {
	var out []M
	for ; at.from >= 0; at = x.places[at.from] {
		out = append(out, at.move)
	}
	slices.Reverse(out)
	return out
}
