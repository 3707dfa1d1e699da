package timescale

import (
	"slices"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
)

func TestScaleDownDelays(t *testing.T) {
	t.Parallel()
	got := ScaleDownDelays([]judge.Substitution{
		Timer{Field: "spec.strategy.canary.scaleDownDelaySeconds", Duration: 30 * time.Second, IsDefault: true}.substitution(5 * time.Second),
		Timer{Field: "spec.strategy.canary.steps[1].pause.duration", Duration: time.Minute}.substitution(7 * time.Second),
		Timer{Field: "abortScaleDownDelaySeconds", Duration: 2 * time.Minute}.substitution(9 * time.Second),
	})
	if want := []Shortened{{30 * time.Second, 5 * time.Second}, {2 * time.Minute, 9 * time.Second}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
