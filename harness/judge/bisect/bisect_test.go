package bisect

import (
	"errors"
	"math/bits"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestSearch(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		answers string // per version: s is the same, d differs, - is inconclusive
		want    Result
		trials  int
	}{
		"two versions need no trial":                  {"sd", Result{LastSame: 0, FirstDifferent: 1}, 0},
		"the first that differs is found":             {"sssddddd", Result{LastSame: 2, FirstDifferent: 3}, 3},
		"a version that is not told is passed by":     {"sss-dddd", Result{LastSame: 2, FirstDifferent: 4, Skipped: []int{3}}, 3},
		"where none is told, all are left":            {"s---d", Result{LastSame: 0, FirstDifferent: 4, Skipped: []int{1, 2, 3}}, 3},
		"one that is not told elsewhere costs a step": {"s-ssdd-d", Result{LastSame: 3, FirstDifferent: 4}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			trials := 0
			got, err := Search(len(c.answers), func(i int) (Outcome, error) {
				trials++
				return map[byte]Outcome{'s': Same, 'd': Differs, '-': Skip}[c.answers[i]], nil
			})
			if err != nil || got.LastSame != c.want.LastSame || got.FirstDifferent != c.want.FirstDifferent ||
				!slices.Equal(got.Skipped, c.want.Skipped) {
				t.Errorf("got %+v, %v, want %+v", got, err, c.want)
			}
			if trials != c.trials {
				t.Errorf("%d trials, want %d", trials, c.trials)
			}
		})
	}
}

func TestSearchLinear(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		answers string // as in TestSearch
		want    Result
	}{
		"two versions need no trial":                         {"sd", Result{LastSame: 0, FirstDifferent: 1}},
		"the first is found where the difference goes again": {"sdsddd", Result{LastSame: 0, FirstDifferent: 1}},
		"what is not told before it is left":                 {"s-s-dsd", Result{LastSame: 2, FirstDifferent: 4, Skipped: []int{3}}},
		"what is not told after it does not matter":          {"ssd-d", Result{LastSame: 1, FirstDifferent: 2}},
		"where only the last differs":                        {"ssss-d", Result{LastSame: 3, FirstDifferent: 5, Skipped: []int{4}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := SearchLinear(len(c.answers), func(i int) (Outcome, error) {
				return map[byte]Outcome{'s': Same, 'd': Differs, '-': Skip}[c.answers[i]], nil
			})
			if err != nil || !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %+v, %v, want %+v", got, err, c.want)
			}
		})
	}
}

func TestSearchReportsUntriedVersions(t *testing.T) {
	t.Parallel()
	const outcomes = "sdsssddd" // version 3 is tried first, then only later ones
	got, err := Search(len(outcomes), func(i int) (Outcome, error) {
		return map[byte]Outcome{'s': Same, 'd': Differs}[outcomes[i]], nil
	})
	if want := (Result{LastSame: 4, FirstDifferent: 5, Untried: []int{1, 2}}); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestSearchEndsWithAnError(t *testing.T) {
	t.Parallel()
	stop := errors.New("stop")
	if _, err := Search(5, func(int) (Outcome, error) { return Same, stop }); !errors.Is(err, stop) {
		t.Errorf("got %v", err)
	}
	if _, err := Search(1, nil); err == nil {
		t.Error("one version was searched")
	}
}

// For any set of inconclusive versions, the result brackets the first difference, no version is
// tried twice, and only inconclusive versions remain in between.
func TestSearchFindsFirstDifference(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(2, 40).Draw(t, "versions")
		begin := rapid.IntRange(1, n-1).Draw(t, "begin")
		untold := make([]bool, n)
		skips := 0
		for i := 1; i < n-1; i++ {
			if untold[i] = rapid.IntRange(0, 3).Draw(t, "skip") == 0; untold[i] {
				skips++
			}
		}
		tried := make([]bool, n)
		trials := 0
		got, err := Search(n, func(i int) (Outcome, error) {
			if i <= 0 || i >= n-1 || tried[i] {
				t.Fatalf("version %d of %d was tried again, or at all", i, n)
			}
			tried[i] = true
			trials++
			switch {
			case untold[i]:
				return Skip, nil
			case i < begin:
				return Same, nil
			}
			return Differs, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if got.LastSame >= begin || got.FirstDifferent < begin {
			t.Fatalf("found %+v, it begins at %d", got, begin)
		}
		if len(got.Skipped) != got.FirstDifferent-got.LastSame-1 {
			t.Fatalf("found %+v", got)
		}
		for _, i := range got.Skipped {
			if !untold[i] {
				t.Fatalf("version %d is left though it can be told: %+v", i, got)
			}
		}
		if most := bits.Len(uint(n)) + skips; trials > most {
			t.Fatalf("%d trials of %d versions with %d skips", trials, n, skips)
		}
	})
}
