package outcome

import (
	"strconv"
	"testing"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

func TestFindLoop(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name          string
		positions     int
		period, quiet time.Duration
		want          bool
	}{
		{"two positions", 2, 100 * time.Millisecond, 0, true},
		{"fast progress", 50, 100 * time.Millisecond, 0, false},
		{"repeated moves", 2, 5 * time.Second, 0, false},
		{"a loop that ended", 2, 100 * time.Millisecond, 10 * time.Second, false},
	} {
		line := &timeline{}
		for i := range 50 {
			line.in.To += tc.period
			line.moments = append(line.moments, moment{at: line.in.To, position: strconv.Itoa(i % tc.positions)})
		}
		line.in.To += tc.quiet
		if m, _ := line.findLoop(); (m != nil) != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, m != nil, tc.want)
		}
	}
}

func TestPanicLoopDetector(t *testing.T) {
	t.Parallel()
	var d PanicLoopDetector
	const line = `{"msg":"Recovered from panic: boom\ngoroutine 1"}`
	for i := range 20 {
		if err := d.Observe(time.Duration(i)*time.Millisecond, line); err != nil {
			t.Fatalf("a short burst ends the run: %v", err)
		}
	}
	if err := d.Observe(8*time.Second, line); err == nil || err.Error() != "the controller keeps panicking: boom" {
		t.Errorf("got %v", err)
	}
}

func TestFindStuckCheckpoint(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		state State
		lasts time.Duration
		want  string
	}{
		"a stall that the next move ends": {Stuck, StallLimit, "stuck after the abort: a pod cannot start"},
		"a move that is interrupted":      {Progressing, StallLimit / 2, ""},
		"a pause":                         {WaitingForUser, StallLimit, ""},
	} {
		line := &timeline{set: &series.Set{Steps: []series.ScriptStep{{Name: "2: abort", End: c.lasts}}},
			moments: []moment{{Status: Status{State: c.state, Detail: "a pod cannot start"}}, {at: time.Minute, Status: Status{State: Converged}}}}
		line.Intent.Checkpoints = []Checkpoint{{Step: "2: abort", Move: "abort"}}
		if f, _ := line.findStuckCheckpoint(); f.impact != c.want {
			t.Errorf("%s: got %q, want %q", name, f.impact, c.want)
		}
	}
}
