package engine

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/infra/apiproxy"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

// scriptedRollouts is the Argo Rollouts controller of a repeatable run. The script starts it, and records a crash
// as the outcome of a move.
type scriptedRollouts struct {
	runtime    *processRuntime
	rec        *recorder.Recorder
	kubeconfig string
	// ports serve every process of the run, one after the other.
	ports []int

	// current is nil while no process has been started.
	current  *argorollouts.Controller
	requests map[string]int
}

var _ driver.ScriptedController = (*scriptedRollouts)(nil)

// prepareScriptedRollouts returns the hooks through which the script of a repeatable run starts the controller. If
// the run delays the responses to writes, the controller gets a proxy.
func (s *processRuntime) prepareScriptedRollouts(ctx context.Context, rec *recorder.Recorder) (controllerHooks, error) {
	r := s.run
	host, err := s.host()
	if err != nil {
		return controllerHooks{}, err
	}
	c := &scriptedRollouts{runtime: s, rec: rec, kubeconfig: r.cluster.Kubeconfig()}
	if c.ports, err = host.ReservePorts(2); err != nil {
		return controllerHooks{}, err
	}
	hooks := controllerHooks{configureDriver: func(d *driver.Driver) {
		d.Repeatable.Controller, d.ProbeController = c, c.probe
	}}
	if r.repeatable().WriteDelay == 0 {
		return hooks, nil
	}
	proxy, err := apiproxy.Start(ctx, apiproxy.Config{
		Upstream: r.cluster.RESTConfig(), Dir: filepath.Dir(c.kubeconfig), WriteDelay: r.repeatable().WriteDelay,
		Namespace: "-", // matches no request, so none is recorded
		OnFailure: func(err error) { s.fail(&componentFault{"api-proxy", err}) },
	})
	if err != nil {
		return controllerHooks{}, err
	}
	c.kubeconfig = proxy.Kubeconfig()
	hooks.end = func() { _ = proxy.Close() } // whatever remains is removed with the cluster
	return hooks, nil
}

func (c *scriptedRollouts) Start(ctx context.Context, env []string) (err error) {
	r := c.runtime.run
	c.requests = nil
	c.current, err = c.runtime.startRolloutsRelease(ctx, c.rec, r.cell.Versions[scenario.ArgoRollouts], 0,
		func(config *argorollouts.Config) {
			config.Kubeconfig, config.Env, config.ExtraArgs = c.kubeconfig, env, r.repeatable().ControllerArgs
			config.HealthPort, config.MetricsPort = c.ports[0], c.ports[1]
			config.OnLogLine = c.rec.LogLineRecorder(argorollouts.ComponentName)
		})
	return asUnhealthy(ctx, err)
}

func (c *scriptedRollouts) Kill(ctx context.Context) error {
	if c.current == nil {
		return nil
	}
	return c.current.Process.Kill(ctx)
}

func (c *scriptedRollouts) Requests() map[string]int { return c.requests }

const requestsMetric = "controller_clientset_k8s_request_total"

// probe also counts the controller's requests by verb and resource. Those that failed are counted separately.
func (c *scriptedRollouts) probe(ctx context.Context) (driver.Activity, error) {
	if c.current == nil || !c.current.Process.Running() {
		return driver.Activity{Stopped: true}, nil
	}
	page := recorder.MetricsEndpoint{URL: c.current.MetricsURL,
		NamePrefixes: append(slices.Clone(activityMetrics), requestsMetric)}
	samples, err := recorder.MetricsSampler("", 0, page).Sample(ctx)
	if err != nil {
		return driver.Activity{}, err
	}
	c.requests = map[string]int{}
	for _, s := range samples {
		request := s.Labels["verb"] + " " + s.Labels["kind"]
		if code := s.Labels["status_code"]; !strings.HasPrefix(code, "2") {
			request += " with status " + code
		}
		if s.Series == requestsMetric {
			c.requests[request] += int(s.Value)
		}
	}
	return activityOf(samples, c.runtime.run.namespace), nil
}

// configureRepeatable gives the driver of a repeatable run the cluster's storage, and the states to start from.
func (r *run) configureRepeatable(d *driver.Driver) {
	d.Repeatable.Storage, _ = r.cluster.(cluster.Storage) // only such a cluster has scripted readiness
	d.Repeatable.Checkpoints, d.Repeatable.IsRerun = r.cell.Checkpoints, len(r.cell.Follows.Steps) > 0
}
