package canary

import (
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// AutoscaledParams holds the parameters of canary-autoscaled.
type AutoscaledParams struct {
	Params
	MinReplicas        int    `json:"minReplicas" min:"1" max:"200" doc:"minReplicas of the HPA"`
	MaxReplicas        int    `json:"maxReplicas" min:"1" max:"200" doc:"maxReplicas of the HPA"`
	InitialLoadPercent int    `json:"load" min:"1" max:"20000" doc:"initial total load, as a percentage of the HPA's target for one pod"`
	NewLoadPercent     int    `json:"newLoad" min:"1" max:"20000" doc:"total load after the change, in the same unit as load"`
	LoadChangePoint    string `json:"when" enum:"scaling,paused,finishing" doc:"when the load changes: before v2 is ready, at the first pause, or after the last"`
}

// Values of the "when" parameter, which selects the point of the update at which the load changes.
const (
	loadWhileScaling   = "scaling"
	loadWhilePaused    = "paused"
	loadWhileFinishing = "finishing"
)

// AutoscaledScenario defines canary-autoscaled: a HorizontalPodAutoscaler scales the Rollout
// during a canary update.
var AutoscaledScenario = runner.DefineScenario(scenario.Definition[*AutoscaledParams]{
	Name:    "canary-autoscaled",
	Summary: "does traffic shift before pods are ready when an HPA scales a Rollout during a canary update?",

	Guards:                autoscaledGuardDescriptions(),
	Defaults:              defaultAutoscaledParams,
	Script:                (*AutoscaledParams).runScript,
	ExpectedDuration:      (*AutoscaledParams).expectedDuration,
	NeedsDedicatedCluster: scenario.ConstantFunc[*AutoscaledParams](true), // it registers the metrics API
})

// defaultAutoscaledParams returns loads that put each pod at 95 % of the HPA target, both before
// the change and after scaling.
func defaultAutoscaledParams() *AutoscaledParams {
	p := &AutoscaledParams{Params: DefaultParams(), MinReplicas: 1, MaxReplicas: 40, InitialLoadPercent: 950,
		NewLoadPercent: 1520, LoadChangePoint: loadWhilePaused}
	p.Steps = rolloutspec.PauseAtWeights(20, 30)
	return p
}

// Adapt fits the default parameters to a user's Rollout manifest. The load starts at 95 % of the
// HPA target per replica and then rises by 60 %. Timed pauses become indefinite ones, which the
// scenario promotes.
func (p *AutoscaledParams) Adapt(given func(param string) bool) (notes []string) {
	if !given("steps") {
		p.Steps, notes = p.Steps.WithIndefinitePauses()
	}
	if !given("load") {
		p.InitialLoadPercent = 95 * p.Replicas
	}
	if !given("newLoad") {
		p.NewLoadPercent = p.InitialLoadPercent * 8 / 5
	}
	if !given("maxReplicas") {
		p.MaxReplicas = max(p.MaxReplicas, 2*p.Replicas)
	}
	return notes
}

// Plan simulates the update with the HPA. It rejects parameters whose result would depend on when
// the HPA syncs.
func (p *AutoscaledParams) Plan(on runner.Environment) *runner.RolloutPlan {
	c := p.simulate(on.Rules)
	c.Event = "a load change during an autoscaled update"
	c.RejectIf(c.Machine.Status().StableVersion != rollouts.V2 || c.Machine.HasUnavailablePods(rollouts.V2), "steps",
		"with steps %s and %d replicas, the update never completes", p.Steps, p.Replicas)
	plan := p.BuildPlan(c.Timeline, func(plan *runner.RolloutPlan, out *judge.Prediction) { p.addHPAPrediction(plan, on, out) })
	plan.CreatesAutoscaler = true
	if d := estimateHPADuration(plan); d > hpa.StabilizationWindow-time.Minute && plan.ValidationErr == nil {
		plan.ValidationErr = scenario.NewFieldError("ramp",
			"the run would take %s, but must be a minute shorter than the HPA's %s stabilization window; "+
				"lower the ramp parameter (the interval at which pods become ready)",
			d.Round(time.Second), hpa.StabilizationWindow)
	}
	return plan
}

// Check validates the parameters. The HPA must be stable at the initial replica count.
func (p *AutoscaledParams) Check(on runner.Environment) error {
	if _, timed := p.Steps.WithIndefinitePauses(); timed != nil {
		return scenario.NewFieldError("steps",
			"the steps %s have a timed pause, which could end before the HPA syncs; use an indefinite pause, "+
				"written as \"pause forever\"", p.Steps)
	}
	if rollouts.Routing(p.Routing) == rollouts.RoutingNone {
		return scenario.NewFieldError("routing",
			"routing %q is not supported, because this scenario checks traffic weights; use services or subsets", p.Routing)
	}
	if p.Replicas < p.MinReplicas || p.Replicas > p.MaxReplicas {
		return scenario.NewFieldError("replicas", "the replica count %d is outside the HPA's minReplicas and maxReplicas; use %d to %d",
			p.Replicas, p.MinReplicas, p.MaxReplicas)
	}
	load := autoscaling.LoadToExternalMetric(p.InitialLoadPercent)
	if n := p.initialHPA().SyncWithExternalMetric(load, p.Replicas).CurrentReplicas; n != p.Replicas {
		return scenario.NewFieldError("load",
			"at a load of %d %%, the HPA would scale to %d replicas before the update starts; choose a load that keeps it at %d",
			p.InitialLoadPercent, n, p.Replicas)
	}
	if p.QuietPeriod.AsTimeDuration() < 2*autoscaling.SyncPeriod {
		return scenario.NewFieldError("quiet",
			"an observation time of %s is too short for two HPA syncs; use at least %s", p.QuietPeriod,
			2*autoscaling.SyncPeriod)
	}
	return p.Params.Check(on)
}

// hpaSetupTime is how long the HPA controller takes to discover the Rollout resource and settle, as
// measured in real runs.
const hpaSetupTime = 20 * time.Second

func (p *AutoscaledParams) expectedDuration() time.Duration {
	return estimateHPADuration(p.Plan(runner.NewEnvironment(scenario.PredictionInput{})))
}

// estimateHPADuration returns the plan's duration plus half an HPA sync period before each command
// and a full period for each scaling decision.
func estimateHPADuration(plan *runner.RolloutPlan) time.Duration {
	d := plan.EstimateDuration() + hpaSetupTime
	for _, stop := range plan.MoveResults {
		switch {
		case isUserCommand(stop):
			d += autoscaling.SyncPeriod / 2
		case stop.Move.Kind == rollouts.MoveSetReplicas:
			d += autoscaling.SyncPeriod
		}
	}
	return d
}
