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

// A Drill is the parameters of a scenario about a Rollout.
type Drill interface {
	// Remarks are notes on where they are from, and on what of them is left out.
	Remarks() []string
	// Check refuses what cannot be played.
	Check(on Setting) error
	// Plan plays them on the model.
	Plan(on Setting) *Plan
}

// A Setting is where a drill is played, with the release of Argo Rollouts and its rules.
type Setting struct {
	scenario.Input
	Version string
	Rules   rollouts.Rules
}

// SettingOf is that of an input. Without a release the rules are the newest.
func SettingOf(in scenario.Input) Setting {
	version := in.Versions[scenario.ArgoRollouts]
	rules, _ := rollouts.RulesFor(version)
	return Setting{in, version, rules}
}

// Base is all of a scenario but its name and defaults, which are a Drill.
type Base struct{}

// Needs: which pods are ready is the script's to say.
func (Base) Needs(any) cluster.Capabilities {
	return cluster.Capabilities{cluster.ScriptedReadiness, cluster.Mesh}
}

func (Base) Components(cluster.Capabilities) []string { return []string{scenario.ArgoRollouts} }

func (Base) Guards() map[string]string { return usual.Names() }

func (Base) Expected(params any) time.Duration {
	return planOf(scenario.Input{Params: params}).Expected()
}

func planOf(in scenario.Input) *Plan { return in.Params.(Drill).Plan(SettingOf(in)) }

// Check refuses what the controller would refuse, and what takes no course that can be judged.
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

// Answer is Check, and claims and guards of the same play.
func (Base) Answer(in scenario.Input) (judge.Prediction, error) {
	plan, err := checked(in)
	if err != nil {
		return judge.Prediction{}, err
	}
	return plan.answer(judge.Prediction{}, in.Guards), nil
}

// Predict plays the moves on the model of the version.
func (Base) Predict(in scenario.Input) (judge.Prediction, error) {
	out := planOf(in).Predict(in.Guards)
	out.Notes = append(out.Notes, in.Params.(Drill).Remarks()...)
	return out, nil
}

// Script makes the moves.
func (Base) Script(ctx context.Context, params any, st *driver.Stage) error {
	return NewScript(params, st).Run(ctx)
}
