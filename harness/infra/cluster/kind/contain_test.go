package kind

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/util/testutil/await"
)

// Addresses that nothing in a test cluster has. The last two are reserved for documentation and tests.
const (
	unusedPodRange = "10.244.200.9"
	deletedService = "10.96.200.9"
	outsideAddress = "198.51.100.9"
	outsideName    = "outside.invalid."
)

// backstop is a firewall that is independent of the one under test. It counts and drops what a node
// is about to send to its gateway, and the queries that pods send to the container engine's DNS
// server. Replies pass, because the test reaches the API server through the gateway.
const backstop = `set -e
gateway=$(ip -4 route show default | cut -d' ' -f3)
cat > /etc/backstop.nft <<EOF
table ip backstop {
	counter inside {}
	counter outside {}
	counter dns {}
	chain queries {
		type filter hook prerouting priority raw;
		iifname "veth*" ip daddr != { ` + podSubnet + `, ` + serviceSubnet + ` } meta l4proto { tcp, udp } th dport 53 counter name dns drop
	}
	chain leaving {
		type filter hook postrouting priority 300;
		oifname != "eth0" accept
		rt ip nexthop != $gateway accept
		ip daddr { ` + podSubnet + `, ` + serviceSubnet + ` } counter name inside drop
		ct direction reply accept
		ip daddr ` + outsideAddress + ` counter name outside drop
		drop
	}
}
EOF
nft -f /etc/backstop.nft
# No container starts without it, also after a restart of the node.
mkdir -p /etc/systemd/system/containerd.service.d
printf '[Service]\nExecStartPre=/usr/sbin/nft -f /etc/backstop.nft\n' > /etc/systemd/system/containerd.service.d/backstop.conf
`

// backstopped is a cluster with the hello pods, and with the backstop on every node.
type backstopped struct {
	*Cluster
	nodeNames []string // the pods run on the last
}

// upWithBackstop installs the backstop before Kubernetes starts, so that a broken containment sends
// nothing to the machine's network.
func upWithBackstop(t *testing.T, opts cluster.Options) backstopped {
	t.Helper()
	cfg, e := realConfig(t)
	cfg.Options = opts
	cfg.Name = cluster.RandomName()
	names := []string{cfg.Name + "-control-plane", cfg.Name + "-worker"}[:opts.Nodes]
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	installed := 0
	cfg.OnProgress = func(step string) {
		if strings.HasPrefix(step, "Writing configuration") {
			for _, name := range names {
				if _, err := e.run(ctx, "exec", name, "sh", "-c", backstop); err != nil {
					cancel(err)
					return
				}
				installed++
			}
		}
		if strings.HasPrefix(step, "Configuring the pod network") && installed != len(names) {
			cancel(errors.New("the backstop is missing"))
		}
	}
	c, err := Up(ctx, cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Down(t.Context()); err != nil {
			t.Error(err)
		}
	})
	if installed != len(names) {
		t.Fatal("the backstop is missing")
	}
	if err := c.LoadImages(t.Context(), helloImage(t)); err != nil {
		t.Fatal(err)
	}
	deployHello(t, c.client)
	return backstopped{c, names}
}

func (b backstopped) shell(t *testing.T, node, script string) string {
	t.Helper()
	out, err := b.engine.run(t.Context(), "exec", node, "sh", "-c", script)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// caught returns the number of packets in a counter of the backstop, over all nodes.
func (b backstopped) caught(t *testing.T, counter string) int {
	t.Helper()
	total := 0
	for _, node := range b.nodeNames {
		_, text, _ := strings.Cut(b.shell(t, node, "nft list counter ip backstop "+counter), "packets")
		var n int
		if _, err := fmt.Sscan(text, &n); err != nil {
			t.Fatalf("counter %s: %q: %v", counter, text, err)
		}
		total += n
	}
	return total
}

// fromPod makes a hello pod dial or look up a target, and returns its error text.
func (b backstopped) fromPod(t *testing.T, action, to string) string {
	t.Helper()
	out, err := b.client.CoreV1().Services("default").ProxyGet("http", "hello", "80", action, map[string]string{"to": to}).DoRaw(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return string(out)
}

// fromNodes sends a datagram from every node. Sending fails if the node itself drops it.
func (b backstopped) fromNodes(t *testing.T, address string) {
	t.Helper()
	for _, node := range b.nodeNames {
		b.shell(t, node, "bash -c 'echo > /dev/udp/"+address+"/9 || true'")
	}
}

// deadAddresses returns unused addresses: a Service's, a pod's on each node, and a pod's on no node.
func (b backstopped) deadAddresses(t *testing.T) []string {
	t.Helper()
	known, err := podRanges(t.Context(), b.client, len(b.nodeNames))
	if err != nil {
		t.Fatal(err)
	}
	out := []string{deletedService, unusedPodRange}
	for _, node := range known {
		out = append(out, strings.TrimSuffix(node.Spec.PodCIDR, "0/24")+"250")
	}
	return out
}

// expectTimeout checks that a pod's packets are dropped, not rejected.
func (b backstopped) expectTimeout(t *testing.T, address string) {
	t.Helper()
	if got := b.fromPod(t, "dial", address+":80"); !strings.Contains(got, "i/o timeout") {
		t.Errorf("dialing %s: %s, want a timeout", address, got)
	}
}

func (b backstopped) expectCaught(t *testing.T, counter string, want bool) {
	t.Helper()
	if n := b.caught(t, counter); n > 0 != want {
		t.Errorf("%d packets of the class %q tried to leave the cluster, want any: %t", n, counter, want)
	}
}

func TestTrafficOfARunStaysInItsCluster(t *testing.T) {
	b := upWithBackstop(t, cluster.Options{Nodes: 2})
	dead := b.deadAddresses(t)
	for _, address := range dead {
		b.expectTimeout(t, address)
		b.fromNodes(t, address)
	}
	b.expectTimeout(t, outsideAddress)
	await.Until(t, "an outside name to be unknown, or its query to leave", func() bool {
		return strings.Contains(b.fromPod(t, "lookup", outsideName), "no such host") || b.caught(t, "dns") > 0
	})
	for _, counter := range []string{"inside", "outside", "dns"} {
		b.expectCaught(t, counter, false)
	}
	await.Until(t, "a pod to reach the API server on the other node", func() bool {
		return b.fromPod(t, "dial", "kubernetes.default:443") == "<nil>"
	})
	b.fromNodes(t, outsideAddress) // as for an image pull
	b.expectCaught(t, "outside", true)

	// Without the containment, the backstop must notice each of those packets.
	for _, node := range b.nodeNames {
		b.shell(t, node, "ip route del blackhole "+podSubnet+" && iptables -w -t mangle -F "+egressChain)
	}
	for _, address := range dead {
		before := b.caught(t, "inside")
		b.expectTimeout(t, address)
		if b.caught(t, "inside") == before {
			t.Errorf("the backstop missed the packets for %s", address)
		}
	}
}

func TestUsersClusterReachesTheOutsideButKeepsItsRanges(t *testing.T) {
	b := upWithBackstop(t, cluster.Options{Nodes: 1, Detached: true})
	dead := b.deadAddresses(t)
	for _, address := range dead {
		b.expectTimeout(t, address)
	}
	b.fromPod(t, "dial", outsideAddress+":80")
	b.fromPod(t, "lookup", outsideName)
	b.expectCaught(t, "inside", false)
	b.expectCaught(t, "outside", true)
	b.expectCaught(t, "dns", true)

	node := b.nodeNames[0]
	if _, _, err := b.engine.output(t.Context(), commandTimeout("run"), "restart", "-t", "0", node); err != nil {
		t.Fatal(err)
	}
	await.Until(t, "the backstop and the kubelet of the restarted node", func() bool {
		_, err := b.engine.run(t.Context(), "exec", node, "sh", "-c", "nft list table ip backstop && systemctl is-active kubelet")
		return err == nil
	})
	for _, address := range dead {
		b.fromNodes(t, address)
	}
	b.expectCaught(t, "inside", false)
}
