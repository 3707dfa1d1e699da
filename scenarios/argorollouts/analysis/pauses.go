package analysis

import (
	"fmt"
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// The shortest waits that are worth skipping, in real time: the rest of a pause in faster time, and any other.
const minSkippedPause, minSkippedWait = 2 * time.Second, 20 * time.Second

// skipsWaits reports whether the script may skip time in which nothing can change.
func (p *Params) skipsWaits() bool { return p.Speedup > 1 || p.ChosenSpeedup > 0 }

func (p *Params) shortestSkippedPause() time.Duration {
	if p.SimulatedSecondsPerSecond() == 1 {
		return minSkippedWait
	}
	return minSkippedPause
}

// skippablePause returns how long a step pauses, and after how long nothing can change in it any more. Both
// are in real time, and are 0 unless the script is expected to skip the rest of the step.
func (p *Params) skippablePause(step int32) (length, settledAfter time.Duration) {
	k, t, canary := time.Duration(p.SimulatedSecondsPerSecond()), p.skippingTimeline(), p.rollout().Spec.Strategy.Canary
	if !p.skipsWaits() || canary == nil {
		return 0, 0
	}
	length, settledAfter = t.duration(t.Workload(), fmt.Sprintf("%s.steps[%d].pause.duration", canaryPath, step))/k, idlePeriod
	if canary.Analysis != nil && step >= ptr.Deref(canary.Analysis.StartingStep, 0) {
		d, ok := t.settleTime(metricsOf(t.templatesAt(canaryPath + ".analysis")...))
		if !ok || p.ReadsPodHealth { // restarts keep changing
			return 0, 0
		}
		settledAfter += d / k
	}
	if length-settledAfter < p.shortestSkippedPause() {
		return 0, 0
	}
	return length, settledAfter
}

// settleTime returns how long after a change of the weight each endless metric has measured only that weight.
// It returns false if one of them never settles.
func (t timeline) settleTime(metrics []metricField) (longest time.Duration, ok bool) {
	for _, m := range metrics {
		if m.get("count") != nil { // the script waits until it has ended
			continue
		}
		lookback, ok := t.settlingLookback(m)
		if !ok {
			return 0, false
		}
		delay, interval := t.duration(m.template, m.path+".initialDelay"), t.duration(m.template, m.path+".interval")
		longest = max(longest, max(t.waited(delay), lookback)+2*interval)
	}
	return longest, true
}

// settlingLookback returns the lookback of a metric whose result stays the same under a steady load. It returns
// false if the metric ends by itself, or reads totals that keep growing.
func (t timeline) settlingLookback(m metricField) (lookback time.Duration, ok bool) {
	window, lookback := t.queryWindow(m)
	return lookback, !t.endsByItself(m) && (window > 0 || m.isScripted())
}

func (t timeline) endsByItself(m metricField) bool {
	return m.get("count") != nil || m.get("consecutiveSuccessLimit") != nil || m.get("interval") == nil
}

// skippingTimeline returns the timeline without the long waits that the script is expected to skip.
func (p *Params) skippingTimeline() timeline {
	t := p.timeline()
	if !p.skipsWaits() {
		return t
	}
	skipping := t
	skipping.skipsFrom = minSkippedWait * time.Duration(p.SimulatedSecondsPerSecond())
	endless := lists.Filter(metricsOf(t.OfKind(kindTemplate)...), func(m metricField) bool { return !t.endsByItself(m) })
	settleTime, ok := skipping.settleTime(endless)
	if !ok || len(endless) > 0 && p.ReadsPodHealth {
		return t
	}
	skipping.skipsAfter = settleTime
	return skipping
}

// waited returns the part of a timer that is not skipped.
func (t timeline) waited(d time.Duration) time.Duration {
	if t.skipsFrom > 0 && d >= t.skipsAfter+t.skipsFrom {
		return t.skipsAfter
	}
	return d
}

// realUpdateLength returns how long the timers of a promoted update take in real time.
func (p *Params) realUpdateLength() time.Duration {
	t := p.skippingTimeline()
	k := time.Duration(p.SimulatedSecondsPerSecond())
	total := t.updateLength() / k
	for step := range userobjects.Items(t.Workload(), canaryPath+".steps") {
		length, settledAfter := p.skippablePause(int32(step))
		total -= length - settledAfter
	}
	return max(total, min(t.updateLength(), t.analysisLength(canaryPath+".analysis"))/k)
}

// skippedWaits lists the skipping, unless the speedup's own substitutions cover all that it affects.
func (p *Params) skippedWaits() []judge.Substitution {
	length := p.timeline().updateLength()
	if p.skippingTimeline().updateLength() == length &&
		(p.SimulatedSecondsPerSecond() > 1 || p.realUpdateLength() == length) {
		return nil
	}
	return []judge.Substitution{{Object: userobjects.Title(p.UserObjects().Workload()),
		Field: "long delays, pauses and Experiments", Original: "waited for", Applied: "skipped while nothing can change",
		Reason: scenario.ShortenedReason}}
}
