package runner

import (
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/shared/routing"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// weightSource is the object from which a run reads the canary weight. With pingPong, that is the weight
// of the ping Service.
type weightSource struct {
	series.FromObject
	description string
}

// series returns the definition of the canary weight's series.
func (w weightSource) series() series.Definition {
	return series.Definition{Name: SeriesCanaryWeight, Unit: "%", Description: w.description, Object: &w.FromObject}
}

func (p *RolloutPlan) weightSource() weightSource {
	names := p.names()
	if names.ingress == "" {
		return weightSource{series.FromObject{Resource: recording.ResourceVirtualServices, Value: p.weightReader(names.virtualService)},
			"canary weight of the VirtualService"}
	}
	if source, ok := p.routerWeightSource(); ok {
		return source
	}
	status := DefineStatusWeight("")
	return weightSource{*status.Object, status.Description}
}

// routerWeightSource returns the user's TraefikService, or with pingPong the ALB Ingress. The Rollout's
// status cannot replace the latter, because it lags one reconcile behind the swap of the Services.
func (p *RolloutPlan) routerWeightSource() (_ weightSource, ok bool) {
	names := p.names()
	if !p.hasUserObjects() || names.ingress == "" {
		return weightSource{}, false
	}
	objects := p.UserRollout.Objects
	if o := objects.ManagedTraefikService(); o != nil {
		return weightSource{series.FromObject{Resource: "traefikservices." + o.GroupVersionKind().Group,
			Value: traefikWeightReader(o.GetName(), names.canary)}, "canary weight of the TraefikService"}, true
	}
	root, _ := userobjects.Get(objects.Workload(), canaryPath+"trafficRouting.alb.rootService").(string)
	if root == "" || !p.Spec.PingPong {
		return weightSource{}, false
	}
	ingress, _ := userobjects.Get(objects.Workload(), canaryPath+"trafficRouting.alb.ingresses[0]").(string)
	if ingress == "" {
		ingress, _ = userobjects.Get(objects.Workload(), canaryPath+"trafficRouting.alb.ingress").(string)
	}
	return weightSource{series.FromObject{Resource: recording.ResourceIngresses, Value: albWeightReader(ingress, root, names.canary)},
		"weight of the ping Service in the Ingress"}, true
}

// traefikWeightReader returns a function that reads the weight of a Service from the named TraefikService.
func traefikWeightReader(name, service string) func(*series.ObjectView) (series.Value, bool) {
	return func(v *series.ObjectView) (series.Value, bool) {
		for _, s := range v.Spec.Weighted.Services {
			if s.Name == service && v.Metadata.Name == name {
				return intValue(s.Weight), s.Weight != nil
			}
		}
		return series.Value{}, false
	}
}

// albWeightReader returns a function that reads the weight of a Service from the root Service's action in
// the named Ingress.
func albWeightReader(name, root, service string) func(*series.ObjectView) (series.Value, bool) {
	return func(v *series.ObjectView) (series.Value, bool) {
		if v.Metadata.Name != name {
			return series.Value{}, false
		}
		weight, ok := routing.ALBWeight(v.Metadata.Annotations, root, service)
		return series.Number(weight), ok
	}
}
