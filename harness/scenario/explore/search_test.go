package explore_test

import (
	"context"
	"encoding/binary"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/scenario/explore"
)

// numbers returns a space whose states are the integers below bound. A move doubles or increments
// the state, and reaching one of the targets is a discovery.
func numbers(bound int, targets ...int) explore.Space[int, string, int] {
	step := func(move string, to int) explore.Transition[int, string, int] {
		out := explore.Transition[int, string, int]{Move: move, NextState: to % bound}
		if slices.Contains(targets, out.NextState) {
			out.Discoveries = []int{out.NextState}
		}
		return out
	}
	return explore.Space[int, string, int]{
		AppendStateKey: func(to []byte, n int) []byte { return binary.AppendVarint(to, int64(n)) },
		Transitions: func(n int, _ func(int) bool) []explore.Transition[int, string, int] {
			return []explore.Transition[int, string, int]{step("double", 2*n), step("next", n+1)}
		},
	}
}

func TestDiscoveriesHaveShortestPaths(t *testing.T) {
	t.Parallel()
	got := numbers(1000, 10, 7).Search(t.Context(), 1, 4)
	want := []explore.Discovery[string, int]{
		{Finding: 10, ShortestMoves: []string{"double", "double", "next", "double"}},
		{Finding: 7, ShortestMoves: []string{"double", "next", "double", "next"}},
	}
	if !slices.EqualFunc(got.Discoveries, want, func(a, b explore.Discovery[string, int]) bool {
		return a.Finding == b.Finding && slices.Equal(a.ShortestMoves, b.ShortestMoves)
	}) {
		t.Errorf("found %v, want %v", got.Discoveries, want)
	}
	if got.DepthSearched != 4 || got.Exhausted {
		t.Errorf("%d moves, whole %t", got.DepthSearched, got.Exhausted)
	}
}

func TestSearchStopsWhenExhausted(t *testing.T) {
	t.Parallel()
	got := numbers(5000).Search(t.Context(), 1, 5000)
	if !got.Exhausted || got.StatesVisited != 5000 {
		t.Errorf("%d states, whole %t after %d moves", got.StatesVisited, got.Exhausted, got.DepthSearched)
	}
}

func TestCancelledSearchKeepsResults(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	space := numbers(1<<40, 4)
	next := space.Transitions
	space.Transitions = func(n int, known func(int) bool) []explore.Transition[int, string, int] {
		if n == 1<<10 {
			interrupt()
		}
		return next(n, known)
	}
	got := space.Search(ctx, 1, 1000)
	if len(got.Discoveries) != 1 || got.DepthSearched != 10 || got.Exhausted {
		t.Errorf("found %v after %d moves, whole %t", got.Discoveries, got.DepthSearched, got.Exhausted)
	}
}

// TestSearchMatchesSequentialSearch compares the path lengths with those of a simple sequential
// search.
func TestSearchMatchesSequentialSearch(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		bound := rapid.IntRange(2, 3000).Draw(t, "bound")
		targets := rapid.IntRange(0, bound-1).Draw(t, "wanted")
		fewest := map[int]int{1: 0}
		for queue := []int{1}; len(queue) > 0; queue = queue[1:] {
			for _, to := range []int{2 * queue[0] % bound, (queue[0] + 1) % bound} {
				if _, known := fewest[to]; !known {
					fewest[to] = fewest[queue[0]] + 1
					queue = append(queue, to)
				}
			}
		}
		got := numbers(bound, targets).Search(t.Context(), 1, bound)
		if targets != 1 && (len(got.Discoveries) != 1 || len(got.Discoveries[0].ShortestMoves) != fewest[targets]) {
			t.Fatalf("found %v, want %d moves", got.Discoveries, fewest[targets])
		}
		if got.StatesVisited != len(fewest) || !got.Exhausted {
			t.Fatalf("%d states of %d, whole %t", got.StatesVisited, len(fewest), got.Exhausted)
		}
	})
}

func TestFrontierLimitReportsDepth(t *testing.T) {
	t.Parallel()
	space := numbers(1 << 40)
	space.MaxStatesPerLevel = 100
	got := space.Search(t.Context(), 1, 30)
	if want := numbers(1<<40).Search(t.Context(), 1, got.DepthSearched); got.Exhausted || got.DepthSearched == 30 ||
		got.StatesVisited != want.StatesVisited {
		t.Errorf("%+v, and with room %+v", got, want)
	}
}
