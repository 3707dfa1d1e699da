package canary

import (
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// EditParams holds the parameters of canary-steps-edited.
type EditParams struct {
	runner.CanaryParams
	EditedField               string            `json:"edit" enum:"steps,replicas" doc:"field that is edited while v2 is paused at its first weight"`
	NewSteps                  rolloutspec.Steps `json:"newSteps" doc:"canary steps that edit=steps applies"`
	NewReplicas               int               `json:"newReplicas" min:"0" max:"50" doc:"replica count that edit=replicas applies"`
	RestoreReplicasAfterwards bool              `json:"scaleBack" doc:"with edit=replicas, restore the original replica count after v2 is promoted"`
	QuietPeriod               scenario.Duration `json:"quiet" min:"5s" max:"1h" doc:"how long the Rollout must stay unchanged after the last move"`
}

// Values of the edit parameter, which selects the Rollout field that is changed during the pause.
const (
	editSteps    = "steps"
	editReplicas = "replicas"
)

// EditScenario defines canary-steps-edited: it edits the steps or the replica count while the
// canary is paused.
var EditScenario = runner.DefineScenario(scenario.Definition[*EditParams]{
	Name:    "canary-steps-edited",
	Summary: "what happens to traffic and pods when a paused canary's steps or replicas are edited?",

	Defaults: defaultEditParams,
})

func defaultEditParams() *EditParams {
	return &EditParams{
		CanaryParams: runner.DefaultCanaryParams(), EditedField: editSteps, NewReplicas: 6,
		NewSteps:    rolloutspec.Steps{rolloutspec.SetWeight(20), rolloutspec.PauseIndefinitely(), rolloutspec.SetWeight(100)},
		QuietPeriod: scenario.Duration(10 * time.Second),
	}
}

// Check rejects edits that change nothing or that the model does not support.
func (p *EditParams) Check(on runner.Environment) error {
	if err := p.CanaryParams.Check(on); err != nil {
		return err
	}
	switch {
	case p.EditedField == editSteps && p.NewSteps.String() == p.Steps.String():
		return scenario.NewFieldError("newSteps", "the edit would change nothing; set newSteps to a different list than steps")
	case p.EditedField == editReplicas && p.NewReplicas == p.Replicas:
		return scenario.NewFieldError("newReplicas",
			"the edit would change nothing; set newReplicas to a different count than replicas")
	case p.EditedField == editReplicas && p.NewReplicas > 0 && p.NewReplicas < p.MinPodsPerReplicaSet:
		return scenario.NewFieldError("newReplicas",
			"the new replica count %d is below minPodsPerReplicaSet; raise newReplicas or lower minPodsPerReplicaSet", p.NewReplicas)
	case p.EditedField == editReplicas && p.DynamicStableScale:
		return scenario.NewFieldError("dynamicStableScale",
			"edit=%s needs dynamicStableScale=false; otherwise both ReplicaSets would be resized at the same time",
			editReplicas)
	case p.RestoreReplicasAfterwards && p.EditedField != editReplicas:
		return scenario.NewFieldError("scaleBack", "requires edit=%s", editReplicas)
	case p.EditedField == editSteps && len(p.NewSteps) > 0:
		return runner.ValidateCanarySteps("newSteps", p.NewSteps)
	}
	return nil
}

// Plan simulates the update up to its first pause, the edit, and the remaining promotions.
func (p *EditParams) Plan(on runner.Environment) *runner.RolloutPlan {
	edit, steps, back := p.scaleMoves(p.NewReplicas), p.Steps, runner.MoveList{}
	event := "scaling a paused update to " + plural.Count(p.NewReplicas, "replica")
	if p.EditedField == editSteps {
		event = "an edit of the steps during a pause"
		edit, steps = runner.MoveList{{Kind: rollouts.MoveEditSteps, Steps: p.NewSteps.ModelSteps()}}, p.NewSteps
	} else if p.RestoreReplicasAfterwards {
		back = p.scaleMoves(p.Replicas)
	}
	return runner.PlanFromMoves(on, event, p.ModelSpec(), p.QuietPeriod, nil, p.MovesToFirstPause(rollouts.V2), edit,
		runner.PromoteEachPause(steps), p.WaitForScaleDown(), back)
}

// scaleMoves returns moves that set spec.replicas and allow that many ready pods in both versions.
func (p *EditParams) scaleMoves(replicas int) runner.MoveList {
	return runner.MoveList{rollouts.Scale(replicas), rollouts.AllowReadyPods(rollouts.V1, replicas),
		rollouts.AllowReadyPods(rollouts.V2, replicas)}
}
