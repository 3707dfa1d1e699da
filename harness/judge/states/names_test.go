package states

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"reckon.dev/reckon/harness/recording"
)

func TestAnAdoptedReplicaSetKeepsItsName(t *testing.T) {
	t.Parallel()
	replicaSet := func(hashLabel, hash, owner string) recording.Object {
		const body = `{"metadata": {"labels": {%q: %q, %q: "v1"},
			"ownerReferences": [{"kind": %q, "controller": true}]}}`
		return recording.Object{Resource: recording.ResourceReplicaSets, Name: "app-" + hash,
			Body: fmt.Appendf(nil, body, hashLabel, hash, recording.VersionLabel, owner)}
	}
	want := map[string]string{"ReplicaSet v1": "5555555", "ReplicaSet v1/deployment": "4444444"}
	for _, owner := range []string{kindRollout, kindDeployment} {
		r := NewLiveReplay(true)
		r.StateOf([]recording.Object{replicaSet(recording.RolloutHashLabel, "5555555", owner),
			replicaSet("pod-template-hash", "4444444", kindDeployment)}, time.Time{})
		if got := r.Hashes(); !maps.Equal(got, want) {
			t.Errorf("owned by the %s: got %v, want %v", owner, got, want)
		}
	}
}
