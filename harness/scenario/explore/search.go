// Package explore looks at everything that can follow on a start, breadth first: what it
// finds takes the fewest moves that it can take, and what it does not find takes more than it
// looked at. What states and moves are, its caller knows.
package explore

import (
	"context"
	"crypto/sha256"
	"runtime"
	"slices"
	"sync"
)

// A Space is what can be looked at: S are states, M moves, and F what can be found.
type Space[S, M any, F comparable] struct {
	// Form appends what a state is known by. States of the same form go on alike, and one of
	// them is looked at.
	Form func(to []byte, state S) []byte
	// Next are the steps that can follow on a state. It is called by several at a time, and
	// need not tell what is known: that was found by as many moves or fewer.
	Next func(state S, known func(F) bool) []Step[S, M, F]
	// Room bounds memory: after a move that leads to more new states, the search ends. 0 is no bound.
	Room int
}

// A Step is a move, the state that it leads to, and what is found on the way.
type Step[S, M any, F comparable] struct {
	Move  M
	To    S
	Found []F
}

// A Find is what was found first by these moves. No fewer lead to it.
type Find[M any, F comparable] struct {
	What  F
	Moves []M
}

// A Result is what is known when a search ends.
type Result[M any, F comparable] struct {
	// Found has each F once, those of the fewest moves first.
	Found []Find[M, F]
	// States is how many there are within these moves, the start among them.
	States int
	// Moves is how many moves were looked at in every order; Whole says that more lead to
	// no other states.
	Moves int
	Whole bool
}

// form is 128 bits of a hash: that two of a billion states share them has a chance of less
// than one in 10^20.
type form [16]byte

// place is how a state was reached.
type place[M any] struct {
	from int32
	move M
}

// batch bounds the steps that wait to be sorted, which hold states that nobody needs.
const batch = 128

type searcher[S, M any, F comparable] struct {
	Space[S, M, F]
	seen   map[form]struct{}
	places []place[M]
	found  map[F]bool
	result Result[M, F]
}

// node is a state that is to be looked at.
type node[S any] struct {
	state S
	at    int32
}

// Search looks at all that up to most moves lead to, or until the context or the room ends: then Moves
// says how far it came.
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

// add notes a state, and whether it is new.
func (x *searcher[S, M, F]) add(of form, at place[M]) bool {
	if _, known := x.seen[of]; known {
		return false
	}
	x.seen[of] = struct{}{}
	x.places = append(x.places, at)
	return true
}

// formed is a step with the form of its state.
type formed[S, M any, F comparable] struct {
	Step[S, M, F]
	form form
}

// level looks at the states that one more move leads to, false if it was interrupted. They
// are many times those before, and so they are kept only if somebody goes on from them.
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

// steps are those of each state, made by as many as there are processors.
func (x *searcher[S, M, F]) steps(ctx context.Context, part []node[S]) [][]formed[S, M, F] {
	out := make([][]formed[S, M, F], len(part))
	known := func(what F) bool { return x.found[what] } // nobody writes it meanwhile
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

// path are the moves that lead somewhere.
func (x *searcher[S, M, F]) path(at place[M]) []M {
	var out []M
	for ; at.from >= 0; at = x.places[at.from] {
		out = append(out, at.move)
	}
	slices.Reverse(out)
	return out
}
