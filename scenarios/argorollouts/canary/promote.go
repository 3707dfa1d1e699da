package canary

import (
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// PromoteParams holds the parameters of canary-promote.
type PromoteParams struct {
	Params
	Command             string `json:"command" enum:"promote,promote-full,skip-step,skip-all" doc:"command to send: promote, optionally with --full, --skip-current-step or --skip-all-steps"`
	PromotePoint        string `json:"when" enum:"paused,scaling,no-pods,aborted" doc:"state of the update when the promote command is sent"`
	AbortScaleDownDelay int    `json:"abortScaleDownDelaySeconds" min:"5" max:"600" doc:"seconds that an aborted canary keeps its pods; the promote command is sent within this time"`
}

// Values of the "when" parameter, which selects the state of the update in which the promote command
// is sent.
const (
	promoteWhilePaused  = "paused"
	promoteWhileScaling = "scaling"
	promoteWithoutPods  = "no-pods"
	promoteWhileAborted = "aborted"
)

// promoteCommands maps each value of the command parameter to the kubectl plugin command to simulate
// and send.
var promoteCommands = map[string]rollouts.MoveKind{
	"promote": rollouts.MovePromote, "promote-full": rollouts.MovePromoteFull, "skip-step": rollouts.MoveSkipCurrentStep,
	"skip-all": rollouts.MoveSkipAllSteps,
}

// promoteEvents and promotePoints describe the values of the parameters command and when.
var (
	promoteEvents = map[string]string{
		"promote": "a promotion", "promote-full": "a full promotion", "skip-step": "skipping a step", "skip-all": "skipping all steps",
	}
	promotePoints = map[string]string{
		promoteWhilePaused: "at a pause", promoteWhileScaling: "during a scale-up",
		promoteWithoutPods: "with no ready canary pod", promoteWhileAborted: "after an abort",
	}
)

// PromoteScenario defines canary-promote: it sends one of the kubectl plugin's promote commands
// at a chosen point of an update.
var PromoteScenario = runner.DefineScenario(scenario.Definition[*PromoteParams]{
	Name:    "canary-promote",
	Summary: "does traffic wait for the new pods when a canary update is promoted?",

	Guards:   GuardDescriptions(),
	Defaults: defaultPromoteParams,
})

func defaultPromoteParams() *PromoteParams {
	p := &PromoteParams{Params: DefaultParams(), Command: "promote", PromotePoint: promoteWhilePaused, AbortScaleDownDelay: 5}
	p.Steps = rolloutspec.PauseAtWeights(20, 60)
	return p
}

// Plan simulates the update and the promote command. It rejects canary steps with which the update
// never reaches the state in which the command should be sent.
func (p *PromoteParams) Plan(on runner.Environment) *runner.RolloutPlan {
	c := NewTimeline(on.Rules, p.ModelSpec(p.AbortScaleDownDelay))
	c.Event = promoteEvents[p.Command] + " " + promotePoints[p.PromotePoint]
	c.RejectIf(p.Replicas < 1, "replicas", "a Rollout without pods has nothing to promote; set replicas to 1 or more")
	c.RejectIf(len(p.Steps) == 0, "steps", "an update without canary steps is promoted automatically; specify at least one step")
	c.AddPhase(PhaseTitleUpdateToV2, rollouts.Deploy(rollouts.V2))
	if p.PromotePoint != promoteWithoutPods {
		c.MakePodsReady(phaseV2Ready, rollouts.V2, 0)
		c.RejectIf(!c.Machine.Status().Paused, "steps",
			"the canary steps %s never wait for a manual promotion; add an indefinite pause step, written as \"pause forever\"",
			p.Steps)
	}
	switch p.PromotePoint {
	case promoteWhileScaling:
		c.AddPhase("promote past the pause", rollouts.MoveOfKind(rollouts.MovePromote))
		rs := c.ReplicaSetOf(rollouts.V2)
		c.RejectIf(rs.SpecReplicas < rs.Available+2, "when",
			"to promote during a scale-up (when=scaling), the step after the first pause must add at least 2 pods; "+
				"with steps %s and replicas=%d it adds %d, so raise its weight or the replicas",
			p.Steps, p.Replicas, rs.SpecReplicas-rs.Available)
		c.AddPhase("one more pod of v2 becomes ready", rollouts.AllowReadyPods(rollouts.V2, rs.Available+1))
	case promoteWhileAborted:
		c.AddPhase("abort", rollouts.MoveOfKind(rollouts.MoveAbort))
	}
	c.AddPhase("the command", rollouts.MoveOfKind(promoteCommands[p.Command]))
	c.MakeAllPodsReady("v1 becomes ready after the command", rollouts.V1)
	if c.Machine.Status().Abort {
		c.WaitForScaleDown("abort delay")
	} else {
		c.MakePodsReady("v2 becomes ready after the command", rollouts.V2, 0)
	}
	return p.BuildPlan(c, addPromoteClaims)
}

func addPromoteClaims(p *runner.RolloutPlan, out *judge.Prediction) {
	if !p.IsBasicCanary() {
		out.Claims = append(out.Claims,
			p.NewClaim("exposure", "Peak weight before ready",
				"before v2 is fully available, the canary weight peaks at the predicted value, "+
					"with the predicted number of available pods",
				p.MaxCanaryWeightCheck(rollouts.V2), rollouts.RuleWeightOnPromoteFull, rollouts.RuleWeightOfPreviousStep,
				rollouts.RuleWeightOfCurrentStep,
				rollouts.RuleWaitForStablePods, rollouts.RuleSubsetGuard))
	}
}
