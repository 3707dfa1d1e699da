package scheduler

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

func cellWithRequests(name string) plan.Cell {
	return plan.Cell{Name: name, Repetitions: 1, Versions: map[string]string{scenario.Traefik: "v3.7.1"}}
}

func TestAStarvedRunIsRepeatedOnceAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var calls []string
		start := time.Now()
		s := &Suite{
			Plan: &plan.Plan{Parallel: 4, Cells: []plan.Cell{cellWithRequests("starved"), cellWithRequests("starved too"),
				cellWithRequests("fine"), {Name: "no requests", Repetitions: 1}}},
			RunCell: func(_ context.Context, c plan.Cell, _ int) (*engine.RunResult, error) {
				mu.Lock()
				calls = append(calls, fmt.Sprintf("%s %s %v", time.Since(start), c.Name, c.Attempt))
				mu.Unlock()
				time.Sleep(time.Duration(len(c.Name)) * time.Second)
				out := &engine.RunResult{}
				out.Run.Verdict = judge.Verdict{Reasons: []string{"busy"}, NeedsRepeat: c.Name[0] == 's', RepeatReason: c.Attempt.RepeatReason}
				return out, nil
			},
		}
		results, err := s.RunWithoutGinkgo(t.Context())
		slices.Sort(calls)
		want := []string{"0s fine {true }", "0s no requests {false }", "0s starved too {true }", "0s starved {true }",
			"11s starved {false busy}", "18s starved too {false busy}"}
		if err != nil || !slices.Equal(calls, want) {
			t.Errorf("got %q, %v; want %q", calls, err, want)
		}
		if len(results) != 4 || results[0].Outcome.Run.Verdict.RepeatReason != "busy" {
			t.Errorf("want one result for each cell, and the repeat for the first; got %+v", results)
		}
	})
}

func TestPacing(t *testing.T) {
	a, b, plain := cellWithRequests("a"), cellWithRequests("b"), plan.Cell{Name: "plain", Repetitions: 1}
	for name, c := range map[string]struct {
		cells []plan.Cell
		// The machine is busy from busyFrom until busyTo. Each run takes 10 s.
		busyFrom, busyTo time.Duration
		want             string
	}{
		"idle machine":             {[]plan.Cell{a, b, plain}, 0, 0, "a at 1s overlaps; b at 2s overlaps; plain at 3s; "},
		"a peak delays the next":   {[]plan.Cell{a, b}, 2 * time.Second, 8 * time.Second, "a at 1s overlaps; b at 8s overlaps; "},
		"a peak before the first":  {[]plan.Cell{a, b}, 0, 3 * time.Second, "a at 3s overlaps; b at 4s overlaps; "},
		"busy machine":             {[]plan.Cell{a, b, plain}, 0, time.Hour, "a at 3s; b at 16s; plain at 26s; "},
		"other runs are not paced": {[]plan.Cell{plain, plain, a}, 0, time.Hour, "plain at 0s; plain at 0s; a at 13s; "},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var mu sync.Mutex
				start, got := time.Now(), ""
				r := newScheduler(t.Context(), &Suite{RunCell: func(_ context.Context, c plan.Cell, _ int) (*engine.RunResult, error) {
					mu.Lock()
					got += fmt.Sprintf("%s at %s%s; ", c.Name, time.Since(start).Round(time.Second), map[bool]string{true: " overlaps"}[c.Attempt.Overlaps])
					mu.Unlock()
					time.Sleep(10*time.Second - time.Nanosecond)
					return nil, nil
				}})
				r.pacer.measure = func(context.Context) float64 {
					time.Sleep(paceInterval)
					if now := time.Since(start); c.busyFrom <= now && now < c.busyTo {
						return 0
					}
					return 1
				}
				for _, cell := range c.cells {
					cell.Repetitions = len(c.cells) // the task stays open
					r.add(cell)
				}
				q := plan.Queue{Cells: c.cells, ConcurrentRuns: 8}
				r.runQueue(plan.Batch{Queues: []plan.Queue{q}, IsPaced: true}, q)
				if got != c.want {
					t.Errorf("got  %s\nwant %s", got, c.want)
				}
			})
		})
	}
}

func TestRunsBackOffUnderCPUPressure(t *testing.T) {
	limit := runsPerBusyCPU * runtime.GOMAXPROCS(0)
	for name, c := range map[string]struct {
		backsOff bool
		pressure float64
		want     int
	}{
		"under pressure":           {true, maxPressure, limit},
		"below it":                 {true, maxPressure - 0.1, limit + 3},
		"the user set the maximum": {false, 1, limit + 3},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var first, all atomic.Int32
				start := time.Now()
				r := newScheduler(t.Context(), &Suite{RunCell: func(context.Context, plan.Cell, int) (*engine.RunResult, error) {
					if time.Since(start) < 10*time.Second {
						first.Add(1)
					}
					all.Add(1)
					time.Sleep(10 * time.Second)
					return nil, nil
				}})
				r.pacer.pressure = func() float64 { return c.pressure }
				cell := plan.Cell{Name: "a", Repetitions: limit + 3}
				r.add(cell)
				q := plan.Queue{Cells: []plan.Cell{cell}, ConcurrentRuns: limit + 3}
				r.runQueue(plan.Batch{Queues: []plan.Queue{q}, BacksOff: c.backsOff}, q)
				if int(first.Load()) != c.want || int(all.Load()) != limit+3 {
					t.Errorf("%d of %d runs started at once, want %d of %d", first.Load(), all.Load(), c.want, limit+3)
				}
			})
		})
	}
}
