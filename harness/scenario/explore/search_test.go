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
func numbers(bound int, wanted ...int) explore.Space[int, string, int] {
	step := func(move string, to int) explore.Step[int, string, int] {
		out := explore.Step[int, string, int]{Move: move, To: to % bound}
		if slices.Contains(wanted, out.To) {
			out.Found = []int{out.To}
		}
		return out
	}
	return explore.Space[int, string, int]{
		Form: func(to []byte, n int) []byte { return binary.AppendVarint(to, int64(n)) },
		Next: func(n int, _ func(int) bool) []explore.Step[int, string, int] {
			return []explore.Step[int, string, int]{step("double", 2*n), step("next", n+1)}
		},
	}
}

func TestWhatIsFoundTakesTheFewestMoves(t *testing.T) {
	t.Parallel()
	got := numbers(1000, 10, 7).Search(t.Context(), 1, 4)
	want := []explore.Find[string, int]{
		{What: 10, Moves: []string{"double", "double", "next", "double"}},
		{What: 7, Moves: []string{"double", "next", "double", "next"}},
	}
	if !slices.EqualFunc(got.Found, want, func(a, b explore.Find[string, int]) bool { return a.What == b.What && slices.Equal(a.Moves, b.Moves) }) {
		t.Errorf("found %v, want %v", got.Found, want)
	}
	if got.Moves != 4 || got.Whole {
		t.Errorf("%d moves, whole %t", got.Moves, got.Whole)
	}
}

func TestASearchEndsWhereNothingIsLeft(t *testing.T) {
	t.Parallel()
	got := numbers(5000).Search(t.Context(), 1, 5000)
	if !got.Whole || got.States != 5000 {
		t.Errorf("%d states, whole %t after %d moves", got.States, got.Whole, got.Moves)
	}
}

func TestAnInterruptLeavesWhatIsKnown(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	space := numbers(1<<40, 4)
	next := space.Next
	space.Next = func(n int, known func(int) bool) []explore.Step[int, string, int] {
		if n == 1<<10 {
			interrupt()
		}
		return next(n, known)
	}
	got := space.Search(ctx, 1, 1000)
	if len(got.Found) != 1 || got.Moves != 10 || got.Whole {
		t.Errorf("found %v after %d moves, whole %t", got.Found, got.Moves, got.Whole)
	}
}

// TestSearchMatchesSequentialSearch compares the path lengths with those of a simple sequential
// search.
func TestNoFewerMovesLeadThere(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		bound := rapid.IntRange(2, 3000).Draw(t, "bound")
		wanted := rapid.IntRange(0, bound-1).Draw(t, "wanted")
		fewest := map[int]int{1: 0}
		for queue := []int{1}; len(queue) > 0; queue = queue[1:] {
			for _, to := range []int{2 * queue[0] % bound, (queue[0] + 1) % bound} {
				if _, known := fewest[to]; !known {
					fewest[to] = fewest[queue[0]] + 1
					queue = append(queue, to)
				}
			}
		}
		got := numbers(bound, wanted).Search(t.Context(), 1, bound)
		if wanted != 1 && (len(got.Found) != 1 || len(got.Found[0].Moves) != fewest[wanted]) {
			t.Fatalf("found %v, want %d moves", got.Found, fewest[wanted])
		}
		if got.States != len(fewest) || !got.Whole {
			t.Fatalf("%d states of %d, whole %t", got.States, len(fewest), got.Whole)
		}
	})
}

func TestASearchWithoutRoomSaysHowFarItCame(t *testing.T) {
	t.Parallel()
	space := numbers(1 << 40)
	space.Room = 100
	got := space.Search(t.Context(), 1, 30)
	if want := numbers(1<<40).Search(t.Context(), 1, got.Moves); got.Whole || got.Moves == 30 || got.States != want.States {
		t.Errorf("%+v, and with room %+v", got, want)
	}
}
