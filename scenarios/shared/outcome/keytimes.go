package outcome

import (
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// A TimedMove is a move whose time to reconverge a result shows. That time ends at the latest when the
// next TimedMove starts.
type TimedMove struct {
	// Step names the recorded step that starts with the move.
	Step string
	// IsOmitted is set for a move that only waits, or that the next one interrupts by design.
	IsOmitted bool
	// Predicted is nil if no time is predicted.
	Predicted *judge.SecondsRange
}

// AddKeyTimes makes p measure the time to reconverge after o.TimedMoves. It is for scenarios that do not
// call Add.
func AddKeyTimes(p *judge.Prediction, o Options) {
	objects := defineObjects(p, o.Workload)
	p.MeasureReconvergence = func(set *series.Set) (bySteps, keyTimes []judge.Reconvergence) {
		return nil, replay(set, objects, nil, o).keyTimes()
	}
}

// keyTimes returns the time to reconverge after each of TimedMoves that is not omitted.
func (t *timeline) keyTimes() (out []judge.Reconvergence) {
	if len(t.TimedMoves) == 0 {
		return nil
	}
	timed := *t
	timed.Moves = lists.Map(t.TimedMoves, func(m TimedMove) string { return m.Step })
	for _, r := range timed.reconvergence() {
		if move := t.TimedMoves[slices.Index(timed.Moves, r.Move)]; !move.IsOmitted {
			r.Predicted = move.Predicted
			r.WasStarved = t.isDelayedByStarvation(r)
			out = append(out, r)
		}
	}
	return out
}

// isDelayedByStarvation reports whether a move took longer than predicted, and starvation can explain that.
func (t *timeline) isDelayedByStarvation(r judge.Reconvergence) bool {
	if r.Seconds == nil || r.Predicted == nil || *r.Seconds <= r.Predicted.Max {
		return false
	}
	duration := func(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }
	begin := t.set.Step(r.Move).Begin
	during := series.Interval{From: begin, To: begin + duration(*r.Seconds)}
	return judge.StarvationDoubt(t.set, during, duration(*r.Seconds-r.Predicted.Max)) != ""
}
