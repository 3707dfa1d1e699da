package main

import (
	"testing"

	"reckon.dev/reckon/harness/judge"
)

func TestCompare(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		failed    int64
		predicted float64
		want      result
	}{
		{0, 0.4, within}, {100, 70, within}, {100, 130, within}, {100, 131, outside}, {0, 2, outside},
		{10, 0, outside}, {11, 0, missedLoss}, {0, 20, falseAlarm},
	} {
		got := compare(judge.RequestCount{Sent: 1000, Failed: c.failed}, judge.PredictedLoss{Failed: c.predicted, MinFailed: c.predicted})
		if got != c.want {
			t.Errorf("%d failed, %g predicted: got %q, want %q", c.failed, c.predicted, got, c.want)
		}
	}
}
