package judge

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// QuietPeriodWhenIdle is how long all components must run after the controller was shown to have no work
// and no timer left. It replaces a longer quiet period, in which such a controller could do nothing.
const QuietPeriodWhenIdle = time.Second

// requiredQuietPeriod returns how long the components must have run in the interval, and whether that is
// less than planned because the controller was shown to be idle.
func requiredQuietPeriod(set *series.Set, in series.Interval, planned time.Duration) (time.Duration, bool) {
	if planned > 0 && slices.ContainsFunc(set.ControllerIdleAt, in.Contains) {
		return min(planned, QuietPeriodWhenIdle), true
	}
	return planned, false
}

// LivenessProblem returns a message if the heartbeats of a component show that it may have run for
// less than the given duration in the interval, so that a lack of activity is not evidence. It
// returns "" if all components ran long enough or the recording has no heartbeats. The component
// named by absent is expected to be down.
func LivenessProblem(set *series.Set, in series.Interval, long time.Duration, absent string) string {
	for _, part := range set.HeartbeatSources() {
		signs := set.Heartbeats[part]
		if part == absent || signs.MinUptime(in) >= long {
			continue
		}
		return fmt.Sprintf("%s sent no heartbeat for %s of %s", part, FormatSeconds(signs.LongestGap(in)), FormatSeconds(in.To-in.From))
	}
	return ""
}

// extendToNextStep extends the interval to the start of the next script step or the end of the
// recording, because a stalled component does its work late. Recordings without heartbeats predate
// this rule and keep the interval unchanged.
func extendToNextStep(set *series.Set, in series.Interval) series.Interval {
	if len(set.Heartbeats) == 0 {
		return in
	}
	end := set.End
	for _, step := range set.Steps {
		if step.Begin >= in.To {
			end = min(end, step.Begin)
		}
	}
	return series.Interval{From: in.From, To: max(in.To, end)}
}
