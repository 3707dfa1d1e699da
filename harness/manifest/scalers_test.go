package manifest

import "testing"

func TestPausedReplicasPinTheSize(t *testing.T) {
	t.Parallel()
	for paused, want := range map[string][2]int{`"100"`: {100, 100}, `"0"`: {2, 10}, "soon": {2, 10}} {
		found := Parse("a.yaml", []byte("apiVersion: keda.sh/v1alpha1\nkind: ScaledObject\nmetadata:\n  name: web\n"+
			"  annotations: {autoscaling.keda.sh/paused-replicas: "+paused+"}\nspec: {minReplicaCount: 2, maxReplicaCount: 10}\n"))
		if s, _ := AsAutoscaler(found.Objects[0]); [2]int{s.MinReplicas, s.MaxReplicas} != want {
			t.Errorf("paused at %s: %d to %d replicas, want %v", paused, s.MinReplicas, s.MaxReplicas, want)
		}
	}
}
