package canary

import (
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Titles of the first two phases of an update.
const (
	LegUpdate = "update to v2"
	LegGrow   = "v2 becomes ready"
)

// Timeline builds a run phase by phase on the controller model, so that each phase can depend on
// the state after the previous one. Phase titles must be unique.
type Course struct {
	*rollouts.Player
	refused error
}

// NewTimeline returns a timeline in which v1 is deployed and ready.
func NewCourse(rules rollouts.Rules, spec rollouts.Spec) *Course {
	return &Course{Player: rollouts.Ramped(rules, spec)}
}

// AddPhase adds a phase with the given moves. If they complete a promotion, the phase also includes
// the scale-down of the old ReplicaSet.
func (c *Course) Turn(title string, moves ...rollouts.Move) {
	c.Leg(title, moves...)
	for c.Look(); c.Machine.Status().FullyPromoted() && c.Delay(); {
	}
}

// UpdateToV2 deploys v2 and makes its pods ready.
func (c *Course) Update() {
	c.Turn(LegUpdate, rollouts.Deploy(runner.V2))
	c.Ramp(LegGrow, runner.V2, 0)
}

// RampUp adds a phase that makes pods of version ready one by one, up to pods, or all if pods is 0.
// Timed pauses elapse along the way.
func (c *Course) Ramp(title, version string, pods int) {
	c.Leg(title)
	c.Grow(version, pods)
	c.Turn(title)
}

// RampUpIfMissing calls RampUp for all pods if version has any unready pod.
func (c *Course) Heal(title, version string) {
	if c.Machine.Missing(version) {
		c.Ramp(title, version, 0)
	}
}

// WaitForScaleDown adds a phase that waits for the next scale-down deadline, if there is one.
func (c *Course) Wait(title string) {
	c.Leg(title)
	c.Delay()
}

// ReplicaSetOf returns the simulated ReplicaSet of version.
func (c *Course) Set(version string) rollouts.ReplicaSet {
	rs, _ := c.Machine.ReplicaSet(version)
	return rs
}

// RejectIf records a validation error for field if the condition holds. Only the first error is
// kept.
func (c *Course) RefuseIf(so bool, field, format string, args ...any) {
	if so && c.refused == nil {
		c.refused = scenario.Refuse(field, format, args...)
	}
}

// BuildPlan converts a timeline to a plan with the common canary claims. The callback, if not nil,
// adds the scenario's own claims.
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
