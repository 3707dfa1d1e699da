package plan

import (
	"fmt"
	"testing"
	"time"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/util/machine"
)

func TestRunsThatFit(t *testing.T) {
	t.Parallel()
	small := machine.Resources{CPUs: 2, MemoryBytes: 8 << 30}
	for name, c := range map[string]struct {
		drill string
		set   []string
		on    machine.Resources
		want  int
	}{
		"one shared cluster":    {"rollback-window", nil, small, 14},
		"unknown memory":        {"rollback-window", nil, machine.Resources{CPUs: 2}, 14},
		"little memory":         {"rollback-window", nil, machine.Resources{CPUs: 64, MemoryBytes: 3 << 29}, 3},
		"too little memory":     {"rollback-window", nil, machine.Resources{CPUs: 64, MemoryBytes: 1 << 20}, 1},
		"no more than all runs": {"rollback-window", nil, machine.Resources{CPUs: 64}, 20},
		"a cluster for each":    {"upgrade-noop", nil, small, 5},
		"a large workload":      {"rolling-update", []string{"replicas=500"}, small, 1},
		"istiod":                {"istiod", nil, small, 1},
		"real pods":             {"kind", nil, small, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, err := drills.Find(c.drill)
			if err != nil {
				t.Fatal(err)
			}
			p, err := New(d, Overrides{Repetitions: 20, ParamAssignments: c.set}, rolloutvalidation.Validator)
			if err != nil {
				t.Fatal(err)
			}
			if got := p.batchesOn(c.on)[0].ConcurrentRuns(); got != c.want {
				t.Errorf("got %d concurrent runs, want %d", got, c.want)
			}
		})
	}
}

func TestHeavyCellsRunLastAndAlone(t *testing.T) {
	t.Parallel()
	d, err := drills.Load("d.yaml", []byte("apiVersion: reckon/v1\nkind: Drill\nmetadata: {name: d}\nspec:\n  scenarios:\n"+
		"  - {name: rolling-update, matrix: {replicas: [500, 1, 50]}}\n"))
	if err != nil {
		t.Fatal(err)
	}
	p, err := New(d, Overrides{}, rolloutvalidation.Validator)
	if err != nil {
		t.Fatal(err)
	}
	var got string
	for _, b := range p.batchesOn(machine.Resources{CPUs: 2}) {
		got += fmt.Sprintln(b.ConcurrentRuns(), CellNames(b.Queues[0].Cells))
	}
	if want := "2 [rolling-update[replicas=50] rolling-update[replicas=1]]\n1 [rolling-update[replicas=500]]\n"; got != want {
		t.Errorf("got the batches\n%swant\n%s", got, want)
	}
}

func TestRunsWithRequestsOverlapAndShareACluster(t *testing.T) {
	t.Parallel()
	d, err := drills.Load("d.yaml", []byte("apiVersion: reckon/v1\nkind: Drill\nmetadata: {name: d}\nspec:\n  scenarios:\n"+
		"  - {name: rollout, params: {script: [update]}, matrix: {requests: [true, false]}}\n"+
		"  - {name: analysis, params: {case: basic}}\n"+
		"  - {name: rollout, params: {requests: true, script: [drain node]}}\n"))
	if err != nil {
		t.Fatal(err)
	}
	p, err := New(d, Overrides{Repetitions: 10}, rolloutvalidation.Validator)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range p.Cells[1:3] {
		if !p.Cells[0].CanShareClusterWith(c) || !c.CanShareClusterWith(p.Cells[0]) {
			t.Errorf("%s and %s do not share a cluster", p.Cells[0].Name, c.Name)
		}
	}
	for memory, want := range map[int64]string{
		16 << 30: "3 cells, 14 at once; 1 cells, 3 at once; ",
		6 << 30:  "3 cells, 8 at once; 1 cells, 2 at once; ",
		2 << 30:  "4 cells, 1 at once; ",
	} {
		b, got := p.batchesOn(machine.Resources{CPUs: 2, MemoryBytes: memory})[0], ""
		for _, q := range b.Queues {
			got += fmt.Sprintf("%d cells, %d at once; ", len(q.Cells), q.ConcurrentRuns)
		}
		if got != want || !b.IsPaced {
			t.Errorf("%d GiB: got %q, paced: %t; want %q, paced", memory>>30, got, b.IsPaced, want)
		}
	}
}

func TestBusyRunsAreLimitedByTheCPUs(t *testing.T) {
	t.Parallel()
	for params, want := range map[string]time.Duration{`{"fast": true}`: 63 * time.Second, `{}`: 0} {
		cell := Cell{Params: []byte(params), ExpectedDurationSec: 30, Repetitions: 14}
		b := Batch{Queues: []Queue{{Cells: []Cell{cell}, ConcurrentRuns: 14}}, BacksOff: true}
		if got := b.cpuBoundOn(machine.Resources{CPUs: 2}); got != want {
			t.Errorf("%s: got %s, want %s", params, got, want)
		}
	}
}
