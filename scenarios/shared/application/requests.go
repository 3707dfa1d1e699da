package application

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/trafficcheck"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/requests"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

const (
	// requestTimeout leaves an application time to answer while other pods start on the same machine.
	requestTimeout = 2 * time.Second
	// baselineDuration is how long requests are sent before the first move.
	baselineDuration = 2 * time.Second
	// catchUpDuration outlasts kube-proxy's delay after the last change.
	catchUpDuration = 2 * time.Second
	// answerLimit is how long the script waits at its end for ready pods to answer.
	answerLimit = time.Minute
	// podsService names the Service from which the client learns the address of every pod.
	podsService = "reckon-pods"
	stepCatchUp = "pods answer"
)

// A Client sends requests to the user's application. Its steps are empty for any other run.
type Client struct {
	driver *driver.Driver
	set    *userobjects.Set
	rate   int
	// isAnswering holds a bool for the address of each pod.
	isAnswering sync.Map
}

// NewClient returns the client for a run that starts from set, which may be nil.
func NewClient(st *driver.Driver, set *userobjects.Set, s scenario.RequestSettings) *Client {
	return &Client{driver: st, set: set, rate: s.RequestsPerSecond}
}

func sendsRequests(set *userobjects.Set, rate int) bool {
	return set.RunsRealImages() && set.Application.Endpoint != nil && rate > 0
}

// StartSteps returns the steps that belong after the one that creates the workload.
func (c *Client) StartSteps() []driver.Step {
	if !sendsRequests(c.set, c.rate) {
		return nil
	}
	return []driver.Step{
		{Name: requests.StepStart, Do: c.start},
		{Name: requests.StepBaseline, Do: func(ctx context.Context) error { return c.driver.Sleep(ctx, baselineDuration) }},
	}
}

func (c *Client) start(ctx context.Context) error {
	endpoint, selector := c.set.Application.Endpoint, map[string]string{}
	for name, value := range c.set.PodLabels() {
		selector[name] = fmt.Sprint(value)
	}
	err := c.driver.Client.Create(ctx, &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: c.driver.Namespace, Name: podsService},
		Spec: corev1.ServiceSpec{ClusterIP: corev1.ClusterIPNone, PublishNotReadyAddresses: true, Selector: selector}})
	if err != nil {
		return fmt.Errorf("creating the Service %s: %w", podsService, err)
	}
	request := c.set.Request()
	if c.set.SendsProbe() {
		path, _, _ := strings.Cut(request.Path, "?")
		event := recording.ApplicationEvent{Probe: &recording.ProbeRequest{Path: path}}
		c.driver.Recorder.RecordExternal(recording.Record{Application: &event})
	}
	request.PodsService = podsService
	request.OnPodResponse = func(r recording.PodResponse) { c.isAnswering.Store(r.IP, r.Failure == "") }
	err = c.driver.Traffic.Start(ctx, driver.TrafficConfig{Client: driver.HTTPClient, Service: endpoint.Service, Port: endpoint.Port,
		RequestsPerSecond: c.rate, Timeout: requestTimeout, Application: &request})
	if unsteady, ok := errors.AsType[*driver.NoSteadyStateError](err); ok {
		return &NotStartedError{fmt.Sprintf("its pods are ready, but %s; .reckon.yaml can name another request", unsteady.Reason)}
	}
	return err
}

// StopSteps returns the steps that belong at the end of the script.
func (c *Client) StopSteps() []driver.Step {
	if !sendsRequests(c.set, c.rate) {
		return nil
	}
	return []driver.Step{{Name: stepCatchUp, Do: c.awaitAnswers}, {Name: requests.StepStop, Do: c.driver.Traffic.Stop}}
}

// awaitAnswers waits for the pods that are ready and do not answer yet, because requests fail until they do.
func (c *Client) awaitAnswers(ctx context.Context) error {
	isSilent := func(pod corev1.Pod) bool {
		answers, isKnown := c.isAnswering.Load(pod.Status.PodIP)
		return cluster.IsPodReady(pod) && pod.DeletionTimestamp == nil && isKnown && answers == false
	}
	err := c.driver.Poll(ctx, driver.Polling{Interval: pollInterval, Deadline: c.driver.Clock.Now().Add(answerLimit), Timeout: func() error { return nil }},
		func() (bool, error) {
			pods := driver.LatestObjects[corev1.Pod](c.driver, recording.ResourcePods)
			return !slices.ContainsFunc(pods, isSilent), nil
		})
	return cmp.Or(err, c.driver.Sleep(ctx, catchUpDuration))
}

// AddTo adds the guard on failed requests and the explanation to the prediction of a run that starts from objects.
// Call it after all other guards have been added. It does nothing unless the run has the user's own images.
func AddTo(out *judge.Prediction, objects *userobjects.Set, s scenario.RequestSettings, limits map[string]float64) {
	if !objects.RunsRealImages() {
		return
	}
	window := series.Window{FirstStep: requests.StepBaseline, LastStep: stepCatchUp}
	if sendsRequests(objects, s.RequestsPerSecond) {
		periods := []trafficcheck.Period{requests.BaselinePeriod(), {Name: "total", Window: window, IncludesBounds: true}}
		failed, _ := requests.Add(out, requests.Options{Window: window, Limits: limits,
			Measure: trafficcheck.Measure{Title: "requests", Client: driver.HTTPClient, Periods: periods}})
		failed.Basis = []string{"the responses of your application, through its Service"}
		if _, isSet := limits[judge.LatencyGuard]; !isSet { // the default suits only the test application
			out.Guards = slices.DeleteFunc(out.Guards, func(g judge.Guard) bool { return g.ID == judge.LatencyGuard })
		}
		out.CountRequests = func(set *series.Set) *judge.RequestCount {
			return trafficcheck.CountRequests(set, driver.HTTPClient, window)
		}
	}
	Explain(out, objects, window)
	withholdAnswers(out)
}
