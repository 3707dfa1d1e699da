package engine

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"reckon.dev/reckon/harness/infra/apiproxy"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

// A controller that is to lose its lease gets these times instead of 15 s, 10 s and 2 s. A shorter
// renew deadline would make it lose the lease on a busy machine without any fault.
const (
	leaseDuration      = "6s"
	leaseRenewDeadline = "5s"
	leaseRetryPeriod   = "1s"
)

// workloadControllers are the User-Agent suffixes of the controllers in kube-controller-manager that
// are under test. They leave out the controller of the liveness probe's ReplicationController.
var workloadControllers = []string{"/deployment-controller", "/replicaset-controller", "/statefulset-controller"}

func (r *run) needs(c cluster.Capability) bool {
	return r.scenario.RequiredCapabilities(r.params).Has(c)
}

// proxies reports whether the run puts the API proxy in front of the named controller.
func (r *run) proxies(controller string) bool {
	isRollouts := slices.Contains(r.scenario.Components(r.on), scenario.ArgoRollouts)
	return r.scenario.RequiredCapabilities(r.params).HasAPIProxy() && isRollouts == (controller == scenario.ArgoRollouts)
}

// startProxiedRollouts starts the Argo Rollouts controller behind the API proxy.
func (s *processRuntime) startProxiedRollouts(ctx context.Context, rec *recorder.Recorder) (controllerHooks, error) {
	r := s.run
	var current atomic.Pointer[argorollouts.Controller]
	start := func(startCtx context.Context, kubeconfig string) (apiproxy.Process, error) {
		started, err := s.startRolloutsRelease(startCtx, rec, r.cell.Versions[scenario.ArgoRollouts], 0, func(c *argorollouts.Config) {
			c.Kubeconfig = kubeconfig
			c.LeaderElect = r.needs(cluster.CapabilityLeaderElection)
			if c.LeaderElect {
				c.ExtraArgs = append(c.ExtraArgs, "--leader-election-lease-duration="+leaseDuration,
					"--leader-election-renew-deadline="+leaseRenewDeadline, "--leader-election-retry-period="+leaseRetryPeriod)
			}
		})
		if err != nil {
			return nil, err
		}
		current.Store(started)
		sampling, stopSampling := context.WithCancel(ctx)
		go rec.RunSampler(sampling, metricsOf(started))
		go func() {
			defer stopSampling()
			watchPart(ctx, s.fail, argorollouts.ComponentName, started.Process)
		}()
		return started.Process, nil
	}
	hooks, err := s.startProxy(ctx, rec, apiproxy.Config{StartController: start})
	setFaults := hooks.configureDriver
	hooks.configureDriver = func(st *driver.Driver) {
		setFaults(st)
		st.ProbeController = func(ctx context.Context) (driver.Activity, error) {
			c := current.Load()
			if !c.Process.Running() {
				return driver.Activity{Stopped: true}, nil
			}
			return rolloutsProbe(recorder.MetricsEndpoint{URL: c.MetricsURL}, r.namespace)(ctx)
		}
	}
	return hooks, err
}

// startProxiedManager restarts kube-controller-manager behind the API proxy.
func (s *processRuntime) startProxiedManager(ctx context.Context, rec *recorder.Recorder) (controllerHooks, error) {
	r := s.run
	c, ok := r.cluster.(cluster.ManagerRestarter)
	if !ok {
		return controllerHooks{}, fmt.Errorf("provider %s cannot run %s behind the API proxy", r.cell.Provider, cluster.ControllerManager)
	}
	start := func(ctx context.Context, kubeconfig string) (apiproxy.Process, error) {
		r.progressf("starting %s behind the API proxy", cluster.ControllerManager)
		// With service account credentials, its controllers would present no client certificate.
		args := []string{"--kubeconfig=" + kubeconfig, "--use-service-account-credentials=false"}
		if r.needs(cluster.CapabilityLeaderElection) {
			args = append(args, "--leader-elect=true", "--leader-elect-lease-duration="+leaseDuration,
				"--leader-elect-renew-deadline="+leaseRenewDeadline, "--leader-elect-retry-period="+leaseRetryPeriod)
		}
		ctx, cancel := context.WithTimeout(ctx, startTimeout)
		defer cancel()
		return c.RestartControllerManager(ctx, args)
	}
	return s.startProxy(ctx, rec, apiproxy.Config{StartController: start, UserAgents: workloadControllers})
}

// startProxy completes config, and starts the proxy and its controller.
func (s *processRuntime) startProxy(ctx context.Context, rec *recorder.Recorder, config apiproxy.Config) (controllerHooks, error) {
	r := s.run
	config.Upstream, config.Namespace = r.cluster.RESTConfig(), r.namespace
	config.Dir = filepath.Dir(r.cluster.Kubeconfig()) // removed with the cluster, even if Reckon is killed
	config.OnWrite = func(w recording.ControllerWrite) { rec.RecordExternal(recording.Record{ControllerWrite: &w}) }
	config.OnFailure = func(err error) { s.fail(&componentFault{"api-proxy", err}) }
	proxy, err := apiproxy.Start(ctx, config)
	if err != nil {
		return controllerHooks{}, err
	}
	closeProxy := func() { _ = proxy.Close() } // whatever remains is removed with the cluster
	end := closeProxy
	if r.engine.KeepCluster {
		end = func() {
			proxy.Clear()
			go func() { <-r.cluster.Done(); closeProxy() }()
		}
	}
	return controllerHooks{configureDriver: func(st *driver.Driver) { st.APIFaults = apiFaults{proxy, rec} }, end: end}, nil
}

// apiFaults gives a script access to the API proxy, and records the faults.
type apiFaults struct {
	*apiproxy.Proxy
	rec *recorder.Recorder
}

func (a apiFaults) Inject(name string, fault apiproxy.Fault) error {
	return a.Proxy.Inject(fault, a.rec.RecordInjection(name))
}

func (a apiFaults) AwaitHold(ctx context.Context, limit time.Duration) error {
	limited, cancel := context.WithTimeoutCause(ctx, limit, driver.ErrNotReached)
	defer cancel()
	err := poll.Until(limited, 10*time.Millisecond, func(context.Context) (bool, error) { return a.IsHolding(), nil })
	switch {
	case a.IsHolding():
		return nil
	case errors.Is(context.Cause(limited), driver.ErrNotReached):
		return fmt.Errorf("waiting for the write to hold the controller at: %w within %s", driver.ErrNotReached, limit)
	}
	return err
}
