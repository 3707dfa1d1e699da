package engine

import (
	"context"
	"fmt"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/infra/component/istio"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

// processRuntime runs components as local processes for a cluster with simulated pods.
type processRuntime struct {
	run  *run
	mesh *controlPlane // nil unless the script controls istiod
	// releases is nil unless the script upgrades Argo Rollouts.
	releases *rolloutsUpgrader
}

var _ componentRuntime = (*processRuntime)(nil)

func (*processRuntime) setUpCluster(context.Context, cluster.Cluster) error { return nil }

// install applies the CRDs.
func (s *processRuntime) install(ctx context.Context) error {
	r := s.run
	if r.scriptsIstiod() {
		r.progressf("installing the CRDs of Istio %s", r.cell.Versions[scenario.Istiod])
		if err := istio.InstallCRDs(ctx, r.cluster.RESTConfig(), r.parts[scenario.Istiod].Assets); err != nil {
			return err
		}
	}
	if !r.has(scenario.ArgoRollouts) {
		return nil
	}
	return s.installRollouts(ctx, r.cell.Versions[scenario.ArgoRollouts])
}

// installRollouts applies the CRDs of a version.
func (s *processRuntime) installRollouts(ctx context.Context, version string) error {
	r := s.run
	r.progressf("installing the CRDs of Argo Rollouts %s", version)
	return argorollouts.Install(ctx, r.cluster.RESTConfig(), r.parts[artifactKey(r.cell, scenario.ArgoRollouts, version)].Assets)
}

func (s *processRuntime) start(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder) error {
	if s.run.scriptsIstiod() {
		var err error
		if s.mesh, err = s.controlPlane(ctx, fail, rec); err != nil {
			return &componentFault{istio.Name, err}
		}
	}
	if !s.run.has(scenario.ArgoRollouts) {
		return nil
	}
	first := s.run.cell.Versions[scenario.ArgoRollouts]
	if s.run.upgradesRollouts() {
		s.releases = &rolloutsUpgrader{runtime: s, rec: rec}
		if err := s.releases.begin(ctx, fail, first); err != nil {
			return &componentFault{argorollouts.Name, err}
		}
		return nil
	}
	controller, err := s.controller(ctx, rec, first, controllerInstance{})
	if err != nil {
		return &componentFault{argorollouts.Name, err}
	}
	go watchPart(ctx, fail, argorollouts.Name, controller.Process)
	rec.AddSampler(metricsOf(controller))
	return nil
}

// metricsOf returns a sampler for a controller's metrics.
func metricsOf(c *argorollouts.Controller) recorder.Sampler {
	return rolloutsMetrics(recorder.MetricsEndpoint{URL: c.MetricsURL})
}

// rolloutsMetrics returns a sampler for a controller's metrics page. A response also proves that
// the controller is alive.
func rolloutsMetrics(page recorder.MetricsEndpoint) recorder.Sampler {
	page.Prefixes = controllerMetrics
	return recorder.WithHeartbeat(argorollouts.Name, recorder.MetricsSampler(argorollouts.Name, sampleInterval, page))
}

// controllerMetrics lists the prefixes of the controller metrics to sample.
var controllerMetrics = []string{"rollout", "controller_clientset", "workqueue_depth", "process_"}

// controllerInstance identifies one of several controllers. Use the zero value if there is only
// one.
type controllerInstance struct {
	number int
	elects bool
}

// process returns the controller's number in recordings, or 0 without leader election.
func (w controllerInstance) process() int {
	if !w.elects {
		return 0
	}
	return w.number
}

func (s *processRuntime) controller(ctx context.Context, rec *recorder.Recorder, version string,
	w controllerInstance) (*argorollouts.Controller, error) {
	r := s.run
	host, err := s.host()
	if err != nil {
		return nil, err
	}
	binary, err := r.parts.Path(artifactKey(r.cell, scenario.ArgoRollouts, version), "rollouts-controller")
	if err != nil {
		return nil, err
	}
	ports, err := host.ReservePorts(2)
	if err != nil {
		return nil, err
	}
	r.progressf("starting Argo Rollouts %s", version)
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	return argorollouts.Start(ctx, host.Supervisor(), argorollouts.Config{
		Binary: binary, Version: scenario.ModelVersion(version), Kubeconfig: r.cluster.Kubeconfig(),
		LogDir: host.LogDir(), HealthPort: ports[0], MetricsPort: ports[1], LeaderElect: w.elects, Instance: w.process(),
		OnLine: rec.LogLineOf(argorollouts.Name, w.process()), Clock: r.engine.Clock,
	})
}

func (s *processRuntime) host() (cluster.Host, error) {
	if host, ok := s.run.cluster.(cluster.Host); ok {
		return host, nil
	}
	return nil, fmt.Errorf("provider %s cannot run controllers as processes", s.run.cell.Provider)
}

// controlPlane returns a controlPlane that runs istiod and the proxies as processes. It starts
// nothing.
func (s *processRuntime) controlPlane(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder) (*controlPlane, error) {
	r := s.run
	host, err := s.host()
	if err != nil {
		return nil, err
	}
	binary, err := r.parts.Path(trafficProgram, "reckon-traffic")
	if err != nil {
		return nil, err
	}
	all, fleet := r.newProxies(ctx, fail, rec), &fleetProcess{host: host, binary: binary, fail: fail}
	all.fleet = fleet
	pulse := newPushMonitor(r.engine.Clock)
	return &controlPlane{proxies: all, pushMonitor: pulse, istiods: istio.NewProcessSet(istio.ProcessConfig{
		Supervisor: host.Supervisor(), Ports: host.ReservePorts, Dir: host.LogDir(), Kubeconfig: r.cluster.Kubeconfig(),
		Clock: r.engine.Clock,
		Binary: func(_ context.Context, version string) (string, error) {
			part, err := r.istiodPart(version)
			if err != nil {
				return "", err
			}
			return r.parts.Path(part, "pilot-discovery")
		},
		Observer: r.observer(fail, rec, pulse, fleet.setReady),
	})}, nil
}

// end stops istiod and the proxies. Other processes stop with the cluster.
func (s *processRuntime) end() {
	if s.releases != nil {
		s.releases.unwatch()
	}
	if s.mesh == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	_ = s.mesh.close(ctx) // the cluster's teardown stops or reports what remains
}

func (s *processRuntime) configureDriver(_ context.Context, _ context.CancelCauseFunc, _ *recorder.Recorder, st *driver.Driver) {
	if s.mesh != nil {
		st.ControlPlane = s.mesh
	}
	if s.releases != nil {
		st.Controller = s.releases
	}
}

// cleanUp does nothing, because simulated pods do not slow down the next run.
func (*processRuntime) cleanUp(context.Context) error { return nil }
