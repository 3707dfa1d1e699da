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
// client, proxy and simulated pods all run on one machine. The rule for late requests covers only stalls
// of the client.
//
// A simulated pod never queues: it answers after WorkPerRequest or rejects the request at once. Only a
// pod on a lost node does not answer. Any other waiting time is therefore caused by the machine.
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

// LatencyDoubt returns the Guard.InconclusiveReason of the latency guard with a limit in milliseconds.
func (h SharedHost) LatencyDoubt(limit float64) func(*series.Set) string {
	return func(set *series.Set) string {
		worst := h.worst(set, series.OnTimeSeriesName(series.P99LatencySeriesName(h.Client)))
		if !judge.Exceeds(worst, limit) || judge.Exceeds(float64(h.WorkPerRequest.Milliseconds()), limit) {
			return ""
		}
		return fmt.Sprintf("p99 latency reached %.0f ms although a simulated pod answers in %d ms, so this machine was too busy to measure it",
			worst, h.WorkPerRequest.Milliseconds())
	}
}

// ErrorsDoubt returns the Guard.InconclusiveReason of the error guard with a limit in percent.
func (h SharedHost) ErrorsDoubt(limit float64) func(*series.Set) string {
	return func(set *series.Set) string {
		all := series.FailedPercentSeriesName(h.Client)
		switch {
		case !judge.Exceeds(h.worst(set, all), limit):
			return ""
		case !judge.Exceeds(h.worst(set, series.OnTimeSeriesName(all)), limit):
			return "the limit was exceeded only by requests that were sent late, because this machine was too busy"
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
	for _, bin := range set.Traffic[h.Client] {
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
	near := series.SumBins(set.OverlappingBins(h.Client, around))
	switch {
	case cause == recording.CauseClientLimit:
		return true
	case near.Failed(recording.CauseTimedOut) > 0 && !hasLostNode(set, sent): // such a stall also delays the proxy's updates
		return true
	case cause == recording.CauseOverloaded: // after a stall, the proxy forwards the waiting requests all at once
		slowest, _ := near.Latency.Quantile(1)
		return time.Duration(slowest.LowMicroseconds)*time.Microsecond > h.WorkPerRequest+stallLatency
	}
	return false
}
