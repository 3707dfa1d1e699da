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
		out := explore.Transition[int, string, int]{Move: move, To: to % bound}
		if slices.Contains(targets, out.To) {
			out.Found = []int{out.To}
		}
		return out
	}
	return explore.Space[int, string, int]{
		AppendKey: func(to []byte, n int) []byte { return binary.AppendVarint(to, int64(n)) },
		Next: func(n int, _ func(int) bool) []explore.Transition[int, string, int] {
			return []explore.Transition[int, string, int]{step("double", 2*n), step("next", n+1)}
		},
	}
}

func TestDiscoveriesHaveShortestPaths(t *testing.T) {
	t.Parallel()
	got := numbers(1000, 10, 7).Search(t.Context(), 1, 4)
	want := []explore.Discovery[string, int]{
		{What: 10, Moves: []string{"double", "double", "next", "double"}},
		{What: 7, Moves: []string{"double", "next", "double", "next"}},
	}
	if !slices.EqualFunc(got.Found, want, func(a, b explore.Discovery[string, int]) bool {
		return a.What == b.What && slices.Equal(a.Moves, b.Moves)
	}) {
		t.Errorf("found %v, want %v", got.Found, want)
	}
	if got.Moves != 4 || got.Exhausted {
		t.Errorf("%d moves, whole %t", got.Moves, got.Exhausted)
	}
}

func TestSearchStopsWhenExhausted(t *testing.T) {
	t.Parallel()
	got := numbers(5000).Search(t.Context(), 1, 5000)
	if !got.Exhausted || got.States != 5000 {
		t.Errorf("%d states, whole %t after %d moves", got.States, got.Exhausted, got.Moves)
	}
}

func TestCancelledSearchKeepsResults(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	space := numbers(1<<40, 4)
	next := space.Next
	space.Next = func(n int, known func(int) bool) []explore.Transition[int, string, int] {
		if n == 1<<10 {
			interrupt()
		}
		return next(n, known)
	}
	got := space.Search(ctx, 1, 1000)
	if len(got.Found) != 1 || got.Moves != 10 || got.Exhausted {
		t.Errorf("found %v after %d moves, whole %t", got.Found, got.Moves, got.Exhausted)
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
		if targets != 1 && (len(got.Found) != 1 || len(got.Found[0].Moves) != fewest[targets]) {
			t.Fatalf("found %v, want %d moves", got.Found, fewest[targets])
		}
		if got.States != len(fewest) || !got.Exhausted {
			t.Fatalf("%d states of %d, whole %t", got.States, len(fewest), got.Exhausted)
		}
	})
}

func TestFrontierLimitReportsDepth(t *testing.T) {
	t.Parallel()
	space := numbers(1 << 40)
	space.MaxFrontier = 100
	got := space.Search(t.Context(), 1, 30)
	if want := numbers(1<<40).Search(t.Context(), 1, got.Moves); got.Exhausted || got.Moves == 30 || got.States != want.States {
		t.Errorf("%+v, and with room %+v", got, want)
	}
}
