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
type Drill interface {
	// Remarks returns notes on where the values came from and which of them are ignored.
	Remarks() []string
	// Check returns an error if the parameters cannot be run.
	Check(on Setting) error
	// Plan simulates the scenario on the controller model.
	Plan(on Setting) *Plan
}

// Environment is a scenario's input together with the Argo Rollouts release under test and the
// model rules for that release.
type Setting struct {
	scenario.Input
	Version string
	Rules   rollouts.Rules
}

// NewEnvironment returns the environment for in. It uses the newest rules if in names no release.
func SettingOf(in scenario.Input) Setting {
	version := in.Versions[scenario.ArgoRollouts]
	rules, _ := rollouts.RulesFor(version)
	return Setting{in, version, rules}
}

// Base implements the methods that Rollout scenarios share. A scenario embeds it and adds Name,
// Summary and Defaults, which must return a DrillParams.
type Base struct{}

// Needs requires a service mesh and pods whose readiness the script controls.
func (Base) Needs(any) cluster.Capabilities {
	return cluster.Capabilities{cluster.ScriptedReadiness, cluster.Mesh}
}

func (Base) Components(cluster.Capabilities) []string { return []string{scenario.ArgoRollouts} }

func (Base) Guards() map[string]string { return usual.Names() }

func (Base) Expected(params any) time.Duration {
	return planOf(scenario.Input{Params: params}).Expected()
}

func planOf(in scenario.Input) *Plan { return in.Params.(Drill).Plan(SettingOf(in)) }

// Check rejects parameters that the controller would reject or whose run could not be judged.
func (Base) Check(params any, versions map[string]string) error {
	if err := scenario.CheckBounds(params); err != nil {
		return err
	}
	_, err := checked(scenario.Input{Params: params, Versions: versions})
	return err
}

func checked(in scenario.Input) (*Plan, error) {
	if err := in.Params.(Drill).Check(SettingOf(in)); err != nil {
		return nil, err
	}
	plan := planOf(in)
	return plan, plan.Refused
}

// Answer validates the parameters and returns the claims and guards, using a single simulation.
func (Base) Answer(in scenario.Input) (judge.Prediction, error) {
	plan, err := checked(in)
	if err != nil {
		return judge.Prediction{}, err
	}
	return plan.answer(judge.Prediction{}, in.Guards), nil
}

// Predict simulates the moves on the model of the release under test.
func (Base) Predict(in scenario.Input) (judge.Prediction, error) {
	out := planOf(in).Predict(in.Guards)
	out.Notes = append(out.Notes, in.Params.(Drill).Remarks()...)
	return out, nil
}

// Script applies the planned moves to the cluster.
func (Base) Script(ctx context.Context, params any, st *driver.Stage) error {
	return NewScript(params, st).Run(ctx)
}
