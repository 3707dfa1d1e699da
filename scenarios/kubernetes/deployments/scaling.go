package deployments

import (
	"context"
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// ScalingParams holds the parameters of the scaling scenario.
type ScalingParams struct {
	workload.DeploymentParams
	ReplicaCounts  []int             `json:"sizes" doc:"replica counts to scale the Deployment to, in order"`
	PodStartupTime scenario.Duration `json:"startup" doc:"how long a new pod runs before it becomes ready"`
	QuietPeriod    scenario.Duration `json:"quiet" min:"1s" doc:"how long to watch for unexpected changes at the end of the run"`
}

// ScalingScenario scales an idle Deployment through a list of replica counts, which may include 0.
var ScalingScenario = scenario.Definition[*ScalingParams]{
	Name:    "scaling",
	Summary: "scale a Deployment up, down or to zero: is its ReplicaSet resized once each time, without a new revision?",

	Defaults:             defaultScalingParams,
	RequiredCapabilities: scenario.ConstantFunc[*ScalingParams](cluster.Capabilities{cluster.CapabilityScriptedReadiness}),
	Check:                (*ScalingParams).validate,
	Predict:              (*ScalingParams).predict,
	Script:               (*ScalingParams).runScript,
	ExpectedDuration:     (*ScalingParams).expectedDuration,
	ShortenTimes:         workload.Shortener(defaultScalingParams),
	IsHeavy:              func(p *ScalingParams) bool { return scenario.IsLargeWorkload(p.sizes()...) },
}

func defaultScalingParams() *ScalingParams {
	return &ScalingParams{
		DeploymentParams: workload.DefaultDeployment(4), ReplicaCounts: []int{0, 4},
		PodStartupTime: scenario.Duration(500 * time.Millisecond), QuietPeriod: workload.DefaultQuietPeriod,
	}
}

func (p *ScalingParams) validate(map[string]string) error {
	if len(p.ReplicaCounts) == 0 || len(p.ReplicaCounts) > 20 {
		return scenario.NewFieldError("sizes", "the list has %d replica counts; expected 1 to 20", len(p.ReplicaCounts))
	}
	before := p.Replicas
	for i, n := range p.ReplicaCounts {
		if n < 0 || n > workload.MaxReplicas {
			return scenario.NewFieldError(fmt.Sprintf("sizes[%d]", i), "%d is not a valid replica count; expected 0 to %d",
				n, workload.MaxReplicas)
		}
		if n == before {
			return scenario.NewFieldError(fmt.Sprintf("sizes[%d]", i),
				"the Deployment already has %d replicas at this point; each size must differ from the previous one", n)
		}
		before = n
	}
	return p.DeploymentParams.Check()
}

// sizes returns the initial replica count, followed by those that the script scales to.
func (p *ScalingParams) sizes() []int { return append([]int{p.Replicas}, p.ReplicaCounts...) }

// AdaptObjects implements workload.ObjectAdapter.
func (p *ScalingParams) AdaptObjects(set *userobjects.Set) {
	set.AllowReplicas(slices.Min(p.sizes()), slices.Max(p.sizes()))
}

func (p *ScalingParams) expectedDuration() time.Duration {
	total := 5*time.Second + p.QuietPeriod.AsTimeDuration()
	for _, n := range p.sizes() {
		total += time.Second + p.PodStartupTime.AsTimeDuration() + time.Duration(p.MinReadySeconds)*time.Second +
			p.TerminationDelay.AsTimeDuration() + workload.EstimatePodCreationTime(n)
	}
	return total
}

// runScript deploys v1 and scales it.
func (p *ScalingParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := p.NewScript(st, workload.ScriptTimeout(p.expectedDuration()))
	w.AddDeployStep()
	for i, n := range p.ReplicaCounts {
		w.AddStep(scalingStepName(i, n), w.ReadyAfter(workload.V1, p.PodStartupTime.AsTimeDuration()), w.Scale(n),
			w.WaitUntilSettled(workload.V1))
	}
	w.AddFinalSteps(p.QuietPeriod.AsTimeDuration())
	return w.Run(ctx)
}

// scalingStepName returns the name of the step for the i-th scaling, counted from 0.
func scalingStepName(i, size int) string { return fmt.Sprintf("scale %d: to %d", i+1, size) }

// predict expects the controller to resize the Deployment's only ReplicaSet exactly once for each
// change of spec.replicas.
func (p *ScalingParams) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	k := workload.NewClaimBuilder(p.DeploymentParams, in, workload.V1)
	window := series.Window{FirstStep: scalingStepName(0, p.ReplicaCounts[0]), LastStep: workload.StepQuietPeriod}
	var moves []deployment.DeploymentMove
	for _, n := range p.ReplicaCounts {
		moves = append(moves, deployment.ScaleTo(n))
	}
	trace, err := deployment.Simulate(p.ModelSpec(), moves...)
	if err != nil {
		return judge.Prediction{}, err
	}
	last := p.ReplicaCounts[len(p.ReplicaCounts)-1]
	out := k.BasePrediction()
	out.Event = "scaling (" + workload.FormatSequence(p.sizes()) + " replicas)"
	out.Claims = append(out.Claims,
		k.MaxPodsClaim(slices.Max(p.sizes()), window),
		k.NewClaim("sizes", "ReplicaSet sizes",
			"the ReplicaSet is resized exactly once for each change of spec.replicas",
			workload.ExpectValues(workload.DesiredReplicasSeries(workload.V1), window, p.sizes()...), deployment.RuleScaleOnlyActiveSet),
		k.ScalingStepsClaim(window, len(p.ReplicaCounts)),
		k.NewClaim("no-revision", "Revision after scaling",
			"scaling does not create a new revision",
			workload.ExpectTexts(workload.SeriesRevision, window, "1"), deployment.RuleNextRevisionNumber),
	)
	out.Claims = append(out.Claims, k.PodCountClaims(window)...)
	out.Claims = append(out.Claims, k.FinalStateClaims(workload.V1, last, 1, window)...)
	out.Claims = append(out.Claims, k.SteadyStateClaim(p.QuietPeriod.AsTimeDuration()))
	out.Chart.Window.FirstStep = window.FirstStep
	out.Tables = append(out.Tables, k.SimulatedRolloutTable(trace))
	return out, nil
}
