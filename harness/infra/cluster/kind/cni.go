package kind

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/kind/pkg/cluster/nodes"
	kindexec "sigs.k8s.io/kind/pkg/exec"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/poll"
)

// pollInterval is how often a starting cluster is checked.
const pollInterval = 250 * time.Millisecond

// setUpNetwork configures each node's pod CIDR and its routes to the other nodes. It does the job
// of kind's CNI (images/kindnetd) once, because the set of nodes never changes.
func setUpNetwork(ctx context.Context, client clientset.Interface, all []nodes.Node, r reach) error {
	known, err := podRanges(ctx, client, len(all))
	if err != nil {
		return err
	}
	if err := contain(ctx, client, all, known, r); err != nil {
		return err
	}
	for _, n := range all {
		me, ok := known[n.String()]
		if !ok {
			return fmt.Errorf("node %s is not registered with the API server", n)
		}
		mtu, err := mtuOf(ctx, n)
		if err != nil {
			return err
		}
		conf, err := cniConfig(me.Spec.PodCIDR, mtu)
		if err != nil {
			return err
		}
		cmd := n.CommandContext(ctx, "sh", "-c", networkScript(n.String(), known)).SetStdin(bytes.NewReader(conf))
		if _, err := runNetworkCommand(n, cmd); err != nil {
			return err
		}
	}
	return nil
}

// podRanges waits until the controller manager has assigned a pod CIDR to n nodes.
func podRanges(ctx context.Context, client clientset.Interface, n int) (map[string]corev1.Node, error) {
	known := map[string]corev1.Node{}
	err := poll.Until(ctx, pollInterval, func(ctx context.Context) (bool, error) {
		list, err := client.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, nil // the API server may be busy; retry until ctx ends
		}
		for _, node := range list.Items {
			if node.Spec.PodCIDR != "" && internalIP(node) != "" {
				known[node.Name] = node
			}
		}
		return len(known) >= n, nil
	})
	return known, err
}

func internalIP(n corev1.Node) string {
	for _, a := range n.Status.Addresses {
		if a.Type == corev1.NodeInternalIP {
			return a.Address
		}
	}
	return ""
}

// mtuOf returns the MTU of a node's eth0, which carries pod-to-pod traffic.
func mtuOf(ctx context.Context, n nodes.Node) (int, error) {
	output, err := runNetworkCommand(n, n.CommandContext(ctx, "cat", "/sys/class/net/eth0/mtu"))
	if err != nil {
		return 0, err
	}
	mtu, err := strconv.Atoi(strings.TrimSpace(output))
	if err != nil {
		return 0, fmt.Errorf("configuring the network of node %s: invalid MTU %q", n, output)
	}
	return mtu, nil
}

// runNetworkCommand runs one command of a node's network setup and returns its stdout and stderr.
func runNetworkCommand(n nodes.Node, cmd kindexec.Cmd) (string, error) {
	var output bytes.Buffer
	if err := cmd.SetStdout(&output).SetStderr(&output).Run(); err != nil {
		return "", fmt.Errorf("configuring the network of node %s: %w: %s", n, err, lastLines(output.String()))
	}
	return output.String(), nil
}

// cniConfig returns the CNI configuration for a node with the given pod CIDR.
func cniConfig(podCIDR string, mtu int) ([]byte, error) {
	return json.MarshalIndent(map[string]any{
		"cniVersion": "0.3.1", "name": "reckon", "plugins": []any{
			map[string]any{
				"type": "ptp", "ipMasq": false, "mtu": mtu,
				"ipam": map[string]any{
					"type": "host-local", "dataDir": "/run/cni-ipam-state",
					"routes": []any{map[string]any{"dst": "0.0.0.0/0"}}, "ranges": []any{[]any{map[string]any{"subnet": podCIDR}}},
				},
			},
			map[string]any{"type": "portmap", "capabilities": map[string]any{"portMappings": true}},
		},
	}, "", "  ")
}

// networkScript returns a shell script that configures a node's network and reads the CNI
// configuration from stdin. It writes that file last, because the file makes the node Ready.
func networkScript(me string, known map[string]corev1.Node) string {
	var b strings.Builder
	b.WriteString("set -e\n")
	for name, node := range known {
		if name != me {
			fmt.Fprintf(&b, "ip route replace %s via %s\n", node.Spec.PodCIDR, internalIP(node))
		}
	}
	// Masquerade only traffic that leaves the pod network.
	fmt.Fprintf(&b, "iptables -w -t nat -A POSTROUTING -s %[1]s ! -d %[1]s -j MASQUERADE\n", podSubnet)
	b.WriteString("mkdir -p /etc/cni/net.d\ncat > /etc/cni/net.d/.next\nmv /etc/cni/net.d/.next /etc/cni/net.d/10-reckon.conflist\n")
	return b.String()
}
