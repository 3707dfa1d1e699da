package chaos

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/states"
)

// fakeRun returns a run of one move. Its letter is "." for the undisturbed state, "?" for a fault
// without effect, and otherwise the name of a damaged object.
func fakeRun(letter rune) Run {
	r := Run{Verdict: judge.Verdict{RunID: "run", Faults: []judge.FaultResult{{EffectCount: 1}}},
		moves: []move{{number: 1, text: "update", state: states.State{}}}}
	if letter == '?' {
		r.Verdict.Faults[0].EffectCount = 0
	} else if letter != '.' {
		r.moves[0].state[string(letter)] = states.Fields{}
	}
	return r
}

// fakeSweep returns a sweep with one case for each word, and one run for each letter. "-" is a case that
// was not run.
func fakeSweep(cases string) (s Sweep) {
	undisturbed := []Run{fakeRun('.')}
	for i, runs := range strings.Fields(cases) {
		c := Case{Fault: "crash", Point: Write{Move: 1, Ordinal: i + 1}}
		for _, letter := range strings.Trim(runs, "-") {
			c.AddRun(undisturbed, fakeRun(letter))
		}
		s.Cases = append(s.Cases, c)
	}
	s.Finish(undisturbed)
	return s
}

func TestAFailureMustRecur(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		runs    string
		want    Result
		rerun   bool
		outcome judge.Outcome
	}{
		{"-", NotRun, false, judge.OutcomeInconclusive},
		{".", Passed, false, judge.Pass},
		{"?", Inconclusive, false, judge.OutcomeInconclusive},
		{"a", Unconfirmed, true, judge.OutcomeInconclusive},
		{"aa", Failed, false, judge.Fail},
		{"a.", Unconfirmed, false, judge.OutcomeInconclusive},
		{"ab", Unconfirmed, false, judge.OutcomeInconclusive},
		{"a?", Unconfirmed, true, judge.OutcomeInconclusive},
		{"a?a", Failed, false, judge.Fail},
		{"a??", Unconfirmed, false, judge.OutcomeInconclusive},
	} {
		s := fakeSweep(c.runs)
		if _, rerun := s.Cases[0].NeedsRerun(); s.Cases[0].Result != c.want || rerun != c.rerun || s.Outcome() != c.outcome {
			t.Errorf("%s: got %s, rerun %t, %s; want %+v", c.runs, s.Cases[0].Result, rerun, s.Outcome(), c)
		}
	}
}

func TestFailuresAreGroupedByDifference(t *testing.T) {
	t.Parallel()
	causes := fakeSweep("aa bb . bb a.").Causes
	if len(causes) != 2 || fmt.Sprint(causes[0].Cases, causes[1].Cases) != "[1 3] [0]" {
		t.Errorf("got %+v", causes)
	}
}

func TestUndisturbedVariationIsNotADifference(t *testing.T) {
	t.Parallel()
	if got := compare([]Run{fakeRun('.'), fakeRun('a')}, fakeRun('a'), Write{Move: 1}); len(got.Differences) > 0 || got.Inconclusive != "" {
		t.Errorf("got %+v", got)
	}
}

func TestADifferenceBeforeTheFaultIsInconclusive(t *testing.T) {
	t.Parallel()
	if got := compare([]Run{fakeRun('.')}, fakeRun('a'), Write{Move: 2}); !strings.Contains(got.Inconclusive, "before the fault") {
		t.Errorf("got %+v", got)
	}
}

func TestCompareSweeps(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, older, newer, want string }{
		{"nothing fails", ". .", ". .", "0 new, 0 known, 0 undecided"},
		{"a new cause", ". .", "aa .", "1 new, 0 known, 0 undecided"},
		{"at a new write", ".", ". aa", "1 new, 0 known, 0 undecided"},
		{"the same cause at another write", "aa .", ". aa", "0 new, 1 known, 0 undecided"},
		{"another cause at the same write", "aa", "bb", "1 new, 0 known, 0 undecided"},
		{"the old case was not run", "- .", "aa .", "0 new, 0 known, 1 undecided"},
		{"the old failure is unconfirmed", "a.", "aa", "0 new, 0 known, 1 undecided"},
		{"the new failure is unconfirmed", ". .", "a. .", "0 new, 0 known, 0 undecided"},
	} {
		u := CompareSweeps(fakeSweep(c.older), fakeSweep(c.newer))
		got := fmt.Sprintf("%d new, %d known, %d undecided", len(u.New), len(u.Known), len(u.Undecided))
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
