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
	ProgressDeadlineSeconds int    `json:"progressDeadlineSeconds" min:"6" max:"600" doc:"seconds that an update may make no progress before it is Degraded"`
	ProgressDeadlineAbort   bool   `json:"progressDeadlineAbort" doc:"abort the update when the progress deadline is exceeded"`
	ReadyCanaryPods         int    `json:"ready" min:"0" max:"200" doc:"number of v2 pods that become ready before the update stalls"`
	ThresholdUnit           string `json:"threshold" enum:"none,pods,percent" doc:"unit of replicaProgressThreshold (v1.9 and later); none leaves it unset"`
	ThresholdValue          int    `json:"enough" min:"0" max:"200" doc:"value of replicaProgressThreshold, in pods or as a percentage of the desired pods"`
}

// Values of the threshold parameter, which selects the unit of the Rollout's replicaProgressThreshold.
const (
	thresholdNone    = "none"
	thresholdPercent = "percent"
)

// progressAbortDelay is the Rollout's abortScaleDownDelaySeconds.
const progressAbortDelay = 5

// ProgressScenario defines canary-progress: some pods of an update stay unready. It shows when
// the update proceeds anyway, when it times out, and which events the controller logs.
var ProgressScenario = runner.DefineScenario(scenario.Definition[*ProgressParams]{
	Name:    "canary-progress",
	Summary: "does a canary update continue, time out or abort when some of its pods never become ready?",

	Guards:   GuardDescriptions(),
	Defaults: defaultProgressParams,
})

func defaultProgressParams() *ProgressParams {
	return &ProgressParams{Params: DefaultParams(), ProgressDeadlineSeconds: 8, ReadyCanaryPods: 3, ThresholdUnit: thresholdNone}
}

const phaseDeadline = "progress deadline"

// Plan simulates the stalled update. It rejects a ready count above the canary's size in its first
// step.
func (p *ProgressParams) Plan(on runner.Environment) *runner.RolloutPlan {
	spec := p.ModelSpec(progressAbortDelay)
	spec.ProgressDeadlineSeconds, spec.ProgressDeadlineAbort = p.ProgressDeadlineSeconds, p.ProgressDeadlineAbort
	if p.ThresholdUnit != thresholdNone {
		spec.ReplicaProgressThreshold = &rollouts.ReplicaProgressThreshold{Type: rollouts.ThresholdType(p.ThresholdUnit),
			Value: p.ThresholdValue}
	}
	c := NewTimeline(on.Rules, spec)
	c.Event = "an update with unready pods"
	c.RejectIf(p.ThresholdUnit == thresholdPercent && p.ThresholdValue > 100, "enough",
		"a replicaProgressThreshold of %d %% is out of range; use 0 to 100", p.ThresholdValue)
	c.RejectIf(p.ReadyCanaryPods > p.Replicas, "ready",
		"%d ready pods exceed the Rollout's replicas (%d); lower the ready parameter", p.ReadyCanaryPods, p.Replicas)
	c.AddPhase(PhaseTitleUpdateToV2, rollouts.Deploy(rollouts.V2))
	c.RejectIf(p.ReadyCanaryPods > c.ReplicaSetOf(rollouts.V2).SpecReplicas, "ready",
		"%d ready pods exceed the canary's size at its first step (%d); lower the ready parameter",
		p.ReadyCanaryPods, c.ReplicaSetOf(rollouts.V2).SpecReplicas)
	if p.ReadyCanaryPods > 0 {
		c.MakePodsReady("some pods of v2 become ready", rollouts.V2, p.ReadyCanaryPods)
	}
	if c.Machine.Status().Paused {
		c.AddPhase("promote past the pause", rollouts.MoveOfKind(rollouts.MovePromote))
	}
	if seconds, ok := c.Machine.SecondsToProgressDeadline(); ok {
		c.AddPhase(phaseDeadline, rollouts.AdvanceClock(seconds))
	}
	if c.Machine.Status().Abort {
		c.WaitForScaleDown("abort delay")
	} else {
		c.MakePodsReady("the others become ready", rollouts.V2, 0)
	}
	return p.BuildPlan(c, func(p *runner.RolloutPlan, out *judge.Prediction) {
		out.Claims = append(out.Claims, p.AbortEventsClaim("abort-events", rollouts.RuleDeadlineAbort, rollouts.RuleWeightWhenAborted),
			deadlineClaim(p))
	})
}

// maxDeadlineLag is how late the controller may notice the progress deadline. It requeues the
// Rollout for one second after the deadline, and retry backoff can add to that.
const maxDeadlineLag = 10 * time.Second

// deadlineClaim predicts when the Rollout becomes Degraded because of its progress deadline, or that
// it never does.
func deadlineClaim(p *runner.RolloutPlan) judge.Claim {
	rules := []rollouts.Rule{rollouts.RuleProgressDeadlineExceeded, rollouts.RuleProgressing, rollouts.RuleStatusPhase}
	degraded := judge.Cond{Series: runner.SeriesPhase, Op: judge.Equal, Value: series.Text(rollouts.PhaseDegraded)}
	phase, ok := p.PhaseByTitle(phaseDeadline)
	if !ok || phase.FinalRow().Phase != rollouts.PhaseDegraded {
		degraded.Op = judge.NotEqual
		return p.NewClaim("never-degraded", "No Degraded phase", "the Rollout never becomes Degraded",
			judge.AlwaysHoldsCheck{Cond: degraded, Window: p.DrillWindow()}, rules...)
	}
	wait := time.Duration(p.Spec.ProgressDeadlineSeconds) * time.Second
	sentence := fmt.Sprintf("the Rollout becomes Degraded %s after it last made progress", wait)
	return p.NewClaim("deadline", "Progress deadline", sentence, judge.ElapsedTimeCheck{
		StartCondition: runner.NewCondition(runner.AvailableSeries(rollouts.V2), judge.GreaterEqual,
			phase.InitialRow.AvailableByVersion.Of(rollouts.V2)), EndCondition: degraded,
		Min: wait - time.Second, Max: wait + maxDeadlineLag,
		Window: series.Window{FirstStep: PhaseTitleUpdateToV2, LastStep: phaseDeadline},
	}, rules...)
}
