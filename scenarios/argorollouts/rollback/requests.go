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

// Names of the series in runs that send requests.
const (
	StatusWeight = "status-weight"    // canary weight in the Rollout's status, percent
	Rest         = "delivered-stable" // stable weight that istiod delivered, percent
	Delivered    = "delivered"        // canary weight that istiod delivered, percent
	Meant        = "meant"            // share of the requests that should go to v1, percent
)

// requestPredictor predicts what happens to the requests that are sent during a rollback.
type requests struct {
	*runner.Plan
	scenario.Requests
}

// addTo adds the request claims, guards and measurements to out. The request panels come first in
// the chart because they show the impact on users.
func (k requests) ask(out *judge.Prediction, limits map[string]float64) {
	out.Claims, out.Guards, out.Measures = append(out.Claims, k.claims()...), append(out.Guards, k.guards(limits)...), k.measures()
	out.Definitions = append(out.Definitions, k.definitions()...)
	out.Chart.Panels = append(judge.RequestPanels(driver.GRPC, k.Versions,
		judge.Line{Series: runner.Weight, Label: "VirtualService"}, judge.Line{Series: Delivered, Label: "istiod"}), out.Chart.Panels...)
}

// definitions returns the series for the requests and for the weight at each point between the
// controller and the client.
func (k requests) definitions() []series.Definition {
	defs := []series.Definition{
		runner.StatusWeight(StatusWeight),
		{Name: Rest, Unit: "%", Doc: "stable weight as istiod delivered it", Sample: &series.FromSample{
			Series: recording.DeliveredWeight, Labels: map[string]string{"route": runner.Route, "target": k.target(runner.StableService, runner.StableSubset)}, Resource: recording.Delivered,
		}},
		// Derive it from the stable weight, because istiod omits a destination with weight 0.
		runner.Derived(Delivered, "%", "canary weight as istiod delivered it", func(in []float64) float64 { return 100 - in[0] }, Rest),
		runner.Derived(Meant, "%", "share of the requests that is meant for v1", func(in []float64) float64 {
			return in[0]*runner.Truth(in[1] == 1).Num + (100-in[0])*runner.Truth(in[2] == 1).Num
		}, Delivered, runner.CanaryTo, runner.StableTo),
	}
	return append(defs, series.RequestDefinitions(driver.GRPC, k.Versions...)...)
}

// target returns the client's name for a route destination: the Service name or the subset name.
func (k requests) target(service, subset string) string {
	if !k.BySubsets() {
		return service
	}
	return subset
}

// v1Requests selects the requests that are routed to v1.
func (k requests) old() judge.Aim {
	return judge.Aim{Client: driver.GRPC, Version: runner.V1, Targets: []string{k.target(runner.CanaryService, runner.CanarySubset)}}
}

// Limits on how long a weight change may take to propagate.
const (
	// writeLimit bounds the time between the VirtualService write and the status write. A reconcile
	// does all its other work between the two (rollout/canary.go:57 and 95, v1.8.2).
	writeLimit = 2 * time.Second
	// deliverLimit bounds istiod's push delay. istiod pushes after 100 ms without changes
	// (PILOT_DEBOUNCE_AFTER), or after 10 s at the latest (PILOT_DEBOUNCE_MAX). Changes here come
	// in bursts of under a second, and measured delays were 0.05 to 0.3 s. A longer limit would
	// mistake a weight that was never delivered for one that the next weight replaced.
	deliverLimit = 3 * time.Second
	// responseLag bounds the time from delivery to the first response with the new weight. It was
	// up to 0.2 s over 40 changes, and is longer on a machine that runs all the pods.
	answerLag = time.Second
)

const answerLagBasis = "0.2 s were measured between a delivery and the first answer that follows it"

// claims checks that istiod delivers the weights that the controller writes, and that the responses
// follow the delivered weights.
func (k requests) claims() []judge.Claim {
	debounce := []string{"istiod: PILOT_DEBOUNCE_AFTER 100 ms, PILOT_DEBOUNCE_MAX 10 s (pilot/pkg/features/tuning.go)"}
	picks := []string{"grpc-go picks the target of each request at random by its weight (internal/wrr/random.go, v1.85.0): the share is binomial"}
	// All of these change at the promotion, while v1's share of the requests stays the same.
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
	if len(k.WeightSequence()) < 2 { // the weight never changes
		return out
	}
	return append(out, judge.Claim{
		ID: "delivered", Sentence: "istiod delivers every weight that the controller writes", Basis: debounce,
		Check: judge.Propagated{From: runner.Weight, To: Delivered, Within: deliverLimit, Window: k.Drilled()},
	})
}

// whileV1Incomplete returns conditions that hold while v1 receives requests and some of its pods
// are unavailable.
func (k requests) short() []judge.Cond {
	return []judge.Cond{
		{Series: runner.Available(runner.V1), Op: judge.Less, Value: series.Number(float64(k.Spec.Replicas))},
		{Series: Delivered, Op: judge.Greater, Value: series.Number(0)},
	}
}

// whileV2Remains returns conditions that hold from the promotion of v1 until v2 has no available
// pod.
func promoted() []judge.Cond {
	return []judge.Cond{
		{Series: runner.Promoted, Op: judge.Equal, Value: series.Number(1)},
		{Series: runner.Available(runner.V2), Op: judge.Greater, Value: series.Number(0)},
	}
}

// measures returns the request statistics to report before, during and after the rollback.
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

// errorLimit is the default limit of the error guard, in percent.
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
	if k.Work > 0 { // a busy pod rejects requests instead of queueing them, so latency equals the work time
		work := float64(k.Work.Std().Milliseconds())
		latency.Expected = &work
	}
	return []judge.Guard{errors, latency}
}

// maxRejectedPercent returns the highest percentage of one second's requests that the available v1
// pods must reject. It returns false if the pods have no capacity limit.
//
// A pod serves concurrency/work requests per second. Under overload, a one-second window can count
// up to concurrency fewer, because it starts while requests are in flight.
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
