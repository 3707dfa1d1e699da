package report

import (
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
)

func TestChartComparesOnlyPredictedMoves(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		step           string
		predictedMoves int
		want           string
	}{
		{"2: lose zone", 1, "matched until the prediction ended"},
		{"2 lose zone", 1, "matched until the prediction ended"},
		{"2: promote", 2, "did not match: 1 value not predicted"},
	} {
		b := &chartBuilder{
			run: RunData{Prediction: judge.Prediction{Coverage: &judge.Coverage{PredictedMoves: c.predictedMoves}}},
			set: &series.Set{Steps: []series.ScriptStep{{Name: c.step, Begin: 5 * time.Second}}},
			x:   timeScale{series.Interval{To: 10 * time.Second}},
		}
		pods := track{line: judge.Line{Predicted: []float64{3}}, series: &series.Series{},
			points: []series.Point{{Value: series.Value{Num: 3}}, {Time: 6 * time.Second, Value: series.Value{Num: 6}}}}
		var got plotLine
		b.drawPrediction(&panel{}, &got, pods, b.scale([]track{pods}))
		if got.Result != c.want {
			t.Errorf("%s: got %q, want %q", c.step, got.Result, c.want)
		}
	}
}
