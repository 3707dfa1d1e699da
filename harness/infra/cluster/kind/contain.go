package kind

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/kind/pkg/cluster/nodes"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/poll"
)

// reach specifies what a cluster's pods can connect to. Unless the cluster is isolated, the nodes
// themselves can reach the outside, because they pull the images of a user's sidecars.
type reach int

const (
	// reachCluster is the pods, Services and nodes of the cluster, which is all that a run needs.
	reachCluster reach = iota
	// reachOutside adds other addresses and DNS names, for a user's own experiments.
	reachOutside
	// reachIsolated is for a user's own images. It also confines the nodes, which connect to what a
	// manifest names, such as a probe's host, and it closes their ports to pods.
	reachIsolated
)

// egressChain is the iptables chain that checks every packet that a node sends or forwards. It is
// in the mangle table, where it sees addresses after kube-proxy's DNAT and before masquerading, and
// where no rule of kube-proxy accepts a packet first.
const egressChain = "RECKON-EGRESS"

// installContainment stores the script from stdin and runs it. A restarted node has lost its routes
// and rules, so the kubelet runs the script again before it starts any pod.
const installContainment = `set -e
cat > /etc/reckon-contain.sh
mkdir -p /etc/systemd/system/kubelet.service.d
printf '[Service]\nExecStartPre=/bin/sh /etc/reckon-contain.sh\n' > /etc/systemd/system/kubelet.service.d/20-reckon.conf
sh /etc/reckon-contain.sh
`

// contain keeps the cluster's traffic inside it. Call it before any node has a pod network. It
// needs only programs that every node image has.
func contain(ctx context.Context, client clientset.Interface, all []nodes.Node, known map[string]corev1.Node, r reach) error {
	script := containmentScript(known, r)
	for _, n := range all {
		cmd := n.CommandContext(ctx, "sh", "-c", installContainment).SetStdin(strings.NewReader(script))
		if _, err := runNetworkCommand(n, cmd); err != nil {
			return err
		}
	}
	if r == reachOutside {
		return nil
	}
	if err := stopForwardingDNS(ctx, client); err != nil || r != reachIsolated {
		return err
	}
	return shareCPU(ctx, client)
}

// containmentScript returns a shell script that a node can run any number of times. Without it,
// packets for a deleted pod or Service follow the default route to the user's network.
//
// They are dropped silently, so that clients time out as on a cluster where no host has that
// address. A route cannot do that for Services, because the node's own connections need a route
// before kube-proxy's rules translate their address.
func containmentScript(known map[string]corev1.Node, r reach) string {
	rules := []string{"-d " + serviceSubnet + " -j DROP"}
	switch r {
	case reachCluster:
		rules = append(rules, allowNodes(known, "")...)
		rules = append(rules, "-s "+podSubnet+" ! -d "+podSubnet+" -j DROP")
	case reachIsolated:
		rules = append(rules, isolatedEgressRules(known)...)
	}
	// The routes to running pods and to other nodes are more specific.
	script := "set -e\nip route replace blackhole " + podSubnet + "\n" + chainScript(egressChain, rules, "POSTROUTING")
	if r == reachIsolated {
		script += isolationScript(known)
	}
	return script
}

// allowNodes returns rules that let packets for the nodes pass if they also satisfy match.
func allowNodes(known map[string]corev1.Node, match string) []string {
	var rules []string
	for _, name := range slices.Sorted(maps.Keys(known)) {
		rules = append(rules, "-d "+internalIP(known[name])+match+" -j RETURN")
	}
	return rules
}

// chainScript returns commands that replace a chain of the mangle table, and call it from the given
// built-in chains.
func chainScript(chain string, rules []string, callers ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "iptables-restore -w --noflush <<EOF\n*mangle\n:%s - [0:0]\n", chain)
	for _, rule := range rules {
		fmt.Fprintf(&b, "-A %s %s\n", chain, rule)
	}
	b.WriteString("COMMIT\nEOF\n")
	for _, caller := range callers {
		fmt.Fprintf(&b, "iptables -w -t mangle -C %[1]s -j %[2]s 2>/dev/null || iptables -w -t mangle -A %[1]s -j %[2]s\n", caller, chain)
	}
	return b.String()
}

// corefile configures CoreDNS without an upstream server. The zone "." makes it answer NXDOMAIN for
// other names, so that resolvers go on to their next search domain. The probes of kubeadm's
// Deployment need health and ready.
const corefile = `.:53 {
    errors
    health
    ready
    kubernetes cluster.local . {
        pods insecure
        ttl 30
    }
    prometheus :9153
    loadbalance
}
`

// stopForwardingDNS replaces the configuration of CoreDNS, which has not started yet. A firewall
// rule is not enough: the container engine forwards queries from outside the node, and dropped
// queries would delay every lookup that tries the host's search domains.
func stopForwardingDNS(ctx context.Context, client clientset.Interface) error {
	config := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "coredns"}, Data: map[string]string{"Corefile": corefile}}
	var last error
	err := poll.Until(ctx, pollInterval, func(ctx context.Context) (bool, error) {
		_, last = client.CoreV1().ConfigMaps(metav1.NamespaceSystem).Update(ctx, config, metav1.UpdateOptions{})
		return last == nil, nil // the API server may be busy; retry until ctx ends
	})
	if err != nil && last != nil {
		return fmt.Errorf("%w: configuring CoreDNS: %w", err, last)
	}
	return err
}
