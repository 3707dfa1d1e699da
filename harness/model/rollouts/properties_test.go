package rollouts

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

var genGroup = rapid.SampledFrom(Groups())

func genSteps(t *rapid.T) []CanaryStep {
	return rapid.SliceOfN(rapid.OneOf(
		rapid.Map(rapid.IntRange(0, 100), SetWeight),
		rapid.Map(rapid.IntRange(1, 60), PauseFor),
		rapid.Just(PauseForever()),
		rapid.Just(AnalysisStep()),
	), 0, 6).Draw(t, "steps")
}

func genSpec(t *rapid.T) Spec {
	return Spec{
		Replicas:             rapid.IntRange(1, 40).Draw(t, "replicas"),
		MinPodsPerReplicaSet: rapid.IntRange(0, 5).Draw(t, "minPods"),
		Steps:                genSteps(t),
		Routing:              rapid.SampledFrom([]Routing{RoutingServices, RoutingSubsets}).Draw(t, "routing"),
		// 0 is the default of 30 s. The long delays outlast every generated script.
		ScaleDownDelaySeconds: rapid.SampledFrom([]int{0, 5, 600, 3600}).Draw(t, "scaleDownDelay"),
	}
}

func TestCountsRespectFloorAndBounds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rules, spec := RulesForGroup(genGroup.Draw(t, "group")), genSpec(t)
		spec.DynamicStableScale = rapid.Bool().Draw(t, "dynamicStableScale")
		weight := rapid.IntRange(0, 100).Draw(t, "weight")
		spec.Steps = []CanaryStep{SetWeight(weight)}
		v := View{Spec: &spec, Status: &Status{StableVersion: "v1", CurrentVersion: "v2"}}
		canary, stable := rules.DesiredReplicaCounts(v, nil)
		minimum := spec.MinPodsPerReplicaSet
		if rules.MinPodsCappedToReplicas {
			minimum = min(minimum, spec.Replicas)
		}
		switch {
		case canary < 0 || stable < 0:
			t.Fatalf("negative: %d %d", canary, stable)
		case (canary == 0) != (weight == 0):
			t.Fatalf("weight %d has %d pods", weight, canary)
		case canary > 0 && canary < minimum:
			t.Fatalf("%d pods, below the floor %d", canary, minimum)
		case canary > max(spec.Replicas, minimum):
			t.Fatalf("%d pods of %d", canary, spec.Replicas)
		case !spec.DynamicStableScale && stable != spec.Replicas:
			t.Fatalf("stable is %d", stable)
		}
	})
}

func TestCanaryGrowsWithWeight(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rules, spec := RulesForGroup(genGroup.Draw(t, "group")), genSpec(t)
		last := 0
		for weight := range 101 {
			spec.Steps = []CanaryStep{SetWeight(weight)}
			n, _ := rules.DesiredReplicaCounts(View{Spec: &spec, Status: &Status{StableVersion: "v1", CurrentVersion: "v2"}}, nil)
			if n < last {
				t.Fatalf("weight %d has %d pods, %d had %d", weight, n, weight-1, last)
			}
			last = n
		}
	})
}

// Any order of moves keeps sizes and weights in their bounds, and the controller stops.
func TestAnyMovesStayInBounds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		spec := genSpec(t)
		spec.RollbackWindowRevisions = rapid.IntRange(0, 3).Draw(t, "window")
		spec.DynamicStableScale = rapid.Bool().Draw(t, "dynamicStableScale")
		m := NewMachine(RulesForGroup(genGroup.Draw(t, "group")), spec)
		m.Deploy("v1")
		for range rapid.IntRange(1, 30).Draw(t, "moves") {
			drawMove(t, m)
			if m.ReconcileUntilStable(300) == 300 {
				t.Fatalf("does not settle:\n%s", m.Trace())
			}
		}
		for _, row := range m.Trace().Rows {
			spec.Replicas = max(spec.Replicas, row.Replicas) // old ReplicaSets keep their size
			checkRow(t, spec, row)
		}
	})
}

func TestRepeatedReconcileEqualsARealOne(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		spec := genSpec(t)
		spec.Routing = rapid.SampledFrom([]Routing{RoutingServices, RoutingSubsets, RoutingNone}).Draw(t, "any routing")
		spec.DynamicStableScale = spec.Routing != RoutingNone && rapid.Bool().Draw(t, "dynamicStableScale")
		spec.RollbackWindowRevisions, spec.ProgressDeadlineSeconds = rapid.IntRange(0, 2).Draw(t, "window"), 30
		if rapid.IntRange(0, 3).Draw(t, "strategy") == 0 {
			spec = Spec{Replicas: spec.Replicas, BlueGreen: &BlueGreen{RequiresManualPromotion: rapid.Bool().Draw(t, "manual")}}
		}
		m := NewDeployedSimulator(RulesForGroup(genGroup.Draw(t, "group")), spec).Machine
		m.Deploy(V2)
		for range 60 {
			for n := 0; n < settleMax && m.Reconcile(); n++ {
				if !m.onlyCountedPods {
					continue
				}
				reconciled, repeated := m.Clone(), m.Clone()
				repeated.repeatReconcile()
				if reconciled.Reconcile() || !cmp.Equal(reconciled.World(), repeated.World(), comparableState) ||
					!cmp.Equal(reconciled.Trace().FinalRow(), repeated.Trace().FinalRow()) {
					t.Fatalf("reconciled:\n%srepeated:\n%s", reconciled.Trace(), repeated.Trace())
				}
			}
			if rs, _ := m.ReplicaSet(m.world.TemplateVersion); rapid.Bool().Draw(t, "one more pod") {
				m.MakePodsAvailable(rs.Version, rs.Available+1)
			} else {
				drawMove(t, m)
			}
		}
	})
}

func drawMove(t *rapid.T, m *Machine) {
	version := rapid.SampledFrom([]string{"v1", "v2", "v3"}).Draw(t, "version")
	switch rapid.SampledFrom([]string{"deploy", "ready", "abort", "retry", "promote", "full", "skip", "all",
		"elapse", "analysis", "undo", "scale"}).Draw(t, "move") {
	case "deploy":
		m.Deploy(version)
	case "ready":
		m.MakePodsAvailable(version, rapid.IntRange(0, 45).Draw(t, "pods"))
	case "abort":
		m.Apply(MoveOfKind(MoveAbort))
	case "retry":
		m.Apply(MoveOfKind(MoveRetry))
	case "promote":
		m.Apply(MoveOfKind(MovePromote))
	case "full":
		m.Apply(MoveOfKind(MovePromoteFull))
	case "skip":
		m.Apply(MoveOfKind(MoveSkipCurrentStep))
	case "all":
		m.Apply(MoveOfKind(MoveSkipAllSteps))
	case "elapse":
		m.AdvanceClock(rapid.IntRange(0, 40).Draw(t, "seconds"))
	case "analysis":
		m.Apply(MoveOfKind(MoveAnalysisPasses))
	case "undo":
		m.Undo(0)
	case "scale":
		m.SetReplicas(rapid.IntRange(1, 40).Draw(t, "replicas"))
	}
}

// Whatever happens during a long scale-down delay, the controller writes the annotation of an
// old ReplicaSet only when it changes the size.
func TestOldReplicaSetIsWrittenOnlyWhenResized(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		spec := genSpec(t)
		spec.ScaleDownDelaySeconds = 3600
		p := NewDeployedSimulator(RulesForGroup(genGroup.Draw(t, "group")), spec)
		p.StartPhase("update", Deploy(V2), MoveOfKind(MovePromoteFull))
		p.readyAll(V2)
		m := p.Machine
		for range rapid.IntRange(1, 10).Draw(t, "moves") {
			if rapid.Bool().Draw(t, "scale") {
				m.SetReplicas(rapid.IntRange(1, 40).Draw(t, "replicas"))
			} else {
				drawMove(t, m)
			}
			for n, changed := 0, true; changed && n < settleMax; n++ {
				before := m.World()
				changed = m.Reconcile()
				for _, was := range before.ReplicaSets {
					inUse := []string{before.TemplateVersion, before.Status.StableVersion, before.Status.CurrentVersion}
					now, _ := m.ReplicaSet(was.Version)
					if !slices.Contains(inUse, was.Version) && now.SpecReplicas == was.SpecReplicas &&
						!cmp.Equal(now.DesiredReplicasAnnotation, was.DesiredReplicasAnnotation) {
						t.Fatalf("%s kept its size and got a new annotation:\n%s", was.Version, m.Trace())
					}
				}
			}
		}
	})
}

func checkRow(t *rapid.T, spec Spec, row Row) {
	if row.StepIndex < 0 || row.StepIndex > len(spec.Steps)+1 {
		t.Fatalf("index out of range: %s", row)
	}
	// promote --full with dynamicStableScale divides by replicas, and minPods can exceed them.
	if row.CanaryWeight < 0 || row.CanaryWeight > 100 && row.WeightDecisionBranch != "E" && !spec.DynamicStableScale {
		t.Fatalf("weight out of range: %s", row)
	}
	for _, rs := range row.SizeByVersion {
		version, size := rs.Version, rs.Pods
		if size < 0 || size > max(spec.Replicas, spec.MinPodsPerReplicaSet) {
			t.Fatalf("size of %s out of range: %s", version, row)
		}
		if n := row.AvailableByVersion.Of(version); n < 0 || n > size {
			t.Fatalf("available of %s out of range: %s", version, row)
		}
	}
}

// Without rollbackWindow or manual promotion, the weight never exceeds that of the current step.
func TestWalkedWeightNeverExceedsTheStep(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		spec := genSpec(t)
		trace := SimulateRollback(RulesForGroup(genGroup.Draw(t, "group")), spec, RollbackOptions{PromotePauses: true})
		for _, row := range trace.Rows {
			allowed := 0
			for _, step := range spec.Steps[:min(row.StepIndex+1, len(spec.Steps))] {
				if step.SetWeight != nil {
					allowed = max(allowed, *step.SetWeight)
				}
			}
			if row.StepIndex >= len(spec.Steps) {
				allowed = 100
			}
			if row.CanaryWeight > allowed {
				t.Fatalf("weight above the walked steps:\n%s", trace)
			}
		}
	})
}

// Within rollbackWindow, with Service routing and a fully available stable version, the canary gets
// the last setWeight as soon as it has one pod.
func TestWindowTakesTheLastSetWeight(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		spec := genSpec(t)
		spec.Replicas = rapid.IntRange(2, 40).Draw(t, "replicas again")
		spec.MinPodsPerReplicaSet = min(spec.MinPodsPerReplicaSet, spec.Replicas)
		spec.Routing, spec.RollbackWindowRevisions = RoutingServices, rapid.IntRange(1, 3).Draw(t, "window")
		trace := SimulateRollback(RulesForGroup(genGroup.Draw(t, "group")), spec, RollbackOptions{})
		if trace.SetUpError != "" {
			t.Fatal(trace.SetUpError)
		}
		weight, available, _ := trace.MaxWeightBelowAvailablePods("v1", spec.Replicas)
		if weight != lastWeight(spec) || weight > 0 && available != 1 {
			t.Fatalf("max weight %d at %d, last setWeight %d:\n%s", weight, available, lastWeight(spec), trace)
		}
		if reason, _ := trace.CompletionMessage(); reason != "Rollback within window" {
			t.Fatalf("completed: %q\n%s", reason, trace)
		}
	})
}

// A settled machine stays as it is, and a clone does not share state.
var comparableState = cmp.AllowUnexported(State{}, analysisRuns{}, experimentRun{})

func TestCloneIsIndependent(t *testing.T) {
	m := NewDeployedSimulator(RulesForGroup(Group19), Spec{Replicas: 4, Steps: []CanaryStep{SetWeight(50), PauseForever()}}).Machine
	before := m.World()
	c := m.Clone()
	c.Deploy("v2")
	c.ReconcileUntilStable(50)
	if diff := cmp.Diff(before, m.World(), comparableState); diff != "" {
		t.Errorf("the clone changed its origin:\n%s", diff)
	}
	if _, ok := c.ReplicaSet("v2"); !ok {
		t.Error("the clone did not deploy")
	}
}

// The rules are plain data: changing one on purpose changes the prediction.
func TestOneChangedRuleChangesThePrediction(t *testing.T) {
	spec := Spec{Replicas: 20, MinPodsPerReplicaSet: 2, Steps: []CanaryStep{SetWeight(5), PauseFor(1), SetWeight(100)},
		Routing: RoutingSubsets, RollbackWindowRevisions: 3}
	rules, _ := RulesFor("v1.9.2")
	_, _, size := SimulateRollback(rules, spec, RollbackOptions{}).MaxWeightBelowAvailablePods("v1", 20)
	rules.SubsetGuard = SubsetGuardSkip
	_, _, changed := SimulateRollback(rules, spec, RollbackOptions{}).MaxWeightBelowAvailablePods("v1", 20)
	if size != 2 || changed != 20 {
		t.Errorf("size at full weight %d and, without the guard, %d; want 2 and 20", size, changed)
	}
}

// v1.8.0 has the subset guard but not the stable guard.
func TestVersion180HasNoStableGuard(t *testing.T) {
	spec := Spec{Replicas: 20, MinPodsPerReplicaSet: 2, Steps: []CanaryStep{SetWeight(5), PauseFor(1)}, RollbackWindowRevisions: 3}
	short := 18
	for version, want := range map[string][]int{"v1.8.0": {0, 5, 100, 0}, "v1.8.2": {0, 100, 0}} {
		rules, _ := RulesFor(version)
		got := SimulateRollback(rules, spec, RollbackOptions{AvailableStablePods: &short}).WeightSequence()
		if !slices.Equal(got, want) {
			t.Errorf("%s: weights %v, want %v", version, got, want)
		}
	}
}

// Every branch and rule of a group has a source line.
func TestEveryRuleIsRead(t *testing.T) {
	for rule := range ruleSources {
		for _, l := range releaseLines {
			if l.group.Basis(rule).ReleaseTag != l.tag {
				t.Errorf("sources.tsv has no line number of %s in %s", rule, l.tag)
			}
		}
	}
	if got := Group180.Basis(RuleWeightOfPreviousStep).String(); got != "rollout/trafficrouting.go:247 (v1.8.2)" {
		t.Error(got)
	}
	if got := Group17.Basis(RuleWaitForStablePods).Line; got != 0 {
		t.Errorf("1.7 has a stable guard at line %d", got)
	}
}

// lastWeight returns the value of the last setWeight step, 0 if there is none.
func lastWeight(s Spec) int {
	for i := len(s.Steps) - 1; i >= 0; i-- {
		if w := s.Steps[i].SetWeight; w != nil {
			return *w
		}
	}
	return 0
}
