package judge

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/series"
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
