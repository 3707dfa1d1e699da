//go:build linux

package cli_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/util/testutil/await"
	"reckon.dev/reckon/harness/workflow/engine"
)

// A liveCluster is a cluster that the tests create. The commands under test treat it as a user's
// existing cluster and get only a kubeconfig.
type liveCluster struct {
	*sandbox
	dir    string
	admin  *rest.Config
	client client.Client
}

// newLiveCluster starts a cluster with Argo Rollouts and an audit log.
func newLiveCluster(t *testing.T, version string) *liveCluster {
	t.Helper()
	p := newSandbox(t)
	p.env = []string{"KUBERC=off", "KUBECONFIG=/nowhere"}
	up := p.start("cluster", "up", "--name", "theirs", "--audit", "--version", "argo-rollouts="+version)
	up.expectExit(0)
	out := &liveCluster{sandbox: p, dir: filepath.Join(p.clusters, "theirs")}
	var err error
	if out.admin, err = clientcmd.BuildConfigFromFlags("", filepath.Join(out.dir, "kubeconfig")); err != nil {
		t.Fatal(err)
	}
	out.client = out.clientAs("kubectl-edit")
	return out
}

// clientAs returns an admin client whose field manager is name.
func (th *liveCluster) clientAs(name string) client.Client {
	th.t.Helper()
	config := rest.CopyConfig(th.admin)
	config.UserAgent = name
	c, err := engine.NewScriptClient(config)
	if err != nil {
		th.t.Fatal(err)
	}
	return c
}

// shopManifest is a typical user's service. Its pods have a readiness gate, which the tests open
// for one pod at a time to simulate a slow start.
const shopManifest = `
apiVersion: v1
kind: Service
metadata: {name: checkout-canary}
spec: {selector: {app: checkout}, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: checkout-stable}
spec: {selector: {app: checkout}, ports: [{port: 80}]}
---
apiVersion: networking.istio.io/v1alpha3
kind: VirtualService
metadata: {name: checkout}
spec:
  hosts: [checkout]
  http:
  - name: primary
    route:
    - {destination: {host: checkout-stable}, weight: 100}
    - {destination: {host: checkout-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: checkout}
spec:
  replicas: 2
  selector: {matchLabels: {app: checkout}}
  rollbackWindow: {revisions: 3}
  template:
    metadata: {labels: {app: checkout}}
    spec:
      readinessGates: [{conditionType: ` + cluster.ReadinessGate + `}]
      containers: [{name: app, image: "shop/checkout:1", env: [{name: TOKEN, value: hushVariable}]}]
  strategy:
    canary:
      canaryService: checkout-canary
      stableService: checkout-stable
      minPodsPerReplicaSet: 1
      scaleDownDelaySeconds: 2
      trafficRouting: {istio: {virtualService: {name: checkout, routes: [primary]}}}
      steps: STEPS
`

// A shop is a namespace with shopManifest and a ServiceAccount for Reckon.
type shop struct {
	*liveCluster
	t          *testing.T
	namespace  string
	kubeconfig string
	trust      string
	cache      string
	// written lists the ServiceAccount's writes found in the first audited bytes of the audit log.
	written []string
	audited int64
}

// newShop creates the service and a ServiceAccount without permissions.
func (th *liveCluster) newShop(t *testing.T, namespace, steps string) *shop {
	t.Helper()
	s := th.newService(t, namespace, steps)
	s.create(&corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "reckon", Namespace: namespace}})
	s.login(th.admin.Host)
	s.waitForAge(time.Second) // plans assume that a new ReplicaSet gets a later creation time, in whole seconds
	return s
}

// newService creates the service and waits until its first version is promoted.
func (th *liveCluster) newService(t *testing.T, namespace, steps string) *shop {
	t.Helper()
	s := &shop{liveCluster: th, t: t, namespace: namespace, kubeconfig: filepath.Join(t.TempDir(), "kubeconfig"),
		trust: filepath.Join(t.TempDir(), "trust.yaml"), cache: t.TempDir()}
	ctx := await.Context(t)
	s.create(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	s.apply(strings.ReplaceAll(shopManifest, "STEPS", steps))
	go s.startPods(ctx)
	s.until("the first version is there", func(ro *v1alpha1.Rollout) bool {
		return ro.Status.Phase == v1alpha1.RolloutPhaseHealthy && ro.Status.StableRS != ""
	})
	return s
}

func (s *shop) create(o client.Object) {
	s.t.Helper()
	if err := s.client.Create(s.t.Context(), o); err != nil {
		s.t.Fatal(err)
	}
}

// waitForAge waits until every ReplicaSet in the namespace is older than age.
func (s *shop) waitForAge(age time.Duration) {
	s.t.Helper()
	sets := &appsv1.ReplicaSetList{}
	if err := s.client.List(s.t.Context(), sets, client.InNamespace(s.namespace)); err != nil || len(sets.Items) == 0 {
		s.t.Fatalf("%d ReplicaSets, %v", len(sets.Items), err)
	}
	for _, rs := range sets.Items {
		time.Sleep(time.Until(rs.CreationTimestamp.Add(age)))
	}
}

// apply applies the manifests. Objects without a namespace go to the shop's.
func (s *shop) apply(manifests string) {
	s.t.Helper()
	if err := applyManifests(s.t.Context(), s.client, strings.NewReader(manifests), s.namespace); err != nil {
		s.t.Fatal(err)
	}
}

// login writes the ServiceAccount's kubeconfig for the given server URL.
func (s *shop) login(server string) {
	s.t.Helper()
	s.loginWithCA(server, s.admin.CAData)
}

// loginThroughProxy logs in through a reverse proxy that serves the cluster below a path.
func (s *shop) loginThroughProxy(prefix string) {
	s.t.Helper()
	upstream, err := url.Parse(s.admin.Host)
	if err != nil {
		s.t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(upstream)
	if proxy.Transport, err = rest.TransportFor(rest.AnonymousClientConfig(s.admin)); err != nil {
		s.t.Fatal(err)
	}
	server := httptest.NewTLSServer(http.StripPrefix(prefix, proxy))
	s.t.Cleanup(func() { server.CloseClientConnections(); server.Close() })
	s.loginWithCA(server.URL+prefix, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
}

func (s *shop) loginWithCA(server string, ca []byte) {
	s.t.Helper()
	token := &authenticationv1.TokenRequest{}
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "reckon", Namespace: s.namespace}}
	if err := s.client.SubResource("token").Create(s.t.Context(), account, token); err != nil {
		s.t.Fatal(err)
	}
	config := api.NewConfig()
	config.Clusters["c"] = &api.Cluster{Server: server, CertificateAuthorityData: ca}
	config.AuthInfos["u"] = &api.AuthInfo{Token: token.Status.Token}
	config.Contexts["stage"] = &api.Context{Cluster: "c", AuthInfo: "u"}
	config.CurrentContext = "stage"
	if err := clientcmd.WriteToFile(*config, s.kubeconfig); err != nil {
		s.t.Fatal(err)
	}
}

// grant applies the RBAC objects that a command prints.
func (s *shop) grant(args ...string) {
	s.t.Helper()
	c := s.testSandbox().start(append(args, "-o", "role", "--subject", "serviceaccount:"+s.namespace+":reckon")...)
	c.expectExit(0)
	s.apply(c.stdout.String())
}

// revokePods makes the namespace's Roles like those of releases that did not read pods.
func (s *shop) revokePods() {
	s.t.Helper()
	var roles rbacv1.RoleList
	if err := s.client.List(s.t.Context(), &roles, client.InNamespace(s.namespace)); err != nil {
		s.t.Fatal(err)
	}
	for _, role := range roles.Items {
		for i, rule := range role.Rules {
			role.Rules[i].Resources = slices.DeleteFunc(rule.Resources, func(name string) bool { return name == "pods" })
		}
		if err := s.client.Update(s.t.Context(), &role); err != nil {
			s.t.Fatal(err)
		}
	}
}

// testSandbox returns the cluster's sandbox, bound to the shop's own test.
func (s *shop) testSandbox() *sandbox {
	p := *s.sandbox
	p.t = s.t
	return &p
}

// start runs a command as the ServiceAccount, with this shop's kubeconfig, trust file and cache.
func (s *shop) start(args ...string) *command {
	s.t.Helper()
	return s.testSandbox().start(append(args, "--context", "stage", "--kubeconfig", s.kubeconfig, "--trust",
		s.trust, "--cache", s.cache)...)
}

func (s *shop) rollout() *v1alpha1.Rollout {
	s.t.Helper()
	ro := &v1alpha1.Rollout{}
	if err := s.client.Get(s.t.Context(), client.ObjectKey{Namespace: s.namespace, Name: "checkout"}, ro); err != nil {
		s.t.Fatal(err)
	}
	return ro
}

// spec returns the Rollout's spec as JSON.
func (s *shop) spec() string {
	s.t.Helper()
	o := &unstructured.Unstructured{}
	o.SetGroupVersionKind(v1alpha1.SchemeGroupVersion.WithKind("Rollout"))
	if err := s.client.Get(s.t.Context(), client.ObjectKey{Namespace: s.namespace, Name: "checkout"}, o); err != nil {
		s.t.Fatal(err)
	}
	raw, err := json.Marshal(o.Object["spec"])
	if err != nil {
		s.t.Fatal(err)
	}
	return string(raw)
}

// expectSpec checks the Rollout's spec against an earlier result of spec.
func (s *shop) expectSpec(want string) {
	s.t.Helper()
	if got := s.spec(); got != want {
		s.t.Errorf("the spec was\n%s\nand is\n%s", want, got)
	}
}

func (s *shop) until(what string, ok func(*v1alpha1.Rollout) bool) {
	s.t.Helper()
	await.Until(s.t, what, func() bool { return ok(s.rollout()) })
}

// edit patches the Rollout as the field manager who.
func (s *shop) edit(who string, change func(*v1alpha1.Rollout)) {
	s.t.Helper()
	ro := s.rollout()
	patch := client.MergeFrom(ro.DeepCopy())
	change(ro)
	if err := s.clientAs(who).Patch(s.t.Context(), ro, patch); err != nil {
		s.t.Fatal(err)
	}
}

// startPods opens the readiness gate of one pod at a time.
func (s *shop) startPods(ctx context.Context) {
	for ctx.Err() == nil {
		pods := &corev1.PodList{}
		if err := s.client.List(ctx, pods, client.InNamespace(s.namespace)); err != nil {
			return
		}
		for _, pod := range pods.Items {
			if isStarted(pod) || pod.Status.Phase != corev1.PodRunning || pod.Labels["team"] == "cart" { // see neighborManifest
				continue
			}
			before := pod.DeepCopy()
			pod.Status.Conditions = append(pod.Status.Conditions, corev1.PodCondition{Type: cluster.ReadinessGate, Status: corev1.ConditionTrue})
			_ = s.client.Status().Patch(ctx, &pod, client.StrategicMergeFrom(before)) // the pod may have been deleted
			s.awaitStartedPodsInStatus(ctx)
			break
		}
		select {
		case <-ctx.Done():
		case <-time.After(700 * time.Millisecond):
		}
	}
}

// awaitStartedPodsInStatus waits until the Rollouts' status counts exactly the started pods. Claims
// about partly available versions need that state, which a busy controller would otherwise skip.
// It gives up eventually, because some tests stop the controller.
func (s *shop) awaitStartedPodsInStatus(ctx context.Context) {
	_ = wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, 15*time.Second, true, func(ctx context.Context) (bool, error) {
		pods, rollouts, here := &corev1.PodList{}, &v1alpha1.RolloutList{}, client.InNamespace(s.namespace)
		if err := errors.Join(s.client.List(ctx, pods, here), s.client.List(ctx, rollouts, here)); err != nil {
			return false, err
		}
		uncounted := int32(0)
		for _, pod := range pods.Items {
			if pod.DeletionTimestamp == nil && isStarted(pod) {
				uncounted++
			}
		}
		for _, ro := range rollouts.Items {
			uncounted -= ro.Status.AvailableReplicas
		}
		return uncounted == 0, nil
	})
}

func isStarted(pod corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == cluster.ReadinessGate })
}

// writes returns the ServiceAccount's writes according to the audit log.
func (s *shop) writes() []string {
	s.t.Helper()
	f, err := os.Open(filepath.Join(s.dir, "logs", "audit.log"))
	if err != nil {
		s.t.Fatal(err)
	}
	defer f.Close()
	lines := bufio.NewReader(io.NewSectionReader(f, s.audited, math.MaxInt32))
	for {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) { // the last line may still be incomplete
			return slices.Clone(s.written)
		}
		s.audited += int64(len(line))
		if err == nil && !bytes.Contains(line, []byte(s.namespace+":reckon")) {
			continue
		}
		var e struct {
			Verb      string
			User      struct{ Username string }
			ObjectRef struct{ APIGroup, Resource, Subresource, Namespace, Name string }
		}
		if err != nil || json.Unmarshal(line, &e) != nil {
			s.t.Fatalf("%v in the audit log: %s", err, line)
		}
		if o := e.ObjectRef; e.User.Username == "system:serviceaccount:"+s.namespace+":reckon" && o.Resource != "selfsubjectaccessreviews" {
			resource := strings.TrimSuffix(o.Resource+"."+o.APIGroup, ".")
			if o.Subresource != "" {
				resource += "/" + o.Subresource
			}
			s.written = append(s.written, fmt.Sprintf("%s %s %s/%s", e.Verb, resource, o.Namespace, o.Name))
		}
	}
}

// A tcpProxy forwards connections to the cluster and can simulate a network outage.
type tcpProxy struct {
	listener net.Listener
	to       string

	mu    sync.Mutex
	cut   bool
	conns []net.Conn
}

func newTCPProxy(t *testing.T, to string) *tcpProxy {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	w := &tcpProxy{listener: l, to: strings.TrimPrefix(to, "https://")}
	t.Cleanup(func() { w.setDown(true); l.Close() })
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			w.join(in)
		}
	}()
	return w
}

func (w *tcpProxy) url() string { return "https://" + w.listener.Addr().String() }

func (w *tcpProxy) join(in net.Conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	out, err := net.Dial("tcp", w.to)
	if err != nil || w.cut {
		in.Close()
		return
	}
	w.conns = append(w.conns, in, out)
	go func() { _, _ = io.Copy(in, out); in.Close() }()
	go func() { _, _ = io.Copy(out, in); out.Close() }()
}

// setDown closes all open connections. While cut is true, new ones are closed too.
func (w *tcpProxy) setDown(cut bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cut = cut
	for _, c := range w.conns {
		c.Close()
	}
	w.conns = nil
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// replaceController kills the cluster's controller and starts the binary at path with the same
// arguments.
func (th *liveCluster) replaceController(t *testing.T, path string) {
	t.Helper()
	for _, p := range th.processes() {
		if !strings.Contains(p.Command, "rollouts-controller") {
			continue
		}
		raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", p.Identity.PID))
		if err != nil {
			t.Fatal(err)
		}
		args := strings.Split(strings.TrimRight(string(raw), "\x00"), "\x00")
		if err := p.Identity.Kill(t.Context()); err != nil {
			t.Fatal(err)
		}
		next := exec.CommandContext(t.Context(), path, args[1:]...)
		next.Dir = t.TempDir()
		if err := next.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = next.Wait() })
		return
	}
	t.Fatal("no controller runs")
}
