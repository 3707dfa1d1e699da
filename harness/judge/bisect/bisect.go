// Package bisect finds the first of several versions that differs from the first of
// all, by as few trials as can be. It is pure: what a trial is, its caller knows.
package bisect

import "fmt"

// Answer is that of a trial of one version.
type Answer string

const (
	Same    Answer = "the same"
	Differs Answer = "differs"
	// Skip: the trial did not tell, so the version is left out.
	Skip Answer = "not told"
)

// Found is what the search ended with: Same is the last version known not to differ,
// Differs the first known to. Between are those that were not told: where there are
// any, the first that differs is one of them or Differs. Untried are versions before
// Same that nobody asked about: a difference that comes and goes may begin there.
type Found struct {
	Same, Differs int
	Between       []int
	Untried       []int
}

// Search finds the first version that differs, of n of which the first is known not
// to and the last is known to. Trial is asked about versions between, each once at
// most; it has the error of which the search ends.
//
// Versions are taken to differ from one on. Where differences come and go, what is found
// is a version that differs after one that does not, and not always the first.
func Search(n int, trial func(i int) (Answer, error)) (Found, error) {
	if n < 2 {
		return Found{}, fmt.Errorf("%d versions have nothing between them, expected 2 at least", n)
	}
	out := Found{Same: 0, Differs: n - 1}
	tried := make([]bool, n)
	for {
		i, ok := next(out, tried)
		if !ok {
			break
		}
		answer, err := trial(i)
		if err != nil {
			return out, err
		}
		tried[i] = true
		switch answer {
		case Same:
			out.Same = i
		case Differs:
			out.Differs = i
		}
	}
	for i := out.Same + 1; i < out.Differs; i++ {
		out.Between = append(out.Between, i)
	}
	for i := 1; i < out.Same; i++ {
		if !tried[i] {
			out.Untried = append(out.Untried, i)
		}
	}
	return out, nil
}

// InOrder finds the first version that differs by trying one after the other, where trials
// cost nothing: also where versions that differ come and go.
func InOrder(n int, trial func(i int) (Answer, error)) (Found, error) {
	out := Found{Differs: n - 1}
	for i := 1; i < n-1; i++ {
		answer, err := trial(i)
		switch {
		case err != nil:
			return out, err
		case answer == Differs:
			out.Differs = i
			return out, nil
		case answer == Same:
			out.Same, out.Between = i, nil
		default:
			out.Between = append(out.Between, i)
		}
	}
	return out, nil
}

// next is the version nearest to the middle that was not tried.
func next(f Found, tried []bool) (int, bool) {
	middle := (f.Same + f.Differs) / 2
	for away := 0; away < f.Differs-f.Same; away++ {
		for _, i := range []int{middle - away, middle + away} {
			if f.Same < i && i < f.Differs && !tried[i] {
				return i, true
			}
		}
	}
	return 0, false
}
