package argorollouts_test

import (
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
)

// In this recording, the controller reconciled a rollback before the status of the scaled-down
// ReplicaSet was updated, so the canary weight was 10 % instead of 100 %.
func TestARaceAllowsOnlyItsOrders(t *testing.T) {
	t.Parallel()
	const dir, step = real + "v1.10.1-rolled-back-before-the-status", "4: roll back"
	at10 := where(recording.ResourceVirtualServices, func(v *series.ObjectView) bool {
		return v.Spec.HTTP[len(v.Spec.HTTP)-1].Route[1].Weight == 10
	})
	weigh := func(of objectSelector, canary int) alteration {
		return of.setFrom(step, []obj{{"name": "primary", "route": []obj{
			{"destination": obj{"host": "drill-stable"}, "weight": 100 - canary},
			{"destination": obj{"host": "drill-canary"}, "weight": canary}}}}, "spec", "http")
	}
	enginetest.AssertPass(t, dir)
	other := enginetest.Load(t, dir)
	weigh(at10, 100)(other)
	if v := other.Verdict(); v.Outcome != "pass" {
		t.Errorf("the other order is %s: %q", v.Outcome, v.Reasons)
	}
	for name, alter := range map[string]alteration{
		"a weight of neither order": weigh(at10, 50),
		"no weight":                 routes.setFrom(step, nil),
		"the weight stays":          weigh(routes, 10),
	} {
		enginetest.AssertTamperingBreaks(t, name, dir, alter, "weights")
	}
}

// In this recording, Kubernetes wrote the status of a new ReplicaSet before the controller resized it to 2.
func TestTheFirstResizeOfAReplicaSetMayConflict(t *testing.T) {
	t.Parallel()
	const dir = real + "v1.8.2-first-resize-conflicts"
	enginetest.AssertPass(t, dir)
	atOne := where(recording.ResourceReplicaSets, func(v *series.ObjectView) bool {
		return v.Spec.Template.Metadata.Labels[recording.VersionLabel] == "v4" && *v.Spec.Replicas == 1
	})
	enginetest.AssertTamperingBreaks(t, "a size of neither order", dir, atOne.setFrom("5: update and scale 3", 3, "spec", "replicas"), "size-v4")
}

// In this recording, the first resize of a new ReplicaSet failed with a conflict, which kept the peak at
// 6 pods. Without the conflict, the peak is 8.
func TestARaceLimitsThePeakOfDesiredPods(t *testing.T) {
	t.Parallel()
	const dir = real + "v1.8.2-conflict-lowers-the-peak"
	enginetest.AssertPass(t, dir)
	third := where(recording.ResourceReplicaSets, func(v *series.ObjectView) bool {
		return v.Spec.Template.Metadata.Labels[recording.VersionLabel] == "v3" && *v.Spec.Replicas > 0
	})
	for name, size := range map[string]int{"below both orders": 0, "above both orders": 4} {
		enginetest.AssertTamperingBreaks(t, name, dir, third.setFrom("3: update and scale 3 at once", size, "spec", "replicas"), "most-pods")
	}
}
