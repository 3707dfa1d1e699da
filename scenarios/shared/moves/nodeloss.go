package moves

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/util/lists"
)

const (
	// nodeReactionLimit bounds the wait for the control plane to react to a change of a node.
	nodeReactionLimit = 10 * time.Minute
	// maxAwaitedToleration is the longest toleration of an unreachable node that a move waits out. It
	// is the default of Kubernetes. Longer ones keep running while the script continues.
	maxAwaitedToleration = 300
)

// loseNodes switches off simulated nodes. Everything else is the work of the node lifecycle controller
// and the taint eviction controller.
func (t *Target) loseNodes(ctx context.Context, m Move) error {
	group, err := t.selectNodes(ctx, m)
	if err != nil {
		return err
	}
	fault := t.Driver.Recorder.RecordInjection(m.Keyword + " " + group.name)
	nodes := lists.Filter(group.nodes, func(node string) bool { return t.lostNodes[node] == nil })
	for _, node := range nodes {
		t.lostNodes.add(node, fault)
		if err := t.mergeInto(ctx, nodeNamed(node), `{"metadata":{"labels":{%q:"true"}}}`, cluster.NodeLostLabel); err != nil {
			return err
		}
		fault.RecordNodeOff(node)
	}
	noticed := map[string]bool{}
	return t.awaitNodes(ctx, "Kubernetes to evict the pods of "+group.name, nodeReactionLimit, func(pods []corev1.Pod) (bool, error) {
		all := &corev1.NodeList{}
		if err := t.Driver.Client.List(ctx, all); err != nil {
			return false, fmt.Errorf("listing nodes: %w", err)
		}
		for _, node := range lists.Filter(all.Items, func(n corev1.Node) bool { return !isNodeReady(n) && !noticed[n.Name] }) {
			if t.lostNodes[node.Name] == nil {
				return false, fmt.Errorf("node %s missed its heartbeats although it was not switched off; the machine is too slow", node.Name)
			}
			if !slices.Contains(nodes, node.Name) {
				continue
			}
			noticed[node.Name] = true
			if n := len(podsOn(pods, []string{node.Name})); n > 0 {
				fault.RecordEffect("node %s is unreachable, with %d of the pods", node.Name, n)
			}
		}
		// The loss of a zone's last node resumes the evictions from the nodes that it lost earlier.
		awaitsEviction := slices.ContainsFunc(podsOn(pods, evictingNodes(all.Items)), func(p corev1.Pod) bool {
			return p.DeletionTimestamp == nil && isEvictedSoon(p)
		})
		return len(noticed) == len(nodes) && !awaitsEviction && !slices.ContainsFunc(podsOn(pods, nodes), cluster.IsPodReady), nil
	})
}

// evictingNodes returns the unready nodes whose pods Kubernetes evicts. It evicts nothing if it has lost all
// nodes, and taints no further node of a small zone that it has mostly, but not wholly, lost
// (handleDisruption, ComputeZoneState and ReducedQPSFunc in
// pkg/controller/nodelifecycle/node_lifecycle_controller.go, v1.37.2).
func evictingNodes(all []corev1.Node) []string {
	const (
		unhealthyZoneThreshold = 0.55 // --unhealthy-zone-threshold
		largeZoneSize          = 50   // --large-cluster-size-threshold
	)
	if !slices.ContainsFunc(all, isNodeReady) {
		return nil
	}
	var out []string
	for _, zone := range lists.GroupBy(all, func(n corev1.Node) string { return n.Labels[corev1.LabelTopologyZone] }) {
		lost := lists.Filter(zone, func(n corev1.Node) bool { return !isNodeReady(n) })
		isHalted := len(zone) <= largeZoneSize && len(lost) > 2 && len(lost) < len(zone) &&
			float32(len(lost))/float32(len(zone)) >= unhealthyZoneThreshold
		for _, node := range lost {
			isTainted := slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool {
				return t.Key == corev1.TaintNodeUnreachable && t.Effect == corev1.TaintEffectNoExecute
			})
			if isTainted || !isHalted {
				out = append(out, node.Name)
			}
		}
	}
	return out
}

// isEvictedSoon reports whether the pod tolerates an unreachable node for at most maxAwaitedToleration.
// The taint eviction controller uses the first toleration that matches.
func isEvictedSoon(p corev1.Pod) bool {
	for _, t := range p.Spec.Tolerations {
		if (t.Key == "" || t.Key == corev1.TaintNodeUnreachable) && (t.Effect == "" || t.Effect == corev1.TaintEffectNoExecute) {
			return t.TolerationSeconds != nil && *t.TolerationSeconds <= maxAwaitedToleration
		}
	}
	return true
}

// regainNodes switches lost nodes on again, and waits until the nodes accept pods again.
func (t *Target) regainNodes(ctx context.Context, m Move) error {
	faults := maps.Clone(t.lostNodes)
	return t.restoreNodes(ctx, m, t.lostNodes, func(nodes []string) error {
		for _, node := range nodes {
			if err := t.mergeInto(ctx, nodeNamed(node), `{"metadata":{"labels":{%q:null}}}`, cluster.NodeLostLabel); err != nil {
				return err
			}
			faults[node].RecordNodeOn(node)
		}
		return t.awaitNodes(ctx, "the nodes to become ready", nodeReactionLimit, func([]corev1.Pod) (bool, error) {
			for _, name := range nodes {
				node := nodeNamed(name)
				err := t.Driver.Client.Get(ctx, client.ObjectKeyFromObject(node), node)
				if err != nil || !isNodeReady(*node) ||
					slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return t.Key == corev1.TaintNodeUnreachable }) {
					return false, err
				}
			}
			return true, nil
		})
	})
}

func isNodeReady(n corev1.Node) bool {
	return slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}
