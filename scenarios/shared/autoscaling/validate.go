package autoscaling

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Validate returns an error if an autoscaler in set has a mistake with which it could not follow any
// load. set may be nil.
func Validate(set *userobjects.Set) error {
	if set == nil {
		return nil
	}
	for _, o := range set.OfKind(KindHPA, userobjects.KindScaledObject) {
		validate := validateHPA
		if o.GetKind() == userobjects.KindScaledObject {
			validate = validateScaledObject
		}
		if err := validate(o); err != nil {
			return fmt.Errorf("%s: %w", userobjects.Title(o), err)
		}
	}
	return nil
}

// validateHPA reports common mistakes for which the API server rejects an HPA.
func validateHPA(o *unstructured.Unstructured) error {
	if o.GetAPIVersion() != autoscalingv2.SchemeGroupVersion.String() {
		return nil
	}
	h := &HPA{HorizontalPodAutoscaler: &autoscalingv2.HorizontalPodAutoscaler{}}
	if err := manifest.ConvertUnstructured(o.Object, h.HorizontalPodAutoscaler); err != nil {
		return fmt.Errorf("a field has an invalid value: %w", err)
	}
	sources := map[autoscalingv2.MetricSourceType]string{
		"Resource": "resource", "ContainerResource": "containerResource", "Pods": "pods", "Object": "object", "External": "external"}
	for i, m := range h.metrics() {
		path := fmt.Sprintf("spec.metrics[%d]", i)
		switch source := sources[m.kind]; {
		case source == "":
			return fmt.Errorf("%s.type is %q; expected Resource, ContainerResource, Pods, Object or External", path, m.kind)
		case userobjects.Get(o, path+"."+source) == nil:
			return fmt.Errorf("%s has the type %s, but no field %s; add it, or change the type", path, m.kind, source)
		case m.target <= 0:
			return fmt.Errorf("%s.%s.target: expected a value, averageValue or averageUtilization above 0 that suits the type", path, source)
		}
	}
	for _, direction := range []string{"scaleUp", "scaleDown"} {
		path := "spec.behavior." + direction + ".policies"
		if userobjects.Get(o, path) != nil && len(userobjects.Items(o, path)) == 0 {
			return fmt.Errorf("%s is empty; add a policy, or remove the field", path)
		}
	}
	return nil
}

// validateScaledObject checks a ScaledObject whose triggers userobjects.Set.UseScaledObject has replaced.
func validateScaledObject(o *unstructured.Unstructured) error {
	triggers := userobjects.Items(o, "spec.triggers")
	if len(triggers) == 0 {
		return fmt.Errorf("spec.triggers: expected a list of at least one trigger")
	}
	i := slices.IndexFunc(triggers, func(path string) bool {
		text, _ := userobjects.Get(o, path+".metadata.threshold").(string)
		threshold, err := strconv.ParseFloat(text, 64)
		return err == nil && (threshold <= 0 || math.IsNaN(threshold) || math.IsInf(threshold, 0))
	})
	if i >= 0 && userobjects.Get(o, "spec.advanced.scalingModifiers") == nil { // a formula has its own target
		return fmt.Errorf("%s has the threshold %v; expected a number above 0", triggers[i], userobjects.Get(o, triggers[i]+".metadata.threshold"))
	}
	return nil
}
