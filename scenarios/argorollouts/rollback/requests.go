package rollback

import (
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/trafficcheck"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/requests"
)

// Names of the series in runs that send requests.
const (
	seriesStatusWeight          = "status-weight"    // canary weight in the Rollout's status, percent
	seriesDeliveredStableWeight = "delivered-stable" // stable weight that istiod delivered, percent
	seriesDeliveredWeight       = "delivered"        // canary weight that istiod delivered, percent
	seriesExpectedV1Share       = "meant"            // share of the requests that should go to v1, percent
)

// requestPredictor predicts what happens to the requests that are sent during a rollback.
type requestPredictor struct {
	*runner.RolloutPlan
	scenario.RequestParams
}

// addTo adds the predictions, safety limits and statistics about client requests to out.
func (k requestPredictor) addTo(out *judge.Prediction, limits map[string]float64) {
	out.Claims = append(out.Claims, k.claims()...)
	out.SeriesDefinitions = append(out.SeriesDefinitions, k.definitions()...)
	weights := []judge.Line{{Series: runner.SeriesCanaryWeight, Label: "VirtualService"},
		{Series: seriesDeliveredWeight, Label: "delivered by istiod"}}
	errors, latency := requests.Add(out,
		requests.Options{Measure: k.measure(), Window: k.DrillWindow(), Limits: limits, ErrorLimit: errorLimit, Weights: weights})
	k.predictGuards(errors, latency)
	host := trafficcheck.SharedHost{Client: driver.GRPCClient, Window: k.DrillWindow(), WorkPerRequest: k.WorkPerRequest.AsTimeDuration()}
	host.DiscountStalls(out.SeriesDefinitions, errors, latency)
}

// definitions returns the series for the weight at each point between the
// controller and the client.
func (k requestPredictor) definitions() []series.Definition {
	return []series.Definition{
		runner.DefineStatusWeight(seriesStatusWeight),
		{Name: seriesDeliveredStableWeight, Unit: "%", Description: "stable weight that istiod delivered to the client",
			Sample: &series.FromSample{
				MetricName:  recording.DeliveredWeightMetric,
				Labels:      map[string]string{"route": runner.RouteName, "target": k.target(runner.StableService, runner.StableSubset)},
				GapResource: recording.XDSStreamGapResource,
			}},
		// Derive the canary weight from the stable weight, because istiod omits a destination with
		// weight 0.
		runner.DefineDerivedSeries(seriesDeliveredWeight, "%", "canary weight that istiod delivered to the client",
			func(in []float64) float64 { return 100 - in[0] }, seriesDeliveredStableWeight),
		runner.DefineDerivedSeries(seriesExpectedV1Share, "%", "share of requests that the delivered routes assign to v1",
			func(in []float64) float64 {
				return in[0]*runner.BoolToSeriesValue(in[1] == 1).Num + (100-in[0])*runner.BoolToSeriesValue(in[2] == 1).Num
			}, seriesDeliveredWeight, runner.SeriesCanaryTarget, runner.SeriesStableTarget),
	}
}

// target returns the client's name for a route destination: the Service name or the subset name.
func (k requestPredictor) target(service, subset string) string {
	if !k.RoutesBySubsets() {
		return service
	}
	return subset
}

// v1Requests selects the requests that are routed to v1.
func (k requestPredictor) v1Requests() trafficcheck.RequestTarget {
	return trafficcheck.RequestTarget{Client: driver.GRPCClient, Version: rollouts.V1,
		Targets: []string{k.target(runner.CanaryService, runner.CanarySubset)}}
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
	responseLag = time.Second
)

const responseLagBasis = "responses followed a newly delivered weight within 0.2 s in measured runs"

// claims returns the predictions that istiod delivers the weights that the controller writes, and that
// the responses follow the delivered weights.
func (k requestPredictor) claims() []judge.Claim {
	debounce := []string{"istiod: PILOT_DEBOUNCE_AFTER 100 ms, PILOT_DEBOUNCE_MAX 10 s (pilot/pkg/features/tuning.go)"}
	picks := []string{"grpc-go picks each request's target at random by weight, so the share is binomial (internal/wrr/random.go, v1.85.0)"}
	// These series all change when v1 is promoted from canary to stable, although the share of the
	// requests that v1 receives stays the same.
	moving := []string{seriesDeliveredWeight, runner.SeriesCanaryTarget, runner.SeriesStableTarget}
	out := []judge.Claim{
		{
			ID: "share", Title: "Share of requests to v1",
			Sentence: "the share of requests that v1 receives matches the weight that istiod delivered", Basis: picks,
			Check: trafficcheck.TrafficShareCheck{RequestTarget: k.v1Requests(), WeightSeries: seriesExpectedV1Share, TargetSeries: moving,
				PropagationDelay: responseLag, PropagationBasis: responseLagBasis, Window: k.DrillWindow()},
		},
		{
			ID: "weights-agree", Title: "Weight consistency",
			Sentence: "the Rollout's status, the VirtualService, " +
				"istiod and the responses agree on the canary weight, apart from explained delays",
			Basis: append(debounce, picks...),
			Check: trafficcheck.WeightAgreementCheck{
				RequestTarget: k.v1Requests(), RolloutStatusSeries: seriesStatusWeight, VirtualServiceSeries: runner.SeriesCanaryWeight,
				DeliveredSeries: seriesDeliveredWeight, IntendedSeries: seriesExpectedV1Share, TargetSeries: moving,
				Limits: trafficcheck.LagLimits{StatusToVirtualService: writeLimit, VirtualServiceToClient: deliverLimit,
					ClientToResponses: responseLag}, Window: k.DrillWindow(),
			},
		},
	}
	if len(k.WeightSequence()) < 2 { // the weight never changes
		return out
	}
	return append(out, judge.Claim{
		ID: "delivered", Title: "Weight delivery", Sentence: "istiod delivers every weight that the controller writes", Basis: debounce,
		Check: trafficcheck.PropagationCheck{SourceSeries: runner.SeriesCanaryWeight, FollowerSeries: seriesDeliveredWeight,
			MaxDelay: deliverLimit, Window: k.DrillWindow()},
	})
}

// measure returns the request statistics to report before, during and after the rollback.
func (k requestPredictor) measure() trafficcheck.Measure {
	aim := k.v1Requests()
	v1Incomplete := []judge.Cond{runner.NewCondition(runner.AvailableSeries(rollouts.V1), judge.Less, k.Spec.Replicas),
		runner.NewCondition(seriesDeliveredWeight, judge.Greater, 0)}
	v2Remains := []judge.Cond{runner.NewCondition(runner.SeriesPromoted, judge.Equal, 1),
		runner.NewCondition(runner.AvailableSeries(rollouts.V2), judge.Greater, 0)}
	during := series.Window{FirstStep: rollouts.PhaseTitleRollBackToV1, LastStep: rollouts.PhaseTitleWaitForScaleDownDelays}
	return trafficcheck.Measure{
		Title: "rollback", Client: driver.GRPCClient, Versions: k.Versions, BusiestPodCount: 3,
		Periods: []trafficcheck.Period{
			requests.BaselinePeriod(),
			{Name: "rollback", Window: during},
			{Name: "v1 has traffic but too few pods", WhileConditions: v1Incomplete, Window: during},
			{Name: "v1 promoted, v2 still running", WhileConditions: v2Remains, Window: during},
			{Name: "after", Window: runner.StepWindow(runner.StepQuietPeriod)},
		},
		PropagationDelays: []trafficcheck.PropagationDelay{
			{Name: "from VirtualService update to delivery by istiod", WeightSeries: runner.SeriesCanaryWeight,
				FollowerSeries: seriesDeliveredWeight,
				MaxWait:        deliverLimit, Window: k.DrillWindow()},
			{Name: "from VirtualService update to the first response with the new weight",
				WeightSeries: runner.SeriesCanaryWeight, ResponseTarget: &aim,
				MaxWait: deliverLimit, Window: k.DrillWindow()},
		},
	}
}

// errorLimit is the default limit of the error guard, in percent.
const errorLimit = 1

// predictGuards sets the predicted values of the guards on requests.
func (k requestPredictor) predictGuards(errors, latency *judge.Guard) {
	errors.Basis = []string{"requests per second beyond the capacity of the available pods: " +
		"rate x weight/100 - available x concurrency x (1 s/work - 1)"}
	if expected, ok := k.maxRejectedPercent(); ok {
		errors.PredictedWorst = &expected
	}
	if k.WorkPerRequest > 0 { // a busy pod rejects requests instead of queueing them, so latency equals the work time
		latency.PredictedWorst = new(float64(k.WorkPerRequest.AsTimeDuration().Milliseconds()))
	}
}

// maxRejectedPercent returns the highest percentage of one second's requests that the available v1
// pods must reject. It returns false if the pods have no capacity limit.
//
// A pod serves concurrency/work requests per second. Under overload, a one-second window can count
// up to concurrency fewer, because it starts while requests are in flight.
func (k requestPredictor) maxRejectedPercent() (float64, bool) {
	if k.Concurrency == 0 || k.WorkPerRequest <= 0 {
		return 0, false
	}
	perPod := float64(k.Concurrency) / k.WorkPerRequest.AsTimeDuration().Seconds()
	worst := 0.0
	for _, r := range k.Rows {
		pods, sent := float64(r.AvailableByVersion.Of(rollouts.V1)), float64(k.RequestsPerSecond)*float64(r.CanaryWeight)/100
		if sent > pods*perPod {
			worst = max(worst, 100*(sent-pods*(perPod-float64(k.Concurrency)))/float64(k.RequestsPerSecond))
		}
	}
	return worst, true
}
