package canary

import (
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Titles of the legs that an update begins with.
const (
	LegUpdate = "update to v2"
	LegGrow   = "v2 becomes ready"
)

// A Course is the legs of a run, of which the next depends on where the last has led. No two
// share a title.
type Course struct {
	*rollouts.Player
	refused error
}

// NewCourse brings v1 up.
func NewCourse(rules rollouts.Rules, spec rollouts.Spec) *Course {
	return &Course{Player: rollouts.Ramped(rules, spec)}
}

// Turn is a leg of some moves; what a promotion in it replaces goes in it, too.
func (c *Course) Turn(title string, moves ...rollouts.Move) {
	c.Leg(title, moves...)
	for c.Look(); c.Machine.Status().FullyPromoted() && c.Delay(); {
	}
}

// Update applies v2 and lets its pods become ready.
func (c *Course) Update() {
	c.Turn(LegUpdate, rollouts.Deploy(runner.V2))
	c.Ramp(LegGrow, runner.V2, 0)
}

// Ramp lets pods of a version become ready until so many are, 0 for all, and timed pauses end.
func (c *Course) Ramp(title, version string, pods int) {
	c.Leg(title)
	c.Grow(version, pods)
	c.Turn(title)
}

// Heal is Ramp if the version misses a pod.
func (c *Course) Heal(title, version string) {
	if c.Machine.Missing(version) {
		c.Ramp(title, version, 0)
	}
}

// Wait waits for the next scale-down deadline, if there is one.
func (c *Course) Wait(title string) {
	c.Leg(title)
	c.Delay()
}

// Set is the ReplicaSet of a version.
func (c *Course) Set(version string) rollouts.ReplicaSet {
	rs, _ := c.Machine.ReplicaSet(version)
	return rs
}

// RefuseIf refuses the parameters for where they have led, unless they are refused already.
func (c *Course) RefuseIf(so bool, field, format string, args ...any) {
	if so && c.refused == nil {
		c.refused = scenario.Refuse(field, format, args...)
	}
}

// Planned is the plan of a course. Own adds to what is claimed of every course.
func (p *Params) Planned(c *Course, own func(*runner.Plan, *judge.Prediction)) *runner.Plan {
	plan := runner.NewPlan(c.Play(), p.Quiet)
	plan.Ramp, plan.Guards, plan.Refused, plan.Rules = p.Ramp.Std(), guards, c.refused, c.Machine.Rules()
	plan.Ask = func(out *judge.Prediction) {
		out.Claims, out.Definitions = claims(plan), append(out.Definitions, definitions(plan)...)
		if own != nil {
			own(plan, out)
		}
	}
	return plan
}
