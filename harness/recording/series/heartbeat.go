package series

import (
	"maps"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// Heartbeats is the ordered list of times at which a component was known to be working.
type Heartbeats []time.Duration

// LongestGap returns the longest time in the interval without a heartbeat.
func (s Heartbeats) LongestGap(in Interval) time.Duration {
	longest, last := time.Duration(0), in.From
	for _, t := range s {
		if in.Contains(t) {
			longest, last = max(longest, t-last), t
		}
	}
	return max(longest, in.To-last)
}

// MinUptime returns the interval's length minus the longest gap, during which the component may
// have been stalled.
func (s Heartbeats) MinUptime(in Interval) time.Duration {
	return max(0, in.To-in.From-s.LongestGap(in))
}

// HeartbeatSources returns the sorted names of the components with recorded heartbeats.
func (s *Set) HeartbeatSources() []string { return slices.Sorted(maps.Keys(s.Heartbeats)) }

func (b *builder) addHeartbeat(t time.Duration, s *recording.Sample) {
	part := s.Labels[recording.HeartbeatComponentLabel]
	b.set.Heartbeats[part] = append(b.set.Heartbeats[part], t)
}
