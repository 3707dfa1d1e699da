package manifest

import (
	"cmp"
	"slices"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// A Rivalry is a set of autoscalers that have the same target. The HorizontalPodAutoscaler controller
// computes no replica count for any of them, and reports AmbiguousSelector (validateAndParseSelector in
// pkg/controller/podautoscaler/horizontal.go, v1.37.2). It still enforces their bounds.
type Rivalry struct {
	// Autoscalers has at least two items, in the order in which they were read.
	Autoscalers []Autoscaler
	// IsCertain is false if the manifests do not show that they reach the same cluster.
	IsCertain bool
}

// RivalryOver returns the autoscalers that compete for a workload, or nil. Those of other environments
// do not compete, and neither does the HorizontalPodAutoscaler that KEDA manages for a ScaledObject.
func (f *Set) RivalryOver(w Object) *Rivalry {
	all := f.scalers[w.String()]
	if len(all) < 2 {
		return nil
	}
	chosen := f.AutoscalerFor(w)
	if chosen == nil {
		return nil
	}
	rivals := lists.Filter(all, func(s Autoscaler) bool {
		return s.IsDeployedWith(chosen.Object) && (s.RenderingID != "" || s.File == chosen.File)
	})
	if active := activeAutoscalers(rivals); len(active) > 1 {
		return &Rivalry{Autoscalers: active, IsCertain: true}
	}
	if len(f.filesByName[w.String()]) > 1 { // the others may belong to a workload of the same name
		return nil
	}
	// Plain files in one directory can be alternatives, and two Argo CD instances can both name their own cluster.
	rivals = lists.Filter(all, func(s Autoscaler) bool {
		return s.IsDeployedWith(chosen.Object) ||
			s.Application != nil && w.Application != nil && destinationCluster(s.Application) == destinationCluster(w.Application)
	})
	if active := activeAutoscalers(rivals); len(active) > 1 {
		return &Rivalry{Autoscalers: active}
	}
	return nil
}

// activeAutoscalers returns one autoscaler for each HorizontalPodAutoscaler that would exist.
func activeAutoscalers(all []Autoscaler) (out []Autoscaler) {
	for _, s := range all {
		isRepeated := slices.ContainsFunc(out, func(other Autoscaler) bool { return other.String() == s.String() })
		if !isRepeated && !s.isPaused() && !slices.ContainsFunc(all, s.isManagedBy) {
			out = append(out, s)
		}
	}
	return out
}

// isPaused reports whether s is a paused ScaledObject, whose HorizontalPodAutoscaler KEDA deletes.
func (s Autoscaler) isPaused() bool {
	annotations := tree.MapAt(s.Object.Object, "metadata", "annotations")
	return s.IsScaledObject() && (annotations[pausedReplicas] != nil || annotations["autoscaling.keda.sh/paused"] == "true")
}

// isManagedBy reports whether s is the HorizontalPodAutoscaler that KEDA creates for a ScaledObject, or takes
// over from the user.
func (s Autoscaler) isManagedBy(owner Autoscaler) bool {
	if s.IsScaledObject() || !owner.IsScaledObject() {
		return false
	}
	configured := tree.StringAt(owner.Object.Object, "spec", "advanced", "horizontalPodAutoscalerConfig", "name")
	return s.GetName() == cmp.Or(configured, "keda-hpa-"+owner.GetName())
}

// FixedSize returns the number of pods at which a workload stays, if its manifest asks for replicas.
func (r *Rivalry) FixedSize(replicas int) int {
	for _, s := range r.Autoscalers {
		replicas = min(replicas, max(1, s.MaxReplicas))
	}
	for _, s := range r.Autoscalers {
		replicas = max(replicas, s.MinReplicas)
	}
	return replicas
}

func (f *Set) HasWorkingAutoscaler(o Object) bool {
	s, rivalry := f.AutoscalerFor(o), f.RivalryOver(o)
	return s != nil && !s.OmitsGroup() && (rivalry == nil || !rivalry.IsCertain)
}
