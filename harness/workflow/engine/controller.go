package engine

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/runtime"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios"
)

// controller describes how the engine runs one controller under test. Each controller has a file
// that registers it, such as argorollouts.go. A run uses the controllers that its scenario lists as
// components.
type controller struct {
	// name is the component's name in scenarios, faults and toolchain.Catalogue. The catalogue
	// entry defines the controller's versions and how to build them.
	name string
	// user is the user ID that the controller's image runs as.
	user string
	// isMesh is true for the control plane of a service mesh. It is installed and started before
	// the controllers that use it, and its proxies need the traffic program.
	isMesh bool
	// isLocal, if set, reports whether the controller runs as a local process in this cell even if the
	// cluster has real pods. It is then started with startProcess instead of startPods.
	isLocal func(plan.Cell) bool
	// addToScheme adds the controller's API types to the script's client. It may be nil.
	addToScheme func(*runtime.Scheme) error
	// resources returns the API resources to record for this controller, in addition to the workload
	// resources that every run records.
	resources func(*run) []recorder.Resource

	// installForProcess applies the CRDs before each run on a cluster with simulated pods.
	installForProcess func(*processRuntime, context.Context) error
	// startProcess starts the controller as a local process, and records its logs and metrics.
	startProcess func(*processRuntime, context.Context, context.CancelCauseFunc, *recorder.Recorder) (controllerHooks, error)

	// installForPods installs the controller's cluster-wide parts, such as CRDs, once for each new
	// cluster with real kubelets.
	installForPods func(*podRuntime, context.Context, cluster.Cluster) error
	// startPods starts the controller in pods for one run, and records its logs and metrics.
	startPods func(*podRuntime, context.Context, context.CancelCauseFunc, *recorder.Recorder) (controllerHooks, error)
}

// registry lists all controllers in the order in which they are installed and started.
var registry []controller

// register adds a controller to the registry. Call it only from an init function.
func register(c controller) {
	if c.isMesh {
		registry = slices.Insert(registry, 0, c)
	} else {
		registry = append(registry, c)
	}
}

// controllers returns the controllers under test, in the registry's order.
func (r *run) controllers() []controller {
	components := scenario.ComponentsOfRun(r.scenario, r.params, r.on)
	return slices.DeleteFunc(slices.Clone(registry), func(c controller) bool { return !slices.Contains(components, c.name) })
}

// runsProxies reports whether a cell runs a service mesh whose proxies are in the traffic program.
func runsProxies(cell plan.Cell) bool {
	if s, err := scenarios.Get(cell.Scenario); err == nil && s.UsesOnlyXDS {
		return false
	}
	return slices.ContainsFunc(registry, func(c controller) bool {
		_, ok := cell.Versions[c.name]
		return ok && c.isMesh
	})
}

// runsInPods reports whether a cell runs a component in pods, as opposed to a local process.
func runsInPods(cell plan.Cell, component string) bool {
	isLocal := func(c controller) bool { return c.name == component && c.isLocal != nil && c.isLocal(cell) }
	return cluster.CapabilitiesOf(cell.Provider).Has(cluster.CapabilityKubelet) && !slices.ContainsFunc(registry, isLocal)
}

// controllerHooks connects a started controller to the rest of its run. Either function may be nil.
type controllerHooks struct {
	// configureDriver adds this controller to the Driver, so that the scenario's script can stop,
	// start or upgrade it.
	configureDriver func(*driver.Driver)
	// end is called after the scenario's script has finished and before the recording is closed.
	end func()
}

// startedControllers holds the hooks of a run's controllers in start order.
type startedControllers []controllerHooks

// startAll starts the controllers in order and collects their hooks. It stops at the first failure.
func (s *startedControllers) startAll(controllers []controller, start func(controller) (controllerHooks, error)) error {
	for _, c := range controllers {
		hooks, err := start(c)
		if err != nil {
			return &componentFault{c.name, err}
		}
		*s = append(*s, hooks)
	}
	return nil
}

func (s startedControllers) configureDriver(st *driver.Driver) {
	for _, hooks := range s {
		if hooks.configureDriver != nil {
			hooks.configureDriver(st)
		}
	}
}

// end calls the end hooks in reverse start order.
func (s startedControllers) end() {
	for _, hooks := range slices.Backward(s) {
		if hooks.end != nil {
			hooks.end()
		}
	}
}

// componentRuntime runs the components under test, either as local processes or as pods.
type componentRuntime interface {
	// setUpCluster prepares a new cluster with the images and cluster-wide components that all of its
	// runs need.
	setUpCluster(ctx context.Context, c cluster.Cluster) error
	// install creates the prerequisites of this run's components.
	install(ctx context.Context) error
	// start starts this run's components and records their logs and metrics. A component that exits
	// unexpectedly fails the run.
	start(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder) error
	// end stops following the components' logs and status. When it returns, all output that was read
	// is in the recording.
	end()
	// configureDriver sets the driver's fields that are specific to this runtime.
	configureDriver(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder, st *driver.Driver)
	// cleanUp removes the run's objects from a shared cluster.
	cleanUp(ctx context.Context) error
}

func (r *run) newRuntime() componentRuntime {
	if r.on.Has(cluster.CapabilityKubelet) {
		return &podRuntime{run: r}
	}
	return &processRuntime{run: r}
}
