package userobjects

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
)

// ManagedTraefikService returns the TraefikService in which Argo Rollouts sets the workload's weights, or
// nil. s may be nil.
func (s *Set) ManagedTraefikService() *unstructured.Unstructured {
	if s == nil {
		return nil
	}
	return s.Find(manifest.KindTraefikService, manifest.TraefikServiceName(manifest.Object{Unstructured: s.Workload()}))
}

// adaptTraefikRoute points the backends of a TraefikService or an IngressRoute to the run's namespace.
func (s *Set) adaptTraefikRoute(o *unstructured.Unstructured, namespace string) {
	if !manifest.IsTraefikGroup(o.GroupVersionKind().Group) { // Contour also had an IngressRoute
		s.Remove(o, reasonUnknownRoute)
		return
	}
	backends := Items(o, "spec.weighted.services")
	for _, route := range Items(o, "spec.routes") {
		backends = append(backends, Items(o, route+".services")...)
	}
	for _, backend := range backends {
		if Get(o, backend+".namespace") == namespace {
			s.Replace(o, backend+".namespace", namespacePlaceholder, judge.ReasonNamespaceReference)
		}
	}
}
