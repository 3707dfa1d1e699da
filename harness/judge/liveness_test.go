package judge_test

import (
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recordingtest"
	"reckon.dev/reckon/harness/recording/series"
)

// On a fast machine, the CPU time of an idle controller can stay the same for a whole quiet period.
func TestHeartbeatsStandInForAnUnchangedMetric(t *testing.T) {
	t.Parallel()
	for sender, want := range map[string]judge.Status{"controller": judge.StatusHeld, "manager": judge.Inconclusive} {
		records := []recording.Record{{Sample: &recording.Sample{Series: "cpu", Value: 1}},
			{ReceivedNS: 1, Step: &recording.StepEvent{Name: "quiet", Phase: "begin"}}}
		for second := range int64(10) {
			records = append(records, recording.Record{ReceivedNS: (second + 1) * 1e9, Sample: &recording.Sample{
				Series: recording.HeartbeatSeries, Labels: map[string]string{recording.HeartbeatComponentLabel: sender}}})
		}
		records = append(records, recording.Record{ReceivedNS: 10e9, Step: &recording.StepEvent{Name: "quiet", Phase: "end"}})
		set, err := series.Read(recordingtest.NewReader(t, time.Minute, records...),
			[]series.Definition{{Name: "cpu", Sample: &series.FromSample{MetricName: "cpu", Component: "controller"}}})
		if err != nil {
			t.Fatal(err)
		}
		got, err := judge.NoChangeCheck{SeriesNames: []string{"cpu"}, MinQuietDuration: 8 * time.Second, LivenessSeries: "cpu",
			MaxSilence: 6 * time.Second, Window: series.Window{FirstStep: "quiet", LastStep: "quiet"}}.Eval(set)
		if err != nil || got.Status != want {
			t.Errorf("heartbeats of the %s: got %+v and %v, want %s", sender, got, err, want)
		}
	}
}
