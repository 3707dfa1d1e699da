package rollouts

import "testing"

// On v1.8.2, reconciles with subsets fail while a canary pod is unready, so only the scaling event
// writes a status after the abort.
func TestAScalingEventKeepsThePauseOfAnAbortedRollout(t *testing.T) {
	t.Parallel()
	p := NewDeployedSimulator(RulesForGroup(Group180), Spec{Replicas: 4, Routing: RoutingSubsets,
		Steps: []CanaryStep{{SetWeight: new(50)}, {Pause: &Pause{Indefinite: true}}}})
	p.Apply(Deploy("v2"))
	p.readyAll("v2")
	for _, mv := range []RolloutMove{AllowReadyPods("v2", 0), MoveOfKind(MoveAbort), Scale(6)} {
		p.Apply(mv)
		if !p.Machine.Status().Paused {
			t.Fatalf("%v ends the pause", mv)
		}
	}
	if !p.Machine.Status().Abort {
		t.Error("the Rollout is not aborted")
	}
}
