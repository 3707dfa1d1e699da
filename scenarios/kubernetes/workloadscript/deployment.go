package workloadscript

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/model/sourceref"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/moves"
	"reckon.dev/reckon/scenarios/shared/requests"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// DeploymentScenario runs a user-defined script on a Deployment.
var DeploymentScenario = define(scenario.Definition[*deploymentParams]{
	Name:    "deployment",
	Summary: "run your own sequence of updates, failed updates, rollbacks and scaling on a Deployment",

	Defaults: func() *deploymentParams {
		return &deploymentParams{DeploymentParams: workload.DefaultDeployment(10),
			ScriptParams: defaultScriptParams(moves.BadUpdate, "scale 15", moves.RollBack), ServingParams: workload.DefaultServing()}
	},
})

type deploymentParams struct {
	workload.DeploymentParams
	ScriptParams
	workload.ServingParams
	scenario.ProxyParams
}

// RequestSettings implements scenario.RequestSender. A preStop that only repeats the manifest replaces
// nothing, because a script may apply a manifest with another one.
func (p *deploymentParams) RequestSettings() scenario.RequestSettings {
	stop := scenario.ShutdownParams{Shutdown: p.SIGTERMBehavior}
	if !p.IsFromManifest("preStop") && (p.PreStopSleep > 0 || requests.ManifestPreStop(p.UserObjects()) >= time.Second) {
		stop.PreStop = new(p.PreStopSleep)
	}
	return scenario.NewRequestSettings(p.ProxyParams, p.RequestParams, stop).WithStartup(p.StartupParams)
}

func (p *deploymentParams) size() (int, time.Duration) {
	return p.Replicas, p.TerminationDelay.AsTimeDuration() + time.Duration(p.MinReadySeconds)*time.Second
}

func (p *deploymentParams) origin() *workload.Origin { return p.Origin }

func (p *deploymentParams) minReady(replicas int, _ map[string]string) int {
	now := p.DeploymentParams
	now.Replicas = replicas
	lower, _ := now.PodBounds()
	return lower
}

// AdaptObjects implements workload.ObjectAdapter.
func (p *deploymentParams) AdaptObjects(set *userobjects.Set) { adaptObjects(p, set, len(p.Script)) }

func (p *deploymentParams) basePrediction(in scenario.PredictionInput, versions []string) judge.Prediction {
	return workload.NewClaimBuilder(p.DeploymentParams, in, versions...).BasePrediction()
}

func (p *deploymentParams) model(versions map[string]string) (workloadModel, error) {
	if err := cmp.Or(p.DeploymentParams.Check(), p.ServingParams.Check(p.DeploymentParams)); err != nil {
		return nil, err
	}
	rules, _ := deployment.RulesFor(scenario.ControllerManagerVersion(versions))
	m := deploymentModel{deployment.NewMachine(p.ModelSpec()), rules, p}
	m.Deploy(workload.V1)
	return m, nil
}

type deploymentModel struct {
	*deployment.Machine
	rules  deployment.ReleaseRules
	params *deploymentParams
}

func (d deploymentModel) do(m move, version string) error {
	switch m.verb {
	case moveScale:
		if err := checkSize(m.n, workload.MaxReplicas*3/2); err != nil { // a search may scale up by half
			return err
		}
		d.Scale(m.n)
	case moves.Wait:
	case moves.Break:
		d.LimitAvailable(version, 0)
	default:
		d.Deploy(version)
	}
	return nil
}

func (d deploymentModel) settle(good []string) (out lowPoint) {
	limit := func(version string) {
		upper := d.pods(version).ready
		if slices.Contains(good, version) {
			upper = deployment.NoAvailabilityLimit
		}
		d.LimitAvailable(version, upper)
	}
	limit(d.Spec().TemplateVersion)
	for _, set := range d.ControllerView().ReplicaSets {
		limit(set.Name)
	}
	d.ResetTrace()
	d.RunUntilStable(math.MaxInt16)
	trace := d.Trace()
	before := trace.InitialRow
	for _, row := range trace.Rows {
		if row.AvailablePods < before.AvailablePods {
			out = out.lowest(lowPoint{row.AvailablePods, d.rules.Basis(row.Writes[len(row.Writes)-1].DecidingRule)})
		}
		before = row
	}
	return out
}

func (d deploymentModel) pods(version string) podCount {
	set, _ := d.ReplicaSet(version)
	return podCount{set.Available, set.StatusReplicas}
}

func (d deploymentModel) minReady() int { return d.params.minReady(d.Spec().Replicas, nil) }

func (d deploymentModel) pending() (bool, sourceref.Basis) {
	spec, rule := d.Spec(), deployment.RuleRolloutComplete
	if d.pods(spec.TemplateVersion).ready != spec.Replicas || d.Trace().FinalRow().TotalReplicas != spec.Replicas {
		rule = deployment.RuleMaxScaledDown
		if slices.ContainsFunc(d.ControllerView().ReplicaSets, func(s deployment.ReplicaSet) bool {
			return s.Replicas > 0 && s.DesiredReplicasAnnotation != spec.Replicas
		}) {
			rule = deployment.RuleScalingEvent
		}
	}
	return rule != deployment.RuleRolloutComplete, d.rules.Basis(rule)
}

func (d deploymentModel) stateKey() string {
	out := fmt.Sprintln(d.Spec().Replicas)
	for _, s := range d.ControllerView().ReplicaSets {
		if s.Replicas > 0 {
			out += fmt.Sprintln(s.Name, s.Replicas, s.Available, s.DesiredReplicasAnnotation, s.MaxReplicasAnnotation)
		}
	}
	return out
}

func (deploymentModel) extraMoves() []move { return nil }

func (d deploymentModel) scriptClaims(in scenario.PredictionInput, versions []string, window series.Window) []judge.Claim {
	return []judge.Claim{workload.NewClaimBuilder(d.params.DeploymentParams, in, versions...).ScalingStepsClaim(window, 0)}
}

func (p *deploymentParams) actor(st *driver.Driver, timeout time.Duration) actor {
	kept := p.DeploymentParams
	// Keep all old ReplicaSets, as the model does. The scenario "revisions" tests their cleanup.
	kept.RevisionHistoryLimit = max(kept.RevisionHistoryLimit, len(p.Script))
	w := kept.NewScript(st, timeout)
	w.App = p.appConfig()
	return actor{&w.Script, w.CreateObjects(func(*corev1.PodSpec) {}), w.WaitDeployed(), w.WaitIdle,
		func() { w.StartRequests(p.ServingParams) }, func() { w.StopRequests(p.ServingParams) }}
}
