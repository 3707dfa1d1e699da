package moves

import (
	"slices"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/series"
	"reckon.dev/reckon/scenarios/rollback"
)

// Route reads where the traffic leads off the objects that it goes by. Each gives all
// objects of a resource, and version the name of a hash's version. Of a router that is not among
// them the Rollout's status tells.
func (p Plan) Route(w *rollouts.World, each func(resource string, yield func(*series.View)), version func(hash string) string) {
	names, noted := p.names(), w.Status.Weights
	if w.Weight = noted.Canary; p.Spec.Routing == rollouts.RoutingSubsets {
		w.Subsets = rollouts.Subsets{Canary: noted.CanaryVersion, Stable: noted.StableVersion}
	}
	each(rollback.Services, func(v *series.View) {
		of := map[string]*rollouts.Service{names.canary: &w.CanaryService, names.stable: &w.StableService, names.active: &w.ActiveService, names.preview: &w.PreviewService}
		if s := of[v.Metadata.Name]; s != nil {
			_, managed := v.Metadata.Annotations[v1alpha1.ManagedByRolloutsKey]
			*s = rollouts.Service{Selector: version(selected(v)), Managed: managed}
		}
	})
	each(rollback.VirtualServices, func(v *series.View) {
		weight, ok := names.weight(v.Metadata.Name, p.Spec.Routing)(v)
		switch {
		case ok && v.Metadata.Name == names.virtualService:
			w.Weight, w.Header = int(weight.Num), hasHeader(v)
		case ok && v.Metadata.Name == names.second:
			w.Second = int(weight.Num)
		}
	})
	each(rollback.DestinationRules, func(v *series.View) {
		hash := func(subset string) string {
			if i := slices.IndexFunc(v.Spec.Subsets, func(s series.Subset) bool { return s.Name == subset }); i >= 0 {
				return version(v.Spec.Subsets[i].Labels[hashLabel])
			}
			return ""
		}
		if v.Metadata.Name == names.destinationRule {
			w.Subsets = rollouts.Subsets{Canary: hash(names.canarySubset), Stable: hash(names.stableSubset)}
		}
	})
}

// RouteOf is the name of the VirtualService's route where the Rollout names none. Routes
// that the controller makes itself come before it.
func (p Plan) RouteOf(each func(resource string, yield func(*series.View))) string {
	names, out := p.names(), ""
	if names.virtualService == "" || names.route != "" {
		return ""
	}
	each(rollback.VirtualServices, func(v *series.View) {
		if n := len(v.Spec.HTTP); n > 0 && v.Metadata.Name == names.virtualService {
			out = v.Spec.HTTP[n-1].Name
		}
	})
	return out
}
