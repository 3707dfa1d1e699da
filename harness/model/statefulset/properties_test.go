package statefulset

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/model/intorpercent"
)

// shuffled runs an update in which pods go and become ready in any order, without lag.
func shuffled(t *rapid.T, rules ReleaseRules, spec Spec) *World {
	w := NewWorld(rules, spec, OldRevision)
	w.RunUntilStable(never)
	w.Deploy(NewRevision)
	w.ResetTrace()
	for w.Reconcile() || len(waiting(w)) > 0 {
		if fit := waiting(w); len(fit) > 0 && rapid.Bool().Draw(t, "a pod moves") {
			e := rapid.SampledFrom(fit).Draw(t, "which")
			if err := w.ApplyPodEvent(e.Kind, e.Ordinal); err != nil {
				t.Fatal(err)
			}
		}
	}
	return w
}

// waiting returns the pods that are still terminating or not yet ready.
func waiting(w *World) []Event {
	var out []Event
	for o := range 20 {
		switch pod, ok := w.now.pods[o]; {
		case ok && pod.Terminating:
			out = append(out, Event{Kind: PodGone, Ordinal: o})
		case ok && !pod.Ready:
			out = append(out, Event{Kind: PodReady, Ordinal: o})
		}
	}
	return out
}

func TestEnvelopeHoldsInEveryOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rules, spec := genRules(t), genSpec(t)
		w, want := shuffled(t, rules, spec), rules.UpdateBoundsFor(spec)
		trace := w.Trace()
		if got := trace.DeletedOrdinals(); !slices.Equal(got, want.DeletedOrdinals) {
			t.Fatalf("deletions %v, want %v\n%s", got, want.DeletedOrdinals, trace)
		}
		if got := trace.MinReady(); got != want.MinReady {
			t.Fatalf("least ready %d, want %d\n%s", got, want.MinReady, trace)
		}
		canonical, err := Simulate(rules, UpdateScript{Spec: spec})
		if err != nil {
			t.Fatal(err)
		}
		if want.CreationsOrdered && !slices.Equal(trace.CreatedOrdinals(), canonical.CreatedOrdinals()) {
			t.Fatalf("creations %v, canonical %v", trace.CreatedOrdinals(), canonical.CreatedOrdinals())
		}
		if got, want := trace.FinalRow().PodsString(), canonical.FinalRow().PodsString(); got != want {
			t.Fatalf("ends at %s, canonical at %s", got, want)
		}
	})
}

func TestUndisturbedPhasesKeepTheirPromises(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rules := genRules(t)
		w := shuffled(t, rules, genSpec(t))
		phases, err := SplitIntoPhases(w.History())
		if err != nil {
			t.Fatal(err)
		}
		if err := CheckHistory(rules, w.History()); err != nil {
			t.Fatal(err)
		}
		last := phases[len(phases)-1]
		if last.HasOutsideChanges {
			t.Fatalf("disturbed\n%s", text(w.History()))
		}
		for _, p := range phases {
			if broken := p.Violations(rules); len(broken) > 0 {
				t.Fatalf("%v\n%s", broken, text(w.History()))
			}
		}
	})
}

// Below the partition nothing is deleted for an update, whatever goes wrong.
func TestReconcileSparesPodsBelowPartition(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rules, spec := genRules(t), genSpec(t)
		spec.Bare = false
		v := View{Set: Set{Spec: spec, Template: NewRevision, Current: OldRevision}, Pods: map[int]Pod{}}
		for i := range 8 {
			if rapid.IntRange(0, 4).Draw(t, "exists") > 0 {
				ready := rapid.Bool().Draw(t, "ready")
				v.Pods[spec.Start+i] = Pod{
					Revision: rapid.SampledFrom([]string{OldRevision, NewRevision, "v0"}).Draw(t, "revision"),
					Ready:    ready, Available: ready && rapid.Bool().Draw(t, "available"),
					Terminating: rapid.Bool().Draw(t, "terminating"),
				}
			}
		}
		once := map[PodAction]bool{}
		for _, a := range rules.Reconcile(v).Actions {
			if a.Verb == Delete && a.Reason != ReasonScaleDown && a.Ordinal < spec.Start+spec.Partition {
				t.Fatalf("%s", a)
			}
			a.Reason, a.Batch = "", 0
			if once[a] || v.Pods[a.Ordinal].Terminating {
				t.Fatalf("%s twice", a)
			}
			once[a] = true
		}
	})
}

// The checker rejects a history in which one action was altered.
func TestCheckerRejectsChangedHistories(t *testing.T) {
	w := NewWorld(RulesForGroup(Group134), Spec{Replicas: 4, Partition: 1}, OldRevision)
	w.RunUntilStable(never)
	w.Deploy(NewRevision)
	w.RunUntilStable(never)
	honest := w.History()
	if err := CheckHistory(RulesForGroup(Group134), honest); err != nil {
		t.Fatal(err)
	}
	for name, lie := range map[string]func(e *Event) bool{
		"another ordinal is deleted": func(e *Event) bool { e.Ordinal--; return e.Kind == PodTerminating },
		"one below the partition":    func(e *Event) bool { e.Ordinal = 0; return e.Kind == PodTerminating },
		"made at the old revision":   func(e *Event) bool { e.Revision = OldRevision; return e.Kind == PodAdded && e.Ordinal == 3 },
		"made at a foreign revision": func(e *Event) bool { e.Revision = "v9"; return e.Kind == PodAdded },
		"made out of range":          func(e *Event) bool { e.Ordinal = 9; return e.Kind == PodAdded },
	} {
		t.Run(name, func(t *testing.T) {
			found := 0
			for i := range honest {
				changed := slices.Clone(honest)
				if !lie(&changed[i]) || changed[i] == honest[i] {
					continue
				}
				found++
				if err := CheckHistory(RulesForGroup(Group134), changed[:i+1]); err == nil {
					t.Errorf("event %d as %q is accepted", i+1, changed[i])
				}
			}
			if found == 0 {
				t.Error("nothing was changed")
			}
		})
	}
}

// The checker rejects a history from a controller version that behaves differently.
func TestCheckerDistinguishesVersions(t *testing.T) {
	w := NewWorld(RulesForGroup(Group137), Spec{Replicas: 5, MaxUnavailable: intorpercent.IntOrPercent{Value: 2}}, OldRevision)
	w.RunUntilStable(never)
	w.Deploy(NewRevision)
	w.RunUntilStable(never)
	if err := CheckHistory(RulesForGroup(Group134), w.History()); err == nil {
		t.Error("two pods at once are accepted of 1.34")
	}
	phases, err := SplitIntoPhases(w.History())
	if err != nil {
		t.Fatal(err)
	}
	last := phases[len(phases)-1]
	if broken := last.Violations(RulesForGroup(Group134)); len(broken) != 1 || last.MaxPodsDown != 2 || last.MinReady != 3 {
		t.Errorf("broken %v, %d down, %d ready", broken, last.MaxPodsDown, last.MinReady)
	}
}

func TestSimulateRejectsInvalidMove(t *testing.T) {
	_, err := Simulate(RulesForGroup(Group137), UpdateScript{Spec: Spec{Replicas: 1}, FollowUpMoves: []UserMove{DeletePod(7)}})
	if err == nil {
		t.Error("a pod that is not there was deleted")
	}
}
