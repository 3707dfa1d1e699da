package testplan

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// plannedApplication returns what the scorecard needs of the repository to explain a run of the workload's own images.
func (w *testedWorkload) plannedApplication() *scorecard.PlannedApplication {
	proxy := w.SlowestProxy()
	out := &scorecard.PlannedApplication{Name: w.QualifiedName(), Containers: map[string]scorecard.PlannedContainer{}, Strategy: w.Locate("spec.replicas"),
		Proxy: proxy.Title, ProxyDelaySec: proxy.Delay.Seconds(), IsProxyDelayStated: w.Assumptions.ProxyDelay != nil,
		Findings: w.findingsOf(scorecard.MeasuredRules...)}
	if w.spec("strategy") != nil {
		out.Strategy = w.Locate("spec.strategy")
	}
	if w.shiftsTrafficFirst() {
		out.ShiftGapSec = w.ShiftGap().Seconds()
	}
	isSelected := func(o manifest.Object) bool { // a name without a namespace selects all namespaces
		return o.QualifiedName() == out.Name || o.GetName() == out.Name
	}
	if w.hasNamesake || lists.Count(slices.Concat(w.manifests.Rollouts, w.manifests.Workloads), isSelected) > 1 {
		out.Path = w.SettingsPath()
	}
	for _, list := range []string{"containers", "initContainers"} {
		for i, c := range tree.MapsAt(w.manifests.PodTemplate(w.Object), "spec", list) {
			lines := scorecard.PlannedContainer{}
			for _, field := range []judge.ContainerField{"", judge.FieldPreStop, judge.FieldReadinessProbe, judge.FieldLivenessProbe, judge.FieldMemoryLimit} {
				lines[field] = w.Locate(strings.TrimSuffix(fmt.Sprintf("spec.template.spec.%s[%d].%s", list, i, field), "."))
			}
			out.Containers[tree.StringAt(c, "name")] = lines
		}
	}
	return out
}
