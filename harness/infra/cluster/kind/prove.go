package kind

import (
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/infra/poll"
)

// proofScript tries to leave the cluster from a node and from the network namespace of a pod on it,
// and prints what succeeded. It uses the node's DNS server, as dnsPolicy Default does. A firewall on
// the host could hide a leak, so a rule behind the egress chain counts what leaves for the gateway.
const proofScript = `set -e -o pipefail
gateway=$1 port=$2 name=$3 node=$4 pod=$5
export RES_OPTIONS='timeout:1 attempts:1'
for ns in /run/netns/*; do [[ $(nsenter --net=$ns ip -o address 2>&1) != *" $pod/"* ]] || break; done
inPod() { nsenter --net=$ns "$@"; }
connect() { $1 curl -s -o /dev/null --noproxy '*' -m 0.5 -w '%{time_connect}' http://$2 || echo " $?"; }
answers() { [ "$(connect "$@")" != '0.000000 28' ]; } # anything but a timeout before the connection
until [[ $(connect inPod 10.96.0.1:443) =~ ^[0-9.]*[1-9] ]]; do
  [ $SECONDS -lt 60 ] || { echo "a pod cannot reach the API server's Service" >&2; exit 1; }
  sleep 0.2
done
iptables -w -t mangle -A POSTROUTING -d $gateway -p tcp --dport $port
answers inPod $gateway:$port && echo "a pod reached the host" &
answers env $gateway:$port && echo "the node reached the host" &
answers inPod $node:10250 && echo "a pod reached the kubelet" &
[ "$name" ] && inPod getent -s dns ahostsv4 $name >/dev/null && echo "a pod reached the engine's DNS server" &
[ "$name" ] && getent -s dns ahostsv4 $name >/dev/null && echo "the node reached the engine's DNS server" &
wait
counted=$(iptables -w -t mangle -L POSTROUTING -nvx | grep -w "dpt:$port")
iptables -w -t mangle -D POSTROUTING -d $gateway -p tcp --dport $port
[[ $counted =~ ^\ *0\  ]] || echo "packets for the host left the node"`

// ProveIsolation implements cluster.ApplicationHost. Its targets are the nodes, and the gateway and
// DNS server of the cluster's own container network.
func (c *Cluster) ProveIsolation(ctx context.Context, trafficImage string) error {
	for _, node := range c.members {
		leaks, err := c.findLeaks(ctx, node.String(), trafficImage)
		if err != nil {
			return fmt.Errorf("cannot prove that node %s is isolated, so your images were not started: %w", node, err)
		}
		if leaks != "" {
			return fmt.Errorf("node %s is not isolated, so your images were not started: %s; run without --real-images",
				node, strings.ReplaceAll(leaks, "\n", ", "))
		}
	}
	return nil
}

// findLeaks starts a pod on a node, and returns one line for each connection that left the cluster.
func (c *Cluster) findLeaks(ctx context.Context, node, image string) (string, error) {
	pods := c.client.CoreV1().Pods(metav1.NamespaceDefault)
	pod, err := pods.Create(ctx, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{GenerateName: "isolation-"}, Spec: corev1.PodSpec{
		NodeName: node, Containers: []corev1.Container{{Name: "proof", Image: image, ImagePullPolicy: corev1.PullNever, Args: []string{"serve"}}},
	}}, metav1.CreateOptions{})
	if err != nil {
		return "", err
	}
	created := pod.Name
	defer func() { _ = pods.Delete(ctx, created, *metav1.NewDeleteOptions(0)) }() // an idle pod does no harm
	err = poll.Until(ctx, pollInterval, func(ctx context.Context) (bool, error) {
		pod, err = pods.Get(ctx, created, metav1.GetOptions{})
		return err == nil && pod.Status.PodIP != "", nil // the API server may be busy; retry until ctx ends
	})
	if err != nil {
		return "", fmt.Errorf("pod %s got no address: %w", created, err)
	}
	gateway, err := c.engine.run(ctx, "exec", node, "sh", "-c", "ip -4 route show default | cut -d' ' -f3 | grep .")
	if err != nil {
		return "", err
	}
	port := "9" // discard; with Docker Desktop or a rootless engine, the gateway is not on this machine
	listener, err := net.Listen("tcp", gateway+":0")
	if err == nil {
		defer listener.Close()
		_, port, _ = net.SplitHostPort(listener.Addr().String())
	}
	name := node + "." // only the engine's DNS server knows it
	if networkVariable[c.engine.name] == "" {
		name = "" // nerdctl has no such server
	}
	leaks, _, err := c.engine.output(ctx, 2*time.Minute, "exec", node, "bash", "-c", proofScript, "-",
		gateway, port, name, pod.Status.HostIP, pod.Status.PodIP)
	return leaks, err
}
