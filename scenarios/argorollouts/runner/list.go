package runner

import (
	"cmp"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// A List is moves that are the same whatever the controller does.
type List = []rollouts.Move

// First is a player that has brought v1 up, and goes on with the set-up.
func First(m *rollouts.Machine) *rollouts.Player {
	p := rollouts.NewPlayer(m)
	p.Leg(StepSetUp, rollouts.Deploy(V1), rollouts.Ready(V1, m.Spec().Replicas), rollouts.Elapse(rollouts.Apart))
	return p
}

// Listed is the plan of a set-up after v1 and of a drill, in which each move is a leg.
func Listed(on Setting, spec rollouts.Spec, quiet scenario.Duration, setUp List, drill ...List) *Plan {
	p := First(rollouts.NewMachine(on.Rules, spec))
	p.Leg(StepSetUp, setUp...)
	p.Begin()
	for i, mv := range slices.Concat(drill...) {
		p.Leg(fmt.Sprintf("%d: %s", i+1, mv), mv)
	}
	out := NewPlan(p.Play(), quiet)
	out.Refused = out.Rests(on.Version)
	return out
}

// OneByOne are moves that let the pods of a version become ready one after the other, up
// to a number, the first being after from.
func OneByOne(version string, from, to int) (out List) {
	for n := from + 1; n <= to; n++ {
		out = append(out, rollouts.Ready(version, n))
	}
	return out
}

// Canary are the parameters that lists about a canary share.
type Canary struct {
	rolloutspec.Manifest
	Replicas             int               `json:"replicas" min:"1" max:"50" doc:"replicas of the Rollout"`
	MinPodsPerReplicaSet int               `json:"minPodsPerReplicaSet" min:"0" max:"50" unset:"0" doc:"least pods of a ReplicaSet that has any; 0 leaves it unset"`
	Steps                rolloutspec.Steps `json:"steps" doc:"canary steps: setWeight, first of all, and pauses without an end, which the script promotes; short: [50, pause forever, 100]"`
	Routing              string            `json:"routing" enum:"services,subsets" doc:"what Istio tells the versions apart by: two Services, or two subsets of a DestinationRule"`
	DynamicStableScale   bool              `json:"dynamicStableScale" doc:"scale the stable ReplicaSet with its share of the traffic"`
	ScaleDownDelay       int               `json:"scaleDownDelaySeconds" min:"1" max:"600" doc:"how long the old ReplicaSet is kept after a promotion"`
}

// DefaultCanary is ten pods and a pause at half of the traffic.
func DefaultCanary() Canary {
	return Canary{
		Replicas: 10, Routing: string(rollouts.RoutingServices), ScaleDownDelay: 2,
		Steps: rolloutspec.Steps{rolloutspec.SetWeight(50), rolloutspec.Forever(), rolloutspec.SetWeight(100)},
	}
}

// Spec is the Rollout as the model knows it.
func (c Canary) Spec() rollouts.Spec {
	return rollouts.Spec{
		Replicas: c.Replicas, MinPods: c.MinPodsPerReplicaSet, Steps: c.Steps.Model(), Routing: rollouts.Routing(c.Routing),
		ScaleDownDelaySeconds: c.ScaleDownDelay, DynamicStableScale: c.DynamicStableScale,
	}
}

// Adapt takes a manifest's timed pauses for such as the script promotes.
func (c *Canary) Adapt(given func(param string) bool) (notes []string) {
	if !given("steps") {
		c.Steps, notes = c.Steps.Endless()
	}
	return notes
}

// Remarks are those on the steps and on the manifest.
func (c *Canary) Remarks() []string { return append(c.Steps.Notes(), c.Manifest.Remarks()...) }

// Check refuses what the controller would refuse, and steps of which the script does not
// know when they end.
func (c Canary) Check(on Setting) error {
	if c.DynamicStableScale && c.MinPodsPerReplicaSet > 0 {
		return scenario.Refuse("minPodsPerReplicaSet", "does not go with dynamicStableScale here: the order in which both ReplicaSets are sized would decide")
	}
	return cmp.Or(on.CheckMinPods(c.MinPodsPerReplicaSet, c.Replicas), CheckSteps("steps", c.Steps))
}

// CheckSteps refuses steps that do not begin with a weight above 0 and a pause without an
// end, where the script interferes, and others than setWeight and such pauses.
func CheckSteps(field string, steps rolloutspec.Steps) error {
	if err := steps.Check(); err != nil {
		return err
	}
	if len(steps) < 2 || steps[0].SetWeight == nil || *steps[0].SetWeight == 0 || steps[1].Pause == nil {
		return scenario.Refuse(field, "%s: expected a weight above 0 and a pause first, such as [50, pause forever, 100]", steps)
	}
	for _, step := range steps {
		if step.SetCanaryScale != nil || step.Pause != nil && step.Pause.Duration != nil {
			return scenario.Refuse(field, "%s: expected weights and pauses without an end only", steps)
		}
	}
	return nil
}

// First is how many pods the canary has at the first weight of the steps.
func (c Canary) First(steps rolloutspec.Steps) int {
	n := rollouts.ShareOf(c.Replicas, *steps[0].SetWeight, 100)
	return min(max(n, c.MinPodsPerReplicaSet), c.Replicas)
}

// ToPause deploys a version, lets the pods of its first weight become ready one by one,
// and those that come later as they come.
func (c Canary) ToPause(version string) List {
	out := append(List{rollouts.Deploy(version)}, OneByOne(version, 0, c.First(c.Steps))...)
	return append(out, rollouts.Ready(version, c.Replicas))
}

// Promotions are as many promotions as the steps have pauses.
func Promotions(steps rolloutspec.Steps) List {
	var out List
	for _, step := range steps {
		if step.Pause != nil {
			out = append(out, rollouts.Do(rollouts.ActPromote))
		}
	}
	return out
}

// Gone lets the delay pass after which an old ReplicaSet has no pods.
func (c Canary) Gone() List { return List{rollouts.Elapse(c.ScaleDownDelay)} }
