package canary

import (
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// EditParams holds the parameters of canary-steps-edited.
type EditParams struct {
	runner.Canary
	Edit        string            `json:"edit" enum:"steps,replicas" doc:"what is edited while v2 is paused at its first weight"`
	NewSteps    rolloutspec.Steps `json:"newSteps" doc:"the steps after edit: steps, as steps above"`
	NewReplicas int               `json:"newReplicas" min:"0" max:"50" doc:"replicas after edit: replicas"`
	ScaleBack   bool              `json:"scaleBack" doc:"after edit: replicas, go back to replicas when v2 is promoted"`
	Quiet       scenario.Duration `json:"quiet" min:"5s" max:"1h" doc:"how long nothing may change after the end"`
}

// Values of EditParams.Edit.
const (
	EditSteps    = "steps"
	EditReplicas = "replicas"
)

// EditScenario implements canary-steps-edited: it edits the steps or the replica count while the
// canary is paused.
type EditScenario struct{ runner.Base }

func (EditScenario) Name() string { return "canary-steps-edited" }

func (EditScenario) Summary() string {
	return "edit the steps or the replicas of a canary while it is paused: what becomes of its weight and pods?"
}

func (EditScenario) Defaults() any {
	return &EditParams{
		Canary: runner.DefaultCanary(), Edit: EditSteps, NewReplicas: 6,
		NewSteps: rolloutspec.Steps{rolloutspec.SetWeight(20), rolloutspec.Forever(), rolloutspec.SetWeight(100)},
		Quiet:    scenario.Duration(10 * time.Second),
	}
}

// Check rejects edits that change nothing or that the model does not support.
func (p *EditParams) Check(on runner.Setting) error {
	if err := p.Canary.Check(on); err != nil {
		return err
	}
	switch {
	case p.Edit == EditSteps && p.NewSteps.String() == p.Steps.String():
		return scenario.Refuse("newSteps", "are the same as steps")
	case p.Edit == EditReplicas && p.NewReplicas == p.Replicas:
		return scenario.Refuse("newReplicas", "are as many as replicas")
	case p.Edit == EditReplicas && p.NewReplicas > 0 && p.NewReplicas < p.MinPodsPerReplicaSet:
		return scenario.Refuse("newReplicas", "%d is less than minPodsPerReplicaSet", p.NewReplicas)
	case p.Edit == EditReplicas && p.DynamicStableScale:
		return scenario.Refuse("dynamicStableScale", "does not go with edit: %s: both ReplicaSets would change their sizes at once", EditReplicas)
	case p.ScaleBack && p.Edit != EditReplicas:
		return scenario.Refuse("scaleBack", "goes with edit: %s only", EditReplicas)
	case p.Edit == EditSteps && len(p.NewSteps) > 0:
		return runner.CheckSteps("newSteps", p.NewSteps)
	}
	return nil
}

// Plan simulates the update up to its first pause, the edit, and the remaining promotions.
func (p *EditParams) Plan(on runner.Setting) *runner.Plan {
	edit, steps, back := p.scaled(p.NewReplicas), p.Steps, runner.List{}
	if p.Edit == EditSteps {
		edit, steps = runner.List{{Act: rollouts.ActSteps, Steps: p.NewSteps.Model()}}, p.NewSteps
	} else if p.ScaleBack {
		back = p.scaled(p.Replicas)
	}
	return runner.Listed(on, p.Spec(), p.Quiet, nil, p.ToPause(runner.V2), edit, runner.Promotions(steps), p.Gone(), back)
}

// scaleMoves returns moves that set spec.replicas and allow that many ready pods in both versions.
func (p *EditParams) scaled(replicas int) runner.List {
	return runner.List{rollouts.Scale(replicas), rollouts.Ready(runner.V1, replicas), rollouts.Ready(runner.V2, replicas)}
}
