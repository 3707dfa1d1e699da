// Package scenario defines the Scenario interface, which consists of parameters, a prediction and a
// script, and provides helpers for parameters. The implementations are in the top-level scenarios
// directory.
package scenario

import (
	"context"
	"slices"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario/driver"
)

// Names of the components that Reckon can run.
const (
	Kubernetes = component.Kubernetes
	// ControllerManager is listed as a separate component only if its version differs from the
	// Kubernetes version; see ControllerManagerVersion.
	ControllerManager = component.ControllerManager
	ArgoRollouts      = "argo-rollouts"
	// Istiod runs if a scenario routes requests to real pods, or needs cluster.ScriptedMesh.
	Istiod = "istiod"
)

// ControllerManagerVersion returns the kube-controller-manager version in versions, or the
// Kubernetes version if none is set.
func ControllerManagerVersion(versions map[string]string) string {
	if v, ok := versions[ControllerManager]; ok {
		return v
	}
	return versions[Kubernetes]
}

// VersionedComponents lists the components whose version a drill can choose for s: the scenario's
// components and the cluster's own, except those that s upgrades.
func VersionedComponents(s Scenario, on cluster.Capabilities) []string {
	out := slices.Clone(s.Components(on))
	for _, name := range []string{Kubernetes, ControllerManager} {
		if !slices.Contains(out, name) {
			out = append(out, name)
		}
	}
	if u, ok := s.(Upgrader); ok {
		chosen := u.Releases(s.Defaults())
		out = slices.DeleteFunc(out, func(component string) bool {
			return chosen[component] != nil || component == ControllerManager && chosen[Kubernetes] != nil
		})
	}
	return out
}

// A Scenario is one test of a controller: a script that makes changes in a cluster, and a
// prediction of how the controller responds.
type Scenario interface {
	Name() string
	// Summary returns a one-line description.
	Summary() string
	// Needs returns the cluster capabilities that the scenario requires with these parameters.
	Needs(params any) cluster.Capabilities
	// Components returns the components to install on a cluster with these capabilities, in
	// addition to Kubernetes itself.
	Components(on cluster.Capabilities) []string
	// Defaults returns a pointer to a new parameter struct with default values. Its field tags are
	// json (the name), doc, min, max and enum (the bounds), and unset (the number that means "not
	// set").
	Defaults() any
	// Check rejects parameters that the components would reject or that make the scenario
	// meaningless. It runs before anything starts. The versions map is keyed by component.
	Check(params any, versions map[string]string) error
	// Predict computes the prediction. It has no side effects and takes milliseconds.
	Predict(in Input) (judge.Prediction, error)
	// Script runs the scenario against a cluster. An error makes the run invalid. Misbehaviour of a
	// component is not a script error: the judge reports it.
	Script(ctx context.Context, params any, st *driver.Driver) error
	// ExpectedDuration returns how long the script takes if everything goes as predicted.
	ExpectedDuration(params any) time.Duration
}

// Input holds everything that a prediction depends on. All of it is stored in the recording's
// header.
type Input struct {
	Params   any
	Versions map[string]string
	// Capabilities are those of the cluster that the scenario runs on.
	Capabilities cluster.Capabilities
	// Guards maps guard ids to the limits that the drill sets. Each scenario defines its own ids.
	Guards map[string]float64
}

// QuickPredictor is implemented by scenarios that are evaluated thousands of times. PredictQuickly
// does the work of Check and Predict, but computes only claims and guards.
type QuickPredictor interface {
	PredictQuickly(in Input) (judge.Prediction, error)
}

// Evaluate validates the parameters and returns a prediction, using QuickPredictor if s implements
// it. Callers may rely only on the prediction's claims and guards.
func Evaluate(s Scenario, in Input) (judge.Prediction, error) {
	if err := CheckBounds(in.Params); err != nil {
		return judge.Prediction{}, err
	}
	if q, ok := s.(QuickPredictor); ok {
		return q.PredictQuickly(in)
	}
	if err := s.Check(in.Params, in.Versions); err != nil {
		return judge.Prediction{}, err
	}
	return s.Predict(in)
}

// GuardProvider is implemented by scenarios that have guards.
type GuardProvider interface {
	// Guards maps each guard id to a one-sentence description.
	Guards() map[string]string
}

// PodCounter is implemented by scenarios whose parameters can require more pods than fit on real
// nodes.
type PodCounter interface {
	// MaxPods returns the maximum number of pods that exist at once during the script.
	MaxPods(params any) int
}

// Exclusive is implemented by scenarios in which some runs need a dedicated cluster, because they
// would disturb or slow down other runs.
type Exclusive interface {
	Exclusive(params any) bool
}

// Upgrader is implemented by scenarios whose script replaces a component with other versions. The
// parameters specify those versions.
type Upgrader interface {
	// Releases maps each component to its distinct versions, in the order in which the script
	// installs them. A version may be a directory, as in a drill's matrix. An empty first version
	// means the cell's own. Releases returns nil if these parameters replace nothing.
	Releases(params any) map[string][]string
}

// LeaderElector is implemented by an Upgrader whose releases may run at the same time and therefore
// need leader election.
type LeaderElector interface {
	UsesLeaderElection(params any) bool
}

// Loader is implemented by scenarios with parameters that name files.
type Loader interface {
	// Load reads the files into params when a run is planned, so that the prediction depends on
	// params alone. The dir function returns the directory of the file that set a parameter, or ""
	// if no file did.
	Load(params any, dir func(param string) string) error
}

// Clusterwide is implemented by scenarios whose script creates its own namespaces. All namespaces
// are then recorded.
type Clusterwide interface {
	Clusterwide() bool
}
