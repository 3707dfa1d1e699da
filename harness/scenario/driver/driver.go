// Package driver provides the API that scenario scripts use: a client whose writes are recorded,
// control over pod readiness, named steps, and functions that wait on the recorded watch stream.
package driver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/recording/series"
)

// HelperPodLabel marks Reckon's own helper pods, which are not part of the workload.
const HelperPodLabel = "reckon.dev/harness"

// Driver gives a script access to the cluster and the recorder. The engine creates one for each
// run.
type Driver struct {
	// Client is the Kubernetes API client for scenario scripts. Each of its writes is added to the
	// recording.
	Client client.Client
	// TypedClient is the equivalent of Client for code that needs client-go's typed interface.
	TypedClient clientset.Interface
	Namespace   string
	// Capabilities are the features that the cluster supports.
	Capabilities cluster.Capabilities
	Recorder     *recorder.Recorder
	// Readiness decides when simulated pods become ready. It is nil if scripts cannot control pod
	// readiness on this cluster.
	Readiness *ReadinessController
	// Traffic sends requests to the workload. It is nil if pods cannot receive requests on this
	// cluster.
	Traffic Traffic
	// ControlPlane manages istiod replicas and their proxies. It is nil unless the scenario requires
	// cluster.CapabilityScriptedMesh.
	ControlPlane ControlPlane
	// XDS records the configuration that istiod sends. It is nil unless the scenario requires
	// cluster.CapabilityScriptedMesh and istiod runs as a local process.
	XDS XDS
	// Controller stops, starts and upgrades the controller under test. It is nil unless the scenario
	// does so.
	Controller Controller
	// Kubernetes replaces control plane components with other releases. It is nil unless the scenario
	// does so.
	Kubernetes Kubernetes
	// Prometheus is nil unless the run has the component "prometheus".
	Prometheus Prometheus
	// APIFaults is nil unless the scenario requires cluster.CapabilityAPIProxy or
	// cluster.CapabilityLeaderElection.
	APIFaults APIFaults
	// ProbeManager queries kube-controller-manager. ProbeController queries the controller under test,
	// and is nil if that is kube-controller-manager.
	ProbeManager, ProbeController Probe
	// Repeatable is only set for a repeatable run.
	Repeatable Repeatable
	// ReservePorts reserves loopback ports on which nothing listens, until the cluster is removed. It
	// is nil unless the API server is a local process.
	ReservePorts func(n int) ([]int, error)
	// TestAppImage is the test application's container image, on clusters with real pods.
	TestAppImage string
	// Images maps each image in the user's manifests to its name on the cluster, if the pods run those images.
	Images map[string]string
	Clock  clock.Clock
	// CPUWait reads recording.CPUWaitMetric, by which waits are extended. It may be nil.
	CPUWait func() time.Duration
	// ReportProgress shows the name of the current step to the user.
	ReportProgress func(step string)
	// Versions maps each component under test to its version.
	Versions map[string]string
}

// ErrNotReached is recorded when a step times out waiting for a state. It is an observation about
// the components, not a failure of the script.
var ErrNotReached = component.ErrStateNotReached

// ErrNeverReady ends a script whose first version cannot become ready. The run stays valid, because the
// guard stuck reports the cause.
var ErrNeverReady = errors.New(recording.NeverReady)

// RunStep runs a named step and records its start and end. It first waits for the recorder to catch
// up, because watches of different kinds race and a step must not begin with stale state. If do
// returns ErrNotReached, RunStep records it and returns nil, so that the claims can report what
// happened instead. Any other error ends the script.
func (s *Driver) RunStep(ctx context.Context, name string, do func(ctx context.Context) error) error {
	if err := s.Recorder.Sync(ctx); err != nil {
		return fmt.Errorf("before step %s: %w", name, err)
	}
	s.Recorder.RecordStepStart(name)
	s.ReportProgress(name)
	err := do(ctx)
	s.Recorder.RecordStepEnd(name, err)
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, ErrNotReached):
		return nil
	case err != nil:
		return fmt.Errorf("step %s: %w", name, err)
	}
	return nil
}

// WaitFor waits until an object of the resource satisfies match. After limit it returns
// ErrNotReached, using what to describe the awaited state.
func (s *Driver) WaitFor(ctx context.Context, what, resource string, limit time.Duration, match func(v *series.ObjectView) bool) error {
	return s.WaitForInNamespace(ctx, s.Namespace, what, resource, limit, match)
}

// WaitForInNamespace is like WaitFor but watches the given namespace.
func (s *Driver) WaitForInNamespace(ctx context.Context, namespace, what, resource string, limit time.Duration,
	match func(v *series.ObjectView) bool) error {
	end := s.newDeadline(limit)
	limited, cancel := end.bind(ctx)
	defer cancel()
	_, err := s.Recorder.WaitForObject(limited, resource, namespace, func(state recorder.ObjectState) bool {
		var v series.ObjectView
		return json.Unmarshal(state.Body, &v) == nil && match(&v)
	})
	if err != nil && errors.Is(context.Cause(limited), ErrNotReached) {
		return end.expired(ctx, fmt.Errorf("%s: %w within %s", what, ErrNotReached, limit))
	}
	return err
}

// WaitUnchanged waits, for at most limit, until no object of the resource has changed for d.
// Scripts use it because a controller can miss a write that races with its own: Argo Rollouts
// stores the response to its status patch in its informer, overwriting a newer version from the
// watch (rollout/controller.go:492, v1.8.2).
func (s *Driver) WaitUnchanged(ctx context.Context, resource string, d, limit time.Duration) error {
	end := s.newDeadline(limit)
	if err := s.Recorder.Sync(ctx, resource); err != nil { // the script's last write may not be recorded yet
		return err
	}
	for end.left() > 0 {
		newest := s.newestVersion(resource)
		quiet, cancel := context.WithTimeoutCause(ctx, d, ErrNotReached)
		_, err := s.Recorder.WaitForObject(quiet, resource, s.Namespace,
			func(o recorder.ObjectState) bool { return o.ResourceVersion > newest })
		over := errors.Is(context.Cause(quiet), ErrNotReached)
		cancel()
		if over {
			return nil
		}
		if err != nil {
			return err
		}
	}
	return end.expired(ctx, fmt.Errorf("waiting for %s to stop changing: %w within %s", resource, ErrNotReached, limit))
}

// LatestObjects returns the recorder's current objects of a resource in the run's namespace, sorted by name.
func LatestObjects[T any](s *Driver, resource string) (out []T) {
	for _, o := range s.Recorder.Objects(resource, s.Namespace) {
		var object T
		if json.Unmarshal(o.Body, &object) == nil {
			out = append(out, object)
		}
	}
	return out
}

// newestVersion returns the highest resource version of the recorded objects of the resources.
func (s *Driver) newestVersion(resources ...string) (newest uint64) {
	for _, resource := range resources {
		for _, o := range s.Recorder.Objects(resource, s.Namespace) {
			newest = max(newest, o.ResourceVersion)
		}
	}
	return newest
}

// heartbeatTimeout is how long a component may send no heartbeat before it counts as dead. Even a
// busy machine responds within seconds.
const heartbeatTimeout = 30 * time.Second

// WaitQuietPeriod waits until every component that sends heartbeats has been alive for d, ignoring
// the components named in away. Time in which a component was stalled does not count, because its
// inactivity then proves nothing. It returns ErrNotReached if a component stops sending heartbeats.
func (s *Driver) WaitQuietPeriod(ctx context.Context, d time.Duration, away ...string) error {
	begin := s.Recorder.Elapsed()
	for left := d; left > 0; {
		if err := s.Sleep(ctx, max(left, minPollInterval)); err != nil {
			return err
		}
		now := s.Recorder.Elapsed()
		left = d - (now - begin)
		for part, signs := range s.Recorder.Heartbeats() {
			if slices.Contains(away, part) {
				continue
			}
			if now-max(begin, signs[len(signs)-1]) > heartbeatTimeout {
				return fmt.Errorf("waiting for a heartbeat from %s: %w within %s", part, ErrNotReached, heartbeatTimeout)
			}
			left = max(left, d-series.Heartbeats(signs).MinUptime(series.Interval{From: begin, To: now}))
		}
	}
	return nil
}

// minPollInterval is the minimum time between two heartbeat checks.
const minPollInterval = 50 * time.Millisecond

// Sleep waits for d or until ctx ends. Use it only where the delay is part of the scenario.
func (s *Driver) Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-s.Clock.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// A Step is one action of a script.
type Step struct {
	// Name marks the step in the recording, where claims find their time windows by it. A step without
	// a name is not recorded, and any error of it ends the script.
	Name string
	Do   func(ctx context.Context) error
}

// Steps runs the steps in order, each named one as RunStep does. It stops at the first error.
func (s *Driver) Steps(ctx context.Context, steps []Step) error {
	for _, step := range steps {
		var err error
		if step.Name == "" {
			err = step.Do(ctx)
		} else {
			err = s.RunStep(ctx, step.Name, step.Do)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
