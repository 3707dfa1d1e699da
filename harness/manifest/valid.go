package manifest

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation"
)

// InvalidReason returns why the API server or the controller would reject a Rollout, or "". It
// finds unrendered templates, fields of the wrong type, and specs that the controller calls
// InvalidSpec.
func InvalidReason(ro Object) string {
	if isUnrendered(ro.Object) {
		return "it is a Helm template: render it first"
	}
	if wrong := validation.IsDNS1123Subdomain(ro.GetName()); len(wrong) > 0 {
		return fmt.Sprintf("it is not valid: its name is %q: %s", ro.GetName(), wrong[0])
	}
	var typed v1alpha1.Rollout
	if err := ConvertUnstructured(ro.Object, &typed); err != nil {
		return "it is not valid: " + err.Error()
	}
	if typed.Spec.Selector == nil && typed.Spec.WorkloadRef == nil {
		return "it has neither spec.selector nor spec.workloadRef, as a patch of Kustomize: render it first"
	}
	if text := specViolation(&typed.Spec); text != "" {
		return "it is not valid: " + text
	}
	return ""
}

// ConvertUnstructured converts an unstructured object to its API type. Unlike the standard converter, it names
// the field that has the wrong type.
func ConvertUnstructured(object map[string]any, into any) error {
	err := runtime.DefaultUnstructuredConverter.FromUnstructured(object, into)
	if err == nil {
		return nil
	}
	raw, _ := json.Marshal(object) // anything read from YAML can be marshalled
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](json.Unmarshal(raw, into)); ok {
		return fmt.Errorf("%s is a %s, expected %s", wrong.Field, wrong.Value, wrong.Type)
	}
	return err
}

// isUnrendered reports whether any string in v still holds a Helm template action.
func isUnrendered(v any) bool {
	switch v := v.(type) {
	case string:
		return strings.Contains(v, "{{") && helmPlaceholder.MatchString(v)
	case []any:
		return slices.ContainsFunc(v, isUnrendered)
	case map[string]any:
		for _, item := range v {
			if isUnrendered(item) {
				return true
			}
		}
	}
	return false
}

// specViolation describes the first validation error in a Rollout spec, or returns "". It checks
// only the controller's most commonly broken rules (pkg/apis/rollouts/validation/validation.go:98,
// v1.8.3).
func specViolation(spec *v1alpha1.RolloutSpec) string {
	canary, blueGreen := spec.Strategy.Canary, spec.Strategy.BlueGreen
	switch {
	case canary == nil && blueGreen == nil:
		return "spec.strategy has neither canary nor blueGreen"
	case canary != nil && blueGreen != nil:
		return "spec.strategy has both canary and blueGreen"
	case spec.Replicas != nil && *spec.Replicas < 0:
		return "spec.replicas is negative"
	case blueGreen != nil && blueGreen.ActiveService == blueGreen.PreviewService:
		return "spec.strategy.blueGreen has the same Service, or none, as activeService and previewService"
	}
	if canary != nil {
		if text := invalidCanary(canary); text != "" {
			return "spec.strategy.canary" + text
		}
	}
	if spec.WorkloadRef != nil {
		return ""
	}
	selector, err := metav1.LabelSelectorAsSelector(spec.Selector)
	switch {
	case err != nil:
		return fmt.Sprintf("spec.selector: %v", err)
	case selector.Empty():
		return "spec.selector is empty"
	case !selector.Matches(labels.Set(spec.Template.Labels)):
		return "spec.selector does not match the labels of spec.template"
	case len(spec.Template.Spec.Containers) == 0:
		return "spec.template has no containers"
	}
	return ""
}

// CanaryStepFields lists the fields of a canary step, for use in messages.
const CanaryStepFields = "setWeight, pause, setCanaryScale, analysis, experiment, setHeaderRoute, setMirrorRoute, plugin"

func invalidCanary(canary *v1alpha1.CanaryStrategy) string {
	switch {
	case canary.CanaryService != "" && canary.CanaryService == canary.StableService:
		return " has the same Service as canaryService and stableService"
	case canary.TrafficRouting == nil && canary.ScaleDownDelaySeconds != nil:
		return ".scaleDownDelaySeconds needs trafficRouting"
	case canary.TrafficRouting == nil && canary.DynamicStableScale:
		return ".dynamicStableScale needs trafficRouting"
	}
	most := int32(100)
	if canary.TrafficRouting != nil && canary.TrafficRouting.MaxTrafficWeight != nil {
		most = *canary.TrafficRouting.MaxTrafficWeight
	}
	for i, step := range canary.Steps {
		if step == (v1alpha1.CanaryStep{}) { // the API server drops misspelt fields
			return fmt.Sprintf(".steps[%d] has none of %s", i, CanaryStepFields)
		}
		if w := step.SetWeight; w != nil && (*w < 0 || *w > most) {
			return fmt.Sprintf(".steps[%d].setWeight is %d, expected 0 to %d", i, *w, most)
		}
	}
	return ""
}
