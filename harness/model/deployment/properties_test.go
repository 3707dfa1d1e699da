package deployment

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func genFence(maximum int) *rapid.Generator[IntOrPercent] {
	return rapid.OneOf(rapid.Map(rapid.IntRange(0, maximum), Percent), rapid.Map(rapid.IntRange(0, 10), Int))
}

func genSpec(t *rapid.T, maximum int) Spec {
	s := Spec{
		Replicas: rapid.IntRange(0, maximum).Draw(t, "replicas"),
		Surge:    genFence(150).Draw(t, "surge"), Unavailable: genFence(100).Draw(t, "unavailable"),
		TemplateVersion: "v2",
	}
	if s.Validate() != nil {
		s.Surge = Int(1)
	}
	return s
}

func genView(t *rapid.T) View {
	s := genSpec(t, 20)
	s.UsesRecreateStrategy, s.Paused = rapid.Bool().Draw(t, "recreate"), rapid.Bool().Draw(t, "paused")
	var sets []ReplicaSet
	for i := range rapid.IntRange(0, 5).Draw(t, "sets") {
		n := func(what string) int { return rapid.IntRange(0, 25).Draw(t, what) }
		sets = append(sets, ReplicaSet{
			Name: string(rune('a' + i)), CreationTime: int64(rapid.IntRange(0, 3).Draw(t, "created")),
			Replicas: n("replicas"), StatusReplicas: n("pods"), Available: n("available"),
			DesiredReplicasAnnotation: n("desired") - 1, MaxReplicasAnnotation: n("max") - 1,
		})
	}
	s.TemplateVersion = string(rune('a' + rapid.IntRange(0, 6).Draw(t, "template")))
	return NewView(s, sets...)
}

// For any view, no size is negative and each write starts from the size that the previous one set.
func TestAnyViewGivesSaneWrites(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := genView(t)
		total := 0
		sizes := map[int]int{NoReplicaSetIndex: 0}
		for i, r := range v.ReplicaSets {
			sizes[i] = r.Replicas
			total += r.Replicas
		}
		for _, w := range Reconcile(v) {
			if w.ToReplicas < 0 || w.FromReplicas != sizes[w.ReplicaSetIndex] || w.DecidingRule == "" {
				t.Fatalf("write %+v in %s", w, v)
			}
			if w.ToReplicas > w.FromReplicas && (w.DecidingRule == RuleScaleNewReplicaSet || w.DecidingRule == RuleCreateReplicaSet) &&
				total-w.FromReplicas+w.ToReplicas > v.Spec.MaxTotalReplicas() {
				t.Fatalf("maxSurge exceeded: %+v in %s", w, v)
			}
			total += w.ToReplicas - w.FromReplicas
			sizes[w.ReplicaSetIndex] = w.ToReplicas
		}
	})
}

// A simulated rollout respects maxSurge and maxUnavailable and completes.
func TestRolloutStaysBetweenTheFencepostsAndCompletes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := genSpec(t, 40)
		trace, err := Simulate(s, DeployVersion("v2"))
		if err != nil || !trace.IsRolloutComplete() {
			t.Fatalf("%v\n%s", err, trace)
		}
		if trace.MaxTotalReplicas() > s.MaxTotalReplicas() || trace.MinAvailable() < s.MinAvailable() {
			t.Fatalf("outside %d to %d:\n%s", s.MinAvailable(), s.MaxTotalReplicas(), trace)
		}
	})
}

// Any sequence of moves completes once all pods may become available.
func TestAnyMovesSettle(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := genSpec(t, 20)
		s.UsesRecreateStrategy = rapid.Bool().Draw(t, "recreate")
		m := NewMachine(s)
		for range rapid.IntRange(1, 12).Draw(t, "moves") {
			version := rapid.SampledFrom([]string{"v1", "v2", "v3"}).Draw(t, "version")
			switch rapid.SampledFrom([]string{"deploy", "scale", "pause", "resume", "limit", "passes"}).Draw(t, "move") {
			case "deploy":
				m.Deploy(version)
			case "scale":
				m.Scale(rapid.IntRange(0, 20).Draw(t, "to"))
			case "pause":
				m.Pause()
			case "resume":
				m.Resume()
			case "limit":
				m.LimitAvailable(version, rapid.IntRange(0, 5).Draw(t, "limit"))
			case "passes":
				m.RunUntilStable(rapid.IntRange(1, 30).Draw(t, "steps"))
			}
		}
		m.Resume()
		m.Deploy("v1")
		for _, v := range []string{"v1", "v2", "v3"} {
			m.LimitAvailable(v, NoAvailabilityLimit)
		}
		if limit := settleLimit(m.Spec()); m.RunUntilStable(limit) == limit || !m.Trace().IsRolloutComplete() {
			t.Fatalf("not complete:\n%s", m.Trace())
		}
	})
}

// For any pod order, a rollout respects maxSurge and maxUnavailable and completes.
func TestEveryRolloutStaysBetweenTheFenceposts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := genSpec(t, 10)
		e := ExploreAllRollouts(s, PodFailureLimits{})
		if !e.AllStatesExplored || e.MinAvailable < s.MinAvailable() || e.MaxTotalReplicas > s.MaxTotalReplicas() {
			t.Fatalf("%+v outside %d to %d", e, s.MinAvailable(), s.MaxTotalReplicas())
		}
		if len(e.FinalStates) != 1 || !slices.Equal(e.FinalStates[0].Replicas, []int{0, s.Replicas}) ||
			!slices.Equal(e.FinalStates[0].Available, []int{0, s.Replicas}) {
			t.Fatalf("ends %+v", e.FinalStates)
		}
	})
}

// If Explore reports a unique order, Simulate follows it.
func TestSimulateMatchesExplore(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := genSpec(t, 12)
		ready := rapid.IntRange(-1, 12).Draw(t, "ready")
		chaos := PodFailureLimits{MaxAvailableNewPods: ready}
		if ready == 0 {
			chaos.MaxAvailableNewPods = NoneReady
		} else if ready < 0 {
			chaos.MaxAvailableNewPods = 0
		}
		e := ExploreAllRollouts(s, chaos)
		trace, err := Simulate(s, DeployWithReadyLimit("v2", ready))
		if err != nil {
			t.Fatal(err)
		}
		for version, sizes := range e.SizeSequenceByVersion {
			if got := trace.SizeSequence(version); !slices.Equal(got, sizes) {
				t.Fatalf("%s simulated %v, unique order %v", version, got, sizes)
			}
		}
		final := trace.FinalRow()
		end := FinalState{
			Replicas:  []int{final.Version("v1").Replicas, final.Version("v2").Replicas},
			Available: []int{final.Version("v1").Available, final.Version("v2").Available},
		}
		if !slices.ContainsFunc(e.FinalStates, func(o FinalState) bool {
			return slices.Equal(o.Replicas, end.Replicas) && slices.Equal(o.Available, end.Available)
		}) {
			t.Fatalf("ends at %+v, explored %+v", end, e.FinalStates)
		}
	})
}

func TestEveryRuleHasABasis(t *testing.T) {
	for rule := range ruleSources {
		for _, g := range Groups() {
			if b := g.Basis(rule); b.Line == 0 || b.FilePath == "" || b.ReleaseTag == "" || b.Note == "" {
				t.Errorf("%s has no basis in %s: %+v", rule, g, b)
			}
		}
	}
	if got := Group137.Basis(RuleScaleNewReplicaSet).String(); got != "pkg/controller/deployment/rolling.go:68 (v1.37.2)" {
		t.Error(got)
	}
	if got := Group134.Basis("no such rule").String(); got != "" {
		t.Error(got)
	}
}
