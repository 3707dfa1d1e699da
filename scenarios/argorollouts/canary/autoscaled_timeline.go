package canary

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// stepLoad is the step in which the load changes and the autoscaler answers.
const stepLoad = "the load changes"

// newestHPARules are the rules of all courses.
var newestHPARules, _ = hpa.RulesFor("newest")

// autoscaler is that of the parameters when it first looks.
func (p *AutoscaledParams) autoscaler() hpa.Autoscaler {
	return newestHPARules.New(hpa.Bounds{Min: p.MinReplicas, Max: p.MaxReplicas}, hpa.Usage{}, p.Replicas)
}

// A hpaTimeline is one in which an autoscaler has its say: whenever the Rollout is at rest it
// looks, and what it changes is a leg of its own.
type hpaTimeline struct {
	*Course
	autoscaler hpa.Autoscaler
	load       hpa.External
}

func (p *AutoscaledParams) play(rules rollouts.Rules) *hpaTimeline {
	c := &hpaTimeline{Course: NewCourse(rules, p.Model(-1)), autoscaler: p.autoscaler().SyncExternal(autoscaling.External(p.Load), p.Replicas), load: autoscaling.External(p.Load)}
	c.turn(LegUpdate, rollouts.Deploy(runner.V2))
	if p.When != LoadWhileScaling {
		c.grow(LegGrow, runner.V2)
	}
	if p.When == LoadWhileFinishing {
		c.promote(c.pauses)
	}
	c.change(autoscaling.External(p.NewLoad))
	c.grow("v2 becomes ready under the new load", runner.V2)
	if p.When == LoadWhilePaused {
		c.past()
		c.grow("v2 becomes ready after the pause", runner.V2)
	}
	c.share()
	c.grow("v1 becomes ready", runner.V1)
	c.grow("v2 becomes ready after v1", runner.V2)
	c.promote(func() bool { return true })
	return c
}

// turn makes a move, and lets the autoscaler look once it is over.
func (c *hpaTimeline) turn(name string, mv rollouts.Move) {
	c.Turn(name, mv)
	c.look()
}

// grow lets the pods of a version become ready, if any is missing.
func (c *hpaTimeline) grow(name, version string) {
	if c.Machine.Missing(version) {
		c.growTo(name, version, 0)
	}
}

// share lets pods of v1 become ready until one is missing of those that the rest of the
// traffic needs (rollout/trafficrouting.go:138, v1.8.2), and then that one.
func (c *hpaTimeline) share() {
	rules := c.Machine.Rules()
	at := rollouts.View{Spec: c.Machine.Spec(), Status: c.Machine.Status()}
	needs := rules.StableNeeds(at.Spec, at.CurrentSetWeight())
	for n := max(1, needs-1); n <= needs; n++ {
		if rs, _ := c.Machine.ReplicaSet(runner.V1); rs.Available < n && n < rs.Size {
			c.growTo(fmt.Sprintf("%d pods of v1 are ready", n), runner.V1, n)
		}
	}
}

// growTo lets pods become ready up to a number, 0 for all. That takes longer than the
// autoscaler waits, so it must want nothing meanwhile.
func (c *hpaTimeline) growTo(name, version string, most int) {
	before := len(c.Play().Rows)
	c.Ramp(name, version, most)
	for _, r := range c.Play().Rows[before:] {
		n := c.autoscaler.SyncExternal(c.load, r.Pods()).Current
		c.RefuseIf(n != c.autoscaler.Current, "steps", "while %s there are %d pods, at which the autoscaler makes %d of %d replicas: the rest would depend on when it looks", name, r.Pods(), n, c.autoscaler.Current)
	}
	c.look()
}

// look is what the autoscaler makes of the Rollout at rest.
func (c *hpaTimeline) look() {
	for {
		before := c.autoscaler.Current
		c.autoscaler = c.autoscaler.SyncExternal(c.load, c.Play().Final().Pods())
		if c.autoscaler.Current == before {
			return
		}
		c.scale(fmt.Sprintf("the autoscaler scales to %d", c.autoscaler.Current))
	}
}

// change is another load and the first answer to it.
func (c *hpaTimeline) change(load hpa.External) {
	c.load = load
	c.autoscaler = c.autoscaler.SyncExternal(load, c.Play().Final().Pods())
	c.scale(stepLoad)
	c.look()
}

// scale writes the size of the autoscaler into the Rollout.
func (c *hpaTimeline) scale(name string) { c.Turn(name, rollouts.Scale(c.autoscaler.Current)) }

// promote promotes pauses as long as the Rollout is in one, and lets v2 become ready
// after each of which more says so.
func (c *hpaTimeline) promote(more func() bool) {
	for c.past() && more() {
		c.grow(fmt.Sprintf("v2 becomes ready after step %d", c.Machine.Status().Index), runner.V2)
	}
}

// past promotes a Rollout past its pause, if it is in one.
func (c *hpaTimeline) past() bool {
	s := c.Machine.Status()
	if !s.Paused {
		return false
	}
	c.turn(fmt.Sprintf("promote past step %d", s.Index+1), rollouts.Do(rollouts.ActPromote))
	return true
}

// pauses says whether any are left.
func (c *hpaTimeline) pauses() bool {
	steps := c.Machine.Spec().Steps
	return slices.ContainsFunc(steps[min(c.Machine.Status().Index, len(steps)):], func(s rollouts.Step) bool { return s.Pause != nil })
}

// isUserCommand says whether a move is something that is done to the Rollout under the autoscaler.
func isUserCommand(stop rollouts.Stop) bool {
	return stop.Title == LegUpdate && stop.Move.Act == rollouts.ActDeploy || stop.Move.Act == rollouts.ActPromote
}
