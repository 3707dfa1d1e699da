package kind

import (
	"context"
	"fmt"
	"net/netip"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"reckon.dev/reckon/harness/infra/clientset"
)

const (
	// podChain is the iptables chain that checks what pods send, after kube-proxy's DNAT. It runs on
	// the pod's own node, where the interface tells a pod's packets from a node's.
	podChain = "RECKON-PODS"
	// apiServerPort is the API server's port on a kind node.
	apiServerPort = "6443"
	// dockerDNS is where Docker's DNS server listens inside a node. It can forward queries from the
	// host's network, where the node's rules do not apply.
	dockerDNS = "127.0.0.11"
)

// isolatedEgressRules returns the rules that keep every packet of a node or pod inside the cluster.
func isolatedEgressRules(known map[string]corev1.Node) []string {
	return append(allowNodes(known, ""),
		"-d "+podSubnet+" -j RETURN",
		"-o lo ! -d "+dockerDNS+" -j RETURN",
		// The API server's replies to the host. Without a SYN packet, nothing opens a connection.
		"! -s "+podSubnet+" -p tcp --sport "+apiServerPort+" ! --syn -j RETURN",
		"-j DROP")
}

// podRules returns the rules that let pods reach only other pods and the API server.
func podRules(known map[string]corev1.Node) []string {
	rules := []string{
		"-i lo -j RETURN", "-i eth0 -j RETURN",
		// A forged source address would direct the API server's replies to the outside.
		"! -s " + podSubnet + " -j DROP",
		"-m conntrack --ctstate ESTABLISHED,RELATED --ctdir REPLY -j RETURN", // such as replies to probes
	}
	for _, node := range known {
		// A node also has the first address of its pod CIDR, as its pods' gateway.
		if cidr, err := netip.ParsePrefix(node.Spec.PodCIDR); err == nil {
			rules = append(rules, "-d "+cidr.Addr().Next().String()+" -j DROP")
		}
	}
	rules = append(rules, allowNodes(known, " -p tcp --dport "+apiServerPort)...)
	return append(rules, "-d "+podSubnet+" -j RETURN", "-j DROP")
}

// disableIPv6 turns IPv6 off on a node's present and future interfaces, except for loopback. The
// cluster does not use it, and this needs no kernel module, unlike ip6tables.
const disableIPv6 = `for dir in /proc/sys/net/ipv6/conf/default /proc/sys/net/ipv6/conf/*; do
  case $dir in */lo|*/all) continue;; esac
  [ ! -d $dir ] || echo 1 > $dir/disable_ipv6
done
`

// addHost makes a node's name known without DNS. kube-proxy may already run with a copy of the file.
const addHost = `for file in /etc/hosts /var/lib/kubelet/pods/*/etc-hosts; do
  [ ! -f $file ] || grep -qwF %[2]s $file || echo %[1]s %[2]s >> $file
done
`

// isolationScript returns the commands that an isolated node needs besides its egress rules.
func isolationScript(known map[string]corev1.Node) string {
	script := chainScript(podChain, podRules(known), "INPUT", "FORWARD") + disableIPv6
	for name, node := range known {
		script += fmt.Sprintf(addHost, internalIP(node), name)
	}
	return script
}

// shareCPU gives kube-proxy the CPU request of the second CoreDNS pod. kubeadm gives it none, so applications that
// start would delay its rules, and lose requests that they do not lose elsewhere.
func shareCPU(ctx context.Context, client clientset.Interface) error {
	const proxy = `{"spec":{"template":{"spec":{"containers":[{"name":"kube-proxy","resources":{"requests":{"cpu":"100m"}}}]}}}}`
	apps, kind := client.AppsV1(), types.StrategicMergePatchType
	_, err := apps.Deployments(metav1.NamespaceSystem).Patch(ctx, "coredns", kind, []byte(`{"spec":{"replicas":1}}`), metav1.PatchOptions{})
	if err == nil {
		_, err = apps.DaemonSets(metav1.NamespaceSystem).Patch(ctx, "kube-proxy", kind, []byte(proxy), metav1.PatchOptions{})
	}
	if err != nil {
		return fmt.Errorf("reserving CPU time for kube-proxy: %w", err)
	}
	return nil
}
