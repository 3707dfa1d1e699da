package runner

import (
	"cmp"
	"context"
	"maps"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/application"
	"reckon.dev/reckon/scenarios/shared/requests"
)

// DrillParams is implemented by the parameters of every Rollout scenario.
type DrillParams interface {
	scenario.Shortenable
	// Remarks returns notes on where the values came from and which of them are ignored.
	Remarks() []string
	// Source returns the user's manifest, which is empty if none was specified.
	Source() *rolloutspec.Manifest
	// Check returns an error if the parameters cannot be run.
	Check(on Environment) error
	// Plan simulates the scenario on the controller model.
	Plan(on Environment) *RolloutPlan
}

// Environment describes what a scenario runs against: the cluster, the Argo Rollouts release, and the
// simulation rules for that release.
type Environment struct {
	scenario.PredictionInput
	Version string
	Rules   rollouts.ReleaseRules
}

// NewEnvironment returns the environment for in. It uses the newest rules if in names no release.
func NewEnvironment(in scenario.PredictionInput) Environment {
	version := in.Versions[scenario.ArgoRollouts]
	rules, _ := rollouts.RulesFor(version)
	return Environment{in, version, rules}
}

// DefineScenario fills in the parts of a scenario definition that all Rollout scenarios share. It always sets
// Components, Check and ShortenTimes, and sets the other functions and Guards if they are nil. By default a scenario
// needs a service mesh and pods whose readiness the script controls.
func DefineScenario[P DrillParams](d scenario.Definition[P]) scenario.Definition[P] {
	d.Components, d.Check = scenario.ConstantFunc[cluster.Capabilities]([]string{scenario.ArgoRollouts}), check[P]
	d.ShortenTimes = func(p P, in scenario.ShorteningInput) P { return shortenTimes(p, d.Defaults, in) }
	if d.Guards == nil {
		d.Guards = DefaultGuardDescriptions()
	}
	if _, ok := any(d.Defaults()).(scenario.RequestSender); ok {
		maps.Copy(d.Guards, requests.GuardDescriptions())
	}
	if d.RequiredCapabilities == nil {
		d.RequiredCapabilities = scenario.ConstantFunc[P](cluster.Capabilities{cluster.CapabilityScriptedReadiness, cluster.CapabilityMesh})
	}
	if d.Predict == nil {
		d.Predict, d.PredictClaimsAndGuards = Predict[P], PredictQuickly[P]
	}
	if d.Script == nil {
		d.Script = func(p P, ctx context.Context, st *driver.Driver) error { return NewExecutor(p, st).Run(ctx) }
	}
	if d.ExpectedDuration == nil {
		d.ExpectedDuration = ExpectedDuration[P]
	}
	return d
}

// DefaultGuardDescriptions returns a description of each safety limit (guard) that a Rollout scenario checks by default,
// by ID.
func DefaultGuardDescriptions() map[string]string { return defaultGuards.Descriptions() }

// ExpectedDuration returns how long the planned moves take.
func ExpectedDuration[P DrillParams](p P) time.Duration {
	plan := p.Plan(NewEnvironment(scenario.PredictionInput{}))
	d, isPaused := plan.EstimateDuration(), false
	if user, ok := any(p).(TimerUser); ok && user.TimerNeeds().SkipsPauses { // the simulation waits for them
		for stop := range plan.allStops {
			if isPaused {
				d -= plan.moveDuration(stop.Move)
			}
			isPaused = stop.FinalRow.Paused
		}
	}
	return d
}

// check rejects parameters that the controller would reject or whose run could not be judged.
func check[P DrillParams](p P, versions map[string]string) error {
	if err := scenario.CheckBounds(p); err != nil {
		return err
	}
	_, err := validatedPlan(p, NewEnvironment(scenario.PredictionInput{Versions: versions}))
	return err
}

func validatedPlan(p DrillParams, on Environment) (*RolloutPlan, error) {
	if err := cmp.Or(p.Source().CheckRelease(on.Version), p.Check(on)); err != nil {
		return nil, err
	}
	plan := planOf(p, on)
	if plan.ValidationErr != nil {
		return plan, plan.ValidationErr
	}
	return plan, plan.checkRequests()
}

func planOf(p DrillParams, on Environment) *RolloutPlan {
	plan := p.Plan(on)
	plan.shortenedTimes = scenario.ShortenedTimes(p)
	plan.paramSource, plan.capabilities = p.Source().UserRollout, on.Capabilities
	plan.kubernetes = on.Versions[scenario.Kubernetes]
	if p.Source().UserObjects() != nil {
		plan.UserRollout = plan.paramSource
	}
	if finder, ok := p.(gapFinder); ok {
		plan.Gap = cmp.Or(finder.FindGap(), plan.Gap)
	}
	return plan
}

// coveredPlan is like planOf, but also takes the user's manifest and the release into account.
func coveredPlan(p DrillParams, on Environment) *RolloutPlan {
	plan := planOf(p, on)
	plan.Gap = cmp.Or(inputGap(p, plan, on), plan.Gap)
	return plan
}

// PredictQuickly validates the parameters and returns the claims and guards, using a single
// simulation. It fails unless the simulation covers all moves, so that a part is never taken for the whole.
func PredictQuickly[P DrillParams](p P, in scenario.PredictionInput) (judge.Prediction, error) {
	plan, err := validatedPlan(p, NewEnvironment(in))
	if err != nil {
		return judge.Prediction{}, err
	}
	if err := cmp.Or(p.Source().UserRollout.CheckSimulated(), plan.Gap.Err()); err != nil {
		return judge.Prediction{}, err
	}
	plan.onlyClaims = in.OnlyClaims
	if in.OnlyClaims != nil {
		defer plan.Recycle()
	}
	return plan.addClaimsAndGuards(judge.Prediction{}, in.Guards), nil
}

// Predict simulates the moves on the model of the release under test.
func Predict[P DrillParams](p P, in scenario.PredictionInput) (judge.Prediction, error) {
	plan := coveredPlan(p, NewEnvironment(in))
	if plan.isUnpredicted() && plan.Script != nil {
		plan.Notes = nil // they describe the simulated effects of the moves
	}
	out := plan.Predict(in.Guards)
	plan.limitToCoverage(&out)
	out.Warnings = append(plan.routerWarnings(), plan.stableOnlyWarnings()...)
	plan.addRequests(&out, in.Guards)
	out.Notes = append(out.Notes, p.Remarks()...)
	if in.ForRun && plan.hasUserObjects() {
		out.Substitutions, out.Notes = plan.ObjectsToApply().Substitutions, plan.notesForRun(p, out.Notes)
		out.Substitutions = append(out.Substitutions, plan.Manifests.Substitutions(plan.SharedMoves, out.Substitutions)...)
	}
	plan.addEarlyStop(&out, in.ForRun)
	application.AddTo(&out, p.Source().UserObjects(), plan.Requests, in.Guards)
	return out, nil
}
