package states

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/recording"
)

// runsOf returns one run for each word. Each letter is the value of one field after a move, "-" is a move
// after which its object is missing, and "!" one after which the controller loops.
func runsOf(words string) (out []Run) {
	for word := range strings.FieldsSeq(words) {
		r := Run{Moves: []Move{{Name: "start", State: State{}}}}
		for i, letter := range word {
			state := State{"Rollout app": {"spec.field": string(letter)}, ControllerObject: {}}
			if letter == '-' {
				delete(state, "Rollout app")
			}
			if letter == '!' {
				state, r.IsCutShort = State{ControllerObject: {FieldOutcome: recording.ControllerLoops}}, true
			}
			r.Moves = append(r.Moves, Move{Name: fmt.Sprint(i + 1), State: state})
		}
		out = append(out, r)
	}
	return out
}

func summarize(c Comparison) string {
	var parts []string
	if d := c.Difference; d != nil {
		parts = append(parts, fmt.Sprintf("%s differs at %d in %d runs", d.Changes[0].Object, d.Move, d.Runs))
	}
	if c.Race != nil {
		parts = append(parts, fmt.Sprint("race at ", c.Race.Move))
	}
	if c.SharedEnding != "" {
		parts = append(parts, "both end")
	}
	if c.IsComplete && c.Difference == nil {
		parts = append(parts, "complete")
	}
	return strings.Join(parts, ", ")
}

func TestCompare(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, old, new, want string }{
		{"equal", "abc", "abc", "complete"},
		{"the first difference counts", "abc", "axy", "Rollout app differs at 2 in 1 runs"},
		{"shorter reruns confirm it", "abc ab ab", "axy ax", "Rollout app differs at 2 in 2 runs"},
		{"a race is no difference", "abc ax", "axc ab", "race at 2, complete"},
		{"a race in one version", "abc ab", "axc ab", "race at 2, complete"},
		{"a race hides no later difference", "abc axc", "axy aby", "Rollout app differs at 3 in 2 runs, race at 2"},
		{"the result of a race lasts", "abb ab", "axx ab", "race at 2, complete"},
		{"a missing object is a value", "abc a-", "axc a-", "race at 2, complete"},
		{"a race between other values", "abc ac", "axc ay", "Rollout app differs at 2 in 2 runs, race at 2"},
		{"only the new version loops", "abc", "a!", "controller differs at 2 in 1 runs"},
		{"only the old version loops", "!", "abc", "controller differs at 1 in 1 runs"},
		{"both loop", "a!", "a!", "both end, complete"},
		{"a run ends without a reason", "abc", "ab", ""},
		{"a version has no run", "abc", "", ""},
	} {
		if got := summarize(Compare(runsOf(c.old), runsOf(c.new), 3)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestRequestsAreComparedByRatio(t *testing.T) {
	t.Parallel()
	withCounts := func(counts []int) (out []Run) {
		for _, n := range counts {
			r := runsOf("a")[0]
			r.Requests = map[string]int{"List pods": n}
			out = append(out, r)
		}
		return out
	}
	for _, c := range []struct {
		old, new []int
		differs  bool
	}{
		{[]int{1}, []int{76}, true},
		{[]int{76}, []int{1}, true},
		{[]int{1}, []int{9}, false},
		{[]int{100}, []int{250}, false},
		{[]int{1, 40}, []int{76, 80}, false},
	} {
		if got := Compare(withCounts(c.old), withCounts(c.new), 1); (got.Difference != nil) != c.differs {
			t.Errorf("%v and %v: got %q", c.old, c.new, summarize(got))
		}
	}
}

func TestLaterDifferencesKnowOfADivergence(t *testing.T) {
	t.Parallel()
	// Each word is a state: the step index, and a message.
	run := func(words string) []Run {
		r := Run{Moves: []Move{{State: State{}}}}
		for word := range strings.FieldsSeq(words) {
			fields := Fields{"status.currentStepIndex": word[:1], "status.message": word[1:]}
			r.Moves = append(r.Moves, Move{State: State{"Rollout app": fields}})
		}
		return []Run{r}
	}
	for _, c := range []struct{ new, want string }{
		{"0x 0x 0y 0a", "1 false, 3 false; 4 and 0"},
		{"1a 1x 0a 0x", "1 false, 2 true, 4 false; 2 and 2"},
	} {
		got := Compare(run("0a 0a 0a 0a"), run(c.new), 4)
		var parts []string
		for _, d := range got.Differences() {
			parts = append(parts, fmt.Sprint(d.Move, d.FollowsDivergence))
		}
		text := fmt.Sprintf("%s; %d and %d", strings.Join(parts, ", "), got.Moves, got.DivergedMoves)
		if text != c.want {
			t.Errorf("%s: got %q, want %q", c.new, text, c.want)
		}
	}
}
