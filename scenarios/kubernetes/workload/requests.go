package workload

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/trafficcheck"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/requests"
)

// AddRequestPredictions adds the series, claims, guards and charts about requests to out. The
// window must end with the quiet period, and startup is the new pods' startup time.
func (k ClaimBuilder) AddRequestPredictions(out *judge.Prediction, p ServingParams, startup time.Duration,
	limits map[string]float64, window series.Window) {
	measure := trafficcheck.Measure{
		Title: "requests", Client: driver.HTTPClient, Versions: k.TemplateVersions,
		Periods: []trafficcheck.Period{
			requests.BaselinePeriod(),
			{Name: "update", Window: series.Window{FirstStep: window.FirstStep, LastStep: StepSettle}},
			{Name: "while no pod is ready",
				WhileConditions: []judge.Cond{SeriesBelow(SeriesReadyPods, 1)},
				Window:          series.Window{FirstStep: window.FirstStep, LastStep: StepSettle}},
			{Name: "after", Window: StepWindow(StepQuietPeriod)},
		},
	}
	errorGuard, _ := requests.Add(out, requests.Options{Measure: measure, Window: window, Limits: limits})
	errorGuard.Basis = []string{"a zero-downtime update fails no request"}
	errorGuard.PredictedWorst = p.peakErrorPercent(k.Deployment, startup)
	out.SeriesDefinitions = append(out.SeriesDefinitions, k.requestSeries()...)
	out.Claims = append(out.Claims, k.LostRequestClaims(p, startup, window)...)
}

// Delays that bound how many requests an update can lose.
const (
	// kubeProxyMinSync is the minimum time between two rule updates by kube-proxy
	// (iptables.minSyncPeriod, pkg/proxy/apis/config/v1alpha1/defaults.go:66, v1.37.2).
	kubeProxyMinSync = time.Second
	// endpointPropagation is the extra time allowed for the EndpointSlice update, its watch and
	// iptables-restore on a busy machine. Real runs took 0.05 to 0.2 s.
	endpointPropagation = time.Second
	// staleRouteTime is how long requests may still be routed to a pod that no longer accepts them.
	staleRouteTime = kubeProxyMinSync + endpointPropagation
	// sigtermDelay is the time allowed from a pod's deletion to SIGTERM. Requests sent during it
	// succeed.
	sigtermDelay = time.Second
	// recorderLag is the maximum delay before the recorder observes an event.
	recorderLag = 500 * time.Millisecond
)

// Source references for the claims about requests.
const (
	refSigterm = "pkg/kubelet/kuberuntime/kuberuntime_container.go:896, 915 (v1.37.2): the " +
		"kubelet runs the preStop sleep, then sends SIGTERM"
	refTerminatingEndpoint = "k8s.io/endpointslice/utils.go:39 (v0.37.2): a terminating pod's endpoint is " +
		"not ready, but is serving while the pod is Ready"
	refProxyFallback = "pkg/proxy/topology.go:74 (v1.37.2): without a ready endpoint, kube-proxy " +
		"routes to terminating endpoints that are serving"
	refNoEndpoints = "pkg/proxy/iptables/proxier.go:889 (v1.37.2): a Service without endpoints " +
		"rejects connections by ICMP; Linux rate-limits those replies, so most requests time out (kubernetes#90810)"
	refProxySync = "pkg/proxy/runner/bounded_frequency_runner.go:136 (v1.37.2): kube-proxy waits " +
		"for minSyncPeriod (1 s) between rule updates"
	refNoRetry = "the client does not retry requests"
)

// RequestLoss is the predicted effect of an update on requests.
type RequestLoss struct {
	// MinFailed and MaxFailed bound the number of failed requests.
	MinFailed, MaxFailed int64
	// MinOutage is the minimum time during which no pod serves requests. Zero means that there may be
	// no outage.
	MinOutage   time.Duration
	Explanation string
	SourceRefs  []string
}

// servingTimeAfterDeletion returns the minimum time for which a deleted pod keeps serving.
func (p ServingParams) servingTimeAfterDeletion(d DeploymentParams) time.Duration {
	return p.PreStopSleep.AsTimeDuration() + d.TerminationDelay.AsTimeDuration()
}

// PredictRequestLoss predicts the requests lost in an update of at least one pod, given the new pods'
// startup time.
func (p ServingParams) PredictRequestLoss(d DeploymentParams, startup time.Duration) RequestLoss {
	lower, _ := d.PodBounds()
	switch {
	case d.Strategy == Recreate:
		return p.lossWithRecreate(d, startup)
	case lower == 0:
		return p.lossWithOutage(d, startup)
	case p.servingTimeAfterDeletion(d) >= p.safeShutdownDelay():
		return RequestLoss{Explanation: fmt.Sprintf(
			"no request fails, because each deleted pod keeps serving for the %s in which kube-proxy may still route to it",
			staleRouteTime), SourceRefs: []string{refSigterm, refTerminatingEndpoint, refProxySync}}
	}
	each := maxStaleRouteTime(d) + p.WorkPerRequest.AsTimeDuration()
	return RequestLoss{
		MaxFailed: p.requests(each) * int64(d.Replicas) / int64(lower),
		Explanation: fmt.Sprintf("each deleted pod fails its share of requests for at most %s, until kube-proxy stops routing to it",
			each), SourceRefs: []string{refSigterm, refTerminatingEndpoint, refProxySync},
	}
}

// safeShutdownDelay returns how long a deleted pod must keep serving to lose no request. A pod that
// exits without draining needs extra time for requests in flight.
func (p ServingParams) safeShutdownDelay() time.Duration {
	if p.SIGTERMBehavior == driver.OnTermExit {
		return staleRouteTime + p.WorkPerRequest.AsTimeDuration()
	}
	return staleRouteTime
}

// maxStaleRouteTime returns how long kube-proxy may route requests to a deleted pod. kube-proxy
// normally waits up to minSyncPeriod after its last rule update. A one-pod Deployment with a long
// enough minReadySeconds avoids that wait, because the update that added the new pod is then long
// past.
func maxStaleRouteTime(d DeploymentParams) time.Duration {
	soonest := deployment.ReleaseRules{}.AvailabilityDelayBounds(d.MinReadySeconds).NotBefore // the same in every release
	if d.Replicas == 1 && soonest >= staleRouteTime {
		return endpointPropagation
	}
	return staleRouteTime
}

// lossWithOutage handles updates that delete all old pods before a new one is ready. The old pods
// serve until SIGTERM, because kube-proxy falls back to terminating endpoints.
func (p ServingParams) lossWithOutage(d DeploymentParams, startup time.Duration) RequestLoss {
	outage := max(0, startup-p.servingTimeAfterDeletion(d)-sigtermDelay)
	upper := max(0, startup+MaxPodStartTime+MaxReactionTime+staleRouteTime+p.WorkPerRequest.AsTimeDuration()-p.servingTimeAfterDeletion(d))
	lower := p.requests(outage)
	if outage > 0 {
		lower += p.abortedRequests()
	}
	return RequestLoss{
		MinFailed: lower, MaxFailed: p.requests(upper), MinOutage: outage,
		Explanation: fmt.Sprintf(
			"requests can fail only between the old pods' shutdown (%s after deletion) and the end of the new pods' startup (%s)",
			p.servingTimeAfterDeletion(d), startup),
		SourceRefs: []string{refSigterm, refTerminatingEndpoint, refProxyFallback, refNoEndpoints, refNoRetry},
	}
}

// lossWithRecreate handles the Recreate strategy, which creates new pods only after the old ones
// have exited.
func (p ServingParams) lossWithRecreate(d DeploymentParams, startup time.Duration) RequestLoss {
	return RequestLoss{
		MinFailed: p.requests(startup) + p.abortedRequests(),
		MaxFailed: p.requests(startup + MaxPodStartTime + MaxReactionTime + p.TerminationTime() - p.PreStopSleep.AsTimeDuration() +
			staleRouteTime),
		MinOutage: startup,
		Explanation: fmt.Sprintf("requests fail for at least the new pods' startup time (%s), because Recreate stops all old pods first",
			startup),
		SourceRefs: []string{"pkg/controller/deployment/recreate.go:99 (v1.37.2): new pods are created only after all old pods have exited",
			refProxyFallback, refNoEndpoints, refNoRetry},
	}
}

// abortedRequests returns the number of requests in flight when the last pod exits without
// draining.
func (p ServingParams) abortedRequests() int64 {
	if p.SIGTERMBehavior != driver.OnTermExit {
		return 0
	}
	return max(0, p.requests(p.WorkPerRequest.AsTimeDuration())-1) // one request may start just as another finishes
}

func (p ServingParams) requests(d time.Duration) int64 {
	return int64(float64(p.RequestsPerSecond) * d.Seconds())
}

// peakErrorPercent returns the predicted error rate of the worst second, or nil if it cannot be
// predicted. Pods with a concurrency limit may reject additional requests.
func (p ServingParams) peakErrorPercent(d DeploymentParams, startup time.Duration) *float64 {
	cost := p.PredictRequestLoss(d, startup)
	switch {
	case cost.MinOutage >= time.Second:
		return new(100.0)
	case cost.MaxFailed == 0 && p.Concurrency == 0:
		return new(0.0)
	}
	return nil
}

// LostRequestClaims returns claims about how many requests the update loses, and when.
func (k ClaimBuilder) LostRequestClaims(p ServingParams, startup time.Duration, window series.Window) []judge.Claim {
	cost := p.PredictRequestLoss(k.Deployment, startup)
	out := []judge.Claim{{ID: "lost", Title: "Failed requests",
		Sentence: cost.Explanation, Basis: cost.SourceRefs,
		Check: trafficcheck.RequestCountCheck{Client: driver.HTTPClient, CountedKind: trafficcheck.RequestsFailed, Causes: p.causes(),
			Min: cost.MinFailed, Max: cost.MaxFailed, Window: window}}}
	if cost.MaxFailed > 0 {
		out = append(out, k.lossWindowClaim(p, window))
	}
	if cost.MinOutage >= time.Second {
		out = append(out, judge.Claim{
			ID: "unserved", Title: "Responses during the outage",
			Sentence: "no request succeeds between the exit of the last old pod and the readiness of the first new pod",
			Basis:    []string{refProxyFallback, refNoEndpoints, refNoRetry}, Check: expectNoResponse(seriesRoutablePods, window),
		})
	}
	return append(out, k.responseClaims(startup, window)...)
}

// causes returns the kinds of failed request that count as lost to pod termination. It returns nil,
// meaning all kinds, unless the pods also reject requests because of a concurrency limit.
func (p ServingParams) causes() []recording.Cause {
	if p.Concurrency == 0 {
		return nil
	}
	return []recording.Cause{recording.CauseRefused, recording.CauseReset, recording.CauseTimedOut, recording.CauseOther}
}

// responseClaims claims that a version responds only while one of its pods is ready. It skips new
// versions whose startup time is below recorderLag, for which the recording is too imprecise.
func (k ClaimBuilder) responseClaims(startup time.Duration, window series.Window) []judge.Claim {
	var out []judge.Claim
	for _, v := range k.TemplateVersions {
		if v != V1 && startup < recorderLag {
			continue
		}
		out = append(out, judge.Claim{
			ID: "answers-" + v, Title: "Responses from unready " + v + " pods",
			Sentence: v + " serves requests only while one of its pods is Ready, even if that pod is terminating",
			Basis:    []string{refTerminatingEndpoint, refProxyFallback},
			Check:    expectNoResponse(routablePodsSeries(v), window, v),
		})
	}
	return out
}

// lossWindowClaim claims that requests fail only between the first SIGTERM and shortly after the
// update. Before SIGTERM, even a terminating pod loses no request.
func (k ClaimBuilder) lossWindowClaim(p ServingParams, window series.Window) judge.Claim {
	serves := p.servingTimeAfterDeletion(k.Deployment)
	return judge.Claim{
		ID: "lost-only-then", Title: "Failures outside pod shutdown",
		Sentence: fmt.Sprintf("requests fail only between SIGTERM (%s after the first pod deletion) and %s "+
			"after the last pod has terminated and a new one is ready",
			serves, staleRouteTime),
		Basis: []string{refSigterm, refTerminatingEndpoint, refProxyFallback, refProxySync},
		Check: trafficcheck.RequestCountCheck{Client: driver.HTTPClient, CountedKind: trafficcheck.RequestsFailed, Causes: p.causes(),
			Window: window, Part: &trafficcheck.WindowPart{
				WhileConditions: []judge.Cond{SeriesEquals(seriesInTransition, 1)},
				StartOffset:     serves - p.WorkPerRequest.AsTimeDuration() - recorderLag, EndOffset: staleRouteTime, Inverted: true,
			}},
	}
}

// expectNoResponse returns a check that the given versions, or all if there are none, serve no
// request while the pod count readyPods is 0. It allows for the recorder observing a ready pod late.
func expectNoResponse(readyPods string, window series.Window, versions ...string) judge.Check {
	return trafficcheck.RequestCountCheck{Client: driver.HTTPClient, CountedKind: trafficcheck.RequestsServed, Versions: versions, Window: window,
		Part: &trafficcheck.WindowPart{WhileConditions: []judge.Cond{SeriesBelow(readyPods, 1)}, EndOffset: -recorderLag}}
}

// requestSeries defines the pod series that the request claims use.
func (k ClaimBuilder) requestSeries() []series.Definition {
	const doc = "Ready pods, including terminating ones"
	routable := (*series.ObjectView).IsReady
	var out []series.Definition
	for _, v := range k.TemplateVersions {
		out = append(out, DefinePodCount(routablePodsSeries(v), v, doc, routable))
	}
	return append(out, DefinePodCount(seriesRoutablePods, "", doc, routable),
		series.Definition{Name: seriesInTransition, Description: "1 while a pod is terminating or no pod is ready", Derive: &series.Derived{
			Inputs: []string{seriesTerminatingPods, SeriesReadyPods},
			Value:  func(in []float64) float64 { return BoolValue(in[0] > 0 || in[1] < 1).Num },
		}})
}
