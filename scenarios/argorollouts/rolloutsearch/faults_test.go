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
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// versions lists one release from each group that the model distinguishes.
var versions = []string{"v1.7.2", "v1.8.2", "v1.8.3", "v1.9.2", "v1.10.1"}

func allLimits() map[string]float64 {
	return map[string]float64{routing.GuardOverload: routing.OverloadLimit, routing.GuardNoReadyPodTraffic: routing.NoReadyPodTrafficLimit,
		ViolationStuck: 0, ViolationOppositeEffect: 0}
}

// paramsWith returns the scenario's defaults with the given YAML overrides.
func paramsWith(t testing.TB, params string) *rolloutscript.Params {
	t.Helper()
	out := rolloutscript.Scenario.Defaults()
	doc, err := strictyaml.Parse("params", []byte(params))
	if err == nil {
		err = doc.Decode(out)
	}
	if err != nil {
		t.Fatalf("%s: %v", params, err)
	}
	return out
}

func newTarget(p *rolloutscript.Params, version string, limits map[string]float64) *SearchTarget {
	rules, _ := rollouts.RulesFor(version)
	return &SearchTarget{Rules: rules, Spec: p.ModelSpec(), ViolationLimits: limits}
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
func TestUpstreamBugsAreFoundOnAffectedReleasesOnly(t *testing.T) {
	t.Parallel()
	since19 := []string{"v1.9.2", "v1.10.1"}
	for _, c := range []struct {
		report, params, what, script string
		versions                     []string
	}{
		{"argo-rollouts#3941", specs[5], routing.GuardOverload, "[update promote roll back]", versions},
		{"argo-rollouts#4841", specs[6], ViolationStuck, "[update abort]", since19},
		{"argo-rollouts#4898", specs[7], ViolationStuck, "[update abort]", since19},
		{"none of them", specs[0], routing.GuardOverload, "[update promote roll back]", nil},
		{"none of them", specs[0], ViolationStuck, "[update abort]", nil},
	} {
		for _, version := range versions {
			searched := newTarget(paramsWith(t, c.params), version,
				map[string]float64{routing.GuardOverload: routing.OverloadLimit, ViolationStuck: 0}).Search(t.Context(), 3)
			found := slices.ContainsFunc(searched.Faults, func(f HarmfulScript) bool {
				return f.matches(ruleViolation{id: c.what}) && fmt.Sprint(f.Script) == c.script
			})
			if found != slices.Contains(c.versions, version) {
				t.Errorf("%s on %s: found %t: %s", c.report, version, found, formatResult(searched))
			}
		}
	}
}

// An abort that is lost after promote --full is lost for any spec, but only a Rollout with a
// rollbackWindow loses the abort of a rollback.
func TestGeneralFaultsAreSeparate(t *testing.T) {
	t.Parallel()
	opposite := map[string]float64{ViolationOppositeEffect: 0}
	blueGreen := newTarget(paramsWith(t, `{}`), "v1.8.2", opposite)
	blueGreen.Spec = rollouts.Spec{Replicas: 2, BlueGreen: &rollouts.BlueGreen{}}
	for name, c := range map[string]struct {
		target *SearchTarget
		faults int
		source string
	}{
		"canary":         {newTarget(paramsWith(t, `{replicas: 2}`), "v1.8.2", opposite), 0, "rollout/canary.go:392 (v1.8.2)"},
		"rollbackWindow": {newTarget(paramsWith(t, `{replicas: 2, rollbackWindow: 2}`), "v1.8.2", opposite), 1, "rollout/canary.go:392 (v1.8.2)"},
		"blue-green":     {blueGreen, 0, "rollout/bluegreen.go:277 (v1.8.2)"},
	} {
		found := c.target.Search(t.Context(), 4)
		if len(found.Faults) != c.faults || len(found.GeneralFaults) != 2 || found.GeneralFaults[0].Violations[0].Basis[0].String() != c.source {
			t.Errorf("%s:\n%s", name, formatResult(found))
		}
	}
}

func TestUpdateThatAlsoScalesIsSearched(t *testing.T) {
	t.Parallel()
	r := newTarget(paramsWith(t, `{routing: none, replicas: 6}`), "v1.8.2", map[string]float64{routing.GuardNoReadyPodTraffic: 0})
	r.Spec.MaxUnavailable = new(4)
	if found := r.Search(t.Context(), 1); len(found.Faults) != 1 || fmt.Sprint(found.Faults[0].Script) != "[update and scale 4]" {
		t.Errorf("found:\n%s", formatResult(found))
	}
	r.Spec.TemplateFromWorkloadRef = true
	if found := r.Search(t.Context(), 1); len(found.Faults) > 0 {
		t.Errorf("with workloadRef:\n%s", formatResult(found))
	}
}

func formatResult(a SearchResult) string {
	var b strings.Builder
	for i, f := range slices.Concat(a.Faults, a.GeneralFaults) {
		if i == len(a.Faults) {
			b.WriteString("    general:\n")
		}
		fmt.Fprintf(&b, "    %s\n", f.Script)
		for _, w := range f.Violations {
			fmt.Fprintf(&b, "      %s: %s\n", w.ID, w.Description)
			for _, basis := range w.Basis {
				fmt.Fprintf(&b, "        %s\n", basis)
			}
		}
		fmt.Fprintf(&b, "      on %s", f.AffectedReleases)
		if f.NearestUnaffectedRelease != "" {
			fmt.Fprintf(&b, ", not on %s: %s", f.NearestUnaffectedRelease, f.CauseSourceRefs)
		}
		b.WriteByte('\n')
	}
	fmt.Fprintf(&b, "    %d moves, %d states, all %t\n", a.DepthSearched, a.StatesVisited, a.Exhaustive)
	return b.String()
}

// TestFaultsMatchGoldenFile searches each spec on the oldest and the newest release, and compares
// the releases of the last two upgrades.
func TestFaultsMatchGoldenFile(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	for _, params := range specs {
		p := paramsWith(t, params)
		fmt.Fprintf(&b, "%s\n", params)
		for _, version := range []string{"v1.7.2", "v1.10.1"} {
			fmt.Fprintf(&b, "  %s\n%s", version, formatResult(newTarget(p, version, allLimits()).Search(t.Context(), 3)))
		}
		for _, change := range [][]string{{"v1.8.3", "v1.9.2"}, {"v1.9.2", "v1.10.1"}} {
			rules, _ := rollouts.RulesFor(change[1])
			fmt.Fprintf(&b, "  %s to %s\n%s", change[0], change[1],
				formatResult(newTarget(p, change[0], allLimits()).CompareWithRelease(t.Context(), rules, 3)))
		}
	}
	golden.Check(t, "found.golden", []byte(b.String()))
}

// TestFoundScriptsAreValidAndPredictedUnsafe checks that the rollout scenario accepts each found
// script and predicts the same guard violations.
func TestFoundScriptsAreValidAndPredictedUnsafe(t *testing.T) {
	t.Parallel()
	for _, params := range specs {
		for _, version := range versions {
			p := paramsWith(t, params)
			for _, f := range newTarget(p, version, allLimits()).Search(t.Context(), 3).Faults {
				p.Script = f.Script
				in := scenario.PredictionInput{Versions: map[string]string{scenario.ArgoRollouts: version},
					Capabilities: cluster.CapabilitiesOf(cluster.ProviderEmbedded)}
				if err := rolloutscript.Scenario.Check(p, in.Versions); err != nil {
					t.Errorf("%s on %s: %s: %v", params, version, f.Script, err)
					continue
				}
				key, err := rolloutscript.Scenario.Predict(p, in)
				if err != nil {
					t.Fatal(err)
				}
				for _, w := range f.Violations {
					// The search assumes that lost pods never recover. To the guard, the Rollout still waits for them.
					if w.ID == ViolationStuck && strings.Contains(fmt.Sprint(f.Script), "lose ") {
						continue
					}
					i := slices.IndexFunc(key.Guards, func(g judge.Guard) bool { return g.ID == w.ID })
					if i >= 0 && *key.Guards[i].PredictedWorst <= key.Guards[i].Limit {
						t.Errorf("%s on %s: %s: %s is %g in the prediction", params, version, f.Script, w.ID, *key.Guards[i].PredictedWorst)
					}
				}
			}
		}
	}
}

// TestFoundScriptsAreMinimal checks that removing any move from a found script removes its
// violation.
func TestFoundScriptsAreMinimal(t *testing.T) {
	t.Parallel()
	r := newTarget(paramsWith(t, specs[7]), "v1.9.2", allLimits())
	for _, f := range r.Search(t.Context(), 4).Faults {
		for i := range f.steps {
			shorter := slices.Delete(slices.Clone(f.steps), i, i+1)
			var is ruleViolation
			if steps, _ := r.searchSpace().prefixUntil(func(f ruleViolation) bool { is = f; return true }, shorter); steps != nil &&
				fmt.Sprint(r.basis(is.rules)) == fmt.Sprint(f.Violations[0].Basis) && is.id == f.Violations[0].ID {
				t.Errorf("%s: %s is enough", f.Script, toScript(steps))
			}
		}
	}
}

// TestSearchGuardValuesMatchPrediction checks that the search and the rollout scenario compute the
// same guard values for scripts without pod losses or scaling.
func TestSearchGuardValuesMatchPrediction(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		p := rolloutscript.Scenario.Defaults()
		p.Replicas = rapid.IntRange(1, 12).Draw(t, "replicas")
		p.Routing = rapid.SampledFrom([]string{"services", "subsets", "none"}).Draw(t, "routing")
		p.RollbackWindow = rapid.IntRange(0, 2).Draw(t, "rollbackWindow")
		p.DynamicStableScale = p.Routing != "none" && rapid.Bool().Draw(t, "dynamicStableScale")
		version := rapid.SampledFrom(versions).Draw(t, "version")
		r := newTarget(p, version, nil)
		s, worst := initialState(r.Rules, r.Spec), map[string]float64{}
		var steps []timedMove
		for range rapid.IntRange(1, 6).Draw(t, "moves") {
			commands := slices.DeleteFunc(s.moves(r), func(m rolloutscript.ScriptMove) bool { return m.Keyword == "" })
			move := rapid.SampledFrom(commands).Draw(t, "move")
			w := &maxTracker{guardMonitor: r.monitor(s), worst: worst}
			s.machine().OnStateChange(w.observe)
			s.applyMove(move)
			then := atOnce
			if s.sim.IsTransient() || rapid.Bool().Draw(t, "at rest") {
				s.settle()
				then = whenIdle
			}
			s.sim.FreezeReadiness()
			steps = append(steps, timedMove{move: move, then: then})
		}
		s.settle()
		if s.sim.ReconcilesForever {
			return
		}
		p.Script = toScript(steps)
		key, err := rolloutscript.Scenario.Predict(p, scenario.PredictionInput{Versions: map[string]string{scenario.ArgoRollouts: version},
			Capabilities: cluster.CapabilitiesOf(cluster.ProviderEmbedded)})
		if err != nil {
			t.Fatal(err)
		}
		for _, g := range key.Guards {
			if math.Abs(*g.PredictedWorst-worst[g.ID]) > 1e-9 {
				t.Fatalf("%s: %s is %g in the prediction, and %g in a search", p.Script, g.ID, *g.PredictedWorst, worst[g.ID])
			}
		}
	})
}

type maxTracker struct {
	*guardMonitor
	worst map[string]float64
}

func (h *maxTracker) observe(at *rollouts.World) {
	for id, value := range h.meter.Measure(at, h.of.replicas, h.of.effectiveReady).All() {
		h.worst[id] = max(h.worst[id], value)
	}
}
