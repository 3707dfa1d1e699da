package rollouts

import (
	"reflect"
	"testing"

	"pgregory.net/rapid"
)

// pausedCanary returns a canary of ten pods at its first pause.
func pausedCanary(group ReleaseGroup, steps ...CanaryStep) (*Simulator, *Machine) {
	p := NewDeployedSimulator(RulesForGroup(group), Spec{Replicas: 10, Steps: steps, ScaleDownDelaySeconds: 1})
	p.Apply(Deploy(V2))
	p.ReadyOneByOne(V2, 0)
	p.EndSetUp()
	return p, p.Machine
}

func TestNewControllerContinuesFromStoredState(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		from, to := rapid.SampledFrom(Groups()).Draw(rt, "from"), rapid.SampledFrom(Groups()).Draw(rt, "to")
		_, m := pausedCanary(from, SetWeight(30), PauseForever(), SetWeight(100))
		before := m.World()
		m.ReplaceController(RulesForGroup(to))
		m.ReconcileUntilStable(settleMax)
		after := m.World()
		if !reflect.DeepEqual(after.ReplicaSets, before.ReplicaSets) || after.CanaryWeight != before.CanaryWeight ||
			after.Status.CurrentStepIndex != before.Status.CurrentStepIndex || !after.Status.Paused {
			rt.Fatalf("%s to %s: from %+v to %+v", from, to, before, after)
		}
		if m.Rules().Group != to {
			rt.Fatalf("the rules are those of %s", m.Rules().Group)
		}
	})
}

func TestChangedStepsHashRestartsUpdate(t *testing.T) {
	t.Parallel()
	p, m := pausedCanary(Group19, SetWeight(20), SetWeight(50), AnalysisStep(), SetWeight(100))
	if !m.IsWaitingForAnalysis() || m.CanaryWeight() != 50 {
		t.Fatalf("at weight %d, analysing: %t", m.CanaryWeight(), m.IsWaitingForAnalysis())
	}
	m.ReplaceController(RulesForGroup(Group183))
	m.InvalidateStepsHash()
	p.Apply(RolloutMove{})
	trace := m.Trace()
	if got := trace.WeightSequence(); !reflect.DeepEqual(got, []int{50, 0, 20}) {
		t.Errorf("weights %v\n%s", got, trace)
	}
	p.ReadyOneByOne(V2, 0)
	if !m.IsWaitingForAnalysis() {
		t.Errorf("it does not get back to its analysis: %+v", m.Status())
	}
	p.Apply(MoveOfKind(MoveAnalysisPasses))
	if m.IsWaitingForAnalysis() || m.Status().CurrentStepIndex != 3 {
		t.Errorf("the analysis does not end: %+v", m.Status())
	}
}

func TestNothingIsWrittenWhileNoControllerRuns(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		move  RolloutMove
		index int
	}{
		"a promotion is kept for later":  {MoveOfKind(MovePromote), 2},
		"an abort is kept for later":     {MoveOfKind(MoveAbort), 0},
		"time goes by":                   {AdvanceClock(60), 1},
		"pods of v2 go, and are missing": {AllowReadyPods(V2, 1), 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, m := pausedCanary(Group183, SetWeight(30), PauseForever(), SetWeight(100))
			before := m.World()
			p.StartPhase("away", MoveOfKind(MoveStopController), c.move)
			trace := m.Trace()
			after := m.World()
			if trace.FinalRow().Phase != trace.InitialRow.Phase || after.CanaryWeight != before.CanaryWeight ||
				after.Status.CurrentStepIndex != before.Status.CurrentStepIndex {
				t.Errorf("from %+v to %+v\n%s", before, after, trace)
			}
			m.ReplaceController(RulesForGroup(Group19))
			m.ReconcileUntilStable(settleMax)
			if m.Status().CurrentStepIndex != c.index {
				t.Errorf("it goes on at step %d, want %d", m.Status().CurrentStepIndex, c.index)
			}
		})
	}
}
