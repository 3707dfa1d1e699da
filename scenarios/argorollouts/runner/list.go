package runner

import (
	"cmp"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// MoveList is a fixed sequence of actions on a Rollout, such as deploying, making pods ready and
// promoting.
type MoveList = []rollouts.RolloutMove

// DeployInitialVersion returns a simulator in which v1 is deployed and fully ready. The simulator
// is still in the set-up phase.
func DeployInitialVersion(m *rollouts.Machine) *rollouts.Simulator {
	p := rollouts.NewSimulator(m)
	p.StartPhase(stepSetUp, rollouts.Deploy(rollouts.V1), rollouts.AllowReadyPods(rollouts.V1, m.Spec().Replicas),
		rollouts.AdvanceClock(rollouts.CreationGapSeconds))
	return p
}

// PlanFromMoves returns a plan that deploys v1, applies the setUp moves, and then runs each drill
// move as a phase of its own. event becomes the plan's Event.
func PlanFromMoves(on Environment, event string, spec rollouts.Spec, quiet scenario.Duration, setUp MoveList,
	drill ...MoveList) *RolloutPlan {
	p := DeployInitialVersion(rollouts.NewMachine(on.Rules, spec))
	p.StartPhase(stepSetUp, setUp...)
	p.EndSetUp()
	for i, mv := range slices.Concat(drill...) {
		p.StartPhase(fmt.Sprintf("%d: %s", i+1, mv), mv)
	}
	out := NewPlan(p.Result(), quiet)
	out.Event, out.Gap, out.ValidationErr = event, out.firstLoop("course"), out.SetUpGap("course", on.Version).Err()
	return out
}

// ReadyOneByOne returns moves that make a version's pods ready one at a time. The version starts
// with from ready pods and ends with to.
func ReadyOneByOne(version string, from, to int) (out MoveList) {
	for n := from + 1; n <= to; n++ {
		out = append(out, rollouts.AllowReadyPods(version, n))
	}
	return out
}

// CanaryParams holds the Rollout settings of those canary scenarios whose actions do not depend on how
// the controller reacts.
type CanaryParams struct {
	rolloutspec.Manifest
	Replicas             int               `json:"replicas" min:"1" max:"50" doc:"spec.replicas of the Rollout"`
	MinPodsPerReplicaSet int               `json:"minPodsPerReplicaSet" min:"0" max:"50" unset:"0" doc:"minimum pods of a ReplicaSet that is not scaled to zero; 0 leaves it unset"`
	Steps                rolloutspec.Steps `json:"steps" doc:"canary steps, starting with a weight and an indefinite pause: [50, pause forever, 100]"`
	Routing              string            `json:"routing" enum:"services,subsets" doc:"Istio traffic splitting: two Services, or DestinationRule subsets"`
	DynamicStableScale   bool              `json:"dynamicStableScale" doc:"scale the stable ReplicaSet with its share of the traffic"`
	ScaleDownDelay       int               `json:"scaleDownDelaySeconds" min:"1" max:"600" doc:"seconds that the old ReplicaSet keeps its pods after a promotion"`
}

// DefaultCanaryParams returns a Rollout with ten pods that pauses at 50 % of the traffic.
func DefaultCanaryParams() CanaryParams {
	return CanaryParams{
		Replicas: 10, Routing: string(rollouts.RoutingServices), ScaleDownDelay: 2,
		Steps: rolloutspec.Steps{rolloutspec.SetWeight(50), rolloutspec.PauseIndefinitely(), rolloutspec.SetWeight(100)},
	}
}

// ModelSpec returns the Rollout spec for the model.
func (c CanaryParams) ModelSpec() rollouts.Spec {
	return rollouts.Spec{
		Replicas: c.Replicas, MinPodsPerReplicaSet: c.MinPodsPerReplicaSet, Steps: c.Steps.ModelSteps(),
		Routing:               rollouts.Routing(c.Routing),
		ScaleDownDelaySeconds: c.ScaleDownDelay, DynamicStableScale: c.DynamicStableScale,
	}
}

// Adapt replaces the timed pauses of a user's manifest with indefinite ones, which the script
// promotes.
func (c *CanaryParams) Adapt(given func(param string) bool) (notes []string) {
	if !given("steps") {
		c.Steps, notes = c.Steps.WithIndefinitePauses()
	}
	return notes
}

// Remarks returns notes for the report: which canary steps are skipped, and which values come from the
// user's manifest.
func (c *CanaryParams) Remarks() []string {
	return append(c.Steps.SkippedStepNotes(), c.Manifest.Remarks()...)
}

// Check rejects parameters that the controller would reject, and steps whose end the script cannot
// control.
func (c CanaryParams) Check(on Environment) error {
	return cmp.Or(on.CheckMinPods(c.MinPodsPerReplicaSet, c.Replicas), ValidateCanarySteps("steps", c.Steps))
}

// FindGap returns a gap for values whose result the model cannot predict, and nil otherwise.
func (c CanaryParams) FindGap() *Gap {
	if !c.DynamicStableScale || c.MinPodsPerReplicaSet == 0 {
		return nil
	}
	return &Gap{Param: "minPodsPerReplicaSet",
		Reason: "with both minPodsPerReplicaSet and dynamicStableScale, the result depends on which ReplicaSet is scaled first"}
}

// ValidateCanarySteps returns an error unless the canary steps start with a weight above 0 and an indefinite
// pause, at which the scenario acts. It also rejects setCanaryScale steps and timed pauses.
func ValidateCanarySteps(field string, steps rolloutspec.Steps) error {
	if err := steps.Check(); err != nil {
		return err
	}
	if len(steps) < 2 || steps[0].SetWeight == nil || *steps[0].SetWeight == 0 || steps[1].Pause == nil {
		return scenario.NewFieldError(field,
			"the canary steps %s must start with a weight above 0 and an indefinite pause, such as [50, pause forever, 100]", steps)
	}
	for _, step := range steps {
		if step.SetCanaryScale != nil || step.Pause != nil && step.Pause.Duration != nil {
			return scenario.NewFieldError(field,
				"in this scenario, the canary steps %s may contain only weights and indefinite pauses (written as \"pause forever\")",
				steps)
		}
	}
	return nil
}

// MovesToFirstPause returns moves that deploy version and make the pods of its first step ready one
// by one. Pods created later become ready immediately.
func (c CanaryParams) MovesToFirstPause(version string) MoveList {
	pods := rollouts.ReplicasForWeight(c.Replicas, *c.Steps[0].SetWeight, 100)
	pods = min(max(pods, c.MinPodsPerReplicaSet), c.Replicas)
	return slices.Concat(MoveList{rollouts.Deploy(version)}, ReadyOneByOne(version, 0, pods),
		MoveList{rollouts.AllowReadyPods(version, c.Replicas)})
}

// PromoteEachPause returns one promote move for each pause in steps.
func PromoteEachPause(steps rolloutspec.Steps) MoveList {
	var out MoveList
	for _, step := range steps {
		if step.Pause != nil {
			out = append(out, rollouts.MoveOfKind(rollouts.MovePromote))
		}
	}
	return out
}

// WaitForScaleDown returns a move that waits out scaleDownDelaySeconds, after which the old
// ReplicaSet has no pods.
func (c CanaryParams) WaitForScaleDown() MoveList {
	return MoveList{rollouts.AdvanceClock(c.ScaleDownDelay)}
}
