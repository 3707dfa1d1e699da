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
		"two versions need no trial":                  {"sd", Result{LastSameIndex: 0, FirstDifferentIndex: 1}, 0},
		"the first that differs is found":             {"sssddddd", Result{LastSameIndex: 2, FirstDifferentIndex: 3}, 3},
		"a version that is not told is passed by":     {"sss-dddd", Result{LastSameIndex: 2, FirstDifferentIndex: 4, Skipped: []int{3}}, 3},
		"all inconclusive versions are listed":        {"s---d", Result{LastSameIndex: 0, FirstDifferentIndex: 4, Skipped: []int{1, 2, 3}}, 3},
		"one that is not told elsewhere costs a step": {"s-ssdd-d", Result{LastSameIndex: 3, FirstDifferentIndex: 4}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			trials := 0
			got, err := Search(len(c.answers), func(i int) (Outcome, error) {
				trials++
				return map[byte]Outcome{'s': OutcomeSame, 'd': OutcomeDiffers, '-': OutcomeSkipped}[c.answers[i]], nil
			})
			if err != nil || got.LastSameIndex != c.want.LastSameIndex || got.FirstDifferentIndex != c.want.FirstDifferentIndex ||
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
		"two versions need no trial":                         {"sd", Result{LastSameIndex: 0, FirstDifferentIndex: 1}},
		"the first is found where the difference goes again": {"sdsddd", Result{LastSameIndex: 0, FirstDifferentIndex: 1}},
		"what is not told before it is left":                 {"s-s-dsd", Result{LastSameIndex: 2, FirstDifferentIndex: 4, Skipped: []int{3}}},
		"what is not told after it does not matter":          {"ssd-d", Result{LastSameIndex: 1, FirstDifferentIndex: 2}},
		"where only the last differs":                        {"ssss-d", Result{LastSameIndex: 3, FirstDifferentIndex: 5, Skipped: []int{4}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := SearchLinear(len(c.answers), func(i int) (Outcome, error) {
				return map[byte]Outcome{'s': OutcomeSame, 'd': OutcomeDiffers, '-': OutcomeSkipped}[c.answers[i]], nil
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
		return map[byte]Outcome{'s': OutcomeSame, 'd': OutcomeDiffers}[outcomes[i]], nil
	})
	if want := (Result{LastSameIndex: 4, FirstDifferentIndex: 5, Untried: []int{1, 2}}); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestSearchEndsWithAnError(t *testing.T) {
	t.Parallel()
	stop := errors.New("stop")
	if _, err := Search(5, func(int) (Outcome, error) { return OutcomeSame, stop }); !errors.Is(err, stop) {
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
			untold[i] = rapid.IntRange(0, 3).Draw(t, "skip") == 0
			if untold[i] {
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
				return OutcomeSkipped, nil
			case i < begin:
				return OutcomeSame, nil
			}
			return OutcomeDiffers, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if got.LastSameIndex >= begin || got.FirstDifferentIndex < begin {
			t.Fatalf("found %+v, it begins at %d", got, begin)
		}
		if len(got.Skipped) != got.FirstDifferentIndex-got.LastSameIndex-1 {
			t.Fatalf("found %+v", got)
		}
		for _, i := range got.Skipped {
			if !untold[i] {
				t.Fatalf("version %d was skipped although it is conclusive: %+v", i, got)
			}
		}
		if most := bits.Len(uint(n)) + skips; trials > most {
			t.Fatalf("%d trials of %d versions with %d skips", trials, n, skips)
		}
	})
}
