package canary

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// AbortParams holds the parameters of canary-abort.
type AbortParams struct {
	Params
	AbortScaleDownDelay  int    `json:"abortScaleDownDelaySeconds" min:"-1" max:"600" unset:"-1" doc:"seconds that the aborted canary keeps its pods once v1 is available; -1 leaves it unset"`
	UnreadyStablePods    int    `json:"stableMissing" min:"0" max:"200" doc:"number of v1 pods that are unready during the abort and recover afterwards"`
	UnreadyCanaryPods    int    `json:"canaryMissing" min:"0" max:"200" doc:"number of v2 pods that are unready during the abort and recover afterwards"`
	RetryMode            string `json:"retry" enum:"none,at-once,after" doc:"retry the update: never, right after the abort, or once the abort has settled"`
	AbortAgainAfterRetry bool   `json:"again" doc:"abort again when the retried update reaches the same pause"`
}

// Values of the retry parameter, which selects when the aborted update is retried.
const (
	retryNone              = "none"
	retryAtOnce            = "at-once"
	retryAfterAbortSettles = "after"
)

// AbortScenario defines canary-abort: it aborts an update, optionally while pods are unready,
// and optionally retries it.
var AbortScenario = runner.DefineScenario(scenario.Definition[*AbortParams]{
	Name:    "canary-abort",
	Summary: "which pods get the traffic when a canary update is aborted, and then retried?",

	Guards:   GuardDescriptions(),
	Defaults: defaultAbortParams,
})

func defaultAbortParams() *AbortParams {
	return &AbortParams{Params: DefaultParams(), AbortScaleDownDelay: 5, RetryMode: retryNone}
}

// minDelayForImmediateRetry is the smallest abortScaleDownDelaySeconds that allows a retry right after
// the abort. The retry is sent a second or two later and must arrive before the canary is scaled down.
const minDelayForImmediateRetry = 10

// abortPhases holds the names of the three script steps of one abort: sending the abort command,
// waiting for the stable pods to be ready, and waiting for the canary to be scaled down.
type abortPhases struct{ command, stableReady, delay string }

var (
	firstAbort  = abortPhases{"abort", "v1 becomes ready again", "abort delay"}
	secondAbort = abortPhases{"abort again", "v1 becomes ready once more", "abort delay again"}
)

// Plan simulates the abort and any retry. After each command, unready pods recover (those of v1
// first) and the abort's scale-down delay elapses.
func (p *AbortParams) Plan(on runner.Environment) *runner.RolloutPlan {
	c := p.timelineBeforeAbort(on)
	c.Event = p.event()
	c.AddPhase(firstAbort.command, rollouts.MoveOfKind(rollouts.MoveAbort))
	if p.RetryMode == retryAtOnce {
		c.AddPhase("retry", rollouts.MoveOfKind(rollouts.MoveRetry))
	}
	c.MakeAllPodsReady(firstAbort.stableReady, rollouts.V1)
	c.MakeAllPodsReady("v2 becomes ready again", rollouts.V2)
	c.WaitForScaleDown(firstAbort.delay)
	if p.RetryMode == retryAfterAbortSettles {
		c.AddPhase("retry", rollouts.MoveOfKind(rollouts.MoveRetry))
		c.MakeAllPodsReady("v1 becomes ready after the retry", rollouts.V1)
		c.MakeAllPodsReady("v2 becomes ready once more", rollouts.V2)
	}
	if p.AbortAgainAfterRetry {
		c.AddPhase(secondAbort.command, rollouts.MoveOfKind(rollouts.MoveAbort))
		c.MakeAllPodsReady(secondAbort.stableReady, rollouts.V1)
		c.WaitForScaleDown(secondAbort.delay)
	}
	return p.BuildPlan(c, addAbortClaims)
}

func (p *AbortParams) event() string {
	event := "an aborted update"
	if p.RetryMode != retryNone {
		event = "an aborted and retried update"
	}
	if unready := p.UnreadyStablePods + p.UnreadyCanaryPods; unready > 0 {
		event += " with " + plural.Count(unready, "unready pod")
	}
	return event
}

// timelineBeforeAbort simulates the update up to the abort. It rejects parameters that leave
// nothing to abort.
func (p *AbortParams) timelineBeforeAbort(on runner.Environment) *Timeline {
	c := NewTimeline(on.Rules, p.ModelSpec(p.AbortScaleDownDelay))
	c.RejectIf(p.Replicas < 1, "replicas", "a Rollout without pods has no update to abort; set replicas to 1 or more")
	c.RejectIf(p.RetryMode == retryAtOnce && p.AbortScaleDownDelay > 0 && p.AbortScaleDownDelay < minDelayForImmediateRetry,
		"abortScaleDownDelaySeconds",
		"a scale-down delay of %d s could expire before the immediate retry (retry=at-once); use at least %d",
		p.AbortScaleDownDelay,
		minDelayForImmediateRetry)
	c.RejectIf(p.AbortAgainAfterRetry && p.RetryMode == retryNone, "again", "a second abort needs a retry; set retry to at-once or after")
	c.UpdateToV2()
	c.RejectIf(c.Machine.Status().FullyPromoted(), "steps",
		"the update with steps %s finishes before it can be aborted; add an indefinite pause step, written as \"pause forever\"",
		p.Steps)
	c.RejectIf(!c.Machine.Status().Paused, "steps",
		"with steps %s and %d replicas, Argo Rollouts %s never reaches a pause; add an indefinite pause step",
		p.Steps, p.Replicas, on.Version)
	lose := func(field, version string, pods int) {
		if has := c.ReplicaSetOf(version).Available; pods > 0 {
			c.RejectIf(pods > has, field,
				"the number of unready pods (%d) exceeds the pod count (%d) of %s when the update is aborted; use a lower number",
				pods, has, version)
			c.AddPhase(version+" loses pods", rollouts.AllowReadyPods(version, max(0, has-pods)))
		}
	}
	lose("stableMissing", rollouts.V1, p.UnreadyStablePods)
	lose("canaryMissing", rollouts.V2, p.UnreadyCanaryPods)
	return c
}

// maxScaleDownLag is how long after its deadline the canary may be scaled down. It covers the
// controller's retry backoff.
const maxScaleDownLag = 10 * time.Second

// addAbortClaims adds three predictions: whether status.abort stays set, how many abort events are
// logged, and how long the canary ReplicaSet is kept once it has no traffic and v1 is fully available.
// The scale-down deadline is stored in whole seconds, so the scale-down may come one second early.
func addAbortClaims(p *runner.RolloutPlan, out *judge.Prediction) {
	out.Claims = append(out.Claims, p.AbortStatusClaim("abort-status"),
		p.AbortEventsClaim("abort-events", rollouts.RuleWeightWhenAborted, rollouts.RuleSubsetGuard))
	for _, a := range []abortPhases{firstAbort, secondAbort} {
		phase, ok := p.PhaseByTitle(a.delay)
		if !ok || phase.InitialRow.SizeByVersion.Of(rollouts.V2) == 0 || phase.FinalRow().SizeByVersion.Of(rollouts.V2) > 0 {
			continue
		}
		wait := time.Duration(phase.FirstMove().Count) * time.Second
		kept := judge.ElapsedTimeCheck{
			StartCondition: runner.NewCondition(runner.SeriesCanaryWeight, judge.Equal, 0),
			EndCondition:   runner.NewCondition(runner.SizeSeries(rollouts.V2), judge.Equal, 0),
			Min:            wait - time.Second, Max: wait + maxScaleDownLag, Window: series.Window{FirstStep: a.command, LastStep: a.delay},
		}
		if _, ok := p.PhaseByTitle(a.stableReady); ok {
			kept.StartCondition = runner.NewCondition(runner.AvailableSeries(rollouts.V1), judge.GreaterEqual, p.Spec.Replicas)
			kept.Window.FirstStep = a.stableReady
		}
		out.Claims = append(out.Claims,
			p.NewClaim(claimID(a.delay), "Canary scale-down after "+a.command,
				fmt.Sprintf("v2 is scaled down %s after it has no traffic and v1 is fully available", wait), kept,
				rollouts.RuleAbortDelay, rollouts.RuleDelayScaleDownOnAbort, rollouts.RuleRemoveScaleDownDeadlines))
	}
}
