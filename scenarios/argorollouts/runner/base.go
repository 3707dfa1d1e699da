package runner

import (
	"context"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

// DrillParams is implemented by the parameters of every Rollout scenario.
type DrillParams interface {
	// Remarks returns notes on where the values came from and which of them are ignored.
	Remarks() []string
	// Check returns an error if the parameters cannot be run.
	Check(on Environment) error
	// Plan simulates the scenario on the controller model.
	Plan(on Environment) *RolloutPlan
}

// Environment is a scenario's input together with the Argo Rollouts release under test and the
// model rules for that release.
type Environment struct {
	scenario.Input
	Version string
	Rules   rollouts.Rules
}

// NewEnvironment returns the environment for in. It uses the newest rules if in names no release.
func NewEnvironment(in scenario.Input) Environment {
	version := in.Versions[scenario.ArgoRollouts]
	rules, _ := rollouts.RulesFor(version)
	return Environment{in, version, rules}
}

// Base implements the methods that Rollout scenarios share. A scenario embeds it and adds Name,
// Summary and Defaults, which must return a DrillParams.
type Base struct{}

// Needs requires a service mesh and pods whose readiness the script controls.
func (Base) Needs(any) cluster.Capabilities {
	return cluster.Capabilities{cluster.ScriptedReadiness, cluster.Mesh}
}

func (Base) Components(cluster.Capabilities) []string { return []string{scenario.ArgoRollouts} }

func (Base) Guards() map[string]string { return defaultGuards.Descriptions() }

func (Base) ExpectedDuration(params any) time.Duration {
	return planOf(scenario.Input{Params: params}).EstimateDuration()
}

func planOf(in scenario.Input) *RolloutPlan { return in.Params.(DrillParams).Plan(NewEnvironment(in)) }

// Check rejects parameters that the controller would reject or whose run could not be judged.
func (Base) Check(params any, versions map[string]string) error {
	if err := scenario.CheckBounds(params); err != nil {
		return err
	}
	_, err := validatedPlan(scenario.Input{Params: params, Versions: versions})
	return err
}

func validatedPlan(in scenario.Input) (*RolloutPlan, error) {
	if err := in.Params.(DrillParams).Check(NewEnvironment(in)); err != nil {
		return nil, err
	}
	plan := planOf(in)
	return plan, plan.ValidationErr
}

// PredictQuickly validates the parameters and returns the claims and guards, using a single simulation.
func (Base) PredictQuickly(in scenario.Input) (judge.Prediction, error) {
	plan, err := validatedPlan(in)
	if err != nil {
		return judge.Prediction{}, err
	}
	return plan.addClaimsAndGuards(judge.Prediction{}, in.Guards), nil
}

// Predict simulates the moves on the model of the release under test.
func (Base) Predict(in scenario.Input) (judge.Prediction, error) {
	out := planOf(in).Predict(in.Guards)
	out.Notes = append(out.Notes, in.Params.(DrillParams).Remarks()...)
	return out, nil
}

// Script applies the planned moves to the cluster.
func (Base) Script(ctx context.Context, params any, st *driver.Driver) error {
	return NewExecutor(params, st).Run(ctx)
}
