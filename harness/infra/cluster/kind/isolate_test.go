package kind

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/util/testutil/await"
)

var _ cluster.ApplicationHost = (*Cluster)(nil)

const trafficRef = "localhost/reckon/traffic:v1"

// The subtests share one cluster. They aim only at its nodes, its network's gateway and their own listener.
func TestIsolatedCluster(t *testing.T) {
	cfg, _ := realConfig(t)
	cfg.Options = cluster.Options{Nodes: 2, IsIsolated: true}
	c, err := Up(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Down(t.Context()); err != nil {
			t.Error(err)
		}
	})
	hello := compileImage(t, "./testdata/hello")
	traffic := compileImage(t, "../../traffic/reckon-traffic")
	if err := c.LoadImages(t.Context(), archiveOf(t, helloRef, hello), archiveOf(t, trafficRef, traffic)); err != nil {
		t.Fatal(err)
	}
	deployHello(t, c.client)
	b := backstopped{c, []string{c.Name() + "-control-plane", c.Name() + "-worker"}}
	prove := func(t *testing.T) {
		began := time.Now()
		if err := c.ProveIsolation(await.Context(t), trafficRef); err != nil {
			t.Error(err)
		}
		t.Logf("the proof took %s", time.Since(began))
	}
	t.Run("proof", prove)
	t.Run("images and volumes", func(t *testing.T) { testVolumes(t, c, testUserImages(t, c, hello)) })
	t.Run("node ports", func(t *testing.T) { testNodePorts(t, b) })
	t.Run("listener", func(t *testing.T) { testListener(t, b) }) // removes the rules
	t.Run("proof without the rules", func(t *testing.T) {
		err := c.ProveIsolation(await.Context(t), trafficRef)
		if err == nil {
			t.Fatal("the proof passed")
		}
		for _, leak := range []string{"a pod reached the host", "the node reached the host", "a pod reached the kubelet",
			"a pod reached the engine's DNS", "the node reached the engine's DNS", "left the node"} {
			if !strings.Contains(err.Error(), leak) {
				t.Errorf("%q is missing in: %v", leak, err)
			}
		}
	})
	t.Run("proof after a restart", func(t *testing.T) {
		b.shell(t, b.nodeNames[0], "sh /etc/reckon-contain.sh")
		worker := b.nodeNames[1]
		if _, _, err := c.engine.output(t.Context(), commandTimeout("run"), "restart", "-t", "0", worker); err != nil {
			t.Fatal(err)
		}
		await.Until(t, "the API server to reach the restarted kubelet", func() bool {
			_, err := c.client.CoreV1().RESTClient().Get().AbsPath("/api/v1/nodes", worker, "proxy/healthz").DoRaw(t.Context())
			return err == nil
		})
		prove(t)
	})
}

func testNodePorts(t *testing.T, b backstopped) {
	known, err := podRanges(t.Context(), b.client, len(b.nodeNames))
	if err != nil {
		t.Fatal(err)
	}
	for name, node := range known {
		for _, address := range []string{internalIP(node), strings.TrimSuffix(node.Spec.PodCIDR, "0/24") + "1"} {
			if got := b.fromPod(t, "dial", address+":10250"); !strings.Contains(got, "i/o timeout") {
				t.Errorf("dialing the kubelet at %s: %s, want a timeout", address, got)
			}
		}
		if got := b.shell(t, name, "ip -6 -o address | grep -vw lo || true"); got != "" {
			t.Errorf("node %s has IPv6 addresses: %s", name, got)
		}
	}
}

// testListener connects to a listener on the host, first with the nodes' rules and then without them.
func testListener(t *testing.T, b backstopped) {
	gateway := netip.MustParseAddr(b.shell(t, b.nodeNames[0], "ip -4 route show default | cut -d' ' -f3"))
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: gateway.AsSlice()})
	if err != nil {
		t.Fatalf("this test needs a container engine whose bridge is on this machine: %v", err)
	}
	defer listener.Close()
	address, port := listener.Addr().String(), listener.Addr().(*net.TCPAddr).Port
	// The name is a Service whose endpoint is outside, as for a database.
	meta := metav1.ObjectMeta{Name: "database"}
	_, err = b.client.CoreV1().Services("default").Create(t.Context(),
		&corev1.Service{ObjectMeta: meta, Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{Port: 5432}}}}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	slice := fmt.Sprintf(`{"metadata": {"name": "database", "labels": {"kubernetes.io/service-name": "database"}}, "addressType": "IPv4",
		"endpoints": [{"addresses": [%q]}], "ports": [{"name": "", "port": %d}]}`, gateway, port)
	err = b.client.CoreV1().RESTClient().Post().AbsPath("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices").
		SetHeader("Content-Type", "application/json").Body([]byte(slice)).Do(t.Context()).Error()
	if err != nil {
		t.Fatal(err)
	}
	await.Until(t, "the Service's name and rules", func() bool {
		return b.fromPod(t, "lookup", "database") == "<nil>" && strings.Contains(b.shell(t, b.nodeNames[1], "iptables-save -t nat"), address)
	})
	attempts := map[string]func(){
		"a pod, by address": func() { b.fromPod(t, "dial", address) },
		"a pod, by name":    func() { b.fromPod(t, "dial", "database:5432") },
	}
	for _, node := range b.nodeNames {
		attempts[node] = func() {
			b.shell(t, node, "timeout 1 bash -c ': > /dev/tcp/"+gateway.String()+"/"+strconv.Itoa(port)+"' || true")
		}
	}
	// An attempt's connection is in the listener's queue when the attempt returns.
	connects := func(attempt func()) bool {
		attempt()
		if err := listener.SetDeadline(time.Now().Add(100 * time.Millisecond)); err != nil {
			t.Fatal(err)
		}
		conn, err := listener.Accept()
		if err == nil {
			conn.Close()
		}
		return err == nil
	}
	for from, attempt := range attempts {
		if connects(attempt) {
			t.Errorf("the listener got a connection from %s", from)
		}
	}
	for _, node := range b.nodeNames {
		b.shell(t, node, "iptables -w -t mangle -F "+egressChain+" && iptables -w -t mangle -F "+podChain)
	}
	for from, attempt := range attempts {
		await.Until(t, "a connection without the rules from "+from, func() bool { return connects(attempt) })
	}
}

// testVolumes runs pods that are not root and fail unless their volume is writable and empty.
func testVolumes(t *testing.T, c *Cluster, image string) {
	core := c.client.CoreV1()
	for namespace, spec := range map[string]corev1.PersistentVolumeClaimSpec{
		"default-class": {AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}},
		"shared":        {AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteMany}, StorageClassName: new("efs")},
	} {
		_, err := core.Namespaces().Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}, metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		result := make(chan error, 1)
		go func() { result <- c.ProvideVolumes(ctx, namespace) }()
		meta := metav1.ObjectMeta{Name: "data"}
		spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("10Ti")}
		_, err = core.PersistentVolumeClaims(namespace).Create(ctx, &corev1.PersistentVolumeClaim{ObjectMeta: meta, Spec: spec}, metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		pod := &corev1.Pod{ObjectMeta: meta, Spec: corev1.PodSpec{
			RestartPolicy: corev1.RestartPolicyNever,
			Containers: []corev1.Container{{Name: "write", Image: image, ImagePullPolicy: corev1.PullNever, Args: []string{"/data/file"},
				VolumeMounts: []corev1.VolumeMount{{Name: "data", MountPath: "/data"}}}},
			Volumes: []corev1.Volume{{Name: "data",
				VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}},
		}}
		await.Until(t, "the namespace to accept pods", func() bool {
			_, err := core.Pods(namespace).Create(ctx, pod, metav1.CreateOptions{})
			return err == nil
		})
		await.Until(t, "the pod to end", func() bool {
			now, err := core.Pods(namespace).Get(ctx, "data", metav1.GetOptions{})
			if err == nil && now.Status.Phase == corev1.PodFailed {
				t.Fatalf("namespace %s: %+v", namespace, now.Status)
			}
			return err == nil && now.Status.Phase == corev1.PodSucceeded || len(result) > 0
		})
		stop()
		if err := errors.Join(<-result, core.Namespaces().Delete(t.Context(), namespace, metav1.DeleteOptions{})); err != nil {
			t.Fatal(err)
		}
	}
	await.Until(t, "the volumes to be deleted with their namespaces", func() bool {
		left, err := core.PersistentVolumes().List(t.Context(), metav1.ListOptions{})
		return err == nil && len(left.Items) == 0
	})
}
