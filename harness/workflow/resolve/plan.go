package resolve

import (
	"context"
	"fmt"
	"slices"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios"
)

// PlanDrill finds the drill file, shipped drill or scenario that arg names, and plans it.
func PlanDrill(ctx context.Context, arg string, o plan.Overrides) (*plan.Plan, error) {
	return exit.CallInterruptibly(ctx, func() (*plan.Plan, error) {
		d, err := drills.Find(arg)
		if err != nil {
			return nil, exit.UsageError(err)
		}
		p, err := plan.New(d, o, rolloutvalidation.Validator)
		return p, exit.UsageError(suggestScenario(arg, o, err))
	})
}

// suggestScenario extends a drill's planning error if the scenario of the same name accepts the
// overrides. Usually the user meant the scenario.
func suggestScenario(arg string, o plan.Overrides, err error) error {
	if err == nil || !slices.Contains(drills.BuiltInNames(), arg) || !slices.Contains(scenarios.Names(), arg) {
		return err
	}
	if _, alone := plan.New(drills.ForScenario(arg), o, rolloutvalidation.Validator); alone != nil {
		return err
	}
	return fmt.Errorf("%w; %s is both a drill and a scenario: to use the scenario, pass %s%s", err, arg, drills.ScenarioPrefix, arg)
}
