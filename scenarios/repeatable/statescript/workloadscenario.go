package statescript

import (
	"context"
	"slices"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// WorkloadParams are the parameters of workload-states.
type WorkloadParams struct {
	Objects  []Manifest `json:"objects" doc:"what the move create applies, with one Deployment or StatefulSet"`
	Script   Script     `json:"script" doc:"the moves"`
	Upgrades bool       `json:"upgrades,omitempty" doc:"make the move upgrade in each new situation, such as a pause"`
	Features []string   `json:"features,omitempty" doc:"what the objects and moves exercise, for reports"`
}

// WorkloadScenario is the definition of workload-states.
var WorkloadScenario = scenario.Definition[*WorkloadParams]{
	Name:    WorkloadName,
	Summary: "which states does Kubernetes take a Deployment or StatefulSet through? The upgrade gate compares them",

	Guards:   guardDescriptions(),
	Defaults: defaultWorkloadParams,
	RequiredCapabilities: scenario.ConstantFunc[*WorkloadParams](
		cluster.Capabilities{cluster.CapabilityScriptedReadiness}),
	Check: (*WorkloadParams).check,
	Predict: func(w *WorkloadParams, in scenario.PredictionInput) (judge.Prediction, error) {
		return w.params().predict(in)
	},
	Script: func(w *WorkloadParams, ctx context.Context, d *driver.Driver) error {
		return w.params().run(ctx, d)
	},
	ExpectedDuration: func(w *WorkloadParams) time.Duration { return w.params().expectedDuration() },
	Repeatable:       func(w *WorkloadParams) *scenario.RepeatableRun { return w.params().needs() },
}

func defaultWorkloadParams() *WorkloadParams {
	script, _ := ParseScript(moves.Create, "ready all", moves.Update, moveProceed, moves.RollBack)
	return &WorkloadParams{Objects: []Manifest{SampleWorkload(KindDeployment)}, Script: script}
}

func (w *WorkloadParams) params() *Params {
	return &Params{Objects: w.Objects, Script: w.Script, Upgrades: w.Upgrades, Features: w.Features}
}

func (w *WorkloadParams) check(map[string]string) error {
	isWorkload := func(m Manifest) bool { return m.Kind() == KindDeployment || m.Kind() == KindStatefulSet }
	if n := lists.Count(w.Objects, isWorkload); n != 1 {
		return scenario.NewFieldError("objects", "found %d Deployments and StatefulSets, expected one", n)
	}
	if i := slices.IndexFunc(w.Objects, Manifest.isCustom); i >= 0 {
		return scenario.NewFieldError("objects", "Kubernetes has no kind %s; use the scenario %s",
			w.Objects[i].Kind(), RolloutName)
	}
	return w.params().check()
}

// ScenarioName returns the scenario that runs with p.
func (p *Params) ScenarioName() string {
	if p.HasRollout() {
		return RolloutName
	}
	return WorkloadName
}

// Check returns an error if that scenario rejects p.
func (p *Params) Check() error {
	if p.HasRollout() {
		return p.checkForRollout(nil)
	}
	return (&WorkloadParams{Objects: p.Objects, Script: p.Script}).check(nil)
}
