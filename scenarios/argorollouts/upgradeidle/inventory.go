package upgradeidle

import (
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/tree"
)

// Inventory holds the properties of the manifests that the prediction depends on.
type Inventory struct {
	// Panic names a Rollout over which the initial release panics, with the reason.
	Panic string `json:"panic,omitempty"`
	// Digest identifies the manifests. A run that reads them again fails if they changed after planning.
	Digest   string           `json:"digest"`
	Rollouts []InventoryEntry `json:"members"`
	// Problems, UnknownDocuments and SkippedCount describe the manifest documents that are not part
	// of the run.
	Problems         []manifest.Remark `json:"problems,omitempty"`
	UnknownDocuments []manifest.Remark `json:"unknown,omitempty"`
	SkippedCount     int               `json:"leftOut,omitempty"`
	// Stored is set if the run needs no files.
	Stored *StoredObjects `json:"stored,omitempty"`
}

// InventoryEntry describes one Rollout.
type InventoryEntry struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Location  string `json:"place"`
	Strategy  string `json:"strategy"`
	// Features lists the Rollout's notable features, for display.
	Features []string `json:"features,omitempty"`
	// RoutingObjects lists the Rollout's routing objects as "series/namespace/name".
	RoutingObjects []string `json:"routes,omitempty"`
	// Autoscaled is set if an HPA scales the Rollout.
	Autoscaled bool `json:"scaled,omitempty"`
	// UntestableReason explains why the Rollout cannot settle on the drill's cluster. It is "" if
	// it can.
	UntestableReason string `json:"doubt,omitempty"`
	// Rejected is set if the API server or the controller would reject the Rollout.
	// UntestableReason explains why.
	Rejected bool `json:"flawed,omitempty"`
	rollouts.UpgradeTraits
}

// Key returns "namespace/name".
func (m InventoryEntry) Key() string { return m.Namespace + "/" + m.Name }

func (m InventoryEntry) is(ro manifest.Object) bool {
	return m.Namespace == ro.GetNamespace() && m.Name == ro.GetName()
}

// inventory builds the Inventory of f.
func (p *Params) inventory(f *manifest.Set) *Inventory {
	out := &Inventory{Digest: f.Digest, Problems: manifest.Remarks(f.Problems), UnknownDocuments: f.UnknownKindObjects,
		SkippedCount: len(f.UnneededObjects)}
	for _, ro := range f.Rollouts {
		m := newInventoryEntry(ro)
		by := f.AutoscalerFor(ro)
		m.Autoscaled = by != nil && by.GetKind() == "HorizontalPodAutoscaler" // other autoscaler kinds are not loaded
		m.UntestableReason, m.Rejected = untestableReason(ro), ro.InvalidReason != ""
		if reason := p.rejectionReason(f, ro); reason != "" && !m.Rejected {
			m.UntestableReason, m.Rejected = reason, true
		}
		if p.SkipsUntestable && m.UntestableReason != "" {
			continue
		}
		if panics := p.validator.Spec(f, ro).Panics; out.Panic == "" && !p.JudgesNewOnly {
			if own := rolloutproblem.Affecting(scenario.ModelVersion(p.FromVersion), panics); len(own) > 0 {
				out.Panic = m.Key() + ": " + own[0].String()
			}
		}
		p.applySetup(&m, ro)
		if isSpecPaused(ro) {
			m.CreatedByUpdate, m.PausedMidUpdate = false, false
		}
		out.Rollouts = append(out.Rollouts, m)
	}
	return out
}

// rejectionReason returns why the initial release does not reconcile a Rollout, or "".
func (p *Params) rejectionReason(f *manifest.Set, ro manifest.Object) string {
	version, problems := scenario.ModelVersion(p.FromVersion), p.validator.Spec(f, ro)
	if all := rolloutproblem.Affecting(version, problems.Rejections); len(all) > 0 {
		return "the controller rejects it: " + all[0].String()
	}
	if all := rolloutproblem.Affecting(version, problems.Panics); len(all) > 0 {
		return all[0].DescribePanic()
	}
	return ""
}

// isSpecPaused reports whether spec.paused is set, which stops the controller from updating the
// Rollout.
func isSpecPaused(ro manifest.Object) bool {
	paused, _ := tree.MapAt(ro.Object, "spec")["paused"].(bool)
	return paused
}

// unsupportedRouters lists the traffic routers whose CRDs the drill's cluster does not have.
var unsupportedRouters = []string{"ambassador", "apisix", "appMesh", "plugins", "smi", "traefik"}

// untestableReason returns why a Rollout cannot settle on the drill's cluster, or "".
func untestableReason(ro manifest.Object) string {
	for _, router := range manifest.TrafficRouters(ro) {
		if ro.UnhealthyReason == "" && slices.Contains(unsupportedRouters, router) {
			return "its traffic router is " + router + ", which is not here"
		}
	}
	return ro.UnhealthyReason
}

// newInventoryEntry builds an entry from a Rollout's manifest.
func newInventoryEntry(ro manifest.Object) InventoryEntry {
	m := InventoryEntry{Namespace: ro.GetNamespace(), Name: ro.GetName(), Location: ro.Location(), Strategy: "canary"}
	strategy := tree.MapAt(ro.Object, "spec", "strategy", "canary")
	if blue := tree.MapAt(ro.Object, "spec", "strategy", "blueGreen"); blue != nil {
		m.Strategy, strategy = "blueGreen", blue
		auto, set := blue["autoPromotionEnabled"].(bool)
		m.WaitsForManualPromotion = set && !auto && blue["prePromotionAnalysis"] == nil && blue["autoPromotionSeconds"] == nil
	} else {
		m.WaitsForManualPromotion = strategy["analysis"] == nil && reachesIndefinitePause(ro.CanarySteps())
		m.AnalysisStepOmitsDefaults, m.UsesVirtualServiceFQDN = hasBareAnalysis(strategy),
			usesFullDNSName(tree.MapAt(strategy, "trafficRouting", "istio"))
	}
	m.AntiAffinity = antiAffinity(strategy)
	m.TemplateHasPodAntiAffinity = tree.MapAt(ro.Object, "spec", "template", "spec", "affinity", "podAntiAffinity") != nil
	for _, ref := range manifest.RolloutReferences(ro) {
		if resource, ok := routingSeries[ref.Kind]; ok {
			m.RoutingObjects = append(m.RoutingObjects, resource+"/"+ref.Namespace+"/"+ref.Name)
		}
	}
	m.Features = features(ro, m, strategy)
	return m
}

// routingSeries maps each kind of routing object to the series that tracks it.
var routingSeries = map[string]string{"Service": seriesSelector, "VirtualService": seriesRoutes, "DestinationRule": seriesSubsets}

func usesFullDNSName(istio map[string]any) bool {
	return slices.ContainsFunc(append(tree.MapsAt(istio, "virtualServices"), tree.MapAt(istio, "virtualService")),
		func(vs map[string]any) bool {
			parts := strings.Split(tree.StringAt(vs, "name"), ".")
			return len(parts) > 2 && parts[2] == "svc"
		})
}

func antiAffinity(strategy map[string]any) rollouts.AntiAffinity {
	switch rule := tree.MapAt(strategy, "antiAffinity"); {
	case rule["preferredDuringSchedulingIgnoredDuringExecution"] != nil:
		return rollouts.AntiAffinityPreferred
	case rule["requiredDuringSchedulingIgnoredDuringExecution"] != nil:
		return rollouts.AntiAffinityRequired
	}
	return rollouts.AntiAffinityNone
}

// longestPause is the longest timed pause that the script waits for, in seconds.
const longestPause = 10

// reachesIndefinitePause reports whether an update reaches an indefinite pause before anything else
// blocks it. An analysis blocks it, because the drill has no metrics provider.
func reachesIndefinitePause(canary manifest.CanarySteps) bool {
	for _, step := range canary.Steps {
		switch {
		case step.Analysis != nil || step.Experiment != nil || step.Plugin != nil:
			return false
		case manifest.IsManualPause(step):
			return true
		case step.Pause != nil && (step.Pause.DurationSeconds() < 0 || step.Pause.DurationSeconds() > longestPause):
			return false // a negative result means that the duration is invalid
		}
	}
	return false
}

// hasBareAnalysis reports whether an analysis step differs from the form in which v1.8 writes it
// back.
func hasBareAnalysis(canary map[string]any) bool {
	for _, step := range tree.MapsAt(canary, "steps") {
		analysis := tree.MapAt(step, "analysis")
		if analysis == nil {
			continue
		}
		if _, there := analysis["analysisRunMetadata"]; !there {
			return true
		}
		for _, template := range tree.MapsAt(analysis, "templates") {
			if scope, set := template["clusterScope"].(bool); set && !scope {
				return true
			}
		}
	}
	return false
}

// features lists a Rollout's notable features.
func features(ro manifest.Object, m InventoryEntry, strategy map[string]any) []string {
	var out []string
	add := func(there bool, text string) {
		if there {
			out = append(out, text)
		}
	}
	add(m.AntiAffinity != "", string(m.AntiAffinity)+" anti-affinity")
	add(m.TemplateHasPodAntiAffinity, "own podAntiAffinity")
	out = append(out, manifest.TrafficRouters(ro)...)
	add(tree.MapAt(strategy, "trafficRouting")["managedRoutes"] != nil, "managed routes")
	add(strategy["canaryMetadata"] != nil || strategy["previewMetadata"] != nil, "metadata")
	add(strategy["analysis"] != nil || strategy["prePromotionAnalysis"] != nil || strategy["postPromotionAnalysis"] != nil, "analysis")
	steps := ro.CanarySteps()
	add(steps.Has(func(step v1alpha1.CanaryStep) bool { return step.Analysis != nil }), "inline analysis")
	add(steps.Has(func(step v1alpha1.CanaryStep) bool { return step.Experiment != nil }), "experiment")
	add(tree.MapAt(ro.Object, "spec", "workloadRef") != nil, "workloadRef")
	add(strategy["dynamicStableScale"] == true, "dynamicStableScale")
	add(isSpecPaused(ro), "spec.paused")
	return out
}

// isSpecPaused reports whether spec.paused is set.
func (m InventoryEntry) isSpecPaused() bool { return slices.Contains(m.Features, "spec.paused") }
