package canary

import (
	"slices"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// RoutingParams holds the parameters of canary-routing.
type RoutingParams struct {
	runner.CanaryParams
	RouteListing        string            `json:"routes" enum:"listed,omitted" doc:"whether the Rollout lists the VirtualService's named route or omits it"`
	VirtualServiceCount int               `json:"virtualServices" min:"1" max:"2" doc:"number of VirtualServices that the Rollout references"`
	HeaderRouteMode     string            `json:"header" enum:"none,first,scaled,removed" doc:"setHeaderRoute step: none, first, after a setCanaryScale, or added and later removed"`
	Variant             string            `json:"course" enum:"promoted,third,edited,canary-lost,degraded" doc:"what happens during the update; the scenario's page describes each variant"`
	EditedWeight        int               `json:"weight" min:"0" max:"100" doc:"canary weight that course=edited writes to the VirtualService"`
	QuietPeriod         scenario.Duration `json:"quiet" min:"5s" max:"1h" doc:"how long the Rollout must stay unchanged after the last move"`
}

// Values of the course parameter, which selects what happens during the update.
const (
	routingPromoted          = "promoted"
	routingThirdVersion      = "third"
	routingWeightEdited      = "edited"
	routingCanaryUnavailable = "canary-lost"
	routingStableDegraded    = "degraded"
)

var routingEvents = map[string]string{
	routingPromoted:          "a canary update",
	routingThirdVersion:      "a second update during a paused canary",
	routingWeightEdited:      "a manual edit of the VirtualService",
	routingCanaryUnavailable: "the loss of all canary pods",
	routingStableDegraded:    "an update with an unready stable pod",
}

// Values of the header parameter, which selects where setHeaderRoute steps are added to the Rollout.
const (
	headerRouteNone             = "none"
	headerRouteAsFirstStep      = "first"
	headerRouteAfterCanaryScale = "scaled"
	headerRouteRemoved          = "removed"
)

// routesOmitted is the value of RoutingParams.RouteListing for a Rollout that lists no routes.
const routesOmitted = "omitted"

// RoutingScenario defines canary-routing: it checks canary weights with an unlisted route, two
// VirtualServices, a managed header route, or an edit by another client.
var RoutingScenario = runner.DefineScenario(scenario.Definition[*RoutingParams]{
	Name:    "canary-routing",
	Summary: "do canary weights and header routes reach the VirtualService, and stay there?",

	Defaults: defaultRoutingParams,
})

func defaultRoutingParams() *RoutingParams {
	c := runner.DefaultCanaryParams()
	c.Replicas = 4
	return &RoutingParams{CanaryParams: c, RouteListing: "listed", VirtualServiceCount: 1, HeaderRouteMode: headerRouteNone,
		Variant: routingPromoted, EditedWeight: 90, QuietPeriod: scenario.Duration(10 * time.Second)}
}

// Check rejects combinations that the built-in manifests do not cover, and edits that change
// nothing.
func (p *RoutingParams) Check(on runner.Environment) error {
	if err := p.CanaryParams.Check(on); err != nil {
		return err
	}
	switch {
	case p.Routing != string(rollouts.RoutingServices):
		return scenario.NewFieldError("routing", "this scenario supports only routing=%s", rollouts.RoutingServices)
	case p.DynamicStableScale:
		return scenario.NewFieldError("dynamicStableScale", "this scenario does not support dynamicStableScale; set it to false")
	case p.RouteListing == routesOmitted && p.VirtualServiceCount > 1:
		return scenario.NewFieldError("virtualServices", "a second VirtualService needs routes=listed")
	case p.Variant == routingWeightEdited && p.HeaderRouteMode != headerRouteNone:
		return scenario.NewFieldError("header",
			"a header route cannot be tested in the scenario variant %q; set header=none", routingWeightEdited)
	case p.Variant == routingWeightEdited && (p.RouteListing == routesOmitted || p.EditedWeight == *p.Steps[0].SetWeight):
		return scenario.NewFieldError("weight",
			"the scenario variant %q needs routes=listed, and a weight parameter that differs from the first setWeight step",
			routingWeightEdited)
	}
	return nil
}

// steps returns the Rollout's canary steps, with any setHeaderRoute steps added, and one promote
// command for each pause. A setCanaryScale step stays in effect until the next one, so after scaling
// the canary to one pod, further steps restore scaling by traffic weight.
func (p *RoutingParams) steps() ([]rollouts.CanaryStep, runner.MoveList) {
	given, promotions, header := p.Steps.ModelSteps(), runner.PromoteEachPause(p.Steps), rollouts.CanaryStep{Header: rollouts.HeaderSet}
	before := []rollouts.CanaryStep{rollouts.ScaleTo(1), header, rollouts.PauseForever()}
	switch p.HeaderRouteMode {
	case headerRouteNone:
		return given, promotions
	case headerRouteAsFirstStep:
		return slices.Insert(given, 0, header), promotions
	case headerRouteRemoved:
		before = append(before, rollouts.CanaryStep{Header: rollouts.HeaderRemoved})
	}
	before = append(before, rollouts.ScaleToWeight(*given[0].SetWeight), given[0], rollouts.ScaleMatchWeight())
	return append(before, given[1:]...), append(promotions, rollouts.MoveOfKind(rollouts.MovePromote))
}

// Plan simulates the update, with the event that the course parameter selects.
func (p *RoutingParams) Plan(on runner.Environment) *runner.RolloutPlan {
	var drill, promotions runner.MoveList
	spec := p.ModelSpec()
	spec.Steps, promotions = p.steps()
	spec.RoutesOmitted, spec.HasSecondVirtualService = p.RouteListing == routesOmitted, p.VirtualServiceCount > 1
	switch p.Variant {
	case routingPromoted:
		drill = p.movesToFirstPause(rollouts.V2)
	case routingThirdVersion:
		drill = slices.Concat(p.movesToFirstPause(rollouts.V2), p.movesToFirstPause(rollouts.V3))
	case routingWeightEdited:
		drill = append(p.movesToFirstPause(rollouts.V2), rollouts.RolloutMove{Kind: rollouts.MoveEditWeight, Count: p.EditedWeight})
	case routingCanaryUnavailable:
		drill = append(p.movesToFirstPause(rollouts.V2), rollouts.AllowReadyPods(rollouts.V2, 0),
			rollouts.AllowReadyPods(rollouts.V2, p.Replicas))
	case routingStableDegraded:
		drill = slices.Concat(runner.MoveList{rollouts.AllowReadyPods(rollouts.V1, p.Replicas-1)}, p.movesToFirstPause(rollouts.V2),
			runner.MoveList{rollouts.AllowReadyPods(rollouts.V1, p.Replicas)})
	}
	plan := runner.PlanFromMoves(on, routingEvents[p.Variant], spec, p.QuietPeriod, nil, drill, promotions, p.WaitForScaleDown())
	plan.NeedsBuiltInRoutes = spec.RoutesOmitted || spec.HasSecondVirtualService || p.HeaderRouteMode != headerRouteNone ||
		p.Variant == routingWeightEdited
	return plan
}

// movesToFirstPause returns moves that deploy version and make its first pods ready one by one.
// Pods created later become ready immediately.
func (p *RoutingParams) movesToFirstPause(version string) runner.MoveList {
	if p.HeaderRouteMode == headerRouteAfterCanaryScale || p.HeaderRouteMode == headerRouteRemoved {
		return runner.MoveList{rollouts.Deploy(version), rollouts.AllowReadyPods(version, 1), rollouts.AllowReadyPods(version, p.Replicas)}
	}
	return p.MovesToFirstPause(version)
}
