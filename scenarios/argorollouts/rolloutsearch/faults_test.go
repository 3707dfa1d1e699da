package rolloutsearch

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/testutil/golden"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// versions lists one release from each group that the model distinguishes.
var versions = []string{"v1.7.2", "v1.8.2", "v1.8.3", "v1.9.2", "v1.10.1"}

func everything() map[string]float64 {
	return map[string]float64{runner.Overload: runner.OverloadLimit, runner.Nobody: runner.NobodyLimit, Stuck: 0, Opposite: 0}
}

// paramsWith returns the scenario's defaults with the given YAML overrides.
func with(t testing.TB, params string) *rollout.Params {
	t.Helper()
	out := rollout.Scenario{}.Defaults().(*rollout.Params)
	doc, err := strictyaml.Parse("params", []byte(params))
	if err == nil {
		err = doc.Decode(out)
	}
	if err != nil {
		t.Fatalf("%s: %v", params, err)
	}
	return out
}

func on(p *rollout.Params, version string, limits map[string]float64) *Rollout {
	rules, _ := rollouts.RulesFor(version)
	return &Rollout{Rules: rules, Spec: p.Model(), Limits: limits}
}

// specs lists the Rollouts to search. The last three come from upstream bug reports.
var specs = []string{
	`{}`, `{routing: subsets}`, `{routing: none, replicas: 4}`, `{replicas: 1}`, `{steps: [20, pause 30s, 60, pause 30s]}`,
	`{rollbackWindow: 3}`,
	`{dynamicStableScale: true, abortScaleDownDelaySeconds: -1, minPodsPerReplicaSet: 3, steps: [5, 50, pause forever]}`,
	`{dynamicStableScale: true, steps: [20, 50, 80, pause forever]}`,
}

// TestUpstreamBugsAreFoundOnAffectedReleasesOnly gives the search no hint beyond the kinds of
// violation to look for.
func TestPublicFaultsAreFoundWhereTheyAre(t *testing.T) {
	t.Parallel()
	since19 := []string{"v1.9.2", "v1.10.1"}
	for _, c := range []struct {
		report, params, what, script string
		versions                     []string
	}{
		{"argo-rollouts#3941", specs[5], runner.Overload, "[update promote roll back]", versions},
		{"argo-rollouts#4841", specs[6], Stuck, "[update abort]", since19},
		{"argo-rollouts#4898", specs[7], Stuck, "[update abort]", since19},
		{"none of them", specs[0], runner.Overload, "[update promote roll back]", nil},
		{"none of them", specs[0], Stuck, "[update abort]", nil},
	} {
		for _, version := range versions {
			answer := on(with(t, c.params), version, map[string]float64{runner.Overload: runner.OverloadLimit, Stuck: 0}).Search(t.Context(), 3)
			found := slices.ContainsFunc(answer.Faults, func(f Fault) bool { return f.is(fault{what: c.what}) && fmt.Sprint(f.Script) == c.script })
			if found != slices.Contains(c.versions, version) {
				t.Errorf("%s on %s: found %t: %s", c.report, version, found, written(answer))
			}
		}
	}
}

func written(a Answer) string {
	var b strings.Builder
	for _, f := range a.Faults {
		fmt.Fprintf(&b, "    %s\n", f.Script)
		for _, w := range f.Wrong {
			fmt.Fprintf(&b, "      %s: %s\n", w.What, w.Says)
			for _, basis := range w.Basis {
				fmt.Fprintf(&b, "        %s\n", basis)
			}
		}
		fmt.Fprintf(&b, "      on %s", f.On)
		if f.Not != "" {
			fmt.Fprintf(&b, ", not on %s: %s", f.Not, f.Because)
		}
		b.WriteByte('\n')
	}
	fmt.Fprintf(&b, "    %d moves, %d states, all %t\n", a.Moves, a.States, a.Whole)
	return b.String()
}

// TestFaultsMatchGoldenFile searches each spec on the oldest and the newest release, and compares
// the releases of the last two upgrades.
func TestWhatIsFoundMatchesItsGoldenFile(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	for _, params := range specs {
		p := with(t, params)
		fmt.Fprintf(&b, "%s\n", params)
		for _, version := range []string{"v1.7.2", "v1.10.1"} {
			fmt.Fprintf(&b, "  %s\n%s", version, written(on(p, version, everything()).Search(t.Context(), 3)))
		}
		for _, change := range [][]string{{"v1.8.3", "v1.9.2"}, {"v1.9.2", "v1.10.1"}} {
			rules, _ := rollouts.RulesFor(change[1])
			fmt.Fprintf(&b, "  %s to %s\n%s", change[0], change[1], written(on(p, change[0], everything()).Compare(t.Context(), rules, 3)))
		}
	}
	golden.Check(t, "found.golden", []byte(b.String()))
}

// TestFoundScriptsAreValidAndPredictedUnsafe checks that the rollout scenario accepts each found
// script and predicts the same guard violations.
func TestWhatIsFoundCanBeRun(t *testing.T) {
	t.Parallel()
	for _, params := range specs {
		for _, version := range versions {
			p := with(t, params)
			for _, f := range on(p, version, everything()).Search(t.Context(), 3).Faults {
				p.Script = f.Script
				in := scenario.Input{Params: p, Versions: map[string]string{scenario.ArgoRollouts: version}, On: cluster.Offered(cluster.Embedded)}
				if err := (rollout.Scenario{}).Check(p, in.Versions); err != nil {
					t.Errorf("%s on %s: %s: %v", params, version, f.Script, err)
					continue
				}
				key, err := rollout.Scenario{}.Predict(in)
				if err != nil {
					t.Fatal(err)
				}
				for _, w := range f.Wrong {
					i := slices.IndexFunc(key.Guards, func(g judge.Guard) bool { return g.ID == w.What })
					if i >= 0 && *key.Guards[i].Expected <= key.Guards[i].Limit {
						t.Errorf("%s on %s: %s: %s is %g in the answer key", params, version, f.Script, w.What, *key.Guards[i].Expected)
					}
				}
			}
		}
	}
}

// TestFoundScriptsAreMinimal checks that removing any move from a found script removes its
// violation.
func TestNothingCanBeLeftOut(t *testing.T) {
	t.Parallel()
	r := on(with(t, specs[7]), "v1.9.2", everything())
	for _, f := range r.Search(t.Context(), 4).Faults {
		for i := range f.turns {
			shorter := slices.Delete(slices.Clone(f.turns), i, i+1)
			var is fault
			if turns, _ := r.game().upTo(func(f fault) bool { is = f; return true }, shorter); turns != nil && fmt.Sprint(r.basis(is.by)) == fmt.Sprint(f.Wrong[0].Basis) && is.what == f.Wrong[0].What {
				t.Errorf("%s: %s is enough", f.Script, script(turns))
			}
		}
	}
}

// TestSearchGuardValuesMatchPrediction checks that the search and the rollout scenario compute the
// same guard values for scripts without pod losses or scaling.
func TestGuardsAreThoseOfARun(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		p := rollout.Scenario{}.Defaults().(*rollout.Params)
		p.Replicas = rapid.IntRange(1, 12).Draw(t, "replicas")
		p.Routing = rapid.SampledFrom([]string{"services", "subsets", "none"}).Draw(t, "routing")
		p.RollbackWindow = rapid.IntRange(0, 2).Draw(t, "rollbackWindow")
		p.DynamicStableScale = p.Routing != "none" && rapid.Bool().Draw(t, "dynamicStableScale")
		version := rapid.SampledFrom(versions).Draw(t, "version")
		r := on(p, version, nil)
		s, worst := begin(r.Rules, r.Spec), map[string]float64{}
		var turns []turn
		for range rapid.IntRange(1, 6).Draw(t, "moves") {
			commands := slices.DeleteFunc(s.moves(p.Replicas), func(m rollout.Move) bool { return m.Word == "" })
			move := rapid.SampledFrom(commands).Draw(t, "move")
			w := &highest{watch: r.watch(s), worst: worst}
			s.machine().Watch(w.look)
			s.take(move)
			then := atOnce
			if s.course.Passing() || rapid.Bool().Draw(t, "at rest") {
				s.rest()
				then = atRest
			}
			s.course.Freeze()
			turns = append(turns, turn{move, then})
		}
		s.rest()
		if s.course.Restless {
			return
		}
		p.Script = script(turns)
		key, err := rollout.Scenario{}.Predict(scenario.Input{Params: p, Versions: map[string]string{scenario.ArgoRollouts: version}, On: cluster.Offered(cluster.Embedded)})
		if err != nil {
			t.Fatal(err)
		}
		for _, g := range key.Guards {
			if math.Abs(*g.Expected-worst[g.ID]) > 1e-9 {
				t.Fatalf("%s: %s is %g in the answer key, and %g in a search", p.Script, g.ID, *g.Expected, worst[g.ID])
			}
		}
	})
}

type highest struct {
	*watch
	worst map[string]float64
}

func (h *highest) look(at *rollouts.World) {
	for id, value := range h.meter.Read(at, h.of.replicas, h.of.ready).All() {
		h.worst[id] = max(h.worst[id], value)
	}
}
