package canary

import (
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Names of the first two script steps of a canary update.
const (
	PhaseTitleUpdateToV2 = "update to v2"
	phaseV2Ready         = "v2 becomes ready"
)

// Timeline simulates a canary update one phase at a time, so that each phase can depend on the state
// after the previous one. Each phase becomes a script step in a real run, so titles must be unique.
type Timeline struct {
	*rollouts.Simulator
	// Event names what happens to the Rollout; see runner.RolloutPlan.
	Event         string
	validationErr error
}

// NewTimeline returns a timeline in which v1 is deployed and ready.
func NewTimeline(rules rollouts.ReleaseRules, spec rollouts.Spec) *Timeline {
	return &Timeline{Simulator: rollouts.NewDeployedSimulator(rules, spec), Event: "a canary update"}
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
	c.AddPhase(PhaseTitleUpdateToV2, rollouts.Deploy(rollouts.V2))
	c.MakePodsReady(phaseV2Ready, rollouts.V2, 0)
}

// MakePodsReady adds a phase in which pods of a version become ready one by one, until the given number is
// ready (0 means all). Timed pause steps elapse meanwhile.
func (c *Timeline) MakePodsReady(title, version string, pods int) {
	c.StartPhase(title)
	c.ReadyOneByOne(version, pods)
	c.AddPhase(title)
}

// MakeAllPodsReady adds a phase in which the unready pods of a version become ready one by one. It does
// nothing if all are ready.
func (c *Timeline) MakeAllPodsReady(title, version string) {
	if c.Machine.HasUnavailablePods(version) {
		c.MakePodsReady(title, version, 0)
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

// BuildPlan converts a simulated update into a plan that can be run and judged, with the predictions
// that all canary scenarios share. If addClaims is not nil, it adds the scenario's own predictions.
func (p *Params) BuildPlan(c *Timeline, addClaims func(*runner.RolloutPlan, *judge.Prediction)) *runner.RolloutPlan {
	plan := runner.NewPlan(c.Result(), p.QuietPeriod)
	plan.PodReadyInterval, plan.Guards = p.PodReadyInterval.AsTimeDuration(), defaultGuards
	plan.CountsAllWrites = true
	plan.Event, plan.ValidationErr, plan.Rules = c.Event, c.validationErr, c.Machine.Rules()
	plan.AddClaims = func(out *judge.Prediction) {
		out.Claims, out.SeriesDefinitions = commonClaims(plan), append(out.SeriesDefinitions, definitions(plan)...)
		out.UncomparedSeries = WriteSeriesNames(plan, recording.ResourceRollouts, recording.ResourceReplicaSets)
		if addClaims != nil {
			addClaims(plan, out)
		}
	}
	return plan
}
