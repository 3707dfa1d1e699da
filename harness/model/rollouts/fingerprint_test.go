package rollouts

import (
	"bytes"
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

func unknown(string) int { return 0 }

// drawCommon generates a move that refers to versions by role instead of by name.
func drawCommon(t *rapid.T) func(*Machine) {
	pods, seconds := rapid.IntRange(0, 5).Draw(t, "pods"), rapid.IntRange(1, 700).Draw(t, "seconds")
	moves := map[string]func(*Machine){
		"update": func(m *Machine) {
			if sets := m.ReplicaSets(); sets[len(sets)-1].CreatedAtSeconds+CreationGapSeconds > m.World().NowSeconds {
				m.AdvanceClock(CreationGapSeconds)
				m.ReconcileUntilStable(settleMax)
			}
			m.Deploy(fmt.Sprint("v", len(m.ReplicaSets())+1))
		},
		"undo":          func(m *Machine) { m.Undo(0) },
		"ready current": func(m *Machine) { m.MakePodsAvailable(m.Status().CurrentVersion, pods) },
		"ready stable":  func(m *Machine) { m.MakePodsAvailable(m.Status().StableVersion, pods) },
		"abort":         func(m *Machine) { m.command(MoveAbort) },
		"retry":         func(m *Machine) { m.command(MoveRetry) },
		"promote":       func(m *Machine) { m.command(MovePromote) },
		"full":          func(m *Machine) { m.command(MovePromoteFull) },
		"skip":          func(m *Machine) { m.command(MoveSkipCurrentStep) },
		"elapse":        func(m *Machine) { m.AdvanceClock(seconds) },
		"scale":         func(m *Machine) { m.SetReplicas(pods) },
	}
	move := moves[rapid.SampledFrom([]string{"update", "undo", "ready current", "ready stable", "abort",
		"retry", "promote", "full", "skip", "elapse", "scale"}).Draw(t, "move")]
	return func(m *Machine) {
		move(m)
		m.ReconcileUntilStable(settleMax)
	}
}

func drawRollout(t *rapid.T) *Machine {
	spec := genSpec(t)
	spec.Replicas = rapid.IntRange(1, 4).Draw(t, "few replicas")
	spec.Routing = rapid.SampledFrom([]Routing{RoutingServices, RoutingSubsets, RoutingNone}).Draw(t, "any routing")
	spec.RollbackWindowRevisions = rapid.IntRange(0, 2).Draw(t, "window")
	spec.DynamicStableScale = rapid.Bool().Draw(t, "dynamicStableScale")
	if rapid.Bool().Draw(t, "blueGreen") {
		spec.BlueGreen = &BlueGreen{RequiresManualPromotion: rapid.Bool().Draw(t, "approval"),
			AutoPromotionSeconds: rapid.IntRange(0, 20).Draw(t, "auto")}
	}
	m := NewMachine(RulesForGroup(genGroup.Draw(t, "group")), spec)
	m.Deploy("v1")
	m.ReconcileUntilStable(settleMax)
	m.MakePodsAvailable("v1", spec.Replicas)
	m.ReconcileUntilStable(settleMax)
	return m
}

// State that the fingerprint omits must not affect behaviour. When two machines reach the same
// fingerprint, the test applies the same moves to both.
func TestEqualFingerprintsBehaveAlike(t *testing.T) {
	met, courses := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		courses++
		m, known := drawRollout(t), map[string]*Machine{}
		for range rapid.IntRange(1, 40).Draw(t, "moves") {
			drawCommon(t)(m)
			form := string(m.AppendFingerprint(nil, unknown))
			if known[form] == nil {
				known[form] = m.Clone()
				continue
			}
			met++
			one, other := m.Clone(), known[form].Clone()
			for range 4 {
				move := drawCommon(t)
				move(one)
				move(other)
				if !bytes.Equal(one.AppendFingerprint(nil, unknown), other.AppendFingerprint(nil, unknown)) {
					t.Fatalf("one went to\n%+v\nand the other to\n%+v", one.World(), other.World())
				}
			}
		}
	})
	if met < courses {
		t.Errorf("only %d repeated fingerprints in %d random scripts", met, courses)
	}
}

// Watching a machine does not change its behaviour, and the watcher sees the final state.
func TestWatchDoesNotChangeBehaviour(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := drawRollout(t)
		watched, last := m.Clone(), World{}
		watched.OnStateChange(func(w *World) { last = World{ReplicaSets: append([]ReplicaSet{}, w.ReplicaSets...), State: w.State} })
		for range rapid.IntRange(1, 10).Draw(t, "moves") {
			move := drawCommon(t)
			move(m)
			move(watched)
			if a, b := m.World(), watched.World(); fmt.Sprint(forms(m)) != fmt.Sprint(forms(watched)) ||
				a.State != b.State || last.State != b.State {
				t.Fatalf("alone\n%+v\nwatched\n%+v\nseen last\n%+v", a, b, last)
			}
		}
	})
}

func forms(m *Machine) []byte { return m.AppendFingerprint(nil, unknown) }
