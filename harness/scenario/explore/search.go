// Package explore searches a state space breadth first, so every discovery comes with a shortest
// sequence of moves. The caller defines the states, the moves and what counts as a discovery.
package explore

import (
	"context"
	"crypto/sha256"
	"slices"

	"reckon.dev/reckon/harness/util/parallel"
)

// A Space defines a graph to search, with states of type S, moves between them of type M, and
// reportable results (discoveries) of type F.
type Space[S, M any, F comparable] struct {
	// AppendStateKey appends the bytes that identify a state. States with equal keys must behave alike,
	// because only one of them is expanded.
	AppendStateKey func(to []byte, state S) []byte
	// Transitions returns the transitions out of a state. It is called concurrently. It may omit
	// discoveries for which known returns true, because an equally short or shorter path has
	// already found them.
	Transitions func(state S, known func(F) bool) []Transition[S, M, F]
	// MaxStatesPerLevel limits memory use: the search ends after a level with more new states than this.
	// Zero means no limit.
	MaxStatesPerLevel int
}

// A Transition holds a move, the resulting state, and what was discovered during the move.
type Transition[S, M any, F comparable] struct {
	Move        M
	NextState   S
	Discoveries []F
}

// A Discovery holds something that the search found and a shortest sequence of moves that leads to
// it.
type Discovery[M any, F comparable] struct {
	Finding       F
	ShortestMoves []M
}

// Result is the outcome of a search.
type Result[M any, F comparable] struct {
	// Discoveries lists each discovery once, ordered by the number of moves.
	Discoveries []Discovery[M, F]
	// StatesVisited is the number of distinct states visited, including the start state.
	StatesVisited int
	// DepthSearched is the number of moves up to which the search is complete. Exhausted is true if a
	// deeper search would reach no new state.
	DepthSearched int
	Exhausted     bool
}

// stateHash is a 128-bit hash of a state's key. The chance of a collision among a billion states is
// below one in 10^20.
type stateHash [16]byte

// parentLink records the previous state and the move by which a state was reached.
type parentLink[M any] struct {
	from int32
	move M
}

// batchSize is the number of states expanded at once. It limits the memory held by transitions that
// have not been deduplicated yet.
const batchSize = 128

type searcher[S, M any, F comparable] struct {
	Space[S, M, F]
	visited map[stateHash]struct{}
	parents []parentLink[M]
	found   map[F]bool
	result  Result[M, F]
}

// node is a state that has yet to be expanded.
type node[S any] struct {
	state S
	at    int32
}

// Search visits all states within maxMoves moves of start. It stops early if ctx ends or
// MaxStatesPerLevel is exceeded; Result.DepthSearched reports the depth reached.
func (s Space[S, M, F]) Search(ctx context.Context, start S, maxMoves int) Result[M, F] {
	x := &searcher[S, M, F]{Space: s, visited: map[stateHash]struct{}{}, found: map[F]bool{}}
	x.add(hashKey(s.AppendStateKey(nil, start)), parentLink[M]{from: -1})
	level := []node[S]{{start, 0}}
	for x.result.DepthSearched < maxMoves && len(level) > 0 {
		known := len(x.parents)
		next, done := x.expandLevel(ctx, level, x.result.DepthSearched+1 < maxMoves)
		if !done {
			break
		}
		x.result.DepthSearched++
		x.result.Exhausted, level = len(x.parents) == known, next
	}
	x.result.StatesVisited = len(x.parents)
	return x.result
}

func hashKey(text []byte) stateHash {
	all := sha256.Sum256(text)
	return stateHash(all[:16])
}

// add marks a state as visited and reports whether it is new.
func (x *searcher[S, M, F]) add(of stateHash, at parentLink[M]) bool {
	if _, known := x.visited[of]; known {
		return false
	}
	x.visited[of] = struct{}{}
	x.parents = append(x.parents, at)
	return true
}

// hashedTransition is a transition with the hash of its target state.
type hashedTransition[S, M any, F comparable] struct {
	Transition[S, M, F]
	hash stateHash
}

// expandLevel visits the states that are one move away from those in level; done is false if ctx
// ended first. Each level is many times larger than the last, so the new states are returned only
// if keep is set.
func (x *searcher[S, M, F]) expandLevel(ctx context.Context, level []node[S], keep bool) (next []node[S], done bool) {
	for part := range slices.Chunk(level, batchSize) {
		steps := x.transitions(ctx, part)
		if ctx.Err() != nil {
			return nil, false
		}
		for i, all := range steps {
			for _, step := range all {
				at := parentLink[M]{part[i].at, step.Move}
				for _, f := range step.Discoveries {
					x.recordDiscovery(f, at)
				}
				if x.add(step.hash, at) && keep {
					next = append(next, node[S]{step.NextState, int32(len(x.parents) - 1)})
				}
			}
			part[i].state = *new(S)
		}
		if x.MaxStatesPerLevel > 0 && len(next) > x.MaxStatesPerLevel {
			next, keep = nil, false
		}
	}
	return next, true
}

// transitions computes the transitions out of each state, using all processors.
func (x *searcher[S, M, F]) transitions(ctx context.Context, part []node[S]) [][]hashedTransition[S, M, F] {
	out := make([][]hashedTransition[S, M, F], len(part))
	known := func(what F) bool { return x.found[what] } // x.found is not written while the workers run
	parallel.For(len(part), func(i int) {
		if ctx.Err() != nil {
			return
		}
		var key []byte
		for _, step := range x.Transitions(part[i].state, known) {
			key = x.AppendStateKey(key[:0], step.NextState)
			out[i] = append(out[i], hashedTransition[S, M, F]{step, hashKey(key)})
		}
	})
	return out
}

func (x *searcher[S, M, F]) recordDiscovery(what F, at parentLink[M]) {
	if x.found[what] {
		return
	}
	x.found[what] = true
	x.result.Discoveries = append(x.result.Discoveries, Discovery[M, F]{what, x.path(at)})
}

// path returns the moves that lead from the start state to at.
func (x *searcher[S, M, F]) path(at parentLink[M]) []M {
	var out []M
	for ; at.from >= 0; at = x.parents[at.from] {
		out = append(out, at.move)
	}
	slices.Reverse(out)
	return out
}
