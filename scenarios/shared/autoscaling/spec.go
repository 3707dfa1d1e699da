package autoscaling

import (
	"errors"
	"fmt"
	"slices"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// KindHPA is the kind of a HorizontalPodAutoscaler.
const KindHPA = "HorizontalPodAutoscaler"

// An HPA is the autoscaler that a load move runs.
type HPA struct {
	*autoscalingv2.HorizontalPodAutoscaler
	// IsSample is set if the workload has no HPA of its own.
	IsSample bool
	// podSpec supplies the resource requests in a prediction.
	podSpec corev1.PodSpec
	// notModeled is why the model cannot predict this HPA, or nil.
	notModeled error
}

// SampleHPA returns the HPA for a workload that has none. It targets 100Mi of memory per pod.
func SampleHPA(w recording.Workload) *HPA {
	ref, maximum := autoscalingv2.CrossVersionObjectReference{APIVersion: "apps/v1", Kind: string(w.Kind), Name: w.Name}, 5000
	if w.Kind == recording.KindRollout {
		ref.APIVersion, maximum = "argoproj.io/v1alpha1", 500
	}
	out, err := NewHPA("workload/autoscaler.yaml", "", 1, maximum)
	if err != nil {
		panic(err) // the manifest is embedded
	}
	out.Spec.ScaleTargetRef, out.Spec.Metrics = ref, out.Spec.Metrics[:1] // without the heartbeat
	return &HPA{HorizontalPodAutoscaler: out, IsSample: true}
}

// FindHPA returns the workload's HPA among the user's objects, or SampleHPA. set may be nil.
func FindHPA(set *userobjects.Set, w recording.Workload) *HPA {
	if set == nil {
		return SampleHPA(w)
	}
	out := SelectHPA(set.OfKind(KindHPA), set, w)
	err := manifest.ConvertUnstructured(tree.MapAt(set.TemplateSource().Object, "spec", "template", "spec"), &out.podSpec)
	if !out.IsSample && (err != nil || out.podSpec.Resources != nil) {
		out.notModeled = errors.New("the model does not cover the resource requests of this pod template")
	}
	return out
}

// SelectHPA returns the HPA that scales the workload, with the bounds that the user declared, or SampleHPA.
// declared may be nil.
func SelectHPA(candidates []*unstructured.Unstructured, declared *userobjects.Set, w recording.Workload) *HPA {
	i := slices.IndexFunc(candidates, func(o *unstructured.Unstructured) bool {
		return userobjects.Get(o, "spec.scaleTargetRef.kind") == string(w.Kind) && userobjects.Get(o, "spec.scaleTargetRef.name") == w.Name
	})
	if i < 0 {
		return SampleHPA(w)
	}
	o, out := declared.WithDeclaredBounds(candidates[i]), &HPA{HorizontalPodAutoscaler: &autoscalingv2.HorizontalPodAutoscaler{}}
	if err := manifest.ConvertUnstructured(o.Object, out.HorizontalPodAutoscaler); err != nil {
		out.notModeled = fmt.Errorf("%s is invalid: %w", userobjects.Title(o), err)
	}
	for _, field := range []string{"metrics", "behavior"} {
		if _, isSet := o.GetAnnotations()["autoscaling.alpha.kubernetes.io/"+field]; isSet {
			out.notModeled = fmt.Errorf("the model does not cover the %s in the annotations of %s", field, userobjects.Title(o))
		}
	}
	if b := out.Spec.Behavior; b != nil && slices.ContainsFunc([]*autoscalingv2.HPAScalingRules{b.ScaleUp, b.ScaleDown},
		func(r *autoscalingv2.HPAScalingRules) bool { return r != nil && r.Tolerance != nil }) {
		out.notModeled = fmt.Errorf("the model does not cover the tolerance in spec.behavior of %s", userobjects.Title(o))
	}
	if len(out.Spec.Metrics) == 0 { // autoscaling/v1, or the API's default
		percent, isSet := userobjects.Get(o, "spec.targetCPUUtilizationPercentage").(int64)
		if !isSet {
			percent = 80
		}
		out.Spec.Metrics = []autoscalingv2.MetricSpec{{Type: autoscalingv2.ResourceMetricSourceType,
			Resource: &autoscalingv2.ResourceMetricSource{Name: corev1.ResourceCPU,
				Target: autoscalingv2.MetricTarget{Type: autoscalingv2.UtilizationMetricType, AverageUtilization: new(int32(percent))}}}}
	}
	return out
}

// Notes returns the notes for the result of a script that runs this HPA.
func (h *HPA) Notes() []string {
	if h.IsSample {
		return []string{"the workload has no HPA, so the move load runs a sample HPA on memory"}
	}
	out := []string{fmt.Sprintf("the move load runs the first sync of a copy of HPA %s, with simulated values of its own metrics", h.Name)}
	for _, m := range h.metrics() {
		if m.whyUnserved != "" {
			out = append(out, fmt.Sprintf("not run: the %s of HPA %s, because %s; the controller treats it as unavailable", m, h.Name, m.whyUnserved))
		}
	}
	return out
}

// MetricNames describes each metric, such as "External metric waiting_requests".
func (h *HPA) MetricNames() []string {
	return lists.Map(h.metrics(), metric.String)
}

// HasPerPodTarget reports whether a metric's target is an amount for each pod.
func (h *HPA) HasPerPodTarget() bool {
	return slices.ContainsFunc(h.metrics(), func(m metric) bool { return m.formula != hpa.TotalValue })
}

// MinReplicasAfterLoad returns the lowest replica count that a load move can leave.
func (h *HPA) MinReplicasAfterLoad(current int) int {
	spec := h.modelSpec()
	if spec.Behavior != nil && spec.Behavior.Down.WindowSeconds == 0 {
		return min(current, spec.Bounds.Min)
	}
	return min(current, spec.Bounds.Max)
}

// modelSpec returns the bounds and the behavior in the form that the model takes.
func (h *HPA) modelSpec() hpa.Spec {
	out := hpa.Spec{Bounds: hpa.ReplicaBounds{Min: int(ptr.Deref(h.Spec.MinReplicas, 1)), Max: int(h.Spec.MaxReplicas)}}
	if b := h.Spec.Behavior; b != nil {
		out.Behavior = hpa.DefaultBehavior()
		overrideRules(&out.Behavior.Up, b.ScaleUp)
		overrideRules(&out.Behavior.Down, b.ScaleDown)
	}
	return out
}

func overrideRules(rules *hpa.ScalingRules, with *autoscalingv2.HPAScalingRules) {
	if with == nil {
		return
	}
	selected := ptr.Deref(with.SelectPolicy, "")
	rules.SelectsMin, rules.IsDisabled = selected == autoscalingv2.MinChangePolicySelect, selected == autoscalingv2.DisabledPolicySelect
	rules.WindowSeconds = int(ptr.Deref(with.StabilizationWindowSeconds, int32(rules.WindowSeconds)))
	if with.Policies != nil {
		rules.Policies = nil
	}
	for _, p := range with.Policies {
		rules.Policies = append(rules.Policies, hpa.Policy{Value: int(p.Value), IsPercent: p.Type == autoscalingv2.PercentScalingPolicy})
	}
}
