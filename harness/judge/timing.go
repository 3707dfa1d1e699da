package judge

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// This file decides when load puts a result on time in doubt. The doubt is local: it needs time that was lost
// in the interval concerned, and enough of it to change the result.

// StarvationDoubt returns why starvation may explain that a duration missed its limit by excess. It returns
// "" if the run lost less time than that in the interval.
func StarvationDoubt(set *series.Set, in series.Interval, excess time.Duration) string {
	lost := set.StarvedTime(in)
	if lost == 0 || lost < excess {
		return ""
	}
	return fmt.Sprintf("the machine was starved of CPU for %s between %s and %s",
		FormatSeconds(lost), FormatSeconds(max(0, in.From)), FormatSeconds(in.To))
}

// deliveryTime is how long before its receipt starvation can have begun to delay an event.
const deliveryTime = time.Second

// WeighDuration returns f, the finding on whether the interval took between low and high. It makes f
// inconclusive if starvation can have caused the miss, or a standstill of Reckon can have hidden one.
func WeighDuration(f Finding, set *series.Set, measured series.Interval, low, high time.Duration) Finding {
	var why string
	switch took := measured.To - measured.From; {
	case f.Status == Inconclusive:
	case took > high:
		why = StarvationDoubt(set, measured, took-high)
	case took < low: // only a start that was received late makes an interval shorter
		why = StarvationDoubt(set, series.Interval{From: measured.To - low - deliveryTime, To: measured.From}, low-took)
	case took+standstillAt(set, measured.From) > high, low > 0 && took-standstillAt(set, measured.To) < low:
		why = "the machine was starved of CPU, so that Reckon received the start or the end too late to measure it"
	}
	return f.doubted(why)
}

// weighRate returns f, the finding on whether something happened at least needed times in the interval. It
// makes f inconclusive if the count would have been reached without starvation.
func weighRate(f Finding, set *series.Set, in series.Interval, count, needed float64) Finding {
	if count >= needed {
		return f
	}
	return f.doubted(StarvationDoubt(set, in, time.Duration(float64(in.To-in.From)*(1-count/needed))))
}

// standstillAt returns by how much a standstill of Reckon can have delayed a record that it received at t.
func standstillAt(set *series.Set, t time.Duration) (longest time.Duration) {
	const catchUpTime = 200 * time.Millisecond
	for _, d := range set.SamplerDelaysIn(recording.CPUWaitSampler, series.Interval{From: t - catchUpTime, To: t}) {
		longest = max(longest, t-d.From)
	}
	return longest
}

// doubted returns f as inconclusive for the given reason, unless that is empty.
func (f Finding) doubted(why string) Finding {
	switch {
	case why == "":
		return f
	case f.Reason != "":
		why += mayExplain + f.Reason
	}
	f.Status, f.Reason = Inconclusive, why
	return f
}

const mayExplain = ", which may explain the result: "

// InactivityDoubt returns why it does not count that the controllers did nothing in the interval, or "" if it
// counts. Their heartbeats must show that they ran for less than needed, and starvation must explain that.
func InactivityDoubt(set *series.Set, in series.Interval, needed time.Duration) string {
	if LivenessProblem(set, in, needed, "") == "" {
		return ""
	}
	return StarvationDoubt(set, in, in.To-in.From-needed)
}

// weighStarvation makes an exceeded limit in seconds inconclusive if starvation can explain it. Guards on
// requests have evidence of their own.
func (g Guard) weighStarvation(set *series.Set, r *GuardResult) {
	if r.Status != StatusBroken || r.Unit != UnitSeconds || g.TrafficClient != "" {
		return
	}
	seconds := func(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
	at, took := seconds(*r.AtSec), seconds(*r.Worst) // a guard dates a duration by its start or by its end
	if why := StarvationDoubt(set, series.Interval{From: at - took, To: min(at+took, set.End)}, took-seconds(r.Limit)); why != "" {
		r.Status, r.Why, r.Impact = Inconclusive, why+mayExplain+r.Why, ""
	}
}
