package rolloutscript

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// ModelSpec returns the Rollout spec for the model.
func (p *Params) ModelSpec() rollouts.Spec {
	out := rollouts.Spec{
		Replicas: p.Replicas, MinPodsPerReplicaSet: p.MinPodsPerReplicaSet, Steps: p.steps().ModelSteps(),
		Routing:                 rollouts.Routing(p.Routing),
		RollbackWindowRevisions: p.RollbackWindow, ScaleDownDelaySeconds: p.ScaleDownDelay, DynamicStableScale: p.DynamicStableScale,
		AbortScaleDownDelaySeconds: runner.NilIfNegative(p.AbortScaleDownDelay),
	}
	if p.Script.endsAnalyses() {
		out.Steps, _ = p.steps().ModelStepsWithAnalyses()
	}
	if p.UserRollout != nil {
		p.addManifestFields(&out, p.UserRollout.Spec())
		p.addAnalyses(&out)
	}
	return out
}

// addManifestFields copies the fields that only a user's manifest can set into out.
func (p *Params) addManifestFields(out *rollouts.Spec, spec *v1alpha1.RolloutSpec) {
	out.TemplateFromWorkloadRef = spec.WorkloadRef != nil
	if b := spec.Strategy.BlueGreen; b != nil {
		out.Steps, out.Routing = nil, ""
		out.BlueGreen = &rollouts.BlueGreen{HasPrePromotionAnalysis: p.UserRollout.HasPrePromotionAnalysis && p.Script.endsAnalyses()}
		rolloutspec.ReadFixedFields(out, spec)
		out.MaxUnavailable, out.MaxUnavailablePercent = podsOrPercent(b.MaxUnavailable)
		return
	}
	rolloutspec.ReadFixedFields(out, spec)
	c := spec.Strategy.Canary
	out.PingPong = c.PingPong != nil
	out.MaxSurge, out.MaxSurgePercent = podsOrPercent(c.MaxSurge)
	out.MaxUnavailable, out.MaxUnavailablePercent = podsOrPercent(c.MaxUnavailable)
	out.TrafficEntersStableService = p.UserRollout.TrafficEntersStableService && out.Routing == rollouts.RoutingNone
	if t := c.TrafficRouting; t != nil && t.Istio != nil {
		out.HasSecondVirtualService = len(t.Istio.VirtualServices) > 1
		out.RoutesOmitted = p.LiveRollout != nil && p.LiveRollout.SoleRouteName != "" || p.UserRollout.OmitsNamedRoute()
	}
}

// podsOrPercent returns n as either a number of pods or a percentage. Both are nil if n is unset.
func podsOrPercent(n *intstr.IntOrString) (pods, percent *int) {
	value, err := intstr.GetScaledValueFromIntOrPercent(n, 100, false)
	switch {
	case err != nil: // unset, or a value that the controller rejects
		return nil, nil
	case n.Type == intstr.String:
		return nil, &value
	}
	return &value, nil
}

// SpecEdits holds the Rollout fields that a set move can change. They are named like the scenario's
// parameters.
type SpecEdits struct {
	MinPodsPerReplicaSet *int  `json:"minPodsPerReplicaSet,omitempty"`
	DynamicStableScale   *bool `json:"dynamicStableScale,omitempty"`
	RollbackWindow       *int  `json:"rollbackWindow,omitempty"`
	ScaleDownDelay       *int  `json:"scaleDownDelaySeconds,omitempty"`
	AbortScaleDownDelay  *int  `json:"abortScaleDownDelaySeconds,omitempty"`
}

func (f SpecEdits) check() error {
	if f == (SpecEdits{}) {
		return errors.New("set: specify at least one of minPodsPerReplicaSet, dynamicStableScale, rollbackWindow, " +
			"scaleDownDelaySeconds or abortScaleDownDelaySeconds")
	}
	as := defaultParams()
	text, _ := json.Marshal(f)
	return cmp.Or(json.Unmarshal(text, as), scenario.CheckBounds(as))
}

// applyTo returns a copy of s with the fields that are set in f.
func (f SpecEdits) applyTo(s rollouts.Spec) *rollouts.Spec {
	f.byParam().ApplyToModel(&s)
	return &s
}

// byParam returns the fields that are set in f.
func (f SpecEdits) byParam() (out rolloutspec.ParamEdits) {
	text, _ := json.Marshal(f)
	_ = json.Unmarshal(text, &out) // f holds only numbers and bools
	return out
}

// String returns a phrase such as "rollbackWindow 3".
func (f SpecEdits) String() string {
	text, _ := json.Marshal(f)
	return strings.NewReplacer(`{`, "", `}`, "", `"`, "", ":", " ", ",", ", ").Replace(string(text))
}
