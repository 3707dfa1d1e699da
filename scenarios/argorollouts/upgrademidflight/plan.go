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
func (p *Params) Plan(runner.Setting) *runner.Plan {
	from, _ := rollouts.RulesFor(scenario.ModelVersion(p.From))
	to, _ := rollouts.RulesFor(scenario.ModelVersion(p.To))
	// Use the upgrade-noop model to find the upgrade's effect on a Rollout with an update in
	// progress.
	_, cause := rollouts.NewLife(rollouts.Member{Updated: true, Pauses: true, Paused: true, BareAnalysis: p.When == Analysing}, from.Group).Change(to.Group)
	c := p.setUp(from)
	last, next := p.begin(c)
	p.suits(c)
	if p.Election {
		c.Turn(p.stepStart())
	}
	p.end(c, last)
	c.Leg(stepAway)
	if p.Meanwhile {
		c.Make(next)
	}
	c.Look()
	c.Machine.Replace(to)
	if cause.Effect == rollouts.Restarted {
		c.Machine.ForgetSteps()
	}
	c.Turn(p.stepTakes())
	if !p.Meanwhile {
		watched(c, next)
	}
	finish(c)
	return p.Planned(c, func(plan *runner.Plan, out *judge.Prediction) { key{plan, p, cause, from.Group}.ask(out) })
}

// rollbackRevisions is the Rollout's rollbackWindow.revisions in the rolling-back case.
const window = 3

// setUp deploys v1. In the rolling-back case it also promotes v2.
func (p *Params) setUp(from rollouts.Rules) *canary.Course {
	spec := p.Model(p.AbortDelay)
	if i := slices.IndexFunc(spec.Steps, func(s rollouts.Step) bool { return s.Pause != nil && s.Pause.Indefinite }); i >= 0 && p.When == Analysing {
		spec.Steps[i] = rollouts.AnalysisStep()
	}
	if p.When != RollingBack {
		return canary.NewCourse(from, spec)
	}
	spec.WindowRevisions = window
	c := canary.NewCourse(from, spec)
	c.Leg(stepSetUp, rollouts.Deploy(runner.V2), rollouts.Do(rollouts.ActPromoteFull))
	c.Ramp(stepSetUp, runner.V2, 0)
	c.Begin()
	return c
}

// advanceToUpgrade simulates the update up to the point where the controller is replaced. last is
// the move that the old controller is still handling when it stops, if any. next is the move that
// the update then waits for.
func (p *Params) begin(c *canary.Course) (last, next rollouts.Move) {
	switch writes := p.At == AtWrite; p.When {
	case Scaling:
		c.Turn(canary.LegUpdate, rollouts.Deploy(runner.V2))
		if writes { // a promotion would skip a step that is complete but not yet recorded as complete
			return half(c, runner.V2), next
		}
		return last, half(c, runner.V2)
	case RollingBack:
		c.Turn(rollouts.LegRollback, rollouts.Deploy(runner.V1))
		if writes {
			return rollouts.Ready(runner.V1, 1), rollouts.Ready(runner.V1, p.Replicas)
		}
		return last, half(c, runner.V1)
	case Aborting:
		c.Update()
		if writes {
			return rollouts.Do(rollouts.ActAbort), rollouts.Elapse(p.AbortDelay)
		}
		c.Turn("abort", rollouts.Do(rollouts.ActAbort))
		if c.Machine.Missing(runner.V1) {
			return last, half(c, runner.V1)
		}
		seconds, _ := c.Machine.NextDeadline()
		return last, rollouts.Elapse(seconds)
	}
	c.Update()
	if p.When == Analysing {
		return last, rollouts.Do(rollouts.ActPass)
	}
	return last, rollouts.Do(rollouts.ActPromote)
}

// readyHalf makes half of a version's unready pods ready, and returns the move that makes the rest
// ready.
func half(c *canary.Course, version string) rollouts.Move {
	rs := c.Set(version)
	c.Ramp("some of "+version+" becomes ready", version, rs.Available+(rs.Size-rs.Available)/2)
	return rollouts.Ready(version, c.Set(version).Size)
}

// checkUpgradePoint rejects parameters with which the update is not in the state that When requires
// at the upgrade.
func (p *Params) suits(c *canary.Course) {
	s := c.Machine.Status()
	rs := c.Set(s.Current)
	c.RefuseIf(p.When != RollingBack && s.FullyPromoted(), "steps", "%s never stops, so the update is over when the controller is replaced; expected a pause without end", p.Steps)
	c.RefuseIf(p.When == Analysing && !c.Machine.Analysing(), "steps", "with %s and %d replicas the update never gets to its analysis", p.Steps, p.Replicas)
	c.RefuseIf(p.When == Paused && !s.Paused, "steps", "with %s and %d replicas the update never gets to a pause", p.Steps, p.Replicas)
	c.RefuseIf((p.When == Scaling || p.When == RollingBack && p.At == AtRest) && (rs.Available == 0 || rs.Available == rs.Size),
		"steps", "with %s and %d replicas the first weight wants %d pods, of which there is none to wait for; expected one that wants at least 2", p.Steps, p.Replicas, rs.Size)
	c.RefuseIf(p.When == Aborting && p.At == AtRest && !s.Abort, "steps", "%s: the abort does not last", p.Steps)
}

// addShutdownPhase adds the phase in which the old controller stops. If last is a move, the
// controller stops during the final reconcile for that move, so that reconcile's events are
// dropped.
func (p *Params) end(c *canary.Course, last rollouts.Move) {
	if last.Act != rollouts.ActNone {
		c.Turn(p.stepEnd(), last)
		rows := c.Play().Rows
		rows[len(rows)-1].Events = nil
	}
	c.Leg(p.stepEnd(), rollouts.Do(map[string]rollouts.Act{Graceful: rollouts.ActStop, Kill: rollouts.ActKill}[p.How]))
}

// addPendingMove applies the move that the update waits for while the new controller is running.
func watched(c *canary.Course, next rollouts.Move) {
	switch {
	case next.Act == rollouts.ActReady: // the controller sees the pods become ready one by one
		c.Ramp("the rest of "+next.Version+" becomes ready", next.Version, next.Count)
	case next.Act == rollouts.ActElapse:
		c.Turn("abort delay", next)
	// otherwise the update has restarted from its first step
	case next.Act == rollouts.ActPromote, next.Act == rollouts.ActPass && c.Machine.Analysing():
		c.Turn(string(next.Act), next)
	}
}

// maxPhases stops the simulation of an update that makes no progress.
const mostLegs = 20

// finishUpdate makes pods ready, promotes pauses and waits out delays until nothing is pending.
func finish(c *canary.Course) {
	for n, suffix := 1, ""; n <= mostLegs; n, suffix = n+1, fmt.Sprintf(", %d", n+1) {
		_, delayed := c.Machine.NextDeadline()
		switch s := c.Machine.Status(); {
		case c.Machine.Missing(runner.V1):
			c.Heal("v1 becomes whole"+suffix, runner.V1)
		case c.Machine.Missing(runner.V2):
			c.Heal("v2 becomes whole"+suffix, runner.V2)
		case s.Abort && delayed && c.Title == "abort delay"+suffix: // the new controller has set its own deadline
			c.Wait(c.Title + ", again")
		case s.Abort && delayed:
			c.Wait("abort delay" + suffix)
		case c.Machine.Analysing():
			c.Turn("analysis passes"+suffix, rollouts.Do(rollouts.ActPass))
		case s.Paused:
			c.Turn("promote the pause"+suffix, rollouts.Do(rollouts.ActPromote))
		default:
			return
		}
	}
}
