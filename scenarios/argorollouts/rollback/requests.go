package rollback

import (
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Series of runs with requests.
const (
	StatusWeight = "status-weight"    // canary weight in the Rollout's status, percent
	Rest         = "delivered-stable" // stable weight as istiod delivered it, percent
	Delivered    = "delivered"        // canary weight as istiod delivered it, percent
	Meant        = "meant"            // share of the requests that is meant for v1, percent
)

// requests are those that are sent during a plan.
type requests struct {
	*runner.Plan
	scenario.Requests
}

// ask adds what they tell; their panels come before the others, as what users saw.
func (k requests) ask(out *judge.Prediction, limits map[string]float64) {
	out.Claims, out.Guards, out.Measures = append(out.Claims, k.claims()...), append(out.Guards, k.guards(limits)...), k.measures()
	out.Definitions = append(out.Definitions, k.definitions()...)
	out.Chart.Panels = append(judge.RequestPanels(driver.GRPC, k.Versions,
		judge.Line{Series: runner.Weight, Label: "VirtualService"}, judge.Line{Series: Delivered, Label: "istiod"}), out.Chart.Panels...)
}

// definitions are the series of requests and of the weight on its way to them.
func (k requests) definitions() []series.Definition {
	defs := []series.Definition{
		runner.StatusWeight(StatusWeight),
		{Name: Rest, Unit: "%", Doc: "stable weight as istiod delivered it", Sample: &series.FromSample{
			Series: recording.DeliveredWeight, Labels: map[string]string{"route": runner.Route, "target": k.target(runner.StableService, runner.StableSubset)}, Resource: recording.Delivered,
		}},
		// What the stable target does not get: istiod leaves a target of weight 0 out.
		runner.Derived(Delivered, "%", "canary weight as istiod delivered it", func(in []float64) float64 { return 100 - in[0] }, Rest),
		runner.Derived(Meant, "%", "share of the requests that is meant for v1", func(in []float64) float64 {
			return in[0]*runner.Truth(in[1] == 1).Num + (100-in[0])*runner.Truth(in[2] == 1).Num
		}, Delivered, runner.CanaryTo, runner.StableTo),
	}
	return append(defs, series.RequestDefinitions(driver.GRPC, k.Versions...)...)
}

// target is what the client calls one of the two that the controller routes to.
func (k requests) target(service, subset string) string {
	if !k.BySubsets() {
		return service
	}
	return subset
}

// old are the requests that are meant for v1.
func (k requests) old() judge.Aim {
	return judge.Aim{Client: driver.GRPC, Version: runner.V1, Targets: []string{k.target(runner.CanaryService, runner.CanarySubset)}}
}

// Times that the weight may take on its way, and where they are from.
const (
	// writeLimit: a pass writes the VirtualService before the status
	// (rollout/canary.go:57 and 95, v1.8.2), with everything else between.
	writeLimit = 2 * time.Second
	// deliverLimit: istiod waits until nothing has changed for 100 ms, then pushes
	// (PILOT_DEBOUNCE_AFTER; at most 10 s, PILOT_DEBOUNCE_MAX). Here changes come in
	// bursts of less than a second, and 0.05 to 0.3 s were measured. A longer limit
	// would take a weight that never comes for one that the next has overtaken.
	deliverLimit = 3 * time.Second
	// answerLag: an answer of the new weight came up to 0.2 s after the delivery in
	// 40 changes; a machine with all pods on it takes longer.
	answerLag = time.Second
)

const answerLagBasis = "0.2 s were measured between a delivery and the first answer that follows it"

// claims: what was decided is what was delivered, and what was delivered
// is what was answered.
func (k requests) claims() []judge.Claim {
	debounce := []string{"istiod: PILOT_DEBOUNCE_AFTER 100 ms, PILOT_DEBOUNCE_MAX 10 s (pilot/pkg/features/tuning.go)"}
	picks := []string{"grpc-go picks the target of each request at random by its weight (internal/wrr/random.go, v1.85.0): the share is binomial"}
	// At the promotion all of these move, and the share that is meant for v1 does not.
	moving := []string{Delivered, runner.CanaryTo, runner.StableTo}
	out := []judge.Claim{
		{
			ID: "share", Sentence: "v1 is sent the share of the requests that the delivered weight says", Basis: picks,
			Check: judge.Share{Aim: k.old(), Weight: Meant, Also: moving, Propagation: answerLag, PropagationBasis: answerLagBasis, Window: k.Drilled()},
		},
		{
			ID: "weights-agree", Sentence: "the weight in the status, in the VirtualService, as delivered and as answered are the same, or the recording says why not",
			Basis: append(debounce, picks...),
			Check: judge.Agree{
				Aim: k.old(), Status: StatusWeight, Stored: runner.Weight, Delivered: Delivered, Meant: Meant, Also: moving,
				Limits: judge.Limits{Write: writeLimit, Deliver: deliverLimit, Answer: answerLag}, Window: k.Drilled(),
			},
		},
	}
	if len(k.WeightSequence()) < 2 { // nothing to deliver
		return out
	}
	return append(out, judge.Claim{
		ID: "delivered", Sentence: "istiod delivers every weight that the controller writes", Basis: debounce,
		Check: judge.Propagated{From: runner.Weight, To: Delivered, Within: deliverLimit, Window: k.Drilled()},
	})
}

// short holds while v1 gets requests and has not all of its pods.
func (k requests) short() []judge.Cond {
	return []judge.Cond{
		{Series: runner.Available(runner.V1), Op: judge.Less, Value: series.Number(float64(k.Spec.Replicas))},
		{Series: Delivered, Op: judge.Greater, Value: series.Number(0)},
	}
}

// promoted holds from the promotion of v1 until v2 has no pod.
func promoted() []judge.Cond {
	return []judge.Cond{
		{Series: runner.Promoted, Op: judge.Equal, Value: series.Number(1)},
		{Series: runner.Available(runner.V2), Op: judge.Greater, Value: series.Number(0)},
	}
}

// measures are what the requests tell, before, during and after.
func (k requests) measures() []judge.Measure {
	aim := k.old()
	during := series.Window{From: rollouts.LegRollback, To: rollouts.LegSettle}
	return []judge.Measure{{
		Title: "rollback", Client: driver.GRPC, Versions: k.Versions, Busiest: 3,
		Periods: []judge.Period{
			{Name: "before", Window: series.Window{From: stepBefore, To: stepBefore}},
			{Name: "rollback", Window: during},
			{Name: "while v1 is sent some and short of pods", While: k.short(), Window: during},
			{Name: "v1 promoted, v2 still there", While: promoted(), Window: during},
			{Name: "after", Window: series.Window{From: runner.StepQuiet, To: runner.StepQuiet}},
		},
		Delays: []judge.Delay{
			{Name: "VirtualService to istiod's delivery", From: runner.Weight, To: Delivered, Within: deliverLimit, Window: k.Drilled()},
			{Name: "VirtualService to the first answer that follows it", From: runner.Weight, Answers: &aim, Within: deliverLimit, Window: k.Drilled()},
		},
	}}
}

// errorLimit of the guard on errors, in percent, unless the drill sets another.
const errorLimit = 1

func requestGuardNames() map[string]string {
	return map[string]string{
		judge.ErrorsGuard:  "failed requests, in percent of those of one second",
		judge.LatencyGuard: "the 99th percentile of one second's answers, in milliseconds from when they were due",
	}
}

func (k requests) guards(limits map[string]float64) []judge.Guard {
	errors, latency := judge.RequestGuards(driver.GRPC, requestGuardNames(), limits, errorLimit, k.Drilled())
	errors.Basis = []string{"what the available pods cannot take of what is sent to them, if they cannot take it all: rate x weight/100 - available x concurrency x (1 s/work - 1), in one second"}
	if expected, ok := k.refused(); ok {
		errors.Expected = &expected
	}
	if k.Work > 0 { // a pod refuses what it cannot serve at once: nothing waits
		work := float64(k.Work.Std().Milliseconds())
		latency.Expected = &work
	}
	return []judge.Guard{errors, latency}
}

// refused is the greatest part of one second's requests, in percent, that the
// available pods of v1 cannot take. Without a limit in the pods there is none.
// A pod takes concurrency/work a second; where more are sent, one second of them
// may see as many less as a pod serves at once, as it begins in their midst.
func (k requests) refused() (float64, bool) {
	if k.Concurrency == 0 || k.Work <= 0 {
		return 0, false
	}
	perPod := float64(k.Concurrency) / k.Work.Std().Seconds()
	worst := 0.0
	for _, r := range k.Rows {
		pods, sent := float64(r.Available[runner.V1]), float64(k.Rate)*float64(r.Weight)/100
		if sent > pods*perPod {
			worst = max(worst, 100*(sent-pods*(perPod-float64(k.Concurrency)))/float64(k.Rate))
		}
	}
	return worst, true
}
