// Package scenario defines what a scenario consists of (parameters, a prediction and a script) and
// provides helpers for parameters. The definitions are in the top-level scenarios directory.
package scenario

import (
	"maps"
	"slices"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/judge"
)

// Names of the components that Reckon can run.
const (
	Kubernetes = component.Kubernetes
	// ControllerManager is listed as a separate component only if its version differs from the
	// Kubernetes version; see ControllerManagerVersion.
	ControllerManager = component.ControllerManager
	ArgoRollouts      = "argo-rollouts"
	// Istiod runs if a scenario routes requests to real pods, or needs cluster.CapabilityScriptedMesh.
	Istiod     = "istiod"
	Prometheus = "prometheus"
	// KEDA serves an API for the whole cluster, so a run that has it needs a dedicated one.
	KEDA = "keda"
	// Traefik carries real requests to simulated pods.
	Traefik = "traefik"
)

// ControllerManagerVersion returns the kube-controller-manager version in versions, or the
// Kubernetes version if none is set.
func ControllerManagerVersion(versions map[string]string) string {
	if v, ok := versions[ControllerManager]; ok {
		return v
	}
	return versions[Kubernetes]
}

// ComponentsOfRun lists the components that a run with these parameters needs in addition to
// Kubernetes: s.Components, the optional components that apply, and istiod if the script controls it.
func ComponentsOfRun(s Scenario, params any, on cluster.Capabilities) []string {
	out := slices.Clone(s.Components(on))
	for name, isNeeded := range s.OptionalComponents {
		if isNeeded(params) {
			out = append(out, name)
		}
	}
	if s.RequiredCapabilities(params).Has(cluster.CapabilityScriptedMesh) {
		out = append(out, Istiod)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// VersionedComponents lists the components whose version a drill can choose for s: the scenario's
// components, optional ones included, and the cluster's own, except those that s upgrades.
func VersionedComponents(s Scenario, on cluster.Capabilities) []string {
	out := slices.Clone(s.Components(on))
	for _, name := range append(slices.Sorted(maps.Keys(s.OptionalComponents)), Kubernetes, ControllerManager) {
		if !slices.Contains(out, name) {
			out = append(out, name)
		}
	}
	chosen := s.Releases(s.Defaults())
	return slices.DeleteFunc(out, func(component string) bool {
		return chosen[component] != nil || component == ControllerManager && chosen[Kubernetes] != nil
	})
}

// NodeChecker is implemented by parameters that can refer to the nodes and zones of a cluster.
type NodeChecker interface {
	// CheckNodes is called when a run is planned, with the names of the schedulable nodes and of their
	// zones. A name is empty if it is not known yet.
	CheckNodes(nodes, zones []string) error
}

// VersionReceiver is implemented by parameters that read their files differently for some releases.
type VersionReceiver interface {
	// SetVersions is called when a run is planned, before Definition.LoadParamFiles.
	SetVersions(versions map[string]string)
}

// ClusterChecker is implemented by parameters that some clusters cannot run although they have the
// required capabilities.
type ClusterChecker interface {
	// CheckCluster is called when a run is planned, after Definition.Check.
	CheckCluster(on cluster.Capabilities) error
}

// PredictionInput holds everything besides the parameters that a prediction depends on. All of it is stored
// in the recording's header.
type PredictionInput struct {
	Versions map[string]string
	// Capabilities are those of the cluster that the scenario runs on.
	Capabilities cluster.Capabilities
	// Guards maps guard ids to the limits that the drill sets. Each scenario defines its own ids.
	Guards map[string]float64
	// ForRun is set if a run is judged against the prediction. A release outside the modelled release
	// lines then has no prediction, instead of that of the nearest line.
	ForRun bool
	// OnlyClaims, if it is not nil, lists the IDs of the only claims that the caller of Evaluate
	// reads. A scenario may then omit other claims, source references, and the guards that need real
	// requests or an autoscaler. It may omit guards on the outcome too, unless one is listed. Runs never set it.
	OnlyClaims []string
}

// Evaluate validates the parameters and returns a prediction. Callers may rely only on its claims
// and guards.
func Evaluate(s Scenario, params any, in PredictionInput) (judge.Prediction, error) {
	if err := CheckBounds(params); err != nil {
		return judge.Prediction{}, err
	}
	return s.PredictClaimsAndGuards(params, in)
}
