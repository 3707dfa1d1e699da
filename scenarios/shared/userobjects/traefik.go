package userobjects

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/routelayout"
)

// ManagedTraefikService returns the TraefikService in which Argo Rollouts sets the workload's weights, or
// nil. s may be nil.
func (s *Set) ManagedTraefikService() *unstructured.Unstructured {
	if s == nil {
		return nil
	}
	if refs := manifest.RoutesOf(manifest.Object{Unstructured: s.Workload()}, routelayout.KindTraefikService); len(refs) > 0 {
		return s.Find(routelayout.KindTraefikService, refs[0].Name)
	}
	return nil
}

// adaptTraefikRoute points the backends of a TraefikService or an IngressRoute to the run's namespace.
func (s *Set) adaptTraefikRoute(o *unstructured.Unstructured, namespace string) {
	if !manifest.IsTraefikGroup(o.GroupVersionKind().Group) { // Contour also had an IngressRoute
		s.Remove(o, reasonUnknownRoute)
		return
	}
	s.adaptBackends(o, routelayout.KindTraefikService, namespace)
	s.adaptBackends(o, routelayout.KindIngressRoute, namespace)
}
