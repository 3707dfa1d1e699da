package workload

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// AddRequestPredictions adds the series, claims, guards and charts about requests to out. The
// window must end with the quiet period, and startup is the new pods' startup time.
func (k Key) Requests(out *judge.Prediction, p Serving, startup time.Duration, limits map[string]float64, window series.Window) {
	out.Definitions = append(out.Definitions, series.RequestDefinitions(driver.HTTP, k.Versions...)...)
	out.Definitions = append(out.Definitions, k.requestSeries()...)
	out.Claims = append(out.Claims, k.Lost(p, startup, window)...)
	out.Guards = append(out.Guards, requestGuards(limits, p.failing(k.Deployment, startup), window)...)
	out.Measures = append(out.Measures, judge.Measure{
		Title: "requests", Client: driver.HTTP, Versions: k.Versions,
		Periods: []judge.Period{
			{Name: "before", Window: series.Window{From: StepBefore, To: StepBefore}},
			{Name: "update", Window: series.Window{From: window.From, To: StepSettle}},
			{Name: "while no pod is ready", While: []judge.Cond{{Series: Ready, Op: judge.Less, Value: series.Number(1)}}, Window: series.Window{From: window.From, To: StepSettle}},
			{Name: "after", Window: series.Window{From: StepQuiet, To: StepQuiet}},
		},
	})
	out.Chart.Panels = append(judge.RequestPanels(driver.HTTP, k.Versions), out.Chart.Panels...)
}

// defaultErrorLimit is the error guard's default limit, in percent. An update should lose no
// request.
const errorLimit = 0

// RequestGuardDescriptions maps the ids of the request guards to their descriptions. These guards
// apply to real pods only.
func RequestGuardNames() map[string]string {
	return map[string]string{
		judge.ErrorsGuard:  "failed requests, in percent of those of one second, where pods are real",
		judge.LatencyGuard: "the 99th percentile of one second's answers, in milliseconds from when they were due, where pods are real",
	}
}

func requestGuards(limits map[string]float64, failing *float64, window series.Window) []judge.Guard {
	errors, latency := judge.RequestGuards(driver.HTTP, RequestGuardNames(), limits, errorLimit, window)
	errors.Basis, errors.Expected = []string{"an update that keeps its promise loses no request"}, failing
	return []judge.Guard{errors, latency}
}

// Delays that bound how many requests an update can lose.
const (
	// kubeProxyMinSync is the minimum time between two rule updates by kube-proxy
	// (iptables.minSyncPeriod, pkg/proxy/apis/config/v1alpha1/defaults.go:66, v1.37.2).
	minSync = time.Second
	// endpointPropagation is the extra time allowed for the EndpointSlice update, its watch and
	// iptables-restore on a busy machine. Real runs took 0.05 to 0.2 s.
	propagation = time.Second
	// staleRouteTime is how long requests may still be routed to a pod that no longer accepts them.
	unrouted = minSync + propagation
	// sigtermDelay is the time allowed from a pod's deletion to SIGTERM. Requests sent during it
	// succeed.
	notice = time.Second
	// recorderLag is the maximum delay before the recorder observes an event.
	receipt = 500 * time.Millisecond
)

// Source references for the claims about requests.
const (
	killed   = "pkg/kubelet/kuberuntime/kuberuntime_container.go:896, 915 (v1.37.2): the preStop sleep, then SIGTERM"
	unready  = "k8s.io/endpointslice/utils.go:39 (v0.37.2): a pod that terminates is not ready from its deletion on, but serving as long as it is Ready"
	fallback = "pkg/proxy/topology.go:74 (v1.37.2): without a ready endpoint requests go to those that are serving and terminating"
	rejected = "pkg/proxy/iptables/proxier.go:889 (v1.37.2): a Service without endpoints rejects connections, by ICMP, of which Linux sends one client few (kubernetes#90810): others time out"
	writes   = "pkg/proxy/runner/bounded_frequency_runner.go:136 (v1.37.2): kube-proxy waits for minSyncPeriod, 1 s, after each write of its rules"
	noRetry  = "the client sends each request once"
)

// RequestLoss is the predicted effect of an update on requests.
type Cost struct {
	// Min and Max bound the number of failed requests.
	Least, Most int64
	// Outage is the minimum time during which no pod serves requests. Zero means that there may be
	// no outage.
	Outage time.Duration
	Why    string
	Basis  []string
}

// servingTimeAfterDeletion returns the minimum time for which a deleted pod keeps serving.
func (p Serving) serves(d Deployment) time.Duration { return p.PreStop.Std() + d.Linger.Std() }

// PredictLoss predicts the requests lost in an update of at least one pod, given the new pods'
// startup time.
func (p Serving) Cost(d Deployment, startup time.Duration) Cost {
	least, _ := d.Fences()
	switch {
	case d.Strategy == Recreate:
		return p.costOfRecreate(d, startup)
	case least == 0:
		return p.costOfOutage(d, startup)
	case p.serves(d) >= p.unrouted():
		return Cost{Why: fmt.Sprintf("no request is lost: each pod serves on for longer than the %s in which it may still be led to", unrouted), Basis: []string{killed, unready, writes}}
	}
	each := ledTo(d) + p.Work.Std()
	return Cost{
		Most: p.requests(each) * int64(d.Replicas) / int64(least),
		Why:  fmt.Sprintf("at most the requests of %s are lost, each pod its part of them: those that are still led to a pod that accepts none", each), Basis: []string{killed, unready, writes},
	}
}

// safeShutdownDelay returns how long a deleted pod must keep serving to lose no request. A pod that
// exits without draining needs extra time for requests in flight.
func (p Serving) unrouted() time.Duration {
	if p.Shutdown == driver.Exit {
		return unrouted + p.Work.Std()
	}
	return unrouted
}

// maxStaleRouteTime returns how long requests may be routed to a pod that no longer accepts them. A
// single replica is deleted as soon as its successor is available. Without minReadySeconds,
// kube-proxy has just added the successor and waits for minSyncPeriod before it removes the old
// pod. With a long enough minReadySeconds, it does not have to wait.
func ledTo(d Deployment) time.Duration {
	soonest := deployment.Rules{}.AvailableBounds(d.MinReadySeconds).NotBefore // the same in every release
	if d.Replicas == 1 && soonest >= unrouted {
		return propagation
	}
	return unrouted
}

// lossWithOutage handles updates that delete all old pods before a new one is ready. The old pods
// serve until SIGTERM, because kube-proxy falls back to terminating endpoints.
func (p Serving) costOfOutage(d Deployment, startup time.Duration) Cost {
	outage := max(0, startup-p.serves(d)-notice)
	most := max(0, startup+PodStart+Reaction+unrouted+p.Work.Std()-p.serves(d))
	least := p.requests(outage)
	if outage > 0 {
		least += p.cut()
	}
	return Cost{
		Least: least, Most: p.requests(most), Outage: outage,
		Why:   fmt.Sprintf("the old pods answer until SIGTERM, %s after their deletion, and the new ones only after their start-up, %s: what is sent between fails", p.serves(d), startup),
		Basis: []string{killed, unready, fallback, rejected, noRetry},
	}
}

// lossWithRecreate handles the Recreate strategy, which creates new pods only after the old ones
// have exited.
func (p Serving) costOfRecreate(d Deployment, startup time.Duration) Cost {
	return Cost{
		Least: p.requests(startup) + p.cut(), Most: p.requests(startup + PodStart + Reaction + p.Ending() - p.PreStop.Std() + unrouted), Outage: startup,
		Why:   fmt.Sprintf("the new pods are made only when the old ones have ended: what is sent during their start-up, %s, fails, and more", startup),
		Basis: []string{"pkg/controller/deployment/recreate.go:99 (v1.37.2): nothing is made until all old pods have ended", fallback, rejected, noRetry},
	}
}

// abortedRequests returns the number of requests in flight when the last pod exits without
// draining.
func (p Serving) cut() int64 {
	if p.Shutdown != driver.Exit {
		return 0
	}
	return max(0, p.requests(p.Work.Std())-1) // one request may start just as another finishes
}

func (p Serving) requests(d time.Duration) int64 { return int64(float64(p.Rate) * d.Seconds()) }

// peakErrorPercent returns the predicted error rate of the worst second, or nil if it cannot be
// predicted. Pods with a concurrency limit may reject additional requests.
func (p Serving) failing(d Deployment, startup time.Duration) *float64 {
	cost := p.Cost(d, startup)
	switch {
	case cost.Outage >= time.Second:
		return new(100.0)
	case cost.Most == 0 && p.Concurrency == 0:
		return new(0.0)
	}
	return nil
}

// LostRequestClaims returns claims about how many requests the update loses, and when.
func (k Key) Lost(p Serving, startup time.Duration, window series.Window) []judge.Claim {
	cost := p.Cost(k.Deployment, startup)
	out := []judge.Claim{{ID: "lost", Sentence: cost.Why, Basis: cost.Basis,
		Check: judge.Requests{Client: driver.HTTP, Count: judge.Failed, Causes: p.causes(), Min: cost.Least, Max: cost.Most, Window: window}}}
	if cost.Most > 0 {
		out = append(out, k.lostOnlyThen(p, window))
	}
	if cost.Outage >= time.Second {
		out = append(out, unserved(window))
	}
	return append(out, k.answering(startup, window)...)
}

// causes returns the failure causes to attribute to pod termination if pods also reject requests
// because of a concurrency limit. Otherwise it returns nil, which counts all causes.
func (p Serving) causes() []recording.Cause {
	if p.Concurrency == 0 {
		return nil
	}
	return []recording.Cause{recording.Refused, recording.Reset, recording.TimedOut, recording.Other}
}

// responseClaims claims that a version responds only while one of its pods is ready. It skips new
// versions whose startup time is below recorderLag, for which the recording is too imprecise.
func (k Key) answering(startup time.Duration, window series.Window) []judge.Claim {
	var out []judge.Claim
	for _, v := range k.Versions {
		if v != V1 && startup < receipt {
			continue
		}
		out = append(out, judge.Claim{
			ID: "answers-" + v, Sentence: v + " answers only while a pod of it is ready, terminating or not", Basis: []string{unready, fallback},
			Check: judge.Requests{Client: driver.HTTP, Count: judge.Answered, Versions: []string{v}, Window: window, Part: &judge.Part{
				While: []judge.Cond{{Series: RoutableOf(v), Op: judge.Less, Value: series.Number(1)}}, To: -receipt,
			}},
		})
	}
	return out
}

// lossWindowClaim claims that requests fail only between the first SIGTERM and shortly after the
// update. Before SIGTERM, even a terminating pod loses no request.
func (k Key) lostOnlyThen(p Serving, window series.Window) judge.Claim {
	serves := p.serves(k.Deployment)
	return judge.Claim{
		ID: "lost-only-then", Sentence: fmt.Sprintf("no request fails but from SIGTERM, %s after the first deletion, to %s after pods are ready and none terminates", serves, unrouted),
		Basis: []string{killed, unready, fallback, writes},
		Check: judge.Requests{Client: driver.HTTP, Count: judge.Failed, Causes: p.causes(), Window: window, Part: &judge.Part{
			While: []judge.Cond{{Series: Unsettled, Op: judge.Equal, Value: series.Number(1)}},
			From:  serves - p.Work.Std() - receipt, To: unrouted, Outside: true,
		}},
	}
}

// noResponseClaim claims that no request succeeds while no pod is ready. It allows for the recorder
// observing the next ready pod late.
func unserved(window series.Window) judge.Claim {
	return judge.Claim{
		ID: "unserved", Sentence: "no request is answered from the end of the last old pod to the readiness of the first new one",
		Basis: []string{fallback, rejected, noRetry},
		Check: judge.Requests{Client: driver.HTTP, Count: judge.Answered, Window: window, Part: &judge.Part{
			While: []judge.Cond{{Series: Routable, Op: judge.Less, Value: series.Number(1)}}, To: -receipt,
		}},
	}
}

// requestSeries defines the pod series that the request claims use.
func (k Key) requestSeries() []series.Definition {
	const doc = "pods that are ready, terminating ones included"
	routable := func(v *series.View) bool { return v.Is("Ready", "True") }
	var out []series.Definition
	for _, v := range k.Versions {
		out = append(out, pods(RoutableOf(v), v, doc, routable))
	}
	return append(out, pods(Routable, "", doc, routable),
		series.Definition{Name: Unsettled, Doc: "1 while a pod terminates or none is ready", Derive: &series.Derived{
			Inputs: []string{Terminating, Ready}, Value: func(in []float64) float64 {
				if in[0] > 0 || in[1] < 1 {
					return 1
				}
				return 0
			},
		}})
}
