package moves

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
)

// Names of the moves on nodes and zones.
const (
	DrainNode    = "drain node"
	UncordonNode = "uncordon node"
	LoseNode     = "lose node"
	RegainNode   = "regain node"
	ReclaimNode  = "reclaim node"
	LoseZone     = "lose zone"
	RegainZone   = "regain zone"
)

var (
	drainNodeMove = nodeMove(DrainNode, cluster.CapabilityNodeDrain, (*Target).drainNode,
		"cordons the node with the most pods and evicts them, as `kubectl drain` does; also `drain node 1`, or a name")
	uncordonNodeMove = nodeMove(UncordonNode, cluster.CapabilityNodeDrain, (*Target).uncordonNodes,
		"makes the drained nodes schedulable again; accepts an index or a name")
	loseNodeMove = nodeMove(LoseNode, cluster.CapabilityNodeLoss, (*Target).loseNodes,
		"switches off the node with the most pods, and waits until Kubernetes evicts them; accepts an index or a name")
	regainNodeMove = nodeMove(RegainNode, cluster.CapabilityNodeLoss, (*Target).regainNodes,
		"switches the lost nodes on again; accepts an index or a name")
	reclaimNodeMove = nodeMove(ReclaimNode, cluster.CapabilityNodeLoss, (*Target).reclaimNode,
		"reclaims a spot node: taints it, drains it for at most 2 minutes, and deletes it; accepts an index or a name")
	loseZoneMove = nodeMove(LoseZone, cluster.CapabilityNodeLoss, (*Target).loseNodes,
		"like `lose node`, for all nodes of the zone with the most pods; also `lose zone 1` or `lose zone zone-b`")
	regainZoneMove = nodeMove(RegainZone, cluster.CapabilityNodeLoss, (*Target).regainNodes,
		"like `regain node`; accepts the index or the name of a zone")
)

func nodeMove(name string, needs cluster.Capability, perform func(*Target, context.Context, Move) error, help string) *Definition {
	return &Definition{Syntax: Syntax[Move]{Name: name, Group: GroupNode, Pattern: ` [a-z0-9][a-z0-9.-]*`, Help: help}, Needs: needs, Perform: perform,
		Refusal: "Reckon does not change the nodes of an existing cluster"}
}

// undoes lists, for each move that restores nodes, the moves of which one must precede it.
var undoes = map[string][]string{UncordonNode: {DrainNode}, RegainNode: {LoseNode, LoseZone}, RegainZone: {LoseZone, LoseNode}}

// checkRestore returns an error if the i-th move restores nodes that no earlier move has disrupted.
func (s Script) checkRestore(i int) error {
	causes := undoes[s[i].Keyword]
	if causes == nil || slices.ContainsFunc(s[:i], func(m Move) bool { return slices.Contains(causes, m.Keyword) }) {
		return nil
	}
	return scriptError(i, "%s: there is nothing to restore at this point; put %q before it", s[i], causes[0])
}

// CheckNodes returns an error for the first move that names an unknown node or zone. See
// scenario.NodeChecker.
func (s Script) CheckNodes(nodes, zones []string) error {
	for i, m := range s {
		names, noun := nodes, "node"
		switch m.Keyword {
		case LoseZone, RegainZone:
			names, noun = zones, "zone"
		case DrainNode, UncordonNode, LoseNode, RegainNode, ReclaimNode:
		default:
			continue
		}
		index, err := strconv.Atoi(m.Operand)
		isIndex := err == nil && strconv.Itoa(index) == m.Operand
		if m.Operand == "" || slices.Contains(names, m.Operand) || isIndex && index < len(names) || !isIndex && names[0] == "" {
			continue
		}
		expected := fmt.Sprintf("an index from 0 to %d", len(names)-1)
		if names[0] != "" {
			expected += fmt.Sprintf(", or a name from %s to %s", names[0], names[len(names)-1])
		}
		return scriptError(i, "%s: the test cluster has no such %s; expected %s", m, noun, expected)
	}
	return nil
}

// A nodeGroup is what a move acts on: one node, or the nodes of a zone.
type nodeGroup struct {
	name  string
	nodes []string
}

// nodeGroups returns the cluster's zones or its single nodes, by name, without a dedicated control plane.
func nodeGroups(nodes []corev1.Node, byZone bool) (out []nodeGroup) {
	for _, node := range nodes {
		if slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return t.Key == "node-role.kubernetes.io/control-plane" }) {
			continue
		}
		name := node.Name
		if byZone {
			name = node.Labels[corev1.LabelTopologyZone]
		}
		i, found := slices.BinarySearchFunc(out, name, func(g nodeGroup, name string) int { return strings.Compare(g.name, name) })
		if !found {
			out = slices.Insert(out, i, nodeGroup{name: name})
		}
		out[i].nodes = append(out[i].nodes, node.Name)
	}
	return out
}

// selectGroup returns the group with the index or name in operand. Without one, it returns the group that
// runs the most pods. On a tie, it takes the one that hurts a version most, so that chance decides less.
func selectGroup(groups []nodeGroup, operand string, pods []corev1.Pod) (nodeGroup, error) {
	if operand == "" && len(groups) > 0 {
		return slices.MaxFunc(groups, func(a, b nodeGroup) int {
			onA, onB := podsOn(pods, a.nodes), podsOn(pods, b.nodes)
			return cmp.Or(len(onA)-len(onB), cmp.Compare(largestShare(onA, pods), largestShare(onB, pods)))
		}), nil
	}
	for i, g := range groups {
		if operand == g.name || operand == strconv.Itoa(i) {
			return g, nil
		}
	}
	return nodeGroup{}, fmt.Errorf("%q not found; expected an index from 0 to %d, or one of %s", operand, len(groups)-1,
		strings.Join(lists.Map(groups, func(g nodeGroup) string { return g.name }), ", "))
}

// largestShare returns the largest fraction of one ReplicaSet's pods that is in some. GenerateName
// identifies a pod's owner.
func largestShare(some, all []corev1.Pod) (share float64) {
	for _, pod := range some {
		isSibling := func(p corev1.Pod) bool { return p.GenerateName == pod.GenerateName }
		share = max(share, float64(lists.Count(some, isSibling))/float64(lists.Count(all, isSibling)))
	}
	return share
}

func podsOn(pods []corev1.Pod, nodes []string) []corev1.Pod {
	return lists.Filter(pods, func(p corev1.Pod) bool { return slices.Contains(nodes, p.Spec.NodeName) })
}

// selectNodes returns the node or zone that a move refers to.
func (t *Target) selectNodes(ctx context.Context, m Move) (nodeGroup, error) {
	nodes := &corev1.NodeList{}
	if err := t.Driver.Client.List(ctx, nodes); err != nil {
		return nodeGroup{}, fmt.Errorf("listing nodes: %w", err)
	}
	pods, err := t.Pods(ctx)
	if err != nil {
		return nodeGroup{}, err
	}
	return selectGroup(nodeGroups(nodes.Items, m.Keyword == LoseZone || m.Keyword == RegainZone), m.Operand, pods)
}

// nodeFaults holds, by node name, the fault that a node is under.
type nodeFaults map[string]*recorder.InjectedFault

func (f *nodeFaults) add(node string, fault *recorder.InjectedFault) {
	if *f == nil {
		*f = nodeFaults{}
	}
	(*f)[node] = fault
}

// restoreNodes calls restore for the nodes in faults that the move names, or for all of them. A fault
// ends with its last node.
func (t *Target) restoreNodes(ctx context.Context, m Move, faults nodeFaults, restore func(nodes []string) error) error {
	var named nodeGroup
	if m.Operand != "" {
		var err error
		if named, err = t.selectNodes(ctx, m); err != nil {
			return err
		}
	}
	var nodes []string
	ended := map[*recorder.InjectedFault]bool{}
	for node, fault := range faults {
		if m.Operand == "" || slices.Contains(named.nodes, node) {
			nodes, ended[fault] = append(nodes, node), true
			delete(faults, node)
		}
	}
	if err := restore(nodes); err != nil {
		return err
	}
	for _, fault := range faults {
		delete(ended, fault)
	}
	for fault := range ended {
		fault.RecordEnd()
	}
	return nil
}

// applicationPods returns the pods of the run's namespace, including terminating ones, without
// Reckon's helper pods.
func (t *Target) applicationPods(ctx context.Context) ([]corev1.Pod, error) {
	return t.listPods(ctx, func(p corev1.Pod) bool { return p.Labels[driver.HelperPodLabel] == "" })
}

// mergeInto sends a merge patch to o, which needs only a name and a namespace.
func (t *Target) mergeInto(ctx context.Context, o client.Object, format string, args ...any) error {
	if err := t.Driver.Client.Patch(ctx, o, client.RawPatch(mergePatch, fmt.Appendf(nil, format, args...))); err != nil {
		return fmt.Errorf("patching %s: %w", o.GetName(), err)
	}
	return nil
}

// NodeParams holds the parameter that sizes the cluster of one run.
type NodeParams struct {
	Nodes int `json:"nodes,omitempty" min:"0" max:"10000" asked:"yes" doc:"number of simulated nodes, on which the scheduler then places pods with placement constraints; 0 for that of the drill"`
}

// NodeCount returns the number of nodes, or 0 if it is not set.
func (p NodeParams) NodeCount() int { return p.Nodes }
