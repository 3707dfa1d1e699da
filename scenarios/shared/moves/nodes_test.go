package moves

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestSelectGroup(t *testing.T) {
	t.Parallel()
	var nodes []corev1.Node
	for i, zone := range []string{"", "a", "b", "a"} {
		node := nodeNamed(fmt.Sprint("n", i))
		node.Labels = map[string]string{corev1.LabelTopologyZone: zone}
		nodes = append(nodes, *node)
	}
	nodes[0].Spec.Taints = []corev1.Taint{{Key: "node-role.kubernetes.io/control-plane"}}
	var pods []corev1.Pod
	for _, node := range []string{"n1", "n2", "n2", "n3", "n3"} {
		pods = append(pods, corev1.Pod{Spec: corev1.PodSpec{NodeName: node}})
	}
	for _, c := range []struct {
		byZone        bool
		operand, want string
	}{
		{false, "", "[n2]"}, {false, "0", "[n1]"}, {false, "n3", "[n3]"}, {true, "", "[n1 n3]"}, {true, "b", "[n2]"},
		{true, "2", `"2" not found; expected an index from 0 to 1, or one of a, b`},
	} {
		group, err := selectGroup(nodeGroups(nodes, c.byZone), c.operand, pods)
		got := fmt.Sprint(group.nodes)
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("operand %q, by zone %t: got %s, want %s", c.operand, c.byZone, got, c.want)
		}
	}
}

func TestOfEquallyFullNodesTheOneThatHurtsAVersionMostIsSelected(t *testing.T) {
	t.Parallel()
	var pods []corev1.Pod
	for node, sets := range map[string][]string{"a": {"v1-", "v1-"}, "b": {"v1-", "v2-"}, "c": {"v1-", "v1-"}, "d": {"v3-"}} {
		for _, set := range sets {
			pods = append(pods, corev1.Pod{ObjectMeta: metav1.ObjectMeta{GenerateName: set}, Spec: corev1.PodSpec{NodeName: node}})
		}
	}
	nodes := []corev1.Node{*nodeNamed("a"), *nodeNamed("b"), *nodeNamed("c"), *nodeNamed("d")}
	if group, err := selectGroup(nodeGroups(nodes, false), "", pods); err != nil || group.name != "b" {
		t.Errorf("got %q, %v; want b", group.name, err)
	}
}
