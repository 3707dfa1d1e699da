package plan

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// checkNeeds returns an error if the provider does not offer a capability that the scenario needs
// with these parameters.
func checkNeeds(provider string, s scenario.Scenario, params any) error {
	missing := cluster.CapabilitiesOf(provider).Missing(s.RequiredCapabilities(params))
	if len(missing) > 0 && slices.ContainsFunc(userobjects.SetsOf(params), (*userobjects.Set).RunsRealImages) {
		return fmt.Errorf("with %s, a script cannot make pods unready, lose nodes, or inject faults into controllers; "+
			"use moves such as --set 'script=[update, roll back, evict 1]'", RealImagesFlag)
	}
	if missing.HasAPIProxy() {
		return fmt.Errorf("scenario %s needs %s, which provider %s does not support: API faults need a controller that runs "+
			"as a local process; use provider %s", s.Name, missing, provider, cluster.ProviderEmbedded)
	}
	if missing.Has(cluster.CapabilityNodeLoss) {
		return fmt.Errorf("provider %s cannot lose or reclaim a node, because Reckon switches off only simulated nodes; "+
			"use provider %s, or the move \"drain node\"", provider, cluster.SimulatedProviderNames())
	}
	if len(missing) > 0 {
		return fmt.Errorf("scenario %s needs %s, which provider %s does not support", s.Name, missing, provider)
	}
	if s.RequiredCapabilities(params).HasAPIProxy() && len(s.Releases(params)) > 0 {
		return fmt.Errorf("scenario %s: the API proxy manages the controller's process, so API faults cannot be combined "+
			"with moves that stop, start or upgrade the controller; use a separate run for each", s.Name)
	}
	return nil
}

// These constants give the pod capacity of a cluster with real kubelets. podsPerNode is the kubelet's
// default maxPods (Kubernetes v1.37.2, pkg/kubelet/apis/config/v1beta1/defaults.go). systemPods is the
// number reserved for the control plane, DNS, storage, kube-proxy, istiod, a controller and the load
// generator.
const (
	podsPerNode = 110
	systemPods  = 15
)

// checkPodCapacity rejects a cell that needs more pods than the nodes can run, because some would
// stay Pending. If there are workers, kubeadm's taint keeps pods off the control plane node.
func checkPodCapacity(cell *Cell, s scenario.Scenario, params any) error {
	if !cluster.CapabilitiesOf(cell.Provider).Has(cluster.CapabilityKubelet) {
		return nil
	}
	nodes := max(1, cell.Nodes-1)
	room := nodes*podsPerNode - systemPods
	if maxPods := s.MaxPods(params); maxPods > room {
		return scenario.NewFieldError("replicas",
			"the run needs up to %d pods, but %d node(s) of provider %s fit only %d (%d per node, minus %d system pods); "+
				"use fewer replicas, more workers, or provider %s",
			maxPods, nodes, cell.Provider, room, podsPerNode, systemPods, cluster.SimulatedProviderNames())
	}
	return nil
}

// CheckSourceBuild returns an error if version names a Kubernetes source directory and the provider
// can only run releases.
func CheckSourceBuild(provider, version string) error {
	if dir, _ := scenario.SplitVersion(version); dir == "" || !runsOnlyReleases(provider) {
		return nil
	}
	return fmt.Errorf("provider %s can only run released Kubernetes versions; to build from a directory, use provider %s",
		provider, cluster.CustomBuildProviderNames())
}

func runsOnlyReleases(provider string) bool {
	d, err := cluster.Describe(provider)
	return err == nil && d.RequiresSingleRelease
}

// checkCustomControlPlane rejects a separate controller manager version or a Kubernetes source
// directory if the provider takes the whole control plane from a node image.
func checkCustomControlPlane(cell *Cell) error {
	if _, own := cell.Versions[scenario.ControllerManager]; own && runsOnlyReleases(cell.Provider) {
		return fmt.Errorf("provider %s always runs the %s of its node image; to choose another version, use provider %s",
			cell.Provider, scenario.ControllerManager, cluster.CustomBuildProviderNames())
	}
	return CheckSourceBuild(cell.Provider, cell.Versions[scenario.Kubernetes])
}
