package trafficcheck

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// SharedHost distinguishes the effects of a busy machine from those of a script, for requests whose
// client and pods all run on one machine. Starting ten pods on kind stalls those that serve for up to a second.
//
// The test application never queues: it answers after WorkPerRequest or rejects the request at once. Only a
// pod on a lost node does not answer. In a simulated pod, any other waiting time is caused by the machine.
type SharedHost struct {
	Client         string
	Window         series.Window
	WorkPerRequest time.Duration
}

const (
	// stallLatency is the waiting time that shows a stall of the proxy. It takes a few milliseconds otherwise.
	stallLatency = 100 * time.Millisecond
	// stallReach is how far from a delayed request the stall can affect others.
	stallReach = time.Second
)

// LatencyDoubt returns the Guard.InconclusiveReason of the latency guard on simulated pods, with a limit in
// milliseconds.
func (h SharedHost) LatencyDoubt(limit float64) func(*series.Set) string {
	return func(set *series.Set) string {
		worst := h.worst(set, h.latencySeries())
		if !judge.Exceeds(worst, limit) || judge.Exceeds(float64(h.WorkPerRequest.Milliseconds()), limit) {
			return h.hiddenLatency(limit)(set)
		}
		return fmt.Sprintf("p99 latency reached %.0f ms although a simulated pod answers in %d ms, so this machine was too busy to measure it",
			worst, h.WorkPerRequest.Milliseconds())
	}
}

// ErrorsDoubt returns the Guard.InconclusiveReason of the error guard on simulated pods, with a limit in percent.
func (h SharedHost) ErrorsDoubt(limit float64) func(*series.Set) string {
	return func(set *series.Set) string {
		switch {
		case !judge.Exceeds(h.worst(set, h.errorSeries()), limit):
			return h.hiddenErrors(limit)(set)
		case !h.hasFailureOfScript(set):
			return "requests failed only while this machine was too busy to forward them"
		}
		return ""
	}
}

// LostNodeExemption is a Guard.SkipReason for an error guard without a limit of the user's. No workload can keep
// the pods of a lost node from getting requests, so the default limit does not apply if only those failed.
func (h SharedHost) LostNodeExemption(set *series.Set) string {
	lost := false
	for _, bin := range h.Filter(set.Traffic[h.Client]) {
		for _, f := range bin.Failures {
			if f.Cause != recording.CauseTimedOut || !hasLostNode(set, bin.Span()) {
				return ""
			}
			lost = true
		}
	}
	if !lost {
		return ""
	}
	return "requests to the pods of a lost node time out until Kubernetes notices, and no others failed; to limit them, set the guard errors"
}

// hasLostNode reports whether a node was lost before the requests of an interval had ended.
func hasLostNode(set *series.Set, sent series.Interval) bool {
	return slices.ContainsFunc(set.NodeOutages(), func(o series.NodeOutage) bool { return o.Begin <= sent.To+stallReach })
}

// worst returns the highest value of a series in the window, or 0 if it has none.
func (h SharedHost) worst(set *series.Set, name string) (out float64) {
	in, ok := set.ResolveWindow(h.Window)
	states, err := set.Join(in, name)
	if !ok || err != nil { // the guard reports both
		return 0
	}
	for _, state := range states {
		out = max(out, state.Points[0].Value.Num)
	}
	return out
}

// hasFailureOfScript reports whether a request failed for a reason that a stall does not explain.
func (h SharedHost) hasFailureOfScript(set *series.Set) bool {
	for _, bin := range set.Traffic[h.Client] {
		if slices.ContainsFunc(bin.Failures, func(f recording.Failure) bool { return !h.isCausedByHost(set, bin.Span(), f.Cause) }) {
			return true
		}
	}
	return false
}

func (h SharedHost) isCausedByHost(set *series.Set, sent series.Interval, cause recording.Cause) bool {
	around := series.Interval{From: sent.From - stallReach, To: sent.To + stallReach}
	bins := set.OverlappingBins(h.Client, around)
	near := series.SumBins(bins)
	switch {
	case cause == recording.CauseClientLimit, slices.ContainsFunc(bins, func(b series.TrafficBin) bool { return b.MaxSendDelay() >= blindTime }):
		return true
	case near.Failed(recording.CauseTimedOut) > 0 && !hasLostNode(set, sent): // such a stall also delays the proxy's updates
		return true
	case cause == recording.CauseOverloaded: // after a stall, the proxy forwards the waiting requests all at once
		longest, _ := near.Latency.Quantile(1)
		return time.Duration(longest.LowMicroseconds)*time.Microsecond > h.WorkPerRequest+stallLatency
	}
	return false
}
