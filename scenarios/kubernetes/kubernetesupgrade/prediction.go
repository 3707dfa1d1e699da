package kubernetesupgrade

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/k8supgrade"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// guardPodsDeletedByUpgrade names the guard on pods that are deleted only because of the upgrade.
const (
	guardPodsDeletedByUpgrade = "disturbed"
	guardSentence             = "pods deleted only because the control plane was upgraded"
)

// claimBuilder builds the prediction for a set of manifests and a sequence of upgrades.
type claimBuilder struct {
	*Params
	changes []componentUpgrade
}

// predict returns the effect of the control plane upgrade on each object.
func (p *Params) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	p = new(*p) // the caller's parameters must not change
	if p.Inventory == nil && p.ManifestsPath != "" {
		return judge.Prediction{}, upgrades.ErrNoInventory
	}
	if p.Inventory == nil {
		p.Inventory = inventory(generateWorkloads(p.CopiesPerWorkload))
	}
	k := claimBuilder{p, p.upgrades()}
	return judge.Prediction{
		Workload: p.workloadName(), Event: fmt.Sprintf("a Kubernetes upgrade from %s to %s", p.FromVersion, p.ToVersion),
		Model: "handover", Claims: k.claims(), Guards: []judge.Guard{k.guard(in.Guards[guardPodsDeletedByUpgrade])},
		SeriesDefinitions:  definitions(),
		ComputeExtraSeries: k.computed, Tables: k.tables(), TablesFirst: true, Notes: k.notes(),
		Chart: judge.Chart{Window: k.window(), Panels: []judge.Panel{{
			Title: "Pods deleted by the control plane upgrade", Unit: "pods",
			Lines: []judge.Line{{Series: seriesDisturbed, Label: "deleted pods"}},
		}}},
	}, nil
}

// workloadName describes the objects under test.
func (p *Params) workloadName() string {
	if len(p.Inventory.Objects) == 1 {
		return p.Inventory.Objects[0].Key()
	}
	if p.ManifestsPath == "" {
		return workload.FormatCount(len(p.Inventory.Objects), "sample objects")
	}
	return workload.FormatCount(len(p.Inventory.Objects), "objects") + " from your manifests"
}

func restartImpact(p judge.Peak) judge.Impact {
	return judge.Impact{Verb: judge.VerbRestart, Object: workload.FormatCount(p.Value, "pods"), Cumulative: true}
}

// predictEffect returns the upgrade's effect on an object. Only a controller manager upgrade can
// have one.
func (c componentUpgrade) predictEffect(m InventoryObject) k8supgrade.Outcome {
	if c.component != cluster.ControllerManager {
		return k8supgrade.Outcome{Effect: k8supgrade.Untouched}
	}
	return k8supgrade.Predict(m.Workload, scenario.ModelVersion(c.from), scenario.ModelVersion(c.to))
}

// window returns the part of the run from the first control plane upgrade to the end of the last.
func (k claimBuilder) window() series.Window {
	return series.Window{FirstStep: k.changes[0].step(stepStart), LastStep: k.changes[len(k.changes)-1].step(stepWatch)}
}

func (k claimBuilder) claims() []judge.Claim {
	out := []judge.Claim{{
		ID: "loaded", Title: "Manifests accepted",
		Sentence: "all manifests are readable, and the API server accepts every object",
		Basis:    []string{"the manifest read errors and the API server's rejections"},
		Check:    upgrades.Loading{Problems: k.Inventory.Problems, Objects: len(k.Inventory.Objects)}.Check(),
	}}
	for _, c := range k.changes {
		program := "cmd/" + c.component + " (" + scenario.ModelVersion(c.to) + ")"
		out = append(out, judge.Claim{
			ID: c.step("starts"), Title: c.step("Startup of"),
			Sentence: "the new version starts with the cluster state that the previous version stored", Basis: []string{program},
			Check: judge.StepSucceededCheck{Step: c.step(stepStart)},
		})
		for _, kind := range k.Inventory.kinds() {
			members := slices.DeleteFunc(slices.Clone(k.Inventory.Objects), func(m InventoryObject) bool { return m.Kind != kind })
			out = append(out, judge.Claim{
				ID: c.step(kind + "s under"), Title: c.step(kind + "s after the upgrade to"),
				Sentence: "the upgrade has the predicted effect on each object of this kind", Basis: c.basis(members, program),
				Check: upgradeEffects{c, members, k.WatchDuration.AsTimeDuration()}.check(),
			})
		}
	}
	return out
}

func (c componentUpgrade) basis(members []InventoryObject, program string) []string {
	var out []string
	for _, m := range members {
		out = append(out, c.predictEffect(m).SourceRefs...)
	}
	slices.Sort(out)
	if len(out) == 0 {
		return []string{program + ": does not modify existing objects after an upgrade"}
	}
	return slices.Compact(out)
}

func (k claimBuilder) guard(limit float64) judge.Guard {
	expected := 0.0
	for _, c := range k.changes {
		for _, m := range k.Inventory.Objects {
			expected += float64(c.predictEffect(m).ReplacedPods)
		}
	}
	return judge.Guard{ID: guardPodsDeletedByUpgrade, Title: "Pods restarted by the upgrade", Impact: restartImpact,
		Sentence: guardSentence, Series: seriesDisturbed, Limit: limit,
		PredictedWorst: &expected, Window: k.window()}
}

// computed returns the time series of the number of pods deleted during the upgrade. It stays valid
// if the pod watch was interrupted, because the relist still reveals each deletion, only later.
func (k claimBuilder) computed(set *series.Set) []*series.Series {
	out := &series.Series{Name: seriesDisturbed, Unit: "pods", Description: guardSentence}
	in, ok := set.ResolveWindow(k.window())
	if !ok {
		return []*series.Series{out}
	}
	r := newReader(set)
	var ended []time.Duration
	for _, m := range k.Inventory.Objects {
		ended = append(ended, r.observe(m, in).podEndTimes...)
	}
	slices.Sort(ended)
	out.Points = []series.Point{{Time: in.From}}
	for i, t := range ended {
		out.Points = append(out.Points, series.Point{Time: t, Value: series.Number(float64(i + 1))})
	}
	return []*series.Series{out}
}

// tables returns a report table of the workloads that each Kubernetes release is predicted to
// affect, or nil if there are none.
func (k claimBuilder) tables() []judge.Table {
	touched := judge.Table{Title: "Objects affected by the upgrade", Head: []string{"version", "object", "effect", "why", "what to do"}}
	for _, c := range k.changes {
		for _, m := range k.Inventory.Objects {
			if o := c.predictEffect(m); o.Effect != k8supgrade.Untouched {
				touched.Rows = append(touched.Rows, []string{c.to, m.String(), formatOutcome(o), o.Reason, o.Advice})
			}
		}
	}
	if len(touched.Rows) == 0 {
		return nil
	}
	return []judge.Table{touched}
}

func formatOutcome(o k8supgrade.Outcome) string {
	if o.ReplacedPods > 0 {
		return fmt.Sprintf("%s, %s", o.Effect, plural.Count(o.ReplacedPods, "pod"))
	}
	return string(o.Effect)
}

func (k claimBuilder) notes() []string {
	var out []string
	for _, c := range k.changes {
		if c.component == cluster.ControllerManager {
			out = append(out, fmt.Sprintf("predicted effect of the upgrade to %s on the objects: %s", c.to,
				formatCounts(upgradeEffects{componentUpgrade: c, members: k.Inventory.Objects}.predictedCounts())))
		}
	}
	if n := len(k.Inventory.Problems); n > 0 {
		out = append(out, fmt.Sprintf(
			"not all YAML documents could be loaded (%d failed); the first failure is %s", n, k.Inventory.Problems[0]))
	}
	if k.Inventory.SkippedCount > 0 {
		out = append(out, fmt.Sprintf("objects that simulated pods do not need were skipped (%d in total)", k.Inventory.SkippedCount))
	}
	return out
}

// formatCounts returns a summary such as "4 untouched, 3 restarted".
func formatCounts(n map[string]int) string {
	text := upgrades.FormatCounts(n, k8supgrade.Untouched, k8supgrade.NewRevisionOnly, k8supgrade.PodsRestarted,
		effectUnexpected, effectUnknown)
	return strings.NewReplacer(effectUnexpected, "not as predicted", effectUnknown, "not recorded").Replace(text)
}
