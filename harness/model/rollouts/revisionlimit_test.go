package rollouts

import "testing"

func TestRevisionLimitScalesDownTheOldestReplicaSetsAtOnce(t *testing.T) {
	t.Parallel()
	const delay = 600
	for _, c := range []struct {
		name  string
		limit *int
		// want holds the sizes of v1, v2 and v3 once v3 is promoted.
		want [3]int
	}{
		{"unset", nil, [3]int{4, 4, 4}},
		{"2", new(2), [3]int{4, 4, 4}},
		{"1", new(1), [3]int{0, 4, 4}},
		{"0", new(0), [3]int{0, 0, 4}},
	} {
		for _, group := range Groups() {
			t.Run(c.name+" on "+string(group), func(t *testing.T) {
				p := NewDeployedSimulator(RulesForGroup(group),
					Spec{Replicas: 4, ScaleDownDelaySeconds: delay, BlueGreen: &BlueGreen{ScaleDownDelayRevisionLimit: c.limit}})
				sizes := func() (out [3]int) {
					for i, rs := range p.Machine.ReplicaSets() {
						out[i] = rs.SpecReplicas
					}
					return out
				}
				for _, version := range []string{"v2", "v3"} {
					p.Apply(Deploy(version))
					p.readyAll(version)
					p.Apply(AdvanceClock(CreationGapSeconds))
				}
				if got := sizes(); got != c.want {
					t.Errorf("sizes during the delay are %v, want %v", got, c.want)
				}
				p.Apply(AdvanceClock(delay))
				if got, want := sizes(), [3]int{0, 0, 4}; got != want {
					t.Errorf("sizes after the delay are %v, want %v", got, want)
				}
			})
		}
	}
}
