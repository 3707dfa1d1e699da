package engine

import (
	"context"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

func init() {
	register(controller{
		name: scenario.ArgoRollouts, user: argorollouts.RunAsUser, addToScheme: v1alpha1.AddToScheme,
		resources: (*run).watchedForRollouts,
		isLocal:   hasPrometheus, // a pod cannot reach this machine's loopback
		installForProcess: func(s *processRuntime, ctx context.Context) error {
			return s.installRollouts(ctx, s.run.cell.Versions[scenario.ArgoRollouts])
		},
		startProcess:   (*processRuntime).startRollouts,
		installForPods: (*podRuntime).installRollouts,
		startPods:      (*podRuntime).startRollouts,
	})
}

// rolloutsResources lists the API resources that the recorder watches in runs that use Argo Rollouts.
var rolloutsResources = []schema.GroupVersionResource{
	v1alpha1.RolloutGVR,
	v1alpha1.AnalysisRunGVR,
	v1alpha1.ExperimentGVR,
	{Group: "networking.istio.io", Version: "v1alpha3", Resource: "virtualservices"},
	{Group: "networking.istio.io", Version: "v1alpha3", Resource: "destinationrules"},
}

func (r *run) watchedForRollouts() []recorder.Resource {
	return inNamespace(r.recordedNamespace(), rolloutsResources)
}

// installRollouts applies the CRDs of the given Argo Rollouts version to the cluster.
func (s *processRuntime) installRollouts(ctx context.Context, version string) error {
	r := s.run
	r.progressf("installing the CRDs of Argo Rollouts %s", version)
	var options []argorollouts.InstallOption
	if r.scriptsIstiod() { // istiod needs its own, newer CRDs
		options = append(options, argorollouts.WithoutIstioCRDs)
	}
	assets := r.parts[artifactKey(r.cell, scenario.ArgoRollouts, version)].AssetsDir
	return argorollouts.InstallCRDs(ctx, r.cluster.RESTConfig(), assets, options...)
}

// startRollouts starts the Argo Rollouts controller as a local process. If the scenario upgrades Argo
// Rollouts, the returned hooks let its script stop and start controllers.
func (s *processRuntime) startRollouts(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder) (controllerHooks, error) {
	if s.run.proxies(scenario.ArgoRollouts) {
		return s.startProxiedRollouts(ctx, rec)
	}
	if s.run.repeatable() != nil {
		return s.prepareScriptedRollouts(ctx, rec)
	}
	first := s.run.cell.Versions[scenario.ArgoRollouts]
	if s.run.upgrades(scenario.ArgoRollouts) {
		releases := &rolloutsUpgrader{runtime: s, rec: rec}
		if err := releases.start(ctx, first); err != nil {
			return controllerHooks{}, err
		}
		go watchPart(ctx, fail, argorollouts.ComponentName, releases.running[0].Process)
		configure := func(st *driver.Driver) {
			st.Controller = releases
			st.ProbeController = releases.probe
		}
		return controllerHooks{configureDriver: configure, end: releases.unwatch}, nil
	}
	started, err := s.startRolloutsRelease(ctx, rec, first, 0)
	if err != nil {
		return controllerHooks{}, err
	}
	go watchPart(ctx, fail, argorollouts.ComponentName, started.Process)
	rec.AddSampler(metricsOf(started))
	return s.run.withRolloutsProbe(recorder.MetricsEndpoint{URL: started.MetricsURL}), nil
}

// startRolloutsRelease starts one Argo Rollouts controller as a local process. With leader election,
// instance numbers the controllers from 1. An instance of 0 turns leader election off.
func (s *processRuntime) startRolloutsRelease(ctx context.Context, rec *recorder.Recorder, version string,
	instance int, options ...func(*argorollouts.Config)) (*argorollouts.Controller, error) {
	r := s.run
	host, err := s.host()
	if err != nil {
		return nil, err
	}
	binary, err := r.parts.BinaryPath(artifactKey(r.cell, scenario.ArgoRollouts, version), "rollouts-controller")
	if err != nil {
		return nil, err
	}
	r.progressf("starting Argo Rollouts %s", version)
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	config := argorollouts.Config{
		Binary: binary, Version: scenario.ModelVersion(version), Kubeconfig: r.cluster.Kubeconfig(),
		LogDir: host.LogDir(), LeaderElect: instance > 0, InstanceNumber: instance,
		OnLogLine: s.logLineHandler(rec, instance), Clock: r.engine.Clock, ExtraArgs: r.traefikFlags(),
	}
	if r.shares() {
		config.WatchNamespace, config.LogDir = r.namespace, r.dir.FilePath(LogDir)
	}
	for _, apply := range options {
		apply(&config)
	}
	if config.HealthPort == 0 {
		ports, err := host.ReservePorts(2)
		if err != nil {
			return nil, err
		}
		config.HealthPort, config.MetricsPort = ports[0], ports[1]
	}
	if err := s.configurePlugins(ctx, host, &config); err != nil {
		return nil, err
	}
	started, err := argorollouts.Start(ctx, host.Supervisor(), config)
	if err == nil {
		s.track(started.Process)
	}
	return started, err
}

// logLineHandler returns a function that records a controller's log. It ends the run once the controller
// panics on every retry, because the script would only wait for its timeouts.
func (s *processRuntime) logLineHandler(rec *recorder.Recorder, instance int) func(line string) {
	record := rec.ProcessLogLineRecorder(argorollouts.ComponentName, instance)
	var panics outcome.PanicLoopDetector
	return func(line string) {
		record(line)
		if err := panics.Observe(rec.Elapsed(), line); err != nil {
			s.fail(&componentFault{argorollouts.ComponentName, err})
		}
	}
}

// installRollouts applies the Argo Rollouts CRDs to a cluster with real pods. It leaves out Istio's
// CRDs, unless the cluster is for the user's own images, and so has no istiod.
func (s *podRuntime) installRollouts(ctx context.Context, c cluster.Cluster) error {
	if s.run.cell.RunsRealImages {
		return argorollouts.InstallCRDs(ctx, c.RESTConfig(), s.run.parts[scenario.ArgoRollouts].AssetsDir)
	}
	return argorollouts.InstallCRDs(ctx, c.RESTConfig(), s.run.parts[scenario.ArgoRollouts].AssetsDir, argorollouts.WithoutIstioCRDs)
}

// startRollouts deploys a controller that watches only the run's namespace.
func (s *podRuntime) startRollouts(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder) (controllerHooks, error) {
	r := s.run
	r.progressf("starting Argo Rollouts %s", r.cell.Versions[scenario.ArgoRollouts])
	startCtx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	deployed, err := argorollouts.Deploy(startCtx, argorollouts.DeployConfig{
		REST: r.cluster.RESTConfig(), Namespace: s.controllerNamespace(), WatchNamespace: r.namespace,
		Image:        s.images[scenario.ArgoRollouts].Ref,
		ManifestsDir: r.parts[scenario.ArgoRollouts].AssetsDir, Version: r.parts.versions(r.cell)[scenario.ArgoRollouts],
		Args: r.traefikFlags(),
	})
	if err != nil {
		return controllerHooks{}, err
	}
	context.AfterFunc(s.watching, deployed.StopWatching)
	go watchPart(s.watching, fail, argorollouts.ComponentName, deployed)
	s.follow(fail, rec, argorollouts.ComponentName, deployed.LogContainer, func(string) bool { return true })
	page := recorder.MetricsEndpoint{URL: deployed.MetricsEndpoint.URL, HTTPClient: deployed.MetricsEndpoint.HTTPClient}
	rec.AddSampler(rolloutsMetrics(page))
	return r.withRolloutsProbe(page), nil
}

// metricsOf returns a sampler for a controller's metrics.
func metricsOf(c *argorollouts.Controller) recorder.Sampler {
	return rolloutsMetrics(recorder.MetricsEndpoint{URL: c.MetricsURL})
}

// rolloutsMetrics returns a sampler for a controller's metrics page. A response also proves that
// the controller is alive.
func rolloutsMetrics(page recorder.MetricsEndpoint) recorder.Sampler {
	page.NamePrefixes = rolloutsMetricPrefixes
	return recorder.WithHeartbeat(argorollouts.ComponentName, recorder.MetricsSampler(argorollouts.ComponentName, sampleInterval, page))
}

// rolloutsMetricPrefixes lists the prefixes of the controller metrics to sample.
var rolloutsMetricPrefixes = []string{"rollout", "controller_clientset", "workqueue_depth", "process_"}
