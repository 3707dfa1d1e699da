package moves

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestEvictingNodes(t *testing.T) {
	t.Parallel()
	// Each word is a zone. A node is ready (r), lost (l), or lost and already tainted (T).
	for zones, want := range map[string]int{
		"lr rr":                       1,
		"llr":                         2,
		"TTlr rrrr":                   2,
		"lllr rrrr":                   0,
		"lllrr lr":                    1,
		"lllrrr":                      3,
		"TTll rrrr":                   4,
		"ll Tl":                       0,
		strings.Repeat("l", 49) + "r": 0,
		strings.Repeat("l", 50) + "r": 50,
	} {
		var nodes []corev1.Node
		for zone, states := range strings.Fields(zones) {
			for _, state := range states {
				node := nodeNamed(fmt.Sprint("n", len(nodes)))
				node.Labels = map[string]string{corev1.LabelTopologyZone: fmt.Sprint(zone)}
				switch state {
				case 'r':
					node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
				case 'l':
					node.Spec.Taints = []corev1.Taint{{Key: corev1.TaintNodeUnreachable, Effect: corev1.TaintEffectNoSchedule}}
				case 'T':
					node.Spec.Taints = []corev1.Taint{{Key: corev1.TaintNodeUnreachable, Effect: corev1.TaintEffectNoExecute}}
				}
				nodes = append(nodes, *node)
			}
		}
		if got := evictingNodes(nodes); len(got) != want {
			t.Errorf("%s: got %v, want %d nodes", zones, got, want)
		}
	}
}
