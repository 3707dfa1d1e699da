package canary

import (
	"fmt"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// SizesParams holds the parameters of canary-sizes.
type SizesParams struct {
	Params
	MaxSurge       int `json:"maxSurge" min:"-1" max:"200" unset:"-1" doc:"extra pods allowed with routing=none; -1 leaves it unset (25 %)"`
	MaxUnavailable int `json:"maxUnavailable" min:"-1" max:"200" unset:"-1" doc:"unavailable pods allowed with routing=none; -1 leaves it unset (25 %)"`
}

// SizesScenario defines canary-sizes: it runs an update through all steps and checks the
// ReplicaSet sizes that result from the weight, setCanaryScale, minPodsPerReplicaSet, maxSurge and
// maxUnavailable.
var SizesScenario = runner.DefineScenario(scenario.Definition[*SizesParams]{
	Name:    "canary-sizes",
	Summary: "how many pods does each version have at each step of a canary update?",

	Guards:   GuardDescriptions(),
	Defaults: defaultSizesParams,
})

func defaultSizesParams() *SizesParams {
	p := &SizesParams{Params: DefaultParams(), MaxSurge: -1, MaxUnavailable: -1}
	p.MinPodsPerReplicaSet = 2
	p.Steps = rolloutspec.PauseAtWeights(5, 50)
	return p
}

// Plan simulates all steps. It promotes each indefinite pause once that step's pods are ready.
func (p *SizesParams) Plan(on runner.Environment) *runner.RolloutPlan {
	spec := p.ModelSpec(-1)
	spec.MaxSurge, spec.MaxUnavailable = runner.NilIfNegative(p.MaxSurge), runner.NilIfNegative(p.MaxUnavailable)
	c := NewTimeline(on.Rules, spec)
	c.RejectIf(p.MaxSurge == 0 && p.MaxUnavailable == 0, "maxUnavailable",
		"Argo Rollouts rejects a Rollout whose maxSurge and maxUnavailable are both 0; raise one of them")
	c.UpdateToV2()
	for range p.Steps {
		if s := c.Machine.Status(); s.Paused && s.CurrentStepIndex < len(p.Steps) {
			c.AddPhase(fmt.Sprintf("promote past step %d", s.CurrentStepIndex+1), rollouts.MoveOfKind(rollouts.MovePromote))
			c.MakePodsReady(fmt.Sprintf("v2 becomes ready after step %d", s.CurrentStepIndex+1), rollouts.V2, 0)
		}
	}
	c.RejectIf(c.Machine.HasUnavailablePods(rollouts.V2), "steps", "with steps %s and %d replicas, the update never reaches a steady state",
		p.Steps, p.Replicas)
	return p.BuildPlan(c, nil)
}
