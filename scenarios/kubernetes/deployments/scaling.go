package deployments

import (
	"context"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// ScalingParams holds the parameters of the scaling scenario.
type ScalingParams struct {
	workload.DeploymentParams
	Sizes   []int             `json:"sizes" doc:"the numbers of replicas that the Deployment is scaled to, one after the other"`
	Startup scenario.Duration `json:"startup" doc:"how long a pod runs before it is ready"`
	Quiet   scenario.Duration `json:"quiet" min:"1s" doc:"how long nothing may change after the end"`
}

// ScalingScenario scales an idle Deployment through a list of replica counts, which may include 0.
var ScalingScenario = scenario.Definition[*ScalingParams]{
	Name:    "scaling",
	Summary: "scale a Deployment to 0 and back, or to any sizes: one write each, no new revision, nothing else moves",

	Defaults:         defaultScalingParams,
	Needs:            scenario.Always[*ScalingParams](cluster.Capabilities{cluster.ScriptedReadiness}),
	Check:            (*ScalingParams).validate,
	Predict:          (*ScalingParams).predict,
	Script:           (*ScalingParams).runScript,
	ExpectedDuration: (*ScalingParams).expectedDuration,
	Exclusive:        (*ScalingParams).isExclusive,
}

func defaultScalingParams() *ScalingParams {
	return &ScalingParams{
		DeploymentParams: workload.DefaultDeployment(4), Sizes: []int{0, 4},
		Startup: scenario.Duration(500 * time.Millisecond), Quiet: workload.DefaultQuietPeriod,
	}
}

func (p *ScalingParams) validate(map[string]string) error {
	if len(p.Sizes) == 0 || len(p.Sizes) > 20 {
		return scenario.NewFieldError("sizes", "%d sizes, expected 1 to 20", len(p.Sizes))
	}
	before := p.Replicas
	for i, n := range p.Sizes {
		if n < 0 || n > workload.MaxReplicas {
			return scenario.NewFieldError(fmt.Sprintf("sizes[%d]", i), "%d is no number of replicas, expected 0 to %d",
				n, workload.MaxReplicas)
		}
		if n == before {
			return scenario.NewFieldError(fmt.Sprintf("sizes[%d]", i), "%d is the size that the Deployment has already", n)
		}
		before = n
	}
	return p.DeploymentParams.Check()
}

// isExclusive reports whether the Deployment is large enough to need a dedicated cluster.
func (p *ScalingParams) isExclusive() bool {
	return workload.NeedsDedicatedCluster(append([]int{p.Replicas}, p.Sizes...)...)
}

func (p *ScalingParams) expectedDuration() time.Duration {
	total := 5*time.Second + p.Quiet.Std()
	for _, n := range append([]int{p.Replicas}, p.Sizes...) {
		total += time.Second + p.Startup.Std() + time.Duration(p.MinReadySeconds)*time.Second + p.Linger.Std() + workload.EstimatePodTime(n)
	}
	return total
}

// runScript deploys v1 and scales it.
func (p *ScalingParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := p.NewScript(st, workload.TimeoutFor(p.expectedDuration()))
	w.Deploy()
	for i, n := range p.Sizes {
		w.Step(ScalingStepName(i, n), w.ReadyAfter(workload.V1, p.Startup.Std()), w.Scale(n), w.Settled(workload.V1))
	}
	w.Finish(p.Quiet.Std())
	return w.Run(ctx)
}

// ScalingStepName returns the name of the step for the i-th scaling, counted from 0.
func ScalingStepName(i, size int) string { return fmt.Sprintf("scale %d: to %d", i+1, size) }

// predict expects one write per scaling, because there is only one active ReplicaSet.
func (p *ScalingParams) predict(in scenario.Input) (judge.Prediction, error) {
	k := workload.NewClaimBuilder(p.DeploymentParams, in, workload.V1)
	window := series.Window{From: ScalingStepName(0, p.Sizes[0]), To: workload.StepQuiet}
	sizes, moves := []int{p.Replicas}, []deployment.DeploymentMove{}
	upper := p.Replicas
	for _, n := range p.Sizes {
		sizes, moves, upper = append(sizes, n), append(moves, deployment.ScaleTo(n)), max(upper, n)
	}
	trace, err := deployment.Simulate(p.ModelSpec(), moves...)
	if err != nil {
		return judge.Prediction{}, err
	}
	last := p.Sizes[len(p.Sizes)-1]
	out := k.BasePrediction()
	out.Claims = append(out.Claims,
		k.MaxPodsClaim(upper, window),
		judge.Claim{
			ID: "sizes", Sentence: "the ReplicaSet takes exactly these sizes, one write for each scaling",
			Basis: k.SourceRefs(deployment.RuleOnly),
			Check: judge.Sequence{Of: workload.DesiredReplicasOf(workload.V1), Want: judge.Numbers(sizes...), Window: window},
		},
		k.ScalingStepsClaim(window, len(p.Sizes)),
		judge.Claim{
			ID: "no-revision", Sentence: "a scaling makes no new revision", Basis: k.SourceRefs(deployment.RuleRevision),
			Check: judge.Sequence{Of: workload.Revision, Want: []series.Value{series.Text("1")}, Window: window},
		},
	)
	out.Claims = append(out.Claims, k.PodCountClaims(window)...)
	out.Claims = append(out.Claims, k.FinalStateClaims(workload.V1, last, 1, window)...)
	out.Claims = append(out.Claims, k.SteadyStateClaim(p.Quiet.Std()))
	out.Chart.Window.From = window.From
	out.Tables = append(out.Tables, k.TraceTable(trace))
	return out, nil
}
