package runner

import (
	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// objectNames holds the names of the Rollout and of the objects that route its traffic.
type objectNames struct {
	rollout                    string
	active, preview            string
	canary, stable             string
	virtualService, second     string
	route, secondRoute         string
	destinationRule            string
	canarySubset, stableSubset string
	// ingress is set if the Rollout has a router other than Istio, all of which the model treats as NGINX.
	ingress string
}

// names returns the object names from manifests/ or from the user's Rollout.
func (p *RolloutPlan) names() objectNames {
	if p.cachedNames == nil {
		p.cachedNames = new(p.resolveNames())
	}
	return *p.cachedNames
}

func (p *RolloutPlan) resolveNames() objectNames {
	out, strategy := objectNames{rollout: RolloutName, route: RouteName}, p.builtInStrategy()
	ownRoutes := p.UserRollout != nil && p.keepsUserRouting()
	if p.UserRollout != nil {
		out.rollout = p.UserRollout.RolloutObject().Name
	}
	if ownRoutes {
		strategy, out.route = p.UserRollout.Spec().Strategy, p.SoleRouteName
	}
	if b := strategy.BlueGreen; b != nil {
		out.active = b.ActiveService
		if p.hasPreviewService() {
			out.preview = b.PreviewService
		}
		return out
	}
	c := strategy.Canary
	out.canary, out.stable = c.CanaryService, c.StableService
	if c.PingPong != nil { // ping starts as the canary Service, and pong as the stable one
		out.canary, out.stable = c.PingPong.PingService, c.PingPong.PongService
	}
	if c.TrafficRouting == nil {
		return out
	}
	if nginx := c.TrafficRouting.Nginx; nginx != nil {
		out.ingress = nginx.StableIngress
		return out
	}
	istio := c.TrafficRouting.Istio
	services := rolloutspec.VirtualServices(istio)
	out.virtualService = services[0].Name
	if len(services[0].Routes) > 0 {
		out.route = services[0].Routes[0]
	}
	if len(services) > 1 {
		out.second, out.secondRoute = services[1].Name, out.route
	}
	if ownRoutes && p.hasUserObjects() {
		out.route, out.secondRoute = p.weightedRoute(out.virtualService), p.weightedRoute(out.second)
	}
	if rule := istio.DestinationRule; rule != nil {
		out.destinationRule, out.canarySubset, out.stableSubset = rule.Name, rule.CanarySubsetName, rule.StableSubsetName
	}
	return out
}

// WorkloadName returns the name of the Rollout on the cluster.
func (p *RolloutPlan) WorkloadName() string { return p.names().rollout }

// hasPreviewService reports whether a blue-green Rollout has a preview Service. The model always has one.
func (p *RolloutPlan) hasPreviewService() bool {
	return !p.hasUserObjects() || userobjects.Get(p.UserRollout.Objects.Workload(), blueGreenPath+"previewService") != nil
}

// weightedRoute returns the name of the first route of a user's VirtualService that gets the canary weight.
func (p *RolloutPlan) weightedRoute(virtualService string) (name string) {
	s := p.UserRollout.Objects
	for _, ref := range rolloutspec.VirtualServicePaths(s.Workload()) {
		if userobjects.Get(s.Workload(), ref+".name") == virtualService {
			name, _ = userobjects.Get(s.Workload(), ref+".routes[0]").(string)
		}
	}
	if vs := s.Find("VirtualService", virtualService); name == "" && vs != nil { // without a list, it has only one route
		name, _ = userobjects.Get(vs, "spec.http[0].name").(string)
	}
	return name
}

// ReadRouting fills the routing fields of the model state w from Services, VirtualServices and
// DestinationRules. The each function iterates over the objects of a resource, and version maps a pod
// template hash to a version name. The weight comes from the Rollout's status unless a route
// object has it.
func (p *RolloutPlan) ReadRouting(w *rollouts.World, each func(resource string, yield func(*series.ObjectView)),
	version func(hash string) string) {
	names, noted := p.names(), w.Status.Weights
	w.CanaryWeight = noted.Canary
	if p.Spec.Routing == rollouts.RoutingSubsets {
		w.Subsets = rollouts.Subsets{Canary: noted.CanaryVersion, Stable: noted.StableVersion}
	}
	each(recording.ResourceServices, func(v *series.ObjectView) {
		of := map[string]*rollouts.Service{names.canary: &w.CanaryService, names.stable: &w.StableService,
			names.active: &w.ActiveService, names.preview: &w.PreviewService}
		if s := of[v.Metadata.Name]; s != nil {
			_, managed := v.Metadata.Annotations[v1alpha1.ManagedByRolloutsKey]
			*s = rollouts.Service{Selector: version(selectorHash(v)), ManagedByController: managed}
		}
	})
	each(recording.ResourceVirtualServices, func(v *series.ObjectView) {
		weight, ok := p.weightReader(v.Metadata.Name)(v)
		switch {
		case ok && v.Metadata.Name == names.virtualService:
			w.CanaryWeight, w.HasHeaderRoute = int(weight.Num), hasHeader(v)
		case ok && v.Metadata.Name == names.second:
			w.SecondCanaryWeight = int(weight.Num)
		}
	})
	if source, ok := p.routerWeightSource(); ok {
		each(source.Resource, func(v *series.ObjectView) {
			if weight, ok := source.Value(v); ok {
				w.CanaryWeight = int(weight.Num)
			}
		})
	}
	each(recording.ResourceDestinationRules, func(v *series.ObjectView) {
		if v.Metadata.Name == names.destinationRule {
			canary, _ := subsetHash(v, names.canarySubset)
			stable, _ := subsetHash(v, names.stableSubset)
			w.Subsets = rollouts.Subsets{Canary: version(canary), Stable: version(stable)}
		}
	})
}

// DefaultRouteName returns the name of the VirtualService's route if the Rollout lists no routes,
// and "" otherwise. It takes the last route, because the controller inserts managed routes first.
func (p *RolloutPlan) DefaultRouteName(each func(resource string, yield func(*series.ObjectView))) string {
	names, out := p.names(), ""
	if names.virtualService == "" || names.route != "" {
		return ""
	}
	each(recording.ResourceVirtualServices, func(v *series.ObjectView) {
		if n := len(v.Spec.HTTP); n > 0 && v.Metadata.Name == names.virtualService {
			out = v.Spec.HTTP[n-1].Name
		}
	})
	return out
}
