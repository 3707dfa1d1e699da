package canary

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// ProgressParams holds the parameters of canary-progress.
type ProgressParams struct {
	Params
	Deadline      int    `json:"progressDeadlineSeconds" min:"6" max:"600" doc:"how long an update may go without progress"`
	DeadlineAbort bool   `json:"progressDeadlineAbort" doc:"abort the update then"`
	Ready         int    `json:"ready" min:"0" max:"200" doc:"pods of v2 that become ready; the others do so after everything else"`
	Threshold     string `json:"threshold" enum:"none,pods,percent" doc:"the unit of replicaProgressThreshold, which v1.9 and later know; none leaves it unset"`
	Enough        int    `json:"enough" min:"0" max:"200" doc:"the value of replicaProgressThreshold: pods, or percent of those wanted"`
}

// Values of ProgressParams.ThresholdUnit.
const (
	ThresholdNone    = "none"
	ThresholdPods    = "pods"
	ThresholdPercent = "percent"
)

// progressAbortDelay is the Rollout's abortScaleDownDelaySeconds.
const progressAbortDelay = 5

// ProgressScenario defines canary-progress: some pods of an update stay unready. It shows when
// the update proceeds anyway, when it times out, and which events the controller logs.
var ProgressScenario = runner.Define(scenario.Definition[*ProgressParams]{
	Name:    "canary-progress",
	Summary: "not all pods of a canary update become ready: replicaProgressThreshold and the progress deadline",

	Guards:   Guards(),
	Defaults: defaultProgressParams,
})

func defaultProgressParams() *ProgressParams {
	return &ProgressParams{Params: DefaultParams(), Deadline: 8, Ready: 3, Threshold: ThresholdNone}
}

const phaseDeadline = "progress deadline"

// Plan simulates the stalled update. It rejects a ready count above the canary's size in its first
// step.
func (p *ProgressParams) Plan(on runner.Environment) *runner.RolloutPlan {
	spec := p.Model(progressAbortDelay)
	spec.ProgressDeadlineSeconds, spec.ProgressDeadlineAbort = p.Deadline, p.DeadlineAbort
	if p.Threshold != ThresholdNone {
		spec.Threshold = &rollouts.Threshold{Type: rollouts.ThresholdType(p.Threshold), Value: p.Enough}
	}
	c := NewTimeline(on.Rules, spec)
	c.RejectIf(p.Threshold == ThresholdPercent && p.Enough > 100, "enough", "%d %% is more than all pods", p.Enough)
	c.RejectIf(p.Ready > p.Replicas, "ready", "%d is more than the %d replicas", p.Ready, p.Replicas)
	c.AddPhase(PhaseUpdate, rollouts.Deploy(runner.V2))
	c.RejectIf(p.Ready > c.ReplicaSetOf(runner.V2).Size, "ready", "%d is more than the %d pods that v2 has in its first step",
		p.Ready, c.ReplicaSetOf(runner.V2).Size)
	if p.Ready > 0 {
		c.RampUp("some pods of v2 become ready", runner.V2, p.Ready)
	}
	if c.Machine.Status().Paused {
		c.AddPhase("promote past the pause", rollouts.Do(rollouts.ActPromote))
	}
	if seconds, ok := c.Machine.NextTimeout(); ok {
		c.AddPhase(phaseDeadline, rollouts.Elapse(seconds))
	}
	if c.Machine.Status().Abort {
		c.WaitForScaleDown("abort delay")
	} else {
		c.RampUp("the others become ready", runner.V2, 0)
	}
	return p.BuildPlan(c, func(p *runner.RolloutPlan, out *judge.Prediction) {
		out.Claims = append(out.Claims, p.AbortEventsClaim("abort-events", rollouts.RuleDeadlineAbort, rollouts.RuleBranchC),
			deadlineClaim(p))
	})
}

// maxDeadlineLag is how late the controller may notice the progress deadline. It requeues the
// Rollout for one second after the deadline, and retry backoff can add to that.
const maxDeadlineLag = 10 * time.Second

// deadlineClaim claims when the Rollout becomes Degraded, or that it never does.
func deadlineClaim(p *runner.RolloutPlan) judge.Claim {
	rules := []rollouts.Rule{rollouts.RuleTimedOut, rollouts.RuleProgressing, rollouts.RulePhase}
	degraded := judge.Cond{Series: runner.SeriesPhase, Op: judge.Equal, Value: series.Text(rollouts.PhaseDegraded)}
	phase, ok := p.PhaseByTitle(phaseDeadline)
	if !ok || phase.Final().Phase != rollouts.PhaseDegraded {
		degraded.Op = judge.NotEqual
		return p.NewClaim("never-degraded", "the phase is never Degraded", judge.Always{Cond: degraded, Window: p.DrillWindow()}, rules...)
	}
	wait := time.Duration(p.Spec.ProgressDeadlineSeconds) * time.Second
	return p.NewClaim("deadline", fmt.Sprintf("the phase is Degraded %s after the last progress", wait), judge.Within{
		From: runner.NewCondition(runner.AvailableSeries(runner.V2), judge.GreaterEqual, phase.Start.Available[runner.V2]), To: degraded,
		Min: wait - time.Second, Max: wait + maxDeadlineLag, Window: series.Window{From: PhaseUpdate, To: phaseDeadline},
	}, rules...)
}
