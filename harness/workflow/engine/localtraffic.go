package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/traffic/echo"
	"reckon.dev/reckon/harness/infra/traffic/load"
	"reckon.dev/reckon/harness/infra/traffic/simpods"
	"reckon.dev/reckon/harness/model/podstop"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
)

// localEntry describes a proxy that carries requests to simulated pods.
type localEntry struct {
	// URL is on loopback.
	URL string
	// Delay is how long the proxy may hold back a change.
	Delay time.Duration
}

// settleTime returns how long after a change the proxy has applied it. That includes the time which the
// change takes to reach the proxy.
func (e localEntry) settleTime() time.Duration { return e.Delay + 500*time.Millisecond }

// A proxyStarter starts a proxy that reaches the workload's pods through pods.
type proxyStarter func(ctx context.Context, cfg driver.TrafficConfig, pods *simpods.Server) (localEntry, error)

// localSender sends requests from Reckon's process through a proxy to simulated pods, and records the
// results.
type localSender struct {
	run        *run
	rec        *recorder.Recorder
	startProxy proxyStarter
	// ctx is the run's context, and fail cancels it.
	ctx  context.Context
	fail context.CancelCauseFunc

	// Start sets the remaining fields.
	pods   *simpods.Server
	reader *trafficReader
	// stopLoad stops sending. The reader is done once the open requests have ended.
	stopLoad func()
}

var _ driver.Traffic = (*localSender)(nil)

// newLocalSender returns a sender that calls startProxy when it starts. Close it at the end of the run.
func (r *run) newLocalSender(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder, startProxy proxyStarter) *localSender {
	return &localSender{run: r, rec: rec, startProxy: startProxy, ctx: ctx, fail: fail}
}

// Start starts the simulated pods' server and the proxy, waits for the route, and sends the first request.
func (s *localSender) Start(ctx context.Context, cfg driver.TrafficConfig) error {
	if s.pods != nil {
		return errors.New("the traffic client is already running")
	}
	config := s.run.cluster.RESTConfig()
	config.QPS = -1
	kube, err := clientset.NewForConfig(config)
	if err != nil {
		return err
	}
	s.pods, err = simpods.Start(s.ctx, simpods.Config{Client: kube.CoreV1(), Namespace: s.run.namespace,
		App:         func(pod *corev1.Pod) echo.Config { return simulatedApp(pod, cfg) },
		Stop:        podstop.Settings{Shutdown: podstop.Shutdown(cfg.Shutdown), PreStop: cfg.PreStop},
		RefusalTime: cfg.RefusalTime})
	if err != nil {
		return err
	}
	entry, err := s.startProxy(ctx, cfg, s.pods)
	if err != nil {
		return err
	}
	requests := load.Config{ClientName: cfg.Client, Transport: load.TransportHTTP, Target: entry.URL,
		RequestsPerSecond: float64(cfg.RequestsPerSecond), Timeout: cfg.Timeout, KeepAlive: true, ReportByPod: cfg.OnRequests != nil,
		ReportInterval: load.DefaultReportInterval}
	// Every request may hang until its timeout, on a lost node.
	requests.MaxInFlight = max(load.DefaultMaxInFlight, int(2*requests.RequestsPerSecond*cfg.Timeout.Seconds()))
	wait := routeWait{pods: s.pods, settleTime: entry.settleTime(),
		probe: func(ctx context.Context) (string, recording.Failure) { return load.Probe(ctx, requests) }}
	if err := wait.run(ctx); err != nil {
		return err
	}
	s.reader = s.run.newLoadReader(s.ctx, s.fail, s.rec, cfg)
	s.send(requests)
	return s.reader.await(ctx, s.reader.tap.Started())
}

// send runs the load generator in the background.
func (s *localSender) send(requests load.Config) {
	ctx, cancel := context.WithCancel(s.ctx)
	lines, feed := io.Pipe()
	go func() { feed.CloseWithError(load.Run(ctx, requests, feed)) }()
	go s.reader.read(lines)
	s.stopLoad = func() {
		if ctx.Err() == nil {
			close(s.reader.stopping)
		}
		cancel()
	}
}

// Stop stops sending and waits until all requests are recorded. The script must first give the proxy time
// to apply its last change, as requests.StopSteps does.
func (s *localSender) Stop(ctx context.Context) error {
	if s.reader == nil {
		return errors.New("the traffic client is not running")
	}
	s.stopLoad()
	return s.reader.waitDone(ctx)
}

// close stops whatever Start has started. Call it before the proxy is stopped.
func (s *localSender) close() {
	if s.reader != nil {
		s.stopLoad()
		<-s.reader.done
	}
	if s.pods == nil {
		return
	}
	s.pods.Close()
	log, rejected := s.rec.LogLineRecorder("simulated-pods"), s.pods.Rejected()
	for _, target := range slices.Sorted(maps.Keys(rejected)) {
		log(fmt.Sprintf("refused %d connections to %q, which is not a pod of the run", rejected[target], target))
	}
}

// simulatedApp returns the test application's configuration for a simulated pod. Like the application in
// a real pod, it follows the annotations that set a version's error rate and latency.
func simulatedApp(pod *corev1.Pod, cfg driver.TrafficConfig) echo.Config {
	app := echo.Config{Pod: pod.Name, Version: pod.Labels[recording.VersionLabel],
		TemplateHash: cmp.Or(pod.Labels[v1alpha1.DefaultRolloutUniqueLabelKey], pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey],
			pod.Labels[appsv1.StatefulSetRevisionLabel]),
		MaxConcurrentRequests: cfg.Concurrency, RequestDuration: cfg.WorkPerRequest}
	if work, err := time.ParseDuration(pod.Annotations[driver.WorkAnnotation]); err == nil {
		app.RequestDuration = work
	}
	if share, err := strconv.ParseFloat(pod.Annotations[driver.ErrorRateAnnotation], 64); err == nil {
		app.FailureFraction = share
	}
	return app
}
