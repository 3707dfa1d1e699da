package podstop

import (
	"testing"
	"time"
)

func TestAPreStopTimeSurvivesItsAnnotation(t *testing.T) {
	for _, want := range []time.Duration{0, 3500 * time.Millisecond, time.Minute} {
		for _, wantKnown := range []bool{true, false} {
			annotations := map[string]string{PreStopAnnotation: FormatPreStop(want, wantKnown)}
			if got, known := ServingTime(annotations, Settings{}); got != want || known != wantKnown {
				t.Errorf("got %s, %t; want %s, %t", got, known, want, wantKnown)
			}
		}
	}
}

func TestServingTimeFollowsTheSettings(t *testing.T) {
	annotations := map[string]string{PreStopAnnotation: "5s+", LingerAnnotation: "2s"}
	for name, c := range map[string]struct {
		settings Settings
		want     time.Duration
		known    bool
	}{
		"drain":      {Settings{Shutdown: Drain}, 7 * time.Second, false},
		"exit":       {Settings{Shutdown: Exit}, 5 * time.Second, false},
		"no preStop": {Settings{PreStop: new(time.Duration)}, 2 * time.Second, true},
	} {
		if got, known := ServingTime(annotations, c.settings); got != c.want || known != c.known {
			t.Errorf("%s: got %s, %t; want %s, %t", name, got, known, c.want, c.known)
		}
	}
}
