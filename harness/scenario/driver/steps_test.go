package driver

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
)

func TestSteps(t *testing.T) {
	t.Parallel()
	errFailed := errors.New("failed")
	// Each case sets the name and the result of the second of three steps, which take a second each.
	for name, c := range map[string]struct {
		name     string
		result   error
		reported string
		took     time.Duration
		err      error
	}{
		"all succeed":                        {"b", nil, "a b c", 3 * time.Second, nil},
		"a state is not reached":             {"b", ErrNotReached, "a b c", 3 * time.Second, nil},
		"a step fails":                       {"b", errFailed, "a b", 2 * time.Second, errFailed},
		"a step has no name":                 {"", nil, "a c", 3 * time.Second, nil},
		"a step without a name does not end": {"", ErrNotReached, "a", 2 * time.Second, ErrNotReached},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				w, err := recording.NewWriter(io.Discard, recording.Header{})
				if err != nil {
					t.Fatal(err)
				}
				rec, err := recorder.New(recorder.Config{Writer: w, StartTime: time.Now()})
				if err != nil {
					t.Fatal(err)
				}
				if err := rec.Start(t.Context()); err != nil {
					t.Fatal(err)
				}
				var reported []string
				d := &Driver{Recorder: rec, Clock: clock.RealClock{}, ReportProgress: func(step string) { reported = append(reported, step) }}
				step := func(name string, result error) Step {
					return Step{Name: name, Do: func(ctx context.Context) error { return errors.Join(d.Sleep(ctx, time.Second), result) }}
				}
				begin := time.Now()
				err = d.Steps(t.Context(), []Step{step("a", nil), step(c.name, c.result), step("c", nil)})
				if took, got := time.Since(begin), strings.Join(reported, " "); !errors.Is(err, c.err) || took != c.took || got != c.reported {
					t.Errorf("steps %q took %v and ended with %v, want %q, %v and %v", got, took, err, c.reported, c.took, c.err)
				}
				if err := rec.Stop(context.Background()); err != nil {
					t.Fatal(err)
				}
			})
		})
	}
}
