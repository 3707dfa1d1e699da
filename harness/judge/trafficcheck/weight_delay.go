package trafficcheck

import (
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
)

// MeasureWeightDelays returns the delay of each change of written, whose values are texts. Each of
// delivered holds the values that one proxy had. end is the end of the recording.
func MeasureWeightDelays(route string, written *series.Series, delivered []*series.Series, end time.Duration) (out []judge.WeightDelay) {
	in := series.Interval{From: written.Points[0].Time, To: end}
	for _, change := range changesOf(written, in) {
		out = append(out, judge.WeightDelay{Route: route, Weights: change.Value.Text, AtSec: judge.RoundSeconds(change.Time), Seconds: new(0.0)})
	}
	for _, proxy := range delivered {
		matches := matchChanges(written, proxy, in, end)
		var arrival *time.Duration // of this change or a later one
		for i := len(matches) - 1; i >= 0; i-- {
			m := matches[i]
			if had, _ := proxy.At(m.change.Time); had.Value == m.change.Value {
				arrival = &m.change.Time
			} else if m.arrived {
				arrival = &m.at.Time
			}
			if arrival == nil {
				out[i].Seconds = nil
			} else if out[i].Seconds != nil {
				*out[i].Seconds = max(*out[i].Seconds, judge.RoundSeconds(*arrival-m.change.Time))
			}
		}
	}
	return out
}
