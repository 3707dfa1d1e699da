package canary

import (
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Titles of the first two phases of an update.
const (
	PhaseUpdate  = "update to v2"
	PhaseV2Ready = "v2 becomes ready"
)

// Timeline builds a run phase by phase on the controller model, so that each phase can depend on
// the state after the previous one. Phase titles must be unique.
type Timeline struct {
	*rollouts.Simulator
	validationErr error
}

// NewTimeline returns a timeline in which v1 is deployed and ready.
func NewTimeline(rules rollouts.ReleaseRules, spec rollouts.Spec) *Timeline {
	return &Timeline{Simulator: rollouts.NewDeployedSimulator(rules, spec)}
}

// AddPhase adds a phase with the given moves. If they complete a promotion, the phase also includes
// the scale-down of the old ReplicaSet.
func (c *Timeline) AddPhase(title string, moves ...rollouts.RolloutMove) {
	c.StartPhase(title, moves...)
	for c.RecordPhaseIfEmpty(); c.Machine.Status().FullyPromoted() && c.ElapseScaleDownDelay(); {
	}
}

// UpdateToV2 deploys v2 and makes its pods ready.
func (c *Timeline) UpdateToV2() {
	c.AddPhase(PhaseUpdate, rollouts.Deploy(runner.V2))
	c.RampUp(PhaseV2Ready, runner.V2, 0)
}

// RampUp adds a phase that makes pods of version ready one by one, up to pods, or all if pods is 0.
// Timed pauses elapse along the way.
func (c *Timeline) RampUp(title, version string, pods int) {
	c.StartPhase(title)
	c.ReadyOneByOne(version, pods)
	c.AddPhase(title)
}

// RampUpIfUnready calls RampUp for all pods if version has any unready pod.
func (c *Timeline) RampUpIfUnready(title, version string) {
	if c.Machine.HasUnavailablePods(version) {
		c.RampUp(title, version, 0)
	}
}

// WaitForScaleDown adds a phase that waits for the next scale-down deadline, if there is one.
func (c *Timeline) WaitForScaleDown(title string) {
	c.StartPhase(title)
	c.ElapseScaleDownDelay()
}

// ReplicaSetOf returns the simulated ReplicaSet of version.
func (c *Timeline) ReplicaSetOf(version string) rollouts.ReplicaSet {
	rs, _ := c.Machine.ReplicaSet(version)
	return rs
}

// RejectIf records a validation error for field if the condition holds. Only the first error is
// kept.
func (c *Timeline) RejectIf(condition bool, field, format string, args ...any) {
	if condition && c.validationErr == nil {
		c.validationErr = scenario.NewFieldError(field, format, args...)
	}
}

// BuildPlan converts a timeline to a plan with the common canary claims. The callback, if not nil,
// adds the scenario's own claims.
func (p *Params) BuildPlan(c *Timeline, addClaims func(*runner.RolloutPlan, *judge.Prediction)) *runner.RolloutPlan {
	plan := runner.NewPlan(c.Result(), p.QuietPeriod)
	plan.PodReadyInterval, plan.Guards = p.PodReadyInterval.AsTimeDuration(), defaultGuards
	plan.ValidationErr, plan.Rules = c.validationErr, c.Machine.Rules()
	plan.AddClaims = func(out *judge.Prediction) {
		out.Claims, out.SeriesDefinitions = commonClaims(plan), append(out.SeriesDefinitions, definitions(plan)...)
		if addClaims != nil {
			addClaims(plan, out)
		}
	}
	return plan
}
