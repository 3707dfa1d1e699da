package upgrademidflight

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/canary"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Plan simulates the update with the old release's rules up to the upgrade, and with the new
// release's rules after it.
func (p *Params) Plan(runner.Environment) *runner.RolloutPlan {
	from, _ := rollouts.RulesFor(scenario.ModelVersion(p.FromVersion))
	to, _ := rollouts.RulesFor(scenario.ModelVersion(p.ToVersion))
	// Find out whether the change of release alone affects a Rollout that is in the middle of an
	// update.
	_, cause := rollouts.NewUpgradeHistory(rollouts.UpgradeTraits{CreatedByUpdate: true, WaitsForManualPromotion: true,
		PausedMidUpdate:           true,
		AnalysisStepOmitsDefaults: p.UpdateStateAtUpgrade == whenAnalysing}, from.Group).ChangeVersion(to.Group)
	c := p.setUp(from)
	last, next := p.advanceToUpgrade(c)
	p.checkUpgradePoint(c)
	if p.LeaderElection {
		c.AddPhase(p.stepStart())
	}
	p.addShutdownPhase(c, last)
	c.StartPhase(stepNoController)
	if p.UnblockDuringDowntime {
		c.Apply(next)
	}
	c.RecordPhaseIfEmpty()
	c.Machine.ReplaceController(to)
	if cause.Effect == rollouts.EffectStepsRestarted {
		c.Machine.InvalidateStepsHash()
	}
	c.AddPhase(p.stepTakeover())
	if !p.UnblockDuringDowntime {
		addPendingMove(c, next)
	}
	finishUpdate(c)
	plan := p.BuildPlan(c, func(plan *runner.RolloutPlan, out *judge.Prediction) {
		upgradePredictor{plan, p, cause, from.Group}.addTo(out)
	})
	plan.TestsUpgrade = true
	return plan
}

// rollbackRevisions is the Rollout's rollbackWindow.revisions in the rolling-back case.
const rollbackRevisions = 3

// setUp simulates the initial deployment of v1. If the scenario tests a rollback, it also updates to
// v2 and promotes it.
func (p *Params) setUp(from rollouts.ReleaseRules) *canary.Timeline {
	spec := p.ModelSpec(p.AbortScaleDownDelay)
	if i := slices.IndexFunc(spec.Steps, func(s rollouts.CanaryStep) bool {
		return s.Pause != nil && s.Pause.Indefinite
	}); i >= 0 && p.UpdateStateAtUpgrade == whenAnalysing {
		spec.Steps[i] = rollouts.AnalysisStep()
	}
	if p.UpdateStateAtUpgrade != whenRollingBack {
		return canary.NewTimeline(from, spec)
	}
	spec.RollbackWindowRevisions = rollbackRevisions
	c := canary.NewTimeline(from, spec)
	c.StartPhase(stepSetUp, rollouts.Deploy(rollouts.V2), rollouts.MoveOfKind(rollouts.MovePromoteFull))
	c.MakePodsReady(stepSetUp, rollouts.V2, 0)
	c.EndSetUp()
	return c
}

// advanceToUpgrade simulates the update up to the point where the controller is replaced. It returns
// two actions: last, which the old controller is still handling when it stops (if any), and next,
// which the update needs in order to continue.
func (p *Params) advanceToUpgrade(c *canary.Timeline) (last, next rollouts.RolloutMove) {
	switch writes := p.StopPoint == stopAtWeightWrite; p.UpdateStateAtUpgrade {
	case whenScaling:
		c.AddPhase(canary.PhaseTitleUpdateToV2, rollouts.Deploy(rollouts.V2))
		if writes { // a promotion would skip a step that is complete but not yet recorded as complete
			return readyHalf(c, rollouts.V2), next
		}
		return last, readyHalf(c, rollouts.V2)
	case whenRollingBack:
		c.AddPhase(rollouts.PhaseTitleRollBackToV1, rollouts.Deploy(rollouts.V1))
		if writes {
			return rollouts.AllowReadyPods(rollouts.V1, 1), rollouts.AllowReadyPods(rollouts.V1, p.Replicas)
		}
		return last, readyHalf(c, rollouts.V1)
	case whenAborting:
		c.UpdateToV2()
		if writes {
			return rollouts.MoveOfKind(rollouts.MoveAbort), rollouts.AdvanceClock(p.AbortScaleDownDelay)
		}
		c.AddPhase("abort", rollouts.MoveOfKind(rollouts.MoveAbort))
		if c.Machine.HasUnavailablePods(rollouts.V1) {
			return last, readyHalf(c, rollouts.V1)
		}
		seconds, _ := c.Machine.SecondsToNextScaleDown()
		return last, rollouts.AdvanceClock(seconds)
	}
	c.UpdateToV2()
	if p.UpdateStateAtUpgrade == whenAnalysing {
		return last, rollouts.MoveOfKind(rollouts.MoveAnalysisPasses)
	}
	return last, rollouts.MoveOfKind(rollouts.MovePromote)
}

// readyHalf makes half of a version's unready pods ready, and returns the move that makes the rest
// ready.
func readyHalf(c *canary.Timeline, version string) rollouts.RolloutMove {
	rs := c.ReplicaSetOf(version)
	c.MakePodsReady("some of "+version+" becomes ready", version, rs.Available+(rs.SpecReplicas-rs.Available)/2)
	return rollouts.AllowReadyPods(version, c.ReplicaSetOf(version).SpecReplicas)
}

// checkUpgradePoint rejects parameters with which the update is not in the requested state (paused,
// scaling and so on) when the controller is replaced.
func (p *Params) checkUpgradePoint(c *canary.Timeline) {
	s := c.Machine.Status()
	rs := c.ReplicaSetOf(s.CurrentVersion)
	c.RejectIf(p.UpdateStateAtUpgrade != whenRollingBack && s.FullyPromoted(), "steps",
		"the canary steps %s have no indefinite pause, so the update finishes before the controller is replaced; add one", p.Steps)
	c.RejectIf(p.UpdateStateAtUpgrade == whenAnalysing && !c.Machine.IsWaitingForAnalysis(), "steps",
		"with steps %s and %d replicas, the update never reaches its analysis step; add an indefinite pause, "+
			"which the analysis replaces",
		p.Steps, p.Replicas)
	c.RejectIf(p.UpdateStateAtUpgrade == whenPaused && !s.Paused, "steps",
		"with steps %s and %d replicas, the update never reaches a pause; add an indefinite pause",
		p.Steps, p.Replicas)
	c.RejectIf((p.UpdateStateAtUpgrade == whenScaling || p.UpdateStateAtUpgrade == whenRollingBack && p.StopPoint == stopWhenIdle) &&
		(rs.Available == 0 || rs.Available == rs.SpecReplicas),
		"steps", "with steps %s and %d replicas, the first setWeight step has a pod count of %d; raise its weight to get at least 2",
		p.Steps, p.Replicas, rs.SpecReplicas)
	c.RejectIf(p.UpdateStateAtUpgrade == whenAborting && p.StopPoint == stopWhenIdle && !s.Abort, "steps",
		"with steps %s, the Rollout does not stay aborted until the controller is replaced; use other steps", p.Steps)
}

// addShutdownPhase simulates stopping the old controller. If last is set, the controller stops in the
// middle of reconciling that action, so the events of that reconcile are not expected.
func (p *Params) addShutdownPhase(c *canary.Timeline, last rollouts.RolloutMove) {
	if last.Kind != rollouts.MoveNone {
		c.AddPhase(p.stepEnd(), last)
		rows := c.Result().Rows
		rows[len(rows)-1].Events = nil
	}
	c.StartPhase(p.stepEnd(), rollouts.MoveOfKind(map[string]rollouts.MoveKind{stopGracefully: rollouts.MoveStopController,
		stopByKill: rollouts.MoveKillController}[p.StopMethod]))
}

// addPendingMove simulates the action that lets the update continue, such as a promotion, after the
// new controller has started.
func addPendingMove(c *canary.Timeline, next rollouts.RolloutMove) {
	switch {
	case next.Kind == rollouts.MoveAllowReadyPods: // the controller sees the pods become ready one by one
		c.MakePodsReady("the rest of "+next.Version+" becomes ready", next.Version, next.Count)
	case next.Kind == rollouts.MoveAdvanceClock:
		c.AddPhase(phaseAbortDelay, next)
	// An analysis that is no longer running needs no result: the update has restarted from its first
	// step.
	case next.Kind == rollouts.MovePromote, next.Kind == rollouts.MoveAnalysisPasses && c.Machine.IsWaitingForAnalysis():
		c.AddPhase(string(next.Kind), next)
	}
}

// Stored format: recordings identify a step by the title of its phase.
const phaseAbortDelay = "abort delay"

// maxPhases limits the phases that finishUpdate simulates, in case the update makes no progress.
const maxPhases = 20

// finishUpdate makes pods ready, promotes pauses and waits out delays until nothing is pending.
func finishUpdate(c *canary.Timeline) {
	for n, suffix := 1, ""; n <= maxPhases; n, suffix = n+1, fmt.Sprintf(", %d", n+1) {
		_, delayed := c.Machine.SecondsToNextScaleDown()
		switch s := c.Machine.Status(); {
		case c.Machine.HasUnavailablePods(rollouts.V1):
			c.MakeAllPodsReady("v1 becomes whole"+suffix, rollouts.V1)
		case c.Machine.HasUnavailablePods(rollouts.V2):
			c.MakeAllPodsReady("v2 becomes whole"+suffix, rollouts.V2)
		case s.Abort && delayed && c.PhaseTitle == phaseAbortDelay+suffix: // the new controller has set its own deadline
			c.WaitForScaleDown(c.PhaseTitle + ", again")
		case s.Abort && delayed:
			c.WaitForScaleDown(phaseAbortDelay + suffix)
		case c.Machine.IsWaitingForAnalysis():
			c.AddPhase("analysis passes"+suffix, rollouts.MoveOfKind(rollouts.MoveAnalysisPasses))
		case s.Paused:
			c.AddPhase("promote the pause"+suffix, rollouts.MoveOfKind(rollouts.MovePromote))
		default:
			return
		}
	}
}
