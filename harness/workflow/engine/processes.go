package engine

import (
	"context"
	"fmt"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
)

// processRuntime runs components as local processes for a cluster with simulated pods.
type processRuntime struct {
	run     *run
	started startedControllers
	// ownHost replaces the cluster as the host of the processes if the cluster has real pods.
	ownHost *localHost
	// fail ends the run. It is set by start.
	fail context.CancelCauseFunc

	mu sync.Mutex
	// processes lists the controllers that the run has started, including those that have exited.
	processes []*process.Process
}

var _ componentRuntime = (*processRuntime)(nil)

// setUpCluster applies the CRDs to a shared cluster. All of its runs use the same releases.
func (s *processRuntime) setUpCluster(ctx context.Context, c cluster.Cluster) error {
	if !s.run.shares() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, installTimeout)
	defer cancel()
	s.run.cluster = c
	return s.installCRDs(ctx)
}

// install applies the CRDs to a dedicated cluster.
func (s *processRuntime) install(ctx context.Context) error {
	if s.run.shares() {
		return nil
	}
	return s.installCRDs(ctx)
}

// installCRDs applies the CRDs of every controller that the scenario uses.
func (s *processRuntime) installCRDs(ctx context.Context) error {
	for _, c := range s.run.controllers() {
		if err := c.installForProcess(s, ctx); err != nil {
			return err
		}
	}
	return nil
}

func (s *processRuntime) start(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder) error {
	s.fail = fail
	if s.run.proxies(cluster.ControllerManager) {
		hooks, err := s.startProxiedManager(ctx, rec)
		if err != nil {
			return &componentFault{cluster.ControllerManager, err}
		}
		s.started = append(s.started, hooks)
	}
	return s.started.startAll(s.run.controllers(), func(c controller) (controllerHooks, error) { return c.startProcess(s, ctx, fail, rec) })
}

func (s *processRuntime) host() (cluster.ProcessHost, error) {
	if s.ownHost != nil {
		return s.ownHost, nil
	}
	if host, ok := s.run.cluster.(cluster.ProcessHost); ok {
		return host, nil
	}
	return nil, fmt.Errorf("provider %s cannot run controllers as processes", s.run.cell.Provider)
}

// end runs each controller's end hook. A controller process that is still running afterward is stopped
// together with the cluster.
func (s *processRuntime) end() { s.started.end() }

func (s *processRuntime) configureDriver(_ context.Context, _ context.CancelCauseFunc, _ *recorder.Recorder, st *driver.Driver) {
	s.started.configureDriver(st)
	if host, err := s.host(); err == nil {
		st.ReservePorts = host.ReservePorts
	}
}

// track registers a controller process for cleanUp.
func (s *processRuntime) track(p *process.Process) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.processes = append(s.processes, p)
}

// cleanUp kills the run's controllers and deletes the recorded kinds of objects, so that the simulated
// nodes do not fill up. It leaves the namespace, because the namespace controller would query every API
// resource several times to delete it.
func (s *processRuntime) cleanUp(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.run.controllers()) == 0 { // such runs are few, and their simulated pods do not slow down the next one
		return nil
	}
	for _, p := range s.processes {
		if err := p.Kill(ctx); err != nil {
			return err
		}
	}
	if s.run.engine.clusters.retireIfLastUsers(s.run.lease) { // the objects go with the cluster
		return nil
	}
	config := s.run.cluster.RESTConfig()
	config.QPS = -1
	client, err := dynamic.NewForConfig(config)
	if err != nil {
		return err
	}
	for _, r := range s.run.resources() {
		if r.Namespace != s.run.namespace || r.GVR.Resource == "events" { // Events expire
			continue
		}
		err := client.Resource(r.GVR).Namespace(r.Namespace).DeleteCollection(ctx, metav1.DeleteOptions{}, metav1.ListOptions{})
		if err != nil && !apierrors.IsNotFound(err) {
			return fmt.Errorf("deleting the %s in namespace %s: %w", r.GVR.Resource, r.Namespace, err)
		}
	}
	return nil
}
