package judge

import (
	"math"
	"testing"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

func TestLimitsTolerateRounding(t *testing.T) {
	for _, c := range []struct {
		value, limit float64
		exceeds      bool
	}{
		{1.5, 1.5, false}, {math.Nextafter(1.5, 2), 1.5, false}, {1e-14, 0, false}, {math.Nextafter(3e9, 4e9), 3e9, false},
		{1.5001, 1.5, true}, {1e-6, 0, true}, {math.Inf(1), 1.5, true}, {1e300, math.Inf(1), false},
	} {
		predicted := Guard{Limit: c.limit, PredictedWorst: &c.value}.IsPredictedUnsafe()
		states := []series.JointState{{Until: time.Second, Points: []series.Point{{Value: series.Number(c.value)}}}}
		_, timeAbove := Guard{Limit: c.limit}.worstOf(states)
		if predicted != c.exceeds || (timeAbove > 0) != c.exceeds || (len(Guard{Limit: c.limit}.above(states)) > 0) != c.exceeds {
			t.Errorf("%v with the limit %v: predicted unsafe: %t, above it for %s; want exceeded: %t",
				c.value, c.limit, predicted, timeAbove, c.exceeds)
		}
	}
}
