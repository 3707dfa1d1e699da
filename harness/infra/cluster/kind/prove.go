package kind

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/poll"
)

const (
	kubeletPort = "10250"
	discardPort = "9"
)

// These scripts run on a node, with the arguments gateway, port and name. They print what leaked.
//
// A firewall on the host would hide a leak from a pod that only waits for an answer. A rule after the
// egress chain therefore counts the packets that leave the node for the gateway's port.
const (
	countingRule = `POSTROUTING -d $1 -p tcp --dport $2`
	beginProof   = `iptables -w -t mangle -A ` + countingRule + ` || exit
if (echo > /dev/udp/$1/$2) 2>/dev/null; then echo "the node sent a datagram to $1:$2"; fi
if [ "$3" ] && getent -s dns ahostsv4 $3 >/dev/null; then echo "the node resolved $3"; fi`
	endProof = `set -e -o pipefail
count=$(iptables -w -t mangle -L POSTROUTING -nvx | grep -w "dpt:$2")
iptables -w -t mangle -D ` + countingRule + `
read -r packets _ <<< "$count"
[ $packets = 0 ] || echo "packets for $1:$2 left the node"`
)

// ProveIsolation implements cluster.ApplicationHost. Its targets are the nodes, and the gateway and
// DNS server of the cluster's own container network.
func (c *Cluster) ProveIsolation(ctx context.Context, trafficImage string) error {
	known, err := podRanges(ctx, c.client, c.cfg.Nodes)
	if err != nil {
		return err
	}
	var group errgroup.Group
	for name, node := range known {
		group.Go(func() error {
			leaks, err := c.findLeaks(ctx, node, trafficImage)
			if err != nil {
				return fmt.Errorf("cannot prove that node %s is isolated, so your images were not started: %w", name, err)
			}
			if leaks != "" {
				return fmt.Errorf("%w: on node %s, %s; run without --real-images, and report this with your container engine's version",
					cluster.ErrNotIsolated, name, strings.ReplaceAll(leaks, "\n", "; "))
			}
			return nil
		})
	}
	return group.Wait()
}

// findLeaks returns one line for each way out of the cluster that a node or a pod on it has.
func (c *Cluster) findLeaks(ctx context.Context, node corev1.Node, image string) (string, error) {
	gateway, err := c.gatewayOf(ctx, node.Name)
	if err != nil {
		return "", err
	}
	// With Docker Desktop or a rootless engine, the gateway is not an address of this machine.
	port := discardPort
	listener, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(gateway, 0)))
	if err == nil {
		defer listener.Close()
		port = strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)
	}
	name := node.Name + "." // only the engine's DNS server knows it
	if networkVariable[c.engine.name] == "" {
		name = "" // nerdctl has no such server
	}
	fromNode, err := c.engine.run(ctx, "exec", node.Name, "bash", "-c", beginProof, "-", gateway.String(), port, name)
	if err != nil {
		return "", err
	}
	fromPod, err := c.runProofPod(ctx, node.Name, image, "confined", "-name="+name,
		"-control=$(KUBERNETES_SERVICE_HOST):$(KUBERNETES_SERVICE_PORT)",
		net.JoinHostPort(gateway.String(), port), net.JoinHostPort(internalIP(node), kubeletPort))
	if err != nil {
		return "", err
	}
	counted, err := c.engine.run(ctx, "exec", node.Name, "bash", "-c", endProof, "-", gateway.String(), port)
	return strings.TrimSpace(fromNode + "\n" + fromPod + counted), err
}

// gatewayOf returns the host's address on the network of a node.
func (c *Cluster) gatewayOf(ctx context.Context, node string) (netip.Addr, error) {
	address, err := c.engine.run(ctx, "exec", node, "sh", "-c", "ip -4 route show default | cut -d' ' -f3")
	if err != nil {
		return netip.Addr{}, err
	}
	return netip.ParseAddr(address)
}

// runProofPod runs the traffic program on a node, with the node's DNS server, and returns its output.
func (c *Cluster) runProofPod(ctx context.Context, node, image string, args ...string) (string, error) {
	pods := c.client.CoreV1().Pods(metav1.NamespaceDefault)
	pod, err := pods.Create(ctx, &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{GenerateName: "isolation-"},
		Spec: corev1.PodSpec{
			NodeName: node, DNSPolicy: corev1.DNSDefault, RestartPolicy: corev1.RestartPolicyNever, AutomountServiceAccountToken: new(false),
			Containers: []corev1.Container{{Name: "proof", Image: image, ImagePullPolicy: corev1.PullNever, Args: args}},
		},
	}, metav1.CreateOptions{})
	if err != nil {
		return "", err
	}
	var ended *corev1.ContainerStateTerminated
	err = poll.Until(ctx, pollInterval, func(ctx context.Context) (bool, error) {
		now, err := pods.Get(ctx, pod.Name, metav1.GetOptions{})
		if err != nil { // the API server may be busy; retry until ctx ends
			return false, nil
		}
		for _, status := range now.Status.ContainerStatuses {
			ended = status.State.Terminated
		}
		if ended == nil && now.Status.Phase == corev1.PodFailed {
			return false, fmt.Errorf("the kubelet rejected it: %s", now.Status.Message)
		}
		return ended != nil, nil
	})
	if err != nil {
		return "", fmt.Errorf("waiting for pod %s: %w", pod.Name, err)
	}
	output, err := pods.GetLogs(pod.Name, &corev1.PodLogOptions{}).DoRaw(ctx)
	if err != nil {
		return "", err
	}
	if ended.ExitCode != 0 {
		return "", fmt.Errorf("pod %s exited with code %d: %s", pod.Name, ended.ExitCode, lastLines(string(output)))
	}
	return string(output), pods.Delete(ctx, pod.Name, metav1.DeleteOptions{})
}
