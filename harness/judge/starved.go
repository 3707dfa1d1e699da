package judge

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// A pod is starved that stands still for starvedFor within starvedWithin: scripts take half a
// second without a change for a controller at rest, and claims allow a second or two.
const (
	starvedFor    = time.Second
	starvedWithin = 3 * time.Second
)

// starved says when the pod that a run was made in lacked the processor while its script
// played; "" if it never did, and of a run in no pod.
func starved(set *series.Set) string {
	if len(set.Steps) == 0 {
		return ""
	}
	late := set.LateIn(recording.PodSampler, series.Interval{From: set.Steps[0].Begin, To: set.End})
	first, stood := 0, time.Duration(0)
	for i, l := range late {
		for stood += l.By(); first < i && late[first].From < l.To-starvedWithin; first++ {
			stood -= late[first].By()
		}
		if from := late[first].From; stood >= starvedFor {
			return fmt.Sprintf("the pod was throttled or starved: from %s on it stood still for %s of %s, so what broke may be its doing; --cpu gives it more",
				seconds(from), seconds(stood), seconds(l.To-from))
		}
	}
	return ""
}

// acceptLimit is far more than a replica takes to accept a connection while the machine keeps
// up: 0.05 s were measured, and 3.4 s with twenty times more to do than it could.
const acceptLimit = time.Second

// Excused is a finding about proxies that connect in an interval. One that is broken is untold
// where the machine did not keep up with them.
func Excused(f Finding, set *series.Set, in series.Interval) Finding {
	if f.Status != Broken || set.Fleet == nil {
		return f
	}
	var longest time.Duration
	for _, a := range set.Fleet.Attempts {
		if in.Contains(a.From) {
			longest = max(longest, a.Accepted-a.From)
		}
	}
	if longest <= acceptLimit {
		return f
	}
	return Untold("the machine was too slow to tell, it took %.1f s to accept a connection: %s", longest.Seconds(), f.Why)
}
