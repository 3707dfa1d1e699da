package k8supgrade_test

import (
	"testing"

	"reckon.dev/reckon/harness/model/k8supgrade"
)

func TestUpgradeEffects(t *testing.T) {
	t.Parallel()
	set := k8supgrade.Workload{Kind: "StatefulSet", Replicas: 3}
	partitioned, byHand, empty := set, set, set
	partitioned.Partition, byHand.OnDelete, empty.Replicas = 2, true, 0
	for name, c := range map[string]struct {
		of       k8supgrade.Workload
		from, to string
		effect   k8supgrade.Effect
		pods     int
	}{
		"a StatefulSet by v1.34.0":      {set, "v1.33.4", "v1.34.0", k8supgrade.PodsRestarted, 3},
		"a StatefulSet by v1.34.1":      {set, "v1.31.4", "v1.34.1", k8supgrade.PodsRestarted, 3},
		"from the partition on":         {partitioned, "v1.33.4", "v1.34.0", k8supgrade.PodsRestarted, 1},
		"OnDelete restarts no pod":      {byHand, "v1.33.4", "v1.34.0", k8supgrade.NewRevisionOnly, 0},
		"one without pods":              {empty, "v1.33.4", "v1.34.0", k8supgrade.NewRevisionOnly, 0},
		"a StatefulSet by v1.34.2":      {set, "v1.33.4", "v1.34.2", k8supgrade.Untouched, 0},
		"a StatefulSet within v1.34":    {set, "v1.34.0", "v1.34.3", k8supgrade.Untouched, 0},
		"a StatefulSet before v1.34":    {set, "v1.32.3", "v1.33.4", k8supgrade.Untouched, 0},
		"a DaemonSet by v1.34.3":        {k8supgrade.Workload{Kind: "DaemonSet"}, "v1.33.4", "v1.34.3", k8supgrade.NewRevisionOnly, 0},
		"a DaemonSet within later ones": {k8supgrade.Workload{Kind: "DaemonSet"}, "v1.34.3", "v1.35.0", k8supgrade.Untouched, 0},
		"a Deployment":                  {k8supgrade.Workload{Kind: "Deployment", Replicas: 3}, "v1.33.4", "v1.34.0", k8supgrade.Untouched, 0},
	} {
		got := k8supgrade.Predict(c.of, c.from, c.to)
		if got.Effect != c.effect || got.ReplacedPods != c.pods || (got.Effect == k8supgrade.Untouched) != (len(got.SourceRefs) == 0) {
			t.Errorf("%s: %+v, want %s of %d pods", name, got, c.effect, c.pods)
		}
	}
}
