package plan

import (
	"cmp"
	"strconv"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Default sizes of a cluster whose nodes a script disrupts. Each node of a kind cluster is a container,
// so it gets only the control plane, a worker to drain, and a worker for the replacement pods.
const (
	DefaultSimulatedNodes = 2 * cluster.Zones
	defaultContainerNodes = 3
)

// scriptedParams is implemented by the parameters of the scenarios that run a user's script. Only these can
// go on without a prediction when a pod is refused.
type scriptedParams interface{ NodeCount() int }

// preparePods makes the simulated pods of a script wait where a kubelet would refuse them. If the number of
// nodes is set, it lets the scheduler place those that have placement constraints.
func preparePods(cell *Cell, params any) error {
	scripted, ok := params.(scriptedParams)
	if !ok {
		return nil
	}
	if cluster.CapabilitiesOf(cell.Provider).Has(cluster.CapabilityKubelet) {
		if scripted.NodeCount() > 0 {
			return scenario.NewFieldError("nodes", "provider %s has no simulated nodes; set cluster.workers in the drill instead", cell.Provider)
		}
		return nil
	}
	cell.Nodes = cmp.Or(scripted.NodeCount(), cell.Nodes)
	for _, set := range userobjects.SetsOf(params) {
		set.CheckPodStarts()
		p, isPlaced := set.Placement(scenario.ParamValue(params, "replicas").(int))
		if !isPlaced || cell.Nodes == 0 {
			continue
		}
		set.MayBlockPods = set.MayBlockPods || p.NeedsFreeNodes
		if err := set.UseScheduler(); err != nil {
			return err
		}
	}
	return nil
}

// prepareNodeFaults gives a cell whose script disrupts nodes enough of them, and lets the scheduler
// place its pods. A number of nodes that the drill sets stays.
func prepareNodeFaults(cell *Cell, s scenario.Scenario, params any, realTime bool) error {
	needs := s.RequiredCapabilities(params)
	if !needs.DisruptsNodes() {
		return nil
	}
	nodes := DefaultSimulatedNodes
	if holder, ok := params.(userobjects.Holder); ok && holder.UserObjects() != nil {
		if err := holder.UserObjects().UseScheduler(); err != nil {
			return scenario.NewFieldError("script", "%v", err)
		}
		if holder.UserObjects().HasRequiredAntiAffinity() || holder.UserObjects().HasHostPorts() { // two versions must fit into two zones
			replicas := scenario.ParamValue(params, "replicas").(int)
			placement, _ := holder.UserObjects().Placement(replicas)
			nodes = max(nodes, cluster.Zones*max(replicas, placement.MinNodes))
		}
	}
	if !cluster.CapabilitiesOf(cell.Provider).Has(cluster.CapabilityKubelet) {
		cell.Nodes = cmp.Or(cell.Nodes, nodes)
	} else if cell.Nodes <= 1 {
		cell.Nodes = defaultContainerNodes
	}
	if checker, ok := params.(scenario.NodeChecker); ok && cell.Nodes > 0 {
		if err := checker.CheckNodes(nodesAndZones(cell)); err != nil {
			return err
		}
	}
	if !needs.Has(cluster.CapabilityNodeLoss) {
		return nil
	}
	cell.NodeMonitoring = cluster.NodeMonitoringRealTime
	if shortenable, ok := params.(scenario.Shortenable); ok && !realTime {
		cell.NodeMonitoring = cluster.NodeMonitoringShortened
		shortenable.Shortening().ShortenedTimes = append(shortenable.Shortening().ShortenedTimes, shortenedNodeTimes...)
	}
	return nil
}

// nodesAndZones returns the arguments of scenario.NodeChecker.
func nodesAndZones(cell *Cell) (nodes, zones []string) {
	if cluster.CapabilitiesOf(cell.Provider).Has(cluster.CapabilityKubelet) {
		nodes = make([]string, cell.Nodes-1) // the workers are named after the cluster
	} else {
		for i := range cell.Nodes {
			nodes = append(nodes, cluster.SimulatedNodeName(i))
		}
	}
	for i := range min(len(nodes), cluster.Zones) {
		zones = append(zones, cluster.ZoneOf(i))
	}
	return nodes, zones
}

var shortenedNodeTimes = []judge.Substitution{
	{Object: cluster.ControllerManager, Field: "--node-monitor-grace-period", Original: "40s or 50s, by version",
		Applied: cluster.ShortNodeGracePeriod.String(), Reason: scenario.ShortenedReason},
	{Object: cluster.ControllerManager, Field: "--node-eviction-rate", Original: "0.1",
		Applied: strconv.Itoa(cluster.ShortNodeEvictionRate), Reason: scenario.ShortenedReason},
	{Object: cluster.APIServer, Field: "--default-unreachable-toleration-seconds", Original: "300s",
		Applied: cluster.ShortNodeToleration.String(), Reason: scenario.ShortenedReason},
}
