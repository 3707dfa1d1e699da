package statefulsetpartition

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/intorpercent"
	"reckon.dev/reckon/harness/model/statefulset"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/scenariotest"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// versions has one release from each version group of the model, and one that no group covers.
var versions = []string{"v1.34.2", "v1.35.0", "v1.36.0", "v1.37.2", "v1.99.0"}

// forEachCase calls yield with parameters that cover all branches of the prediction.
func forEachCase(t *testing.T, yield func(name string, p *Params, in scenario.PredictionInput)) {
	t.Helper()
	n := 0
	for _, policy := range []statefulset.PodManagementPolicy{statefulset.OrderedReady, statefulset.Parallel} {
		for name, change := range map[string]func(*Params){
			"defaults":     func(*Params) {},
			"left":         func(p *Params) { p.SecondPartition = notSet },
			"raised":       func(p *Params) { p.SecondPartition = 4 },
			"lowered to 1": func(p *Params) { p.SecondPartition = 1 },
			"above":        func(p *Params) { p.Partition = 9 },
			"no pods":      func(p *Params) { p.Replicas = 0 },
			"one pod":      func(p *Params) { p.Replicas, p.Partition = 1, 0 },
			"no start-up":  func(p *Params) { p.PodStartupTime = 0 },
			"two down":     func(p *Params) { p.MaxUnavailable = intorpercent.IntOrPercent{Value: 2} },
			"half down":    func(p *Params) { p.MaxUnavailable = intorpercent.IntOrPercent{Value: 50, Percent: true} },
			"stuck":        func(p *Params) { p.NeverReadyOrdinal = 2 },
			"stuck and more": func(p *Params) {
				p.NeverReadyOrdinal, p.Partition, p.MaxUnavailable = 3, 1, intorpercent.IntOrPercent{Value: 2}
			},
		} {
			for _, version := range versions {
				p := Scenario.Defaults()
				p.PodManagementPolicy = string(policy)
				change(p)
				if err := Scenario.Check(p, nil); err != nil {
					t.Fatal(err)
				}
				n++
				yield(fmt.Sprintf("%s, %s, %s", name, policy, version), p,
					scenario.PredictionInput{Versions: map[string]string{scenario.Kubernetes: version}})
			}
		}
	}
	if n < 100 {
		t.Errorf("only %d predictions were tried", n)
	}
}

func predict(t *testing.T, params *Params, in scenario.PredictionInput) judge.Prediction {
	t.Helper()
	p, err := Scenario.Predict(params, in)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestPredictionsUseDefinedSeries(t *testing.T) {
	t.Parallel()
	forEachCase(t, func(name string, params *Params, in scenario.PredictionInput) {
		p := predict(t, params, in)
		scenariotest.CheckSeriesDefined(t, name, p)
	})
}

func TestClaimsAreWellFormed(t *testing.T) {
	t.Parallel()
	forEachCase(t, func(name string, params *Params, in scenario.PredictionInput) {
		p := predict(t, params, in)
		scenariotest.CheckWellFormed(t, name, p)
		if first := p.Tables[0].Rows[0][0]; first != "start" {
			t.Errorf("%s: the first row is %q", name, first)
		}
	})
}

// predicted returns the predicted values of the claims with the given ids, in that order.
func predicted(t *testing.T, p judge.Prediction, ids ...string) []string {
	t.Helper()
	var out []string
	for _, id := range ids {
		i := slices.IndexFunc(p.Claims, func(c judge.Claim) bool { return c.ID == id })
		if i < 0 {
			t.Fatalf("no claim %s", id)
		}
		out = append(out, p.Claims[i].Check.Predicted())
	}
	return out
}

// TestVersionsDiffer checks that v1.34 drops maxUnavailable and v1.37 honours it, and that the
// version groups handle a stuck Parallel StatefulSet differently.
func TestVersionsDiffer(t *testing.T) {
	t.Parallel()
	two := Scenario.Defaults()
	two.MaxUnavailable = intorpercent.IntOrPercent{Value: 2}
	stuck := Scenario.Defaults()
	stuck.PodManagementPolicy, stuck.Partition, stuck.NeverReadyOrdinal = string(statefulset.Parallel), 0, 2
	for version, want := range map[string][]string{
		"v1.34.2": {"unset", "lowest exactly 4 pods", "deleted ordinals: 4 → 3 → 2 → 4 → 3 → 2", "lowest exactly 3 pods"},
		// includes a manual deletion
		"v1.35.0": {"2", "lowest exactly 3 pods", "deleted ordinals: 4 → 3 → 2 → 2 → 4 → 3", "lowest exactly 4 pods"},
		"v1.36.0": {"unset", "lowest exactly 4 pods", "deleted ordinals: 4 → 3 → 2 → 4 → 3 → 2", "lowest exactly 3 pods"},
		"v1.37.2": {"2", "lowest exactly 3 pods", "deleted ordinals: 4 → 3 → 2 → 2 → 4 → 3", "lowest exactly 4 pods"},
	} {
		on := map[string]string{scenario.Kubernetes: version}
		got := predicted(t, predict(t, two, scenario.PredictionInput{Versions: on}), "max-unavailable", "least-ready")
		got = append(got, predicted(t, predict(t, stuck, scenario.PredictionInput{Versions: on}), "order", "least-ready")...)
		if !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", version, got, want)
		}
	}
}

// maxUnavailable works only if the API server stores it and the controller manager, which may be
// older, honours it. Otherwise the prediction must have a note.
func TestBothGatesMustBeOn(t *testing.T) {
	t.Parallel()
	p := Scenario.Defaults()
	p.MaxUnavailable = intorpercent.IntOrPercent{Value: 2}
	for _, c := range []struct{ server, manager, field, least, notes string }{
		{"v1.37.2", "v1.37.2", "2", "lowest exactly 3 pods", "[]"},
		{"v1.37.2", "v1.36.0", "2", "lowest exactly 4 pods",
			"[kube-controller-manager v1.36.0 ignores the stored maxUnavailable, because its MaxUnavailableStatefulSet feature gate is off]"},
		{"v1.36.0", "v1.35.0", "unset", "lowest exactly 4 pods",
			"[the API server of Kubernetes v1.36.0 drops maxUnavailable, because the MaxUnavailableStatefulSet feature gate is off]"},
	} {
		in := scenario.PredictionInput{Versions: map[string]string{scenario.Kubernetes: c.server, scenario.ControllerManager: c.manager}}
		prediction := predict(t, p, in)
		if got := predicted(t, prediction, "max-unavailable", "least-ready"); !slices.Equal(got, []string{c.field, c.least}) {
			t.Errorf("%s with %s: %q", c.server, c.manager, got)
		}
		if got := fmt.Sprint(prediction.Notes); got != c.notes {
			t.Errorf("%s with %s: notes %s", c.server, c.manager, got)
		}
	}
}

// The guard's limit defaults to 1. Its expected value is the number of pods that may be down at
// once, unless pods start too fast to predict that.
func TestTheGuardTakesTheDrillsLimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		change   func(*Params)
		limits   map[string]float64
		limit    float64
		expected *float64
	}{
		{func(*Params) {}, nil, 1, new(1.0)},
		{func(*Params) {}, map[string]float64{UnreadyGuard: 0}, 0, new(1.0)},
		{func(p *Params) { p.MaxUnavailable = intorpercent.IntOrPercent{Value: 2} }, map[string]float64{UnreadyGuard: 2}, 2, new(2.0)},
		{func(p *Params) { p.MaxUnavailable, p.PodStartupTime = intorpercent.IntOrPercent{Value: 2}, 0 }, nil, 1, nil},
		{func(p *Params) { p.Partition, p.SecondPartition = 9, notSet }, nil, 1, new(0.0)},
	} {
		p := Scenario.Defaults()
		c.change(p)
		in := scenario.PredictionInput{Versions: map[string]string{scenario.Kubernetes: "v1.37.2"}, Guards: c.limits}
		g := predict(t, p, in).Guards[0]
		if g.ID != UnreadyGuard || g.Limit != c.limit || (g.PredictedWorst == nil) != (c.expected == nil) ||
			g.PredictedWorst != nil && *g.PredictedWorst != *c.expected {
			t.Errorf("limits %v: %+v", c.limits, g)
		}
	}
}

func TestInvalidParametersAreRejected(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*Params){
		"<nil>": func(p *Params) { p.NeverReadyOrdinal = 4 },
		"stuck: ordinal 5 does not exist with 5 replicas; ordinals start at 0":                                                                func(p *Params) { p.NeverReadyOrdinal = 5 },
		"stuck: ordinal 1 is below partition 2, so its pod is never updated; set the stuck parameter to a higher ordinal, or lower partition": func(p *Params) { p.NeverReadyOrdinal = 1 },
		"stuck: -2 is too small, expected -1 to 49":                                                                                           func(p *Params) { p.NeverReadyOrdinal = -2 },
		"policy: unknown value \"Serial\", expected OrderedReady | Parallel":                                                                  func(p *Params) { p.PodManagementPolicy = "Serial" },
		"partition: -1 is too small, expected 0 to 1000":                                                                                      func(p *Params) { p.Partition = -1 },
		"thenPartition: -2 is too small, expected -1 to 1000":                                                                                 func(p *Params) { p.SecondPartition = -2 },
		"replicas: 51 is too large, expected 0 to 50":                                                                                         func(p *Params) { p.Replicas = 51 },
	} {
		p := Scenario.Defaults()
		change(p)
		err := scenario.CheckBounds(p)
		if err == nil {
			err = Scenario.Check(p, nil)
		}
		if got := fmt.Sprint(err); got != want {
			t.Errorf("error %q, want %q", got, want)
		}
	}
}

// TestPredictionIsIndependentOfPodTiming terminates and readies pods in random order. The deletion
// order, each ordinal's revisions, the final state and the minimum number of ready pods must match
// the prediction.
func TestPredictionIsIndependentOfPodTiming(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		p := Scenario.Defaults()
		p.Replicas = rapid.IntRange(1, 7).Draw(rt, "replicas")
		p.Partition = rapid.IntRange(0, 8).Draw(rt, "partition")
		p.SecondPartition = rapid.IntRange(notSet, 8).Draw(rt, "then")
		p.PodManagementPolicy = rapid.SampledFrom([]string{string(statefulset.OrderedReady), string(statefulset.Parallel)}).Draw(rt,
			"policy")
		p.MaxUnavailable = intorpercent.IntOrPercent{Value: rapid.IntRange(0, 4).Draw(rt, "maxUnavailable")}
		if p.Partition < p.Replicas && rapid.Bool().Draw(rt, "stuck") {
			p.NeverReadyOrdinal = rapid.IntRange(p.Partition, p.Replicas-1).Draw(rt, "which")
		}
		version := rapid.SampledFrom(versions).Draw(rt, "version")
		rules, spec := p.ModelRulesAndSpec(map[string]string{scenario.Kubernetes: version})
		want := p.simulate(rules, spec, settleInOrder)
		got := p.simulate(rules, spec, func(w *statefulset.World, stuck func(int, string) bool) { anyOrder(rt, w, stuck) })
		if !slices.Equal(got.deletionOrder(), want.deletionOrder()) {
			rt.Fatalf("%s: leaving %v, canonical %v\n%s", version, got.deletionOrder(), want.deletionOrder(), got.trace)
		}
		if got.trace.MinReady() != want.trace.MinReady() {
			rt.Fatalf("%s: least ready %d, canonical %d\n%s", version, got.trace.MinReady(), want.trace.MinReady(), got.trace)
		}
		for i := range p.Replicas {
			if g, w := got.trace.RevisionSequence(i), want.trace.RevisionSequence(i); !slices.Equal(g, w) {
				rt.Fatalf("%s: ordinal %d was %v, canonical %v\n%s", version, i, g, w, got.trace)
			}
		}
		for i, g := range []snapshot{got.afterUpdate, got.afterRollback, got.final} {
			if w := []snapshot{want.afterUpdate, want.afterRollback, want.final}[i]; g.updated() != w.updated() ||
				g.completed() != w.completed() {
				rt.Fatalf("%s: rest %d differs\n%s", version, i, got.trace)
			}
		}
	})
}

// anyOrder terminates and readies pods in random order, with a random number of reconciles in
// between.
func anyOrder(t *rapid.T, w *statefulset.World, stuck func(int, string) bool) {
	for {
		acted := w.Reconcile()
		fit := waiting(w, stuck)
		if len(fit) == 0 {
			if !acted {
				return
			}
			continue
		}
		if acted && rapid.Bool().Draw(t, "the controller first") {
			continue
		}
		e := rapid.SampledFrom(fit).Draw(t, "what happens")
		if err := w.ApplyPodEvent(e.Kind, e.Ordinal); err != nil {
			t.Fatal(err)
		}
	}
}

// waiting returns the events that are still due: pods that must terminate or become ready.
func waiting(w *statefulset.World, stuck func(int, string) bool) []statefulset.Event {
	var out []statefulset.Event
	for i := range w.StatefulSet().Spec.Replicas {
		switch pod, ok := w.Pods()[i]; {
		case ok && pod.Terminating:
			out = append(out, statefulset.Event{Kind: statefulset.PodGone, Ordinal: i})
		case ok && !pod.Ready && !stuck(i, pod.Revision):
			out = append(out, statefulset.Event{Kind: statefulset.PodReady, Ordinal: i})
		}
	}
	return out
}

// TestPodStateEvents checks that changes of a pod's state are converted to the right model events.
func TestPodStateEvents(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ from, to, want string }{
		{workload.ValueNoPod, "v2?", "[add 3 at v2]"},
		{workload.ValueNoPod, "v2", "[add 3 at v2 ready 3]"},
		{"v2?", "v2", "[ready 3]"},
		{"v2", "v2?", "[unready 3]"},
		{"v1", "v1-", "[terminating 3]"},
		{"v1-", workload.ValueNoPod, "[gone 3]"},
		{"v1", workload.ValueNoPod, "[gone 3]"},
		{"v1", "v2?", "[gone 3 add 3 at v2]"}, // the watch missed the deletion
		{"v1", "v1!", "[failed 3]"},
		{"v2?", "v2? by hand", "[]"},
		{"v2? by hand", "v2- by hand", "[terminating 3 by hand]"},
		{"v2? by hand", workload.ValueNoPod, "[gone 3 by hand]"},
	} {
		if got := fmt.Sprint(parse(c.from).events(parse(c.to), 3)); got != c.want {
			t.Errorf("%s to %s: %s, want %s", c.from, c.to, got, c.want)
		}
	}
}
