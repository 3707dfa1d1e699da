package states

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/stats"
)

// ConfirmingRuns is the number of runs of each version that must show a difference. A race that both versions lose
// half of the time then passes for a difference in 1 of 8,192 steps that have it.
const ConfirmingRuns = 7

// MaxRuns is the number of runs of each version after which harm that only some runs show is called intermittent.
const MaxRuns = 24

// A Harm is a breach of a guarantee that is worse than in any run of the old version.
type Harm struct {
	Breach
	// OldSize is the worst size on the old version, or 0.
	OldSize float64 `json:"oldSize,omitempty"`
	// Shown of the NewRuns have the harm. None of the OldRuns has.
	Shown   int `json:"shown"`
	NewRuns int `json:"newRuns"`
	OldRuns int `json:"oldRuns"`
}

// IsConfirmedBy reports whether the runs rule out a race that both versions have, as well as n runs of each version
// that all differ would. A panic is never taken for a race.
func (h Harm) IsConfirmedBy(n int) bool {
	return min(h.OldRuns, h.NewRuns) >= n &&
		(h.Guarantee == NoPanic || stats.FisherExact(h.Shown, h.NewRuns, 0, h.OldRuns) <= stats.FisherExact(n, n, 0, n))
}

// harmOf returns what the steps of the new version break, and those of the old one do not, or less.
func harmOf(old, new []Step) (out []Harm) {
	for _, g := range guarantees {
		h := Harm{OldRuns: len(old), NewRuns: len(new)}
		for _, s := range old {
			h.OldSize = max(h.OldSize, s.breachOf(g.id).Size)
		}
		for _, s := range new {
			b := s.breachOf(g.id)
			if judge.Exceeds(b.Size, h.OldSize) {
				h.Shown++
			}
			if b.Size > h.Size {
				h.Breach = b
			}
		}
		if h.Shown > 0 && canCompare(g.id, old) {
			out = append(out, h)
		}
	}
	return out
}

// canCompare reports whether the steps of a version can show that it keeps a guarantee. A version that panics
// or hangs shows nothing about the workload, and one that fails has not accepted a Rollout.
func canCompare(g Guarantee, steps []Step) bool {
	return g.IsAboutTheController() || slices.ContainsFunc(steps, func(s Step) bool {
		return s.hasObjects() && (g != StaysValid || s.Outcome != recording.ControllerFails)
	})
}

// repairsOf returns the guarantees that every step of the old version breaks, and none of the new one.
func repairsOf(old, new []Step) []Breach {
	return lists.Filter(sharedBreaches(old), func(b Breach) bool {
		breaks := func(s Step) bool { return s.breachOf(b.Guarantee).Size > 0 }
		return (b.Guarantee.IsAboutTheController() || canCompare(b.Guarantee, new)) && !slices.ContainsFunc(new, breaks)
	})
}

// sharedBreaches returns the breaches that all steps have, as the last one has them. An invalid Rollout is no fault
// of the controller, and accepting it repairs nothing.
func sharedBreaches(steps []Step) []Breach {
	return lists.Filter(steps[len(steps)-1].Breaches, func(b Breach) bool {
		keeps := func(s Step) bool { return s.breachOf(b.Guarantee).Size == 0 }
		return b.Guarantee != StaysValid && !slices.ContainsFunc(steps, keeps)
	})
}
