package testplan

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// grownLoad is the traffic of the question load, as a percentage of what the minimum replicas serve at the HPA's target.
const grownLoad = 150

const idleStablePodsCause = " The stable version keeps all its pods, and the HPA averages the usage over the idle ones too. " +
	"Set dynamicStableScale, end the steps at a lower weight, or scale on a metric of the total traffic."

func (w *testedWorkload) whyNoLoad() string {
	switch {
	case w.Problem != "": // the question is then not tested
		return ""
	case w.MinReplicas == w.MaxReplicas:
		return "no autoscaler changes its replicas"
	case w.lastPartialWeight() == 0:
		return "it has no canary step that splits the traffic"
	}
	return ""
}

// whyLoadUnmeasured explains an autoscaler that has no target per pod to compare the usage with.
func (w *testedWorkload) whyLoadUnmeasured() string {
	autoscaler := w.manifests.AutoscalerFor(w.Object)
	if autoscaler == nil || autoscaler.GetKind() != "HorizontalPodAutoscaler" {
		return "the usage of its pods is measured only for a HorizontalPodAutoscaler"
	}
	metrics := tree.MapsAt(tree.MapAt(autoscaler.Object.Object, "spec"), "metrics")
	isPerPod := func(m map[string]any) bool {
		return tree.StringAt(m, "external", "target", "type") != "Value" && tree.StringAt(m, "object", "target", "type") != "Value"
	}
	if len(metrics) > 0 && !slices.ContainsFunc(metrics, isPerPod) {
		return "its HorizontalPodAutoscaler has no target per pod"
	}
	return ""
}

// lastPartialWeight returns the last canary weight between 0 and 100, or 0 if there is none.
func (w *testedWorkload) lastPartialWeight() int64 {
	for _, step := range slices.Backward(tree.MapsAt(w.spec("strategy", "canary"), "steps")) {
		if weight, _ := step["setWeight"].(int64); 0 < weight && weight < 100 {
			return weight
		}
	}
	return 0
}

// load holds a canary at its last weight, raises the traffic as far as maxReplicas could serve, and measures the
// busiest pod once the autoscaler has reacted.
func (w *testedWorkload) load() draftRun {
	percent, weight, canary := min(grownLoad, 100*w.MaxReplicas/w.MinReplicas), w.lastPartialWeight(), w.spec("strategy", "canary")
	script := append(rolloutscript.ScriptOf(moves.Update), rolloutscript.MoveWith(moves.Arguments{LoadPercent: &percent}))
	t := draftRun{run: w.scripted("load", script, w.MinReplicas)}
	t.run.params["steps"] = fmt.Sprintf("[%d, pause forever]", weight)
	t.run.limits[rolloutscript.LastingUsageGuard], t.Guards = rolloutscript.UsageLimit, []string{rolloutscript.LastingUsageGuard}
	premise := fmt.Sprintf("This assumes that traffic grows by %d %% at the weight %d, and that a pod's usage follows its traffic.", percent-100, weight)
	if canary["trafficRouting"] != nil && canary["dynamicStableScale"] != true {
		premise += idleStablePodsCause
	}
	t.Premises = append(t.Premises, scorecard.Premise{Text: premise})
	if slices.ContainsFunc(tree.MapsAt(canary, "steps"), func(step map[string]any) bool { return step["setCanaryScale"] != nil }) {
		t.Caveat = "tested without its setCanaryScale steps"
	}
	return t
}
