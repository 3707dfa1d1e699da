package series

import (
	"maps"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// Signs are the times at which a part gave a sign of life, in order.
type Signs []time.Duration

// Silence is the longest time inside the interval without a sign.
func (s Signs) Silence(in Interval) time.Duration {
	longest, last := time.Duration(0), in.From
	for _, t := range s {
		if in.Contains(t) {
			longest, last = max(longest, t-last), t
		}
	}
	return max(longest, in.To-last)
}

// Lived is for how long of the interval the part worked for sure: it may have stood
// still for the whole of its longest silence.
func (s Signs) Lived(in Interval) time.Duration {
	return max(0, in.To-in.From-s.Silence(in))
}

// Parts are those whose signs of life were recorded, by name.
func (s *Set) Parts() []string { return slices.Sorted(maps.Keys(s.Signs)) }

func (b *builder) sign(t time.Duration, s *recording.Sample) {
	part := s.Labels[recording.PartLabel]
	b.set.Signs[part] = append(b.set.Signs[part], t)
}
