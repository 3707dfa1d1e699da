package canary

import (
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// PromoteParams holds the parameters of canary-promote.
type PromoteParams struct {
	Params
	Command    string `json:"command" enum:"promote,promote-full,skip-step,skip-all" doc:"what is sent: promote, or promote with --full, --skip-current-step or --skip-all-steps"`
	When       string `json:"when" enum:"paused,scaling,no-pods,aborted" doc:"when: in the first pause without end, after it while the next step has one of its new pods, before v2 has any ready pod, or in an aborted update"`
	AbortDelay int    `json:"abortScaleDownDelaySeconds" min:"5" max:"600" doc:"how long an aborted canary is kept; the command comes inside it"`
}

// Values of PromoteParams.When.
const (
	PromoteWhilePaused  = "paused"
	PromoteWhileScaling = "scaling"
	PromoteWithoutPods  = "no-pods"
	PromoteWhileAborted = "aborted"
)

// promoteCommands maps each value of PromoteParams.Command to its model action.
var promoteCommands = map[string]rollouts.Act{
	"promote": rollouts.ActPromote, "promote-full": rollouts.ActPromoteFull, "skip-step": rollouts.ActSkipStep, "skip-all": rollouts.ActSkipAll,
}

// PromoteScenario implements canary-promote: it sends one of the kubectl plugin's promote commands
// at a chosen point of an update.
type PromoteScenario struct{ Base }

func (PromoteScenario) Name() string { return "canary-promote" }

func (PromoteScenario) Summary() string {
	return "promote a canary update, paused or not: does the traffic wait for the pods?"
}

func (PromoteScenario) Defaults() any {
	p := &PromoteParams{Params: DefaultParams(), Command: "promote", When: PromoteWhilePaused, AbortDelay: 5}
	p.Steps = rolloutspec.Steps{rolloutspec.SetWeight(20), rolloutspec.Forever(), rolloutspec.SetWeight(60), rolloutspec.Forever()}
	return p
}

// Plan simulates the promotion. It rejects steps that never reach the state that When requires.
func (p *PromoteParams) Plan(on runner.Setting) *runner.Plan {
	c := NewCourse(on.Rules, p.Model(p.AbortDelay))
	c.RefuseIf(p.Replicas < 1, "replicas", "expected at least 1: without pods there is nothing to promote")
	c.RefuseIf(len(p.Steps) == 0, "steps", "expected at least one: without steps an update promotes itself")
	c.Turn(LegUpdate, rollouts.Deploy(runner.V2))
	if p.When != PromoteWithoutPods {
		c.Ramp(LegGrow, runner.V2, 0)
		c.RefuseIf(!c.Machine.Status().Paused, "steps", "%s has no pause without end to send the command in or after", p.Steps)
	}
	switch p.When {
	case PromoteWhileScaling:
		c.Turn("promote past the pause", rollouts.Do(rollouts.ActPromote))
		rs := c.Set(runner.V2)
		c.RefuseIf(rs.Size < rs.Available+2, "when", "scaling wants a step after the first pause that adds two pods at least; with %s and %d replicas it adds %d", p.Steps, p.Replicas, rs.Size-rs.Available)
		c.Turn("one more pod of v2 becomes ready", rollouts.Ready(runner.V2, rs.Available+1))
	case PromoteWhileAborted:
		c.Turn("abort", rollouts.Do(rollouts.ActAbort))
	}
	c.Turn("the command", rollouts.Do(promoteCommands[p.Command]))
	c.Heal("v1 becomes ready after the command", runner.V1)
	if c.Machine.Status().Abort {
		c.Wait("abort delay")
	} else {
		c.Ramp("v2 becomes ready after the command", runner.V2, 0)
	}
	return p.Planned(c, addPromoteClaims)
}

func addPromoteClaims(p *runner.Plan, out *judge.Prediction) {
	if !p.Basic() {
		out.Claims = append(out.Claims, p.Claim("exposure", "the greatest canary weight while v2 lacks pods of its full size, and how many were available when it came",
			p.Exposure(runner.V2), rollouts.RuleBranchE, rollouts.RuleBranchF1, rollouts.RuleBranchF2, rollouts.RuleStableGuard, rollouts.RuleSubsetGuard))
	}
}
