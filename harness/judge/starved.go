package judge

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// The pod that runs Reckon counts as CPU-starved if it stalls for a total of starvedFor within any
// period of starvedWithin. Stalls of that length distort results: scripts treat half a second
// without changes as an idle controller, and claims allow one or two seconds.
const (
	starvedFor    = time.Second
	starvedWithin = 3 * time.Second
)

// A stall is a period in which a sampler's ticks were late for a total of lost.
type stall struct {
	series.Interval
	lost time.Duration
}

func (s stall) String() string {
	return fmt.Sprintf("stalled for %s of %s", FormatSeconds(s.lost), FormatSeconds(s.To-s.From))
}

// firstStall returns the first period in which the delays of a sampler add up to starvation.
func firstStall(late []series.SamplerDelay) (stall, bool) {
	first, lost := 0, time.Duration(0)
	for i, l := range late {
		for lost += l.Duration(); first < i && late[first].From < l.To-starvedWithin; first++ {
			lost -= late[first].Duration()
		}
		if lost >= starvedFor {
			return stall{series.Interval{From: late[first].From, To: l.To}, lost}, true
		}
	}
	return stall{}, false
}

// starvationReason describes when the pod that hosted the run was CPU-starved during the script. It
// returns "" if that never happened or the run was not in a pod.
func starvationReason(set *series.Set) string {
	if len(set.Steps) == 0 {
		return ""
	}
	s, ok := firstStall(set.SamplerDelaysIn(recording.RunnerPodSampler, series.Interval{From: set.Steps[0].Begin, To: set.End}))
	if !ok {
		return ""
	}
	return fmt.Sprintf("the Job's pod was throttled or starved of CPU: starting at %s, it %s, which may have caused the failure; raise --cpu",
		FormatSeconds(s.From), s)
}

// acceptLimit is far longer than an istiod replica needs to accept a connection on a healthy host.
// Measurements gave 0.05 s normally and 3.4 s at twentyfold overload.
const acceptLimit = time.Second

// InconclusiveIfHostSlow turns a broken finding into an inconclusive one if the host was too slow to accept
// the proxies that connected during the interval.
func InconclusiveIfHostSlow(f Finding, set *series.Set, in series.Interval) Finding {
	if f.Status != StatusBroken || set.ConnectionHistory == nil {
		return f
	}
	var longest time.Duration
	for _, a := range set.ConnectionHistory.Attempts {
		if in.Contains(a.From) {
			longest = max(longest, a.AcceptedAt-a.From)
		}
	}
	if longest <= acceptLimit {
		return f
	}
	return Inconclusivef("the machine was too slow for a reliable result (accepting a connection took %.1f s): %s", longest.Seconds(), f.Reason)
}
