package series

import "time"

type cpuWaitReading struct{ at, total time.Duration }

// minStarvedShare is the share of a period that processes must wait for a CPU until the period counts as
// starved. They also wait a little on an idle machine.
const minStarvedShare = 0.2

// StarvedTime returns how much of the interval the run's processes may have lost while they waited for a
// CPU. It is 0 for a recording without recording.CPUWaitMetric.
func (s *Set) StarvedTime(in Interval) (lost time.Duration) {
	for i := 1; i < len(s.cpuWait); i++ {
		before, now := s.cpuWait[i-1], s.cpuWait[i]
		wait, overlap := now.total-before.total, min(now.at, in.To)-max(before.at, in.From)
		if overlap > 0 && wait.Seconds() >= minStarvedShare*(now.at-before.at).Seconds() {
			lost += min(wait, overlap)
		}
	}
	return lost
}
