package userobjects

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// LabelsByStage returns the labels of the workload's pods before, during and after an update.
func (s *Set) LabelsByStage() manifest.PodLabels {
	return manifest.PodLabelsOf(s.Workload().Object, tree.MapAt(s.TemplateSource().Object, "spec", "template"))
}

// ProductionServices returns the user's own Services that select the workload's pods, without its canary
// or preview Service.
func (s *Set) ProductionServices() []*unstructured.Unstructured {
	labels := s.LabelsByStage()
	return lists.Filter(s.OfKind("Service"), func(o *unstructured.Unstructured) bool {
		return labels.IsProductionService(o.Object) && !s.isGenerated(o)
	})
}

// HasStrictSpread reports whether the workload's pods have a topology spread constraint with DoNotSchedule.
// s may be nil.
func (s *Set) HasStrictSpread() bool { return s != nil && DeclaresStrictSpread(s.TemplateSource()) }

// DeclaresStrictSpread is like HasStrictSpread for one object, or for a patch of it.
func DeclaresStrictSpread(o *unstructured.Unstructured) bool {
	return slices.ContainsFunc(Items(o, podSpec+".topologySpreadConstraints"), func(constraint string) bool {
		return Get(o, constraint+".whenUnsatisfiable") == string(corev1.DoNotSchedule)
	})
}
