package canary

import (
	"slices"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// SupersededParams holds the parameters of canary-superseded.
type SupersededParams struct {
	runner.CanaryParams
	Variant        string            `json:"course" enum:"third,third-then-second,third-then-first,back-to-first,back-to-older,degraded" doc:"which versions are deployed during the pause; the scenario's page describes each variant"`
	MissingPods    int               `json:"missingPods" min:"0" max:"50" doc:"number of v1 pods that are unready when the next version is deployed"`
	RollbackWindow int               `json:"rollbackWindow" min:"0" max:"100" unset:"0" doc:"rollbackWindow.revisions; 0 leaves rollbackWindow unset"`
	QuietPeriod    scenario.Duration `json:"quiet" min:"5s" max:"1h" doc:"how long the Rollout must stay unchanged after the last move"`
}

// Values of the course parameter, which selects the versions that are deployed during the paused
// update.
const (
	supersededByV3           = "third"
	supersededByV3ThenV2     = "third-then-second"
	supersededByV3ThenV1     = "third-then-first"
	supersededByStable       = "back-to-first"
	supersededByOlder        = "back-to-older"
	supersededStableDegraded = "degraded"
)

var supersededEvents = map[string]string{
	supersededByV3:           "a second update during a paused canary",
	supersededByV3ThenV2:     "a superseded update followed by a rollback to v2",
	supersededByV3ThenV1:     "a superseded update followed by a rollback to v1",
	supersededByStable:       "a rollback of a paused canary",
	supersededByOlder:        "a rollback of a paused canary to an older version",
	supersededStableDegraded: "an update with unready stable pods",
}

// SupersededScenario defines canary-superseded: while a canary is paused, it deploys a third
// version or the first one again, optionally with unready stable pods.
var SupersededScenario = runner.DefineScenario(scenario.Definition[*SupersededParams]{
	Name:    "canary-superseded",
	Summary: "where does the canary's traffic go when another version is deployed during a pause?",

	Defaults: defaultSupersededParams,
})

func defaultSupersededParams() *SupersededParams {
	return &SupersededParams{CanaryParams: runner.DefaultCanaryParams(), Variant: supersededByV3,
		QuietPeriod: scenario.Duration(10 * time.Second)}
}

// Check rejects parameters that make no sense for the selected variant.
func (p *SupersededParams) Check(on runner.Environment) error {
	if err := p.CanaryParams.Check(on); err != nil {
		return err
	}
	switch {
	case p.MissingPods > p.Replicas:
		return scenario.NewFieldError("missingPods",
			"%d unready pods exceed the Rollout's replicas (%d); lower missingPods", p.MissingPods, p.Replicas)
	case p.MissingPods > 0 && p.Variant == supersededByOlder:
		return scenario.NewFieldError("missingPods",
			"the scenario variant %q leaves the first version (v1) no pods to make unready; set missingPods=0", supersededByOlder)
	case p.MissingPods == 0 && p.Variant == supersededStableDegraded:
		return scenario.NewFieldError("missingPods",
			"the scenario variant %q needs unready stable pods; set missingPods to 1 or more", supersededStableDegraded)
	case p.MissingPods > 0 && p.DynamicStableScale:
		return scenario.NewFieldError("missingPods",
			"unready stable pods cannot be simulated while dynamicStableScale resizes the stable ReplicaSet; "+
				"set missingPods=0 or dynamicStableScale=false")
	}
	return nil
}

// Plan simulates the update and the deployments that supersede it.
func (p *SupersededParams) Plan(on runner.Environment) *runner.RolloutPlan {
	var setUp, drill runner.MoveList
	spec := p.ModelSpec()
	spec.RollbackWindowRevisions = p.RollbackWindow
	switch p.Variant {
	case supersededStableDegraded:
		drill = slices.Concat(p.missingPodMoves(p.MissingPods), p.MovesToFirstPause(rollouts.V2), p.missingPodMoves(0),
			runner.PromoteEachPause(p.Steps))
	case supersededByStable:
		drill = slices.Concat(p.MovesToFirstPause(rollouts.V2), p.missingPodMoves(p.MissingPods), p.revertMoves(), p.missingPodMoves(0))
	case supersededByOlder:
		setUp = slices.Concat(p.MovesToFirstPause(rollouts.V2), runner.PromoteEachPause(p.Steps), p.WaitForScaleDown(),
			runner.MoveList{rollouts.AdvanceClock(rollouts.CreationGapSeconds)})
		drill = slices.Concat(p.MovesToFirstPause(rollouts.V3), p.redeployMoves(rollouts.V1))
	default:
		drill = slices.Concat(p.MovesToFirstPause(rollouts.V2), runner.MoveList{rollouts.AdvanceClock(rollouts.CreationGapSeconds)},
			p.missingPodMoves(p.MissingPods),
			p.MovesToFirstPause(rollouts.V3), p.missingPodMoves(0), runner.PromoteEachPause(p.Steps))
	}
	drill = append(drill, p.WaitForScaleDown()...)
	if version, again := map[string]string{supersededByV3ThenV2: rollouts.V2, supersededByV3ThenV1: rollouts.V1}[p.Variant]; again {
		drill = slices.Concat(drill, p.redeployMoves(version), p.WaitForScaleDown())
	}
	return runner.PlanFromMoves(on, supersededEvents[p.Variant], spec, p.QuietPeriod, setUp, drill)
}

// redeployMoves returns moves that redeploy and promote a version that has been scaled to zero.
func (p *SupersededParams) redeployMoves(version string) runner.MoveList {
	return slices.Concat(runner.MoveList{rollouts.AllowReadyPods(version, 0), rollouts.Deploy(version)},
		runner.ReadyOneByOne(version, 0, p.Replicas), runner.PromoteEachPause(p.Steps))
}

// revertMoves returns moves that redeploy v1. Pods that dynamicStableScale had removed from v1
// become ready one by one.
func (p *SupersededParams) revertMoves() runner.MoveList {
	out := runner.MoveList{rollouts.Deploy(rollouts.V1)}
	if !p.DynamicStableScale {
		return out
	}
	left := rollouts.ReplicasForWeight(p.Replicas, 100-*p.Steps[0].SetWeight, 100)
	return slices.Concat(runner.MoveList{rollouts.AllowReadyPods(rollouts.V1, left)}, out, runner.ReadyOneByOne(rollouts.V1, left, p.Replicas))
}

// missingPodMoves returns the action that leaves the given number of stable pods unready; 0 makes all
// ready again. It returns nil if the missingPods parameter is 0.
func (p *SupersededParams) missingPodMoves(pods int) runner.MoveList {
	if p.MissingPods == 0 {
		return nil
	}
	return runner.MoveList{rollouts.AllowReadyPods(rollouts.V1, p.Replicas-pods)}
}
