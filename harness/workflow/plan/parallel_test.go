package plan

import (
	"testing"

	"reckon.dev/reckon/drills"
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
			p, err := New(d, Overrides{Repetitions: 20, ParamAssignments: c.set})
			if err != nil {
				t.Fatal(err)
			}
			if got := runsThatFit(p.Cells, c.on); got != c.want {
				t.Errorf("got %d concurrent runs, want %d", got, c.want)
			}
		})
	}
}
