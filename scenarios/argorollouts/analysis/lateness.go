package analysis

import (
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// measureLateness finds out whether a stop after the last pause or analysis step would come before that
// step's end in real time. reachedAt holds the real time at which the update reached each step.
func (p *Params) measureLateness(set *series.Set, u *recordedUpdate, reachedAt map[int32]time.Duration) {
	if u.ending == promoted || !p.isStoppedLate(u.highestStep) {
		return
	}
	u.mayBeLate = true
	m, stopped := u.stoppedBy()
	queries := u.queriesOf(m)
	if !stopped || len(queries) == 0 {
		return
	}
	earliestEnd, waitsEnd := p.endOfWaits(set, u.highestStep, reachedAt)
	interval, _ := m.spec.Interval.Duration()
	earliest, latest := decisionBounds(queries, int(m.Failed), interval*time.Duration(p.SimulatedSecondsPerSecond()))
	// Timestamps have whole seconds, so a shortened pause can end one real second early.
	u.lateBy = max(0, earliest-waitsEnd-time.Duration(p.SimulatedSecondsPerSecond())*time.Second)
	u.mayBeLate = u.lateBy == 0 && latest > earliestEnd
}

// endOfWaits returns the simulated times at which the last pause or analysis step was due to end, and at which
// it did. They differ for a timed pause, because shortened time multiplies the controller's delay.
func (p *Params) endOfWaits(set *series.Set, highestStep int32, reachedAt map[int32]time.Duration) (due, recorded time.Duration) {
	first := highestStep
	for step := range reachedAt {
		if p.isStoppedLate(step) {
			first = min(first, step)
		}
	}
	recorded, _ = set.SimulatedTime(reachedAt[first])
	steps := p.rollout().Spec.Strategy.Canary.Steps
	began, ok := reachedAt[first-1]
	if !ok || int(first) > len(steps) || steps[first-1].Pause == nil || steps[first-1].Pause.Duration == nil {
		return recorded, recorded
	}
	start, _ := set.SimulatedTime(began)
	return min(recorded, start+time.Duration(steps[first-1].Pause.DurationSeconds())*time.Second), recorded
}

// decisionBounds returns the simulated times between which a metric takes its last failed measurement in
// real time. A shortened run stretches the intervals, and the value may have crossed the threshold right
// after the last measurement that passed.
func decisionBounds(queries []series.Query, failures int, interval time.Duration) (earliest, latest time.Duration) {
	latest = time.Duration(queries[len(queries)-1].SimulatedNS)
	if failures == 0 {
		return 0, latest
	}
	lastPassed := queries[max(0, len(queries)-failures-1)]
	return time.Duration(lastPassed.SimulatedNS) + time.Duration(failures-1)*interval, latest
}
