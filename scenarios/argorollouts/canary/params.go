// Package canary implements the scenarios about canary updates. In each one, a Rollout with a
// stable v1 starts an update to v2, and then something happens to it: an abort, a promotion, an
// edit, autoscaling or another deployment. Each scenario has a Markdown page in this directory.
package canary

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/routing"
)

var defaultGuards = runner.GuardSet{{Name: routing.GuardOverload, Metric: routing.GuardOverload},
	{Name: runner.GuardMissingPodsAlias, Metric: routing.GuardMissingPodsPercent}, {Name: "nowhere", Metric: routing.GuardNoReadyPodTraffic}}

// GuardDescriptions returns a description of each safety limit (guard) that the canary scenarios check, by ID.
func GuardDescriptions() map[string]string { return defaultGuards.Descriptions() }

// Params holds the Rollout settings and timings that several canary scenarios share.
type Params struct {
	rolloutspec.Manifest
	Replicas             int               `json:"replicas" min:"0" max:"200" doc:"spec.replicas of the Rollout"`
	MinPodsPerReplicaSet int               `json:"minPodsPerReplicaSet" min:"0" max:"200" unset:"0" doc:"minimum pods of a ReplicaSet that is not scaled to zero; 0 leaves it unset"`
	Steps                rolloutspec.Steps `json:"steps" doc:"canary steps, in Rollout syntax or short form: [20, pause forever]"`
	Routing              string            `json:"routing" enum:"services,subsets,none" doc:"Istio traffic splitting: two Services, DestinationRule subsets, or none (split by pod count)"`
	DynamicStableScale   bool              `json:"dynamicStableScale" doc:"scale the stable ReplicaSet with its share of the traffic"`
	// PodReadyInterval is the time between two pods becoming ready. The minimum is 200 ms, which the
	// controller can still follow on a busy machine.
	PodReadyInterval scenario.Duration `json:"ramp" min:"200ms" max:"1m" doc:"interval at which new pods become ready"`
	QuietPeriod      scenario.Duration `json:"quiet" min:"5s" max:"1h" doc:"how long the Rollout must stay unchanged after the last move"`
}

// DefaultParams returns the parameters of a canary update with 10 replicas that pauses at 50 % of the
// traffic.
func DefaultParams() Params {
	return Params{
		Replicas: 10, Routing: string(rollouts.RoutingServices),
		Steps:            rolloutspec.PauseAtWeights(50),
		PodReadyInterval: scenario.Duration(500 * time.Millisecond), QuietPeriod: scenario.Duration(10 * time.Second),
	}
}

// Remarks returns notes for the report: which canary steps are skipped, and which values come from the
// user's manifest.
func (p *Params) Remarks() []string {
	return append(p.Steps.SkippedStepNotes(), p.Manifest.Remarks()...)
}

// ModelSpec returns the Rollout spec for the model. abortDelay sets abortScaleDownDelaySeconds, and -1
// leaves it unset. Old ReplicaSets are scaled down after the minimum delay of one second.
func (p *Params) ModelSpec(abortDelay int) rollouts.Spec {
	return rollouts.Spec{
		Replicas: p.Replicas, MinPodsPerReplicaSet: p.MinPodsPerReplicaSet, Steps: p.Steps.ModelSteps(),
		Routing: rollouts.Routing(p.Routing), PingPong: p.UserRollout.SimulatesPingPong(),
		ScaleDownDelaySeconds: 1, AbortScaleDownDelaySeconds: runner.NilIfNegative(abortDelay), DynamicStableScale: p.DynamicStableScale,
	}
}

// Check rejects parameters that the controller would reject. The rules for a canary without traffic
// routing mirror pkg/apis/rollouts/validation/validation.go:286-333 (v1.8.2).
func (p *Params) Check(runner.Environment) error {
	if err := p.Steps.Check(); err != nil || rollouts.Routing(p.Routing) != rollouts.RoutingNone {
		return err
	}
	if p.DynamicStableScale {
		return scenario.NewFieldError("dynamicStableScale",
			"dynamic scaling of the stable ReplicaSet needs traffic routing; set routing to services or subsets")
	}
	for i, step := range p.Steps {
		if step.SetCanaryScale != nil {
			return scenario.NewFieldError(fmt.Sprintf("steps[%d].setCanaryScale", i),
				"a setCanaryScale step needs traffic routing; set routing to services or subsets, or remove the step")
		}
	}
	return nil
}
