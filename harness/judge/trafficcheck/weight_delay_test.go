package trafficcheck_test

import (
	"fmt"
	"testing"
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge/trafficcheck"
	"reckon.dev/reckon/harness/recording/series"
)

func TestWeightDelays(t *testing.T) {
	t.Parallel()
	// Each letter is a value, at the second of its position.
	parse := func(timeline string) *series.Series {
		s := &series.Series{}
		for i, c := range timeline {
			if c != '.' {
				s.Points = append(s.Points, series.Point{Time: time.Duration(i) * time.Second, Value: series.Text(string(c))})
			}
		}
		return s
	}
	for _, c := range []struct{ name, written, first, second, want string }{
		{"the slowest proxy counts", "a.b.....", "a..b....", "a.....b.", "[4]"},
		{"later weights replace skipped ones", "a.b.c...", "a.....c.", "a.....c.", "[4 2]"},
		{"a return to what the proxy has", "a.b..a..", "a.......", "a.......", "[3 0]"},
		{"the recorder lags", "a...b...", "a.b.....", "a.b.....", "[0]"},
		{"a repeated weight", "a.b.a.b.", "a..b.a.b", "a......b", "[2 1 1]"},
		{"one proxy never gets it", "a.b.c...", "a..b.c..", "a..b....", "[1 -1]"},
	} {
		var got []float64
		for _, d := range trafficcheck.MeasureWeightDelays("r", parse(c.written), []*series.Series{parse(c.first),
			parse(c.second)}, time.Minute) {
			got = append(got, ptr.Deref(d.Seconds, -1))
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: got %v, want %s", c.name, got, c.want)
		}
	}
}
