// Package canary holds what the scenarios of a canary update share: a Rollout whose v1 is stable
// goes on to v2, stops somewhere, and something happens to it. Their claims go leg by leg.
package canary

import (
	"cmp"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Base is that of scenarios whose parameters embed Params.
type Base struct{ runner.Base }

var guards = runner.Guards{{Name: runner.Overload, Is: runner.Overload}, {Name: runner.Missing, Is: runner.MissingPercent}, {Name: "nowhere", Is: runner.Nobody}}

func (Base) Guards() map[string]string { return guards.Names() }

// Params are the parameters that the scenarios share.
type Params struct {
	rolloutspec.Manifest
	Replicas             int               `json:"replicas" min:"0" max:"200" doc:"replicas of the Rollout"`
	MinPodsPerReplicaSet int               `json:"minPodsPerReplicaSet" min:"0" max:"200" unset:"0" doc:"least pods of a ReplicaSet that has any; 0 leaves it unset"`
	Steps                rolloutspec.Steps `json:"steps" doc:"canary steps as in a Rollout (setWeight, pause, setCanaryScale), or short: [20, pause forever]; the update stops at the first pause without end"`
	Routing              string            `json:"routing" enum:"services,subsets,none" doc:"what Istio tells the versions apart by: two Services, or two subsets of a DestinationRule; none is the basic canary, whose pods are its weights"`
	DynamicStableScale   bool              `json:"dynamicStableScale" doc:"scale the stable ReplicaSet with its share of the traffic"`
	Ramp                 scenario.Duration `json:"ramp" min:"200ms" max:"1m" doc:"one more pod of a version becomes ready each"` // a controller on a busy machine still follows 200 ms
	Quiet                scenario.Duration `json:"quiet" min:"5s" max:"1h" doc:"how long nothing may change after the end"`
}

// DefaultParams is an update that goes to half of the traffic and waits.
func DefaultParams() Params {
	return Params{
		Replicas: 10, Routing: string(rollouts.RoutingServices),
		Steps: rolloutspec.Steps{rolloutspec.SetWeight(50), rolloutspec.Forever()},
		Ramp:  scenario.Duration(500 * time.Millisecond), Quiet: scenario.Duration(10 * time.Second),
	}
}

// Remarks are those on the steps and on the manifest.
func (p *Params) Remarks() []string { return append(p.Steps.Notes(), p.Manifest.Remarks()...) }

// Check refuses what the controller would refuse, before anything starts.
func (p *Params) Check(runner.Setting) error {
	return cmp.Or(p.Steps.Check(), p.checkBasic())
}

// Model is the part of the Rollout that the model reads, with an abortScaleDownDelaySeconds that
// -1 leaves unset. A version that was replaced goes as soon as it can.
func (p *Params) Model(abortDelay int) rollouts.Spec {
	return rollouts.Spec{
		Replicas: p.Replicas, MinPods: p.MinPodsPerReplicaSet, Steps: p.Steps.Model(), Routing: rollouts.Routing(p.Routing),
		ScaleDownDelaySeconds: 1, AbortScaleDownDelaySeconds: runner.Set(abortDelay), DynamicStableScale: p.DynamicStableScale,
	}
}

// checkBasic follows the controller's own validation of a canary without traffic routing
// (pkg/apis/rollouts/validation/validation.go:286-333, v1.8.2).
func (p *Params) checkBasic() error {
	if rollouts.Routing(p.Routing) != rollouts.RoutingNone {
		return nil
	}
	if p.DynamicStableScale {
		return scenario.Refuse("dynamicStableScale", "does not go with routing: none, which always scales the stable ReplicaSet down")
	}
	for i, step := range p.Steps {
		if step.SetCanaryScale != nil {
			return scenario.Refuse(fmt.Sprintf("steps[%d].setCanaryScale", i), "does not go with routing: none, where pods are the weights")
		}
	}
	return nil
}
