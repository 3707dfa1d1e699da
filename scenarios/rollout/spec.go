package rollout

import (
	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/moves"
)

// Model is the Rollout as the model knows it.
func (p *Params) Model() rollouts.Spec {
	out := rollouts.Spec{
		Replicas: p.Replicas, MinPods: p.MinPodsPerReplicaSet, Steps: p.Steps.Model(), Routing: rollouts.Routing(p.Routing),
		WindowRevisions: p.RollbackWindow, ScaleDownDelaySeconds: p.ScaleDownDelay, DynamicStableScale: p.DynamicStableScale,
		AbortScaleDownDelaySeconds: moves.Set(p.AbortDelay),
	}
	if p.Subject != nil {
		p.manifest(&out, p.Subject.Object().Spec)
	}
	return out
}

// manifest adds what only a manifest of somebody's own says.
func (p *Params) manifest(out *rollouts.Spec, spec v1alpha1.RolloutSpec) {
	if n := spec.ProgressDeadlineSeconds; n != nil {
		out.ProgressDeadlineSeconds = int(*n)
	}
	out.ProgressDeadlineAbort = spec.ProgressDeadlineAbort
	if b := spec.Strategy.BlueGreen; b != nil {
		out.Steps, out.Routing = nil, ""
		out.BlueGreen = &rollouts.BlueGreen{Approval: b.AutoPromotionEnabled != nil && !*b.AutoPromotionEnabled, AutoPromotionSeconds: int(b.AutoPromotionSeconds)}
		if n := b.PreviewReplicaCount; n != nil {
			out.BlueGreen.PreviewReplicas = new(int(*n))
		}
		return
	}
	c := spec.Strategy.Canary
	out.MaxSurge, out.MaxUnavailable = pods(c.MaxSurge, p.Replicas, true), pods(c.MaxUnavailable, p.Replicas, false)
	if t := c.ReplicaProgressThreshold; t != nil {
		kind := rollouts.ThresholdPods
		if t.Type == v1alpha1.ProgressTypePercentage {
			kind = rollouts.ThresholdPercent
		}
		out.Threshold = &rollouts.Threshold{Type: kind, Value: int(t.Value)}
	}
	if t := c.TrafficRouting; t != nil && t.Istio != nil {
		out.SecondService = len(t.Istio.VirtualServices) > 1
		out.RoutesOmitted = p.Found != nil && p.Found.Route != ""
	}
}

// pods is a number or a share of the replicas, nil where it is not set.
func pods(n *intstr.IntOrString, replicas int, up bool) *int {
	if n == nil {
		return nil
	}
	out, err := intstr.GetScaledValueFromIntOrPercent(n, replicas, up)
	if err != nil {
		return nil // which the API server refuses
	}
	return &out
}
