package rollout

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Model returns the Rollout spec for the model.
func (p *Params) Model() rollouts.Spec {
	out := rollouts.Spec{
		Replicas: p.Replicas, MinPods: p.MinPodsPerReplicaSet, Steps: p.Steps.Model(), Routing: rollouts.Routing(p.Routing),
		WindowRevisions: p.RollbackWindow, ScaleDownDelaySeconds: p.ScaleDownDelay, DynamicStableScale: p.DynamicStableScale,
		AbortScaleDownDelaySeconds: runner.NilIfNegative(p.AbortDelay),
	}
	if p.Script.endsAnalyses() {
		out.Steps, _ = p.Steps.ModelWithAnalyses()
	}
	if p.UserRollout != nil {
		p.addManifestFields(&out, p.UserRollout.Object().Spec)
	}
	return out
}

// addManifestFields copies the fields that only a user's manifest can set into out.
func (p *Params) addManifestFields(out *rollouts.Spec, spec v1alpha1.RolloutSpec) {
	if n := spec.ProgressDeadlineSeconds; n != nil {
		out.ProgressDeadlineSeconds = int(*n)
	}
	out.ProgressDeadlineAbort = spec.ProgressDeadlineAbort
	if b := spec.Strategy.BlueGreen; b != nil {
		out.Steps, out.Routing = nil, ""
		out.BlueGreen = &rollouts.BlueGreen{Approval: b.AutoPromotionEnabled != nil && !*b.AutoPromotionEnabled,
			AutoPromotionSeconds: int(b.AutoPromotionSeconds)}
		out.BlueGreen.Analysis, out.MaxUnavailable = p.UserRollout.Analysed && p.Script.endsAnalyses(),
			scaledValue(b.MaxUnavailable, p.Replicas, false)
		if n := b.PreviewReplicaCount; n != nil {
			out.BlueGreen.PreviewReplicas = new(int(*n))
		}
		return
	}
	c := spec.Strategy.Canary
	out.PingPong = c.PingPong != nil
	out.MaxSurge, out.MaxUnavailable = scaledValue(c.MaxSurge, p.Replicas, true), scaledValue(c.MaxUnavailable, p.Replicas, false)
	if t := c.ReplicaProgressThreshold; t != nil {
		kind := rollouts.ThresholdPods
		if t.Type == v1alpha1.ProgressTypePercentage {
			kind = rollouts.ThresholdPercent
		}
		out.Threshold = &rollouts.Threshold{Type: kind, Value: int(t.Value)}
	}
	if t := c.TrafficRouting; t != nil && t.Istio != nil {
		out.SecondService = len(t.Istio.VirtualServices) > 1
		out.RoutesOmitted = p.Live != nil && p.Live.Route != ""
	}
}

// scaledValue resolves an absolute number or a percentage of replicas. It returns nil if n is
// unset.
func scaledValue(n *intstr.IntOrString, replicas int, up bool) *int {
	if n == nil {
		return nil
	}
	out, err := intstr.GetScaledValueFromIntOrPercent(n, replicas, up)
	if err != nil {
		return nil // the API server rejects such a value
	}
	return &out
}

// Fields holds the Rollout fields that a set move can change. They are named like the scenario's
// parameters.
type Fields struct {
	MinPodsPerReplicaSet *int  `json:"minPodsPerReplicaSet,omitempty"`
	DynamicStableScale   *bool `json:"dynamicStableScale,omitempty"`
	RollbackWindow       *int  `json:"rollbackWindow,omitempty"`
	ScaleDownDelay       *int  `json:"scaleDownDelaySeconds,omitempty"`
	AbortDelay           *int  `json:"abortScaleDownDelaySeconds,omitempty"`
}

func (f Fields) check() error {
	if f == (Fields{}) {
		return errors.New("set: expected minPodsPerReplicaSet, dynamicStableScale, rollbackWindow, scaleDownDelaySeconds or abortScaleDownDelaySeconds")
	}
	as := defaultParams()
	text, _ := json.Marshal(f)
	return cmp.Or(json.Unmarshal(text, as), scenario.CheckBounds(as))
}

// applyTo returns a copy of s with the fields that are set in f.
func (f Fields) applyTo(s rollouts.Spec) *rollouts.Spec {
	s.MinPods, s.DynamicStableScale = ptr.Deref(f.MinPodsPerReplicaSet, s.MinPods), ptr.Deref(f.DynamicStableScale, s.DynamicStableScale)
	s.WindowRevisions, s.ScaleDownDelaySeconds = ptr.Deref(f.RollbackWindow, s.WindowRevisions),
		ptr.Deref(f.ScaleDownDelay, s.ScaleDownDelaySeconds)
	if f.AbortDelay != nil {
		s.AbortScaleDownDelaySeconds = runner.NilIfNegative(*f.AbortDelay)
	}
	return &s
}

// String returns a phrase such as "rollbackWindow 3".
func (f Fields) String() string {
	text, _ := json.Marshal(f)
	return strings.NewReplacer(`{`, "", `}`, "", `"`, "", ":", " ", ",", ", ").Replace(string(text))
}
