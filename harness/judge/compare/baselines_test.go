package compare_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
)

const baselines = "../../../results/baselines/"

// recorded judges the recordings in the directories that match pattern.
func recorded(t testing.TB, pattern string) []compare.JudgedRun {
	t.Helper()
	dirs, err := filepath.Glob(pattern)
	if err != nil || len(dirs) == 0 {
		t.Fatalf("no recordings %s: %v", pattern, err)
	}
	var out []compare.JudgedRun
	for _, dir := range dirs {
		run, err := engine.Judge(engine.RunDir(dir), engine.PredictFromHeader)
		if err != nil {
			t.Fatal(err)
		}
		ready, err := engine.ToComparableRun(run)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, ready)
	}
	return out
}

// According to the Argo Rollouts sources, all releases behave the same with Service routing. With
// subset routing, v1.8.2 and v1.9 or later wait for all of their first pods
// (rollout/trafficrouting/istio/istio.go:323 at v1.8.2, :356 at v1.9.2, removed at v1.8.3).
func TestReleasesDifferAsPredicted(t *testing.T) {
	t.Parallel()
	const later = "claim exposure: 100 %, first reached at 2 available | 100 %, first reached at 1 available (model, known)"
	one, two := []string{"v1.7.2", "v1.8.3"}, []string{"v1.8.2", "v1.9.2", "v1.10.1"}
	releases := slices.Concat(one, two)
	for _, routing := range []string{"services", "subsets"} {
		runs := map[string][]compare.JudgedRun{}
		for _, v := range releases {
			runs[v] = recorded(t, fmt.Sprintf(baselines+"rollback-versions/rollback-window-argo-rollouts-%s-routing-%s-1", v, routing))
		}
		for _, a := range releases {
			for _, b := range releases {
				t.Run(fmt.Sprintf("%s against %s by %s", a, b, routing), func(t *testing.T) {
					t.Parallel()
					got, err := compare.Runs(a, runs[a], b, runs[b], compare.Options{})
					if err != nil || !got.Complete() || len(got.Cells) != 1 {
						t.Fatalf("%+v, %v", got, err)
					}
					text := brief(got.Cells[0])
					differ := routing == "subsets" && slices.Contains(one, a) != slices.Contains(one, b)
					if n := got.DifferenceCount(); differ != (n > 0) {
						t.Errorf("%d differences:\n%s", n, text)
					}
					if a == "v1.8.2" && b == "v1.8.3" && differ {
						for _, want := range []string{
							later, "claim exposure-size: 100 %, first reached at 2 desired | 100 %, first reached at 20 desired (model, known)",
							"guard overload: 10x | 20x (model, known, worse)", "extreme highest overload: 10 | 20 (model, known)",
							"transition overload: 0 → 10 → … → 0 | 0 → 20 → 10 → … → 0 (model, known)",
							"order size.v1 = 20: after available pods of v1 = 1, available pods of v1 = 2, ",
							"order available.v1 = 2: before ",
						} {
							if !strings.Contains(text, want) {
								t.Errorf("no %q in\n%s", want, text)
							}
						}
					}
				})
			}
		}
	}
}

// Repetitions on real istiod, where every number is measured, must show no difference however they
// are split into two sides.
func TestHalvesOfOneVersionDoNotDiffer(t *testing.T) {
	t.Parallel()
	for pattern, lowest := range map[string]tier.Tier{
		"scale-out-three-to-six-?": tier.Quick, "restart-all-at-once-?": tier.Long, "mass-eviction-six-of-eight-?": tier.Long,
	} {
		t.Run(pattern, func(t *testing.T) {
			lowest.SkipUnlessEnabled(t)
			t.Parallel()
			runs := recorded(t, baselines+"istiod/"+pattern)
			if len(runs) < 5 {
				t.Fatalf("%d runs", len(runs))
			}
			for mask := 1; mask < 1<<len(runs)-1; mask++ {
				var a, b []compare.JudgedRun
				for i, r := range runs {
					if mask>>i&1 == 1 {
						a = append(a, r)
					} else {
						b = append(b, r)
					}
				}
				got, err := compare.Runs("A", a, "B", b, compare.Options{})
				if err != nil || got.DifferenceCount() > 0 || !got.Complete() {
					t.Errorf("parted by %b: %v\n%s", mask, err, brief(got.Cells[0]))
				}
			}
		})
	}
}

// Two recordings of the same release must pass the gate, even if made on different days. The test
// gates every pair of recordings of a cell.
func TestOneReleaseAgainstItselfGivesNoAlarm(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("judges many baselines")
	}
	var pairs, noisy atomic.Int32
	t.Run("cells", func(t *testing.T) { oneReleaseAgainstItself(t, &pairs, &noisy) })
	if n := pairs.Load(); n < 20 {
		t.Errorf("%d pairs, expected 20 at least", n)
	}
	t.Logf("%d of %d pairs have an unconfirmed change", noisy.Load(), pairs.Load())
	if noisy.Load()*100 > 5*pairs.Load() {
		t.Error("more than 5 % of the pairs have an unconfirmed change")
	}
}

func oneReleaseAgainstItself(t *testing.T, pairs, noisy *atomic.Int32) {
	for cell, dirs := range repeated(t) {
		t.Run(cell, func(t *testing.T) {
			t.Parallel()
			runs := map[string][]compare.JudgedRun{}
			for _, dir := range dirs {
				runs[dir] = recorded(t, dir)
			}
			for i, a := range dirs {
				for _, b := range dirs[i+1:] {
					sides, err := compare.Runs("A", runs[a], "B", runs[b], compare.Options{})
					if err != nil {
						t.Fatal(err)
					}
					if len(sides.Cells) == 0 { // their parameters differ
						continue
					}
					pairs.Add(1)
					if len(eventDifferences(sides.Cells[0])) > 0 {
						noisy.Add(1)
						t.Logf("%s against %s:\n%s", a, b, brief(sides.Cells[0]))
					}
					decision := gate.Decide(scenario.ArgoRollouts, "A", "B", sides, nil)
					if len(decision.Cells) != 1 || decision.Outcome != judge.Pass || decision.Cells[0].Class != gate.Unchanged {
						t.Errorf("%s against %s: %s: %v", a, b, decision.Outcome, decision.Cells[0].Reasons)
					}
				}
			}
		})
	}
}

// repeated returns, by cell, the Argo Rollouts recordings on simulated pods that exist more than
// once: the baselines and those recorded again on another day.
func repeated(t *testing.T) map[string][]string {
	t.Helper()
	all := map[string][]string{}
	for _, pattern := range []string{baselines + "*/*-[0-9]", "testdata/again/*"} {
		dirs, err := filepath.Glob(pattern)
		if err != nil || len(dirs) == 0 {
			t.Fatalf("no recordings %s: %v", pattern, err)
		}
		for _, dir := range dirs {
			h, err := engine.ReadHeader(engine.RunDir(dir))
			if err != nil {
				t.Fatal(err)
			}
			if h.Cluster.Provider == "embedded" && h.ModelVersions()[scenario.ArgoRollouts] != "" {
				all[h.Cell] = append(all[h.Cell], dir)
			}
		}
	}
	maps.DeleteFunc(all, func(_ string, dirs []string) bool { return len(dirs) < 2 })
	return all
}

// BenchmarkSides compares two campaigns of 60 recordings each. Judging them is not timed.
func BenchmarkSides(b *testing.B) {
	one := recorded(b, baselines+"rollback-versions/rollback-window-argo-rollouts-v1.8.2-routing-*")
	var old, new []compare.JudgedRun
	for i := range 60 {
		r := one[i/5%2]
		r.Params = fmt.Appendf(nil, `{"cell":%d}`, i/5) // twelve cells, five repetitions
		old, new = append(old, r), append(new, r)
	}
	for b.Loop() {
		if _, err := compare.Runs("A", old, "B", new, compare.Options{}); err != nil {
			b.Fatal(err)
		}
	}
}
