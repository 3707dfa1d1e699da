package canary

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// stepLoad is the step in which the load changes and the HPA reacts.
const stepLoad = "the load changes"

// newestHPARules are the HPA model rules that every simulation uses.
var newestHPARules, _ = hpa.RulesFor("newest")

// initialHPA returns the HPA model before its first sync.
func (p *AutoscaledParams) initialHPA() hpa.Autoscaler {
	return newestHPARules.NewAutoscaler(hpa.ReplicaBounds{Min: p.MinReplicas, Max: p.MaxReplicas}, hpa.PodMetricUsage{}, p.Replicas)
}

// hpaTimeline simulates a canary update together with an HPA. The HPA syncs whenever the Rollout is
// idle, and each scaling decision becomes a separate script step.
type hpaTimeline struct {
	*Timeline
	autoscaler hpa.Autoscaler
	load       hpa.ExternalMetric
}

func (p *AutoscaledParams) simulate(rules rollouts.ReleaseRules) *hpaTimeline {
	c := &hpaTimeline{Timeline: NewTimeline(rules, p.ModelSpec(-1)),
		autoscaler: p.initialHPA().SyncWithExternalMetric(autoscaling.LoadToExternalMetric(p.InitialLoadPercent), p.Replicas),
		load:       autoscaling.LoadToExternalMetric(p.InitialLoadPercent)}
	c.AddPhase(PhaseTitleUpdateToV2, rollouts.Deploy(rollouts.V2))
	c.syncHPA()
	if p.LoadChangePoint != loadWhileScaling {
		c.grow(phaseV2Ready, rollouts.V2)
	}
	if p.LoadChangePoint == loadWhileFinishing {
		c.promote(c.hasPausesLeft)
	}
	c.load = autoscaling.LoadToExternalMetric(p.NewLoadPercent)
	c.autoscaler = c.autoscaler.SyncWithExternalMetric(c.load, c.Result().FinalRow().TotalDesiredPods())
	c.AddPhase(stepLoad, rollouts.Scale(c.autoscaler.CurrentReplicas))
	c.syncHPA()
	c.grow("v2 becomes ready under the new load", rollouts.V2)
	if p.LoadChangePoint == loadWhilePaused {
		c.promoteIfPaused()
		c.grow("v2 becomes ready after the pause", rollouts.V2)
	}
	c.readyStableToThreshold()
	c.grow("v1 becomes ready", rollouts.V1)
	c.grow("v2 becomes ready after v1", rollouts.V2)
	c.promote(func() bool { return true })
	return c
}

// grow simulates that all unready pods of the given version become ready.
func (c *hpaTimeline) grow(name, version string) {
	if c.Machine.HasUnavailablePods(version) {
		c.growTo(name, version, 0)
	}
}

// readyStableToThreshold makes stable pods ready up to the number that the controller requires before
// it shifts traffic (rollout/trafficrouting.go:138, v1.8.2). The last of these pods gets its own
// script step, so that its effect can be checked separately.
func (c *hpaTimeline) readyStableToThreshold() {
	rules := c.Machine.Rules()
	at := rollouts.View{Spec: new(c.Machine.Spec()), Status: new(c.Machine.Status())}
	needs := rules.RequiredStablePods(at.Spec, at.CurrentSetWeight())
	for n := max(1, needs-1); n <= needs; n++ {
		if rs := c.ReplicaSetOf(rollouts.V1); rs.Available < n && n < rs.SpecReplicas {
			c.growTo(fmt.Sprintf("%d pods of v1 are ready", n), rollouts.V1, n)
		}
	}
}

// growTo makes pods of a version ready until maxReady are, or all if maxReady is 0. That takes longer
// than an HPA sync period, so growTo rejects parameters with which the HPA would scale meanwhile.
func (c *hpaTimeline) growTo(name, version string, maxReady int) {
	before := len(c.Result().Rows)
	c.MakePodsReady(name, version, maxReady)
	for _, r := range c.Result().Rows[before:] {
		n := c.autoscaler.SyncWithExternalMetric(c.load, r.TotalDesiredPods()).CurrentReplicas
		c.RejectIf(n != c.autoscaler.CurrentReplicas, "steps",
			"the result would depend on HPA timing: step %q has %d pods, at which the HPA would set %d replicas instead of %d",
			name, r.TotalDesiredPods(), n, c.autoscaler.CurrentReplicas)
	}
	c.syncHPA()
}

// syncHPA syncs the HPA against the idle Rollout until the replica count stops changing.
func (c *hpaTimeline) syncHPA() {
	for {
		before := c.autoscaler.CurrentReplicas
		c.autoscaler = c.autoscaler.SyncWithExternalMetric(c.load, c.Result().FinalRow().TotalDesiredPods())
		if c.autoscaler.CurrentReplicas == before {
			return
		}
		c.AddPhase(fmt.Sprintf("the autoscaler scales to %d", c.autoscaler.CurrentReplicas), rollouts.Scale(c.autoscaler.CurrentReplicas))
	}
}

// promote promotes the Rollout past one pause step after another. After each promotion it calls more,
// and stops if that returns false. Otherwise it makes the new canary pods ready.
func (c *hpaTimeline) promote(more func() bool) {
	for c.promoteIfPaused() && more() {
		c.grow(fmt.Sprintf("v2 becomes ready after step %d", c.Machine.Status().CurrentStepIndex), rollouts.V2)
	}
}

// promoteIfPaused promotes the Rollout if it is paused, and reports whether it did.
func (c *hpaTimeline) promoteIfPaused() bool {
	s := c.Machine.Status()
	if !s.Paused {
		return false
	}
	c.AddPhase(fmt.Sprintf("promote past step %d", s.CurrentStepIndex+1), rollouts.MoveOfKind(rollouts.MovePromote))
	c.syncHPA()
	return true
}

// hasPausesLeft reports whether any remaining step is a pause.
func (c *hpaTimeline) hasPausesLeft() bool {
	steps := c.Machine.Spec().Steps
	return slices.ContainsFunc(steps[min(c.Machine.Status().CurrentStepIndex, len(steps)):],
		func(s rollouts.CanaryStep) bool { return s.Pause != nil })
}

// isUserCommand reports whether the move is a deployment of v2 or a promotion.
func isUserCommand(stop rollouts.MoveResult) bool {
	return stop.PhaseTitle == PhaseTitleUpdateToV2 && stop.Move.Kind == rollouts.MoveDeploy || stop.Move.Kind == rollouts.MovePromote
}
