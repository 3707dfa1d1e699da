package scheduler

import (
	"testing"
	"time"

	"reckon.dev/reckon/harness/workflow/plan"
)

func TestWhichRunStartsNext(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		// follows holds the cell that each waiting run follows.
		follows []string
		want    int
	}{
		{"ordinary runs keep their order", []string{"", "long", ""}, 0},
		{"a run waits for the one that it follows", []string{"running"}, -1},
		{"and lets others pass", []string{"running", ""}, 1},
		{"the longest following run is first", []string{"short", "", "long", "running"}, 2},
	} {
		b := backlog{unfinished: map[string]int{"running": 1},
			durations: map[string]time.Duration{"short": time.Second, "long": time.Minute}}
		for _, name := range c.follows {
			b.waiting = append(b.waiting, queuedRun{task: &task{cell: plan.Cell{Follows: plan.Follows{Cell: name}}}})
		}
		if got := b.next(); got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
	}
}
