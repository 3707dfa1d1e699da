package states

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/recording"
)

// runsOf returns one run for each word. Each letter is the value of one field after a step. After "-" its object is
// missing, after "!" and "?" the controller loops, and after "x" the step also overloads a pod. A run has not made a
// step ".".
func runsOf(words string) (out []Run) {
	for word := range strings.FieldsSeq(words) {
		r := Run{IsRerun: strings.Contains(word, ".")}
		for i, letter := range word {
			s := Step{Move: recording.Move{Number: i + 1, Script: json.RawMessage(`"resync"`), IsFollowing: true},
				After: State{"Rollout app": {"spec.field": string(letter)}, ControllerObject: {}}}
			switch letter {
			case '.':
				continue
			case '-':
				delete(s.After, "Rollout app")
			case 'x':
				s.Breaches = []Breach{{LoadLimit, "overload", 2}}
			case '!', '?':
				s.Outcome, s.After[ControllerObject] = recording.ControllerLoops, Fields{FieldOutcome: "loop"}
				s.After["Service canary"], s.Unsettled = Fields{"spec.selector": word}, []string{"Service canary"}
				s.Breaches = []Breach{{NoLoop, s.Outcome, 1}}
			}
			r.Steps = append(r.Steps, s)
		}
		out = append(out, r)
	}
	return out
}

func summarize(c Comparison) string {
	var parts []string
	for _, d := range c.Differences {
		text := fmt.Sprintf("%d changes at %d in %d runs", len(d.Changes), d.Move, d.Runs)
		for _, h := range d.Harm {
			text += fmt.Sprintf(" with %s in %d", h.Guarantee, h.Shown)
		}
		for _, b := range d.Repairs {
			text += " without " + string(b.Guarantee)
		}
		parts = append(parts, text)
	}
	for _, d := range c.Problems {
		parts = append(parts, fmt.Sprintf("%s in both at %d", d.Harm[0].Guarantee, d.Move))
	}
	if c.Race != nil {
		parts = append(parts, fmt.Sprint("race at ", c.Race.Move))
	}
	if c.FirstEnding != "" {
		parts = append(parts, fmt.Sprint("ends at once, on both: ", c.IsEndingShared))
	}
	return strings.Join(append(parts, fmt.Sprint(c.Moves, " of ", c.Moves+c.MissingMoves)), ", ")
}

func TestCompare(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, old, new, want string }{
		{"equal", "abc", "abc", "3 of 3"},
		{"each step counts", "abc", "ayz", "1 changes at 2 in 1 runs, 1 changes at 3 in 1 runs, 3 of 3"},
		{"reruns of a step confirm it", "abc .b .b", "ayc .y", "1 changes at 2 in 2 runs, 3 of 3"},
		{"a race is no difference", "abc .y", "ayc .b", "race at 2, 3 of 3"},
		{"a race in one version", "abc .b", "ayc .b", "race at 2, 3 of 3"},
		{"a missing object is a value", "abc .-", "ayc .-", "race at 2, 3 of 3"},
		{"a race between other values", "abc .c", "ayc .z", "1 changes at 2 in 2 runs, race at 2, 3 of 3"},
		{"harm in one run stays", "abc .b", "axc .b", "0 changes at 2 in 2 runs with overload in 1, race at 2, 3 of 3"},
		{"unless the old version shows it", "abc .x", "axc .b", "race at 2, 3 of 3"},
		{"a repair", "axc", "abc", "1 changes at 2 in 1 runs without overload, 3 of 3"},
		{"only the new version loops", "abc", "a!c", "1 changes at 2 in 1 runs with controller-loop in 1, 3 of 3"},
		{"harm in place of a loop is no repair", "a!", "ax",
			"1 changes at 2 in 1 runs with overload in 1 without controller-loop, 2 of 2"},
		{"what has settled in a loop is compared", "a!", "a?",
			"1 changes at 2 in 1 runs, controller-loop in both at 2, 2 of 2"},
		{"a loop of both hides nothing", "a!c", "a!z",
			"1 changes at 3 in 1 runs, controller-loop in both at 2, 3 of 3"},
		{"neither starts", "!", "!", "controller-loop in both at 1, ends at once, on both: true, 1 of 1"},
		{"a run ends early", "abc", "ab", "2 of 3"},
		{"a version has no run", "abc", "", "0 of 3"},
	} {
		if got := summarize(Compare(runsOf(c.old), runsOf(c.new))); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestRequestsAreComparedByRatio(t *testing.T) {
	t.Parallel()
	withCounts := func(word string, counts []int) (out []Run) {
		for _, n := range counts {
			r := runsOf(word)[0]
			r.Steps[0].Requests = map[string]int{"List pods": n}
			out = append(out, r)
		}
		return out
	}
	for _, c := range []struct {
		old, new []int
		// step is that of the new version.
		step    string
		differs bool
	}{
		{[]int{1}, []int{76}, "a", true},
		{[]int{76}, []int{1}, "a", true},
		{[]int{1}, []int{9}, "a", false},
		{[]int{100}, []int{250}, "a", false},
		{[]int{1, 40}, []int{76, 80}, "a", false},
		{[]int{1}, []int{76}, "b", false},
	} {
		got := Compare(withCounts("a", c.old), withCounts(c.step, c.new))
		if last := len(got.Differences) - 1; (last >= 0 && got.Differences[last].Move == 0) != c.differs {
			t.Errorf("%+v: got %q", c, summarize(got))
		}
	}
}
