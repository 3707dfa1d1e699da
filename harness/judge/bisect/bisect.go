// Package bisect finds the first version that behaves differently from the oldest one, in as few
// trials as possible. The caller supplies the trial.
package bisect

import "fmt"

// Outcome is the result of trying one version.
type Outcome string

const (
	OutcomeSame    Outcome = "the same"
	OutcomeDiffers Outcome = "differs"
	// OutcomeSkipped means that the trial was inconclusive, so the version is left out.
	OutcomeSkipped Outcome = "not told"
)

// Title returns the name under which reports show the outcome.
func (o Outcome) Title() string {
	return map[Outcome]string{OutcomeSame: "same", OutcomeDiffers: "different", OutcomeSkipped: "skipped"}[o]
}

// Result is the outcome of a search, as indexes into the list of versions. LastSameIndex is the
// last version known to behave like the oldest, and FirstDifferentIndex is the first known to
// differ. Skipped lists the inconclusive versions between them, any of which may be the first to
// differ. Untried lists the versions before LastSameIndex that were not tried; an intermittent
// difference may start there.
type Result struct {
	LastSameIndex, FirstDifferentIndex int
	Skipped                            []int
	Untried                            []int
}

// Search bisects n versions, where the first is the reference and the last is known to differ. It
// calls trial at most once for each version in between and stops at the first error.
//
// Search assumes that all versions differ from some point on. Otherwise it finds a version that
// differs from its predecessor, which may not be the first such version.
func Search(n int, trial func(i int) (Outcome, error)) (Result, error) {
	if n < 2 {
		return Result{}, fmt.Errorf("bisection needs at least 2 versions, got %d", n)
	}
	out := Result{LastSameIndex: 0, FirstDifferentIndex: n - 1}
	tried := make([]bool, n)
	for {
		i, ok := next(out, tried)
		if !ok {
			break
		}
		outcome, err := trial(i)
		if err != nil {
			return out, err
		}
		tried[i] = true
		switch outcome {
		case OutcomeSame:
			out.LastSameIndex = i
		case OutcomeDiffers:
			out.FirstDifferentIndex = i
		}
	}
	for i := out.LastSameIndex + 1; i < out.FirstDifferentIndex; i++ {
		out.Skipped = append(out.Skipped, i)
	}
	for i := 1; i < out.LastSameIndex; i++ {
		if !tried[i] {
			out.Untried = append(out.Untried, i)
		}
	}
	return out, nil
}

// SearchLinear tries the versions in order. It suits cheap trials and finds the first difference
// even if later versions revert it.
func SearchLinear(n int, trial func(i int) (Outcome, error)) (Result, error) {
	out := Result{FirstDifferentIndex: n - 1}
	for i := 1; i < n-1; i++ {
		outcome, err := trial(i)
		switch {
		case err != nil:
			return out, err
		case outcome == OutcomeDiffers:
			out.FirstDifferentIndex = i
			return out, nil
		case outcome == OutcomeSame:
			out.LastSameIndex, out.Skipped = i, nil
		default:
			out.Skipped = append(out.Skipped, i)
		}
	}
	return out, nil
}

// next returns the untried version closest to the middle of the remaining range, or false if all
// were tried.
func next(f Result, tried []bool) (int, bool) {
	middle := (f.LastSameIndex + f.FirstDifferentIndex) / 2
	for offset := 0; offset < f.FirstDifferentIndex-f.LastSameIndex; offset++ {
		for _, i := range []int{middle - offset, middle + offset} {
			if f.LastSameIndex < i && i < f.FirstDifferentIndex && !tried[i] {
				return i, true
			}
		}
	}
	return 0, false
}
