package rollouts

import (
	"reflect"
	"testing"

	"pgregory.net/rapid"
)

// pausedCanary returns a canary of ten pods at its first pause.
func underWay(group Group, steps ...Step) (*Player, *Machine) {
	p := Ramped(RulesForGroup(group), Spec{Replicas: 10, Steps: steps, ScaleDownDelaySeconds: 1})
	p.Make(Deploy(V2))
	p.Grow(V2, 0)
	p.Begin()
	return p, p.Machine
}

func TestAnotherReleaseGoesOnWithWhatIsStored(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		from, to := rapid.SampledFrom(Groups()).Draw(rt, "from"), rapid.SampledFrom(Groups()).Draw(rt, "to")
		_, m := underWay(from, SetWeight(30), PauseForever(), SetWeight(100))
		before := m.World()
		m.Replace(RulesForGroup(to))
		m.Settle(settleMax)
		after := m.World()
		if !reflect.DeepEqual(after.Sets, before.Sets) || after.Weight != before.Weight || after.Status.Index != before.Status.Index || !after.Status.Paused {
			rt.Fatalf("%s to %s: from %+v to %+v", from, to, before, after)
		}
		if m.Rules().Group != to {
			rt.Fatalf("the rules are those of %s", m.Rules().Group)
		}
	})
}

func TestForgottenStepsBeginAgain(t *testing.T) {
	t.Parallel()
	p, m := underWay(Group19, SetWeight(20), SetWeight(50), AnalysisStep(), SetWeight(100))
	if !m.Analysing() || m.Weight() != 50 {
		t.Fatalf("at weight %d, analysing: %t", m.Weight(), m.Analysing())
	}
	m.Replace(RulesForGroup(Group183))
	m.ForgetSteps()
	p.Make(Move{})
	trace := m.Trace()
	if got := trace.WeightSequence(); !reflect.DeepEqual(got, []int{50, 0, 20}) {
		t.Errorf("weights %v\n%s", got, trace)
	}
	p.Grow(V2, 0)
	if !m.Analysing() {
		t.Errorf("it does not get back to its analysis: %+v", m.Status())
	}
	p.Make(Do(ActPass))
	if m.Analysing() || m.Status().Index != 3 {
		t.Errorf("the analysis does not end: %+v", m.Status())
	}
}

func TestNothingIsWrittenWhileNoControllerRuns(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		move  Move
		index int
	}{
		"a promotion is kept for later":  {Do(ActPromote), 2},
		"an abort is kept for later":     {Do(ActAbort), 0},
		"time goes by":                   {Elapse(60), 1},
		"pods of v2 go, and are missing": {Ready(V2, 1), 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, m := underWay(Group183, SetWeight(30), PauseForever(), SetWeight(100))
			before := m.World()
			p.Leg("away", Do(ActStop), c.move)
			trace := m.Trace()
			after := m.World()
			if trace.Final().Phase != trace.Start.Phase || after.Weight != before.Weight || after.Status.Index != before.Status.Index {
				t.Errorf("from %+v to %+v\n%s", before, after, trace)
			}
			m.Replace(RulesForGroup(Group19))
			if m.Settle(settleMax); m.Status().Index != c.index {
				t.Errorf("it goes on at step %d, want %d", m.Status().Index, c.index)
			}
		})
	}
}
