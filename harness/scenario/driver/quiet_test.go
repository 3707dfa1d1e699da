package driver

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
)

// heartbeatSampler simulates a component that sends a heartbeat every second, except between from
// and to.
func heartbeatSampler(part string, from, to time.Duration) recorder.Sampler {
	begin := time.Now()
	return recorder.WithHeartbeat(part,
		recorder.Sampler{Name: part, Interval: time.Second, Sample: func(context.Context) ([]recording.Sample, error) {
			if now := time.Since(begin); from <= now && now < to {
				return nil, errors.New("no answer")
			}
			return nil, nil
		}})
}

func TestQuietPeriodExcludesStalledTime(t *testing.T) {
	t.Parallel()
	const forever = 24 * time.Hour
	for name, c := range map[string]struct {
		from, to time.Duration
		away     []string
		want     time.Duration
		err      error
	}{
		"no component stalls":                 {forever, forever, nil, 6 * time.Second, nil},
		"one stands still for a while":        {2 * time.Second, 12 * time.Second, nil, 16 * time.Second, nil},
		"one stands still for good":           {2 * time.Second, forever, nil, 32 * time.Second, ErrNotReached},
		"one that stands still is to be away": {0, forever, []string{"b"}, 6 * time.Second, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				w, err := recording.NewWriter(io.Discard, recording.Header{})
				if err != nil {
					t.Fatal(err)
				}
				rec, err := recorder.New(recorder.Config{Writer: w, StartTime: time.Now(),
					Samplers: []recorder.Sampler{heartbeatSampler("a", forever, forever)}})
				if err != nil {
					t.Fatal(err)
				}
				if err := rec.Start(t.Context()); err != nil {
					t.Fatal(err)
				}
				go rec.RunSampler(t.Context(), heartbeatSampler("b", c.from, c.to))
				begin, s := time.Now(), &Driver{Recorder: rec, Clock: clock.RealClock{}}
				err = s.WaitQuietPeriod(t.Context(), 5*time.Second, c.away...)
				if took := time.Since(begin); !errors.Is(err, c.err) || took < c.want || took > c.want+time.Second {
					t.Errorf("took %v and ended with %v, want %v and %v", took, err, c.want, c.err)
				}
				if err := rec.Stop(context.Background()); err != nil {
					t.Fatal(err)
				}
			})
		})
	}
}
