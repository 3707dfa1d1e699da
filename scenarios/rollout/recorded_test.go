package rollout_test

import (
	"testing"

	"reckon.dev/reckon/harness/doctored"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/series"
	"reckon.dev/reckon/scenarios/rollback"
)

// real is the run of drill node-dies-at-25.
const real = "testdata/real-v1.9.2-node-dies-at-25"

func TestARealRecordingPasses(t *testing.T) {
	t.Parallel()
	doctored.Pass(t, real)
	// A pass that only scales leaves controllerPause: the promote before it still counts.
	doctored.Pass(t, "testdata/real-v1.9.2-scaled-as-promoted")
	// A canary is scaled to 0 under traffic, and the next pass is faster than the status of its ReplicaSet.
	doctored.Pass(t, "testdata/real-v1.8.3-routed-before-the-status", "testdata/real-v1.9.2-routed-before-the-status")
}

func TestAlteredRecordingsBreakTheirClaims(t *testing.T) {
	t.Parallel()
	// last sets a field in the last object of a resource that matches, before the quiet period.
	last := func(resource string, match func(*series.View) bool, value any, path ...string) func(*doctored.Tape) {
		return func(tp *doctored.Tape) {
			at := -1
			for i := range tp.Facts {
				if tp.Facts[i].Object != nil && tp.Is(i, func(o *recording.Object, v *series.View) bool { return o.Resource == resource && match(v) }) {
					at = i
				}
			}
			tp.Set(at, value, path...)
		}
	}
	any := func(*series.View) bool { return true }
	for name, c := range map[string]struct {
		alter func(*doctored.Tape)
		claim string
	}{
		"the retry is undone": {last(rollback.Rollouts, any, true, "status", "abort"), "abort"},
		"another step":        {last(rollback.Rollouts, any, 4, "status", "currentStepIndex"), "steps"},
		"a pod of v2 is lost": {last(rollback.ReplicaSets, func(v *series.View) bool { return rollback.IsVersion(v, "v2") }, 1, "status", "availableReplicas"), "final-v2"},
		"v1 is scaled":        {last(rollback.ReplicaSets, func(v *series.View) bool { return rollback.IsVersion(v, "v1") }, 13, "spec", "replicas"), "size-v1"},
	} {
		doctored.AlterBreaks(t, name, real, c.alter, c.claim)
	}
}
