package deployment

import "testing"

// BenchmarkSteps measures one reconcile in the middle of a rollout.
func BenchmarkSteps(b *testing.B) {
	s := Spec{Replicas: 10, Surge: Percent(25), Unavailable: Percent(25), TemplateVersion: "v2"}
	v := NewView(s,
		ReplicaSet{Name: "v1", CreationTime: 1, Replicas: 8, StatusReplicas: 8, Available: 8, DesiredReplicasAnnotation: 10,
			MaxReplicasAnnotation: 13},
		ReplicaSet{Name: "v2", CreationTime: 2, Replicas: 5, StatusReplicas: 5, DesiredReplicasAnnotation: 10, MaxReplicasAnnotation: 13})
	var out []ScaleWrite
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		v.ReplicaSets[1].Available = i % 6
		out = AppendReconcile(out[:0], &v)
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "passes/s")
}

// BenchmarkExplore measures exploring all rollouts with the default maxSurge and maxUnavailable.
func BenchmarkExplore(b *testing.B) {
	for _, bb := range []struct {
		name     string
		replicas int
	}{{"10", 10}, {"20", 20}, {"40", 40}} {
		b.Run(bb.name, func(b *testing.B) {
			states := 0
			for b.Loop() {
				states += ExploreAllRollouts(Spec{Replicas: bb.replicas, Surge: Percent(25), Unavailable: Percent(25),
					TemplateVersion: "v2"},
					PodFailureLimits{}).StateCount
			}
			b.ReportMetric(float64(states)/b.Elapsed().Seconds(), "states/s")
		})
	}
}

// BenchmarkChecker measures checking one recorded ReplicaSet version.
func BenchmarkChecker(b *testing.B) {
	s := Spec{Replicas: 10, Surge: Percent(25), Unavailable: Percent(25), TemplateVersion: "v2"}
	trace, err := Simulate(s, DeployVersion("v2"))
	if err != nil {
		b.Fatal(err)
	}
	versions := 0
	for b.Loop() {
		c := NewChecker(s, ReplicaSet{Name: "v1", CreationTime: 1, Replicas: 10, StatusReplicas: 10, Available: 10,
			DesiredReplicasAnnotation: 10, MaxReplicasAnnotation: 13})
		for _, r := range trace.Rows {
			for i, v := range r.Versions {
				e := ReplicaSetEvent{ReplicaSet: ReplicaSet{Name: v.Name, CreationTime: int64(i), Replicas: v.Replicas,
					StatusReplicas: v.Pods, Available: v.Available, DesiredReplicasAnnotation: 10, MaxReplicasAnnotation: 13}}
				_ = c.Observe(e)
				versions++
			}
		}
	}
	b.ReportMetric(float64(versions)/b.Elapsed().Seconds(), "versions/s")
}
