// Package bisect finds the first version that behaves differently from the oldest one, in as few
// trials as possible. The caller supplies the trial.
package bisect

import "fmt"

// Outcome is the result of trying one version.
type Answer string

const (
	Same    Answer = "the same"
	Differs Answer = "differs"
	// Skip means that the trial was inconclusive, so the version is left out.
	Skip Answer = "not told"
)

// Result holds the version indexes that a search ended with. LastSame is the last version known to
// behave like the oldest, and FirstDifferent is the first known to differ. Skipped lists the
// inconclusive versions between them, any of which may be the real first. Untried lists the
// versions before LastSame that were not tried; an intermittent difference may start there.
type Found struct {
	Same, Differs int
	Between       []int
	Untried       []int
}

// Search bisects n versions, where the first is the reference and the last is known to differ. It
// calls trial at most once for each version in between and stops at the first error.
//
// Search assumes that all versions differ from some point on. Otherwise it finds a version that
// differs from its predecessor, which may not be the first such version.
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

// SearchLinear tries the versions in order. It suits cheap trials and finds the first difference
// even if later versions revert it.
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

// next returns the untried version closest to the middle.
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
