//go:build linux

package traefik

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic/fake"

	"reckon.dev/reckon/harness/infra/cluster/embedded"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/testutil/await"
	"reckon.dev/reckon/harness/util/testutil/tier"
)

// socksListener accepts SOCKS5 connections to any IPv4 address, and never dials it.
type socksListener struct{ net.Listener }

// socksConn has the requested address as its local one.
type socksConn struct {
	net.Conn
	target net.IP
}

func (c socksConn) LocalAddr() net.Addr { return &net.IPAddr{IP: c.target} }

func (l socksListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	greeting, request := make([]byte, 3), make([]byte, 10)
	_, _ = io.ReadFull(conn, greeting) // after an error, the request fails
	_, _ = conn.Write([]byte{5, 0})
	_, _ = io.ReadFull(conn, request)
	_, _ = conn.Write([]byte{5, 0, 0, 1, 0, 0, 0, 0, 0, 0})
	return &socksConn{conn, request[4:8]}, nil
}

// The addresses of the ready pods in testdata/routes.yaml.
const stable, canary = "240.0.0.1", "240.0.0.2"

// testProxy is a proxy in front of pods that respond with their address.
type testProxy struct {
	*Proxy
	t        *testing.T
	cluster  *fake.FakeDynamicClient
	failures chan error
}

func startTestProxy(t *testing.T, binary string, objects []*unstructured.Unstructured, options ...func(*Config)) (*testProxy, error) {
	t.Helper()
	pods := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, r.Context().Value(http.LocalAddrContextKey))
	}))
	pods.Listener = socksListener{pods.Listener}
	pods.Start()
	t.Cleanup(pods.Close)
	ports, release, err := embedded.ReservePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	p := &testProxy{t: t, failures: make(chan error, 2)}
	c := Config{
		Supervisor: process.NewSupervisor(process.Options{}), Binary: binary, TempDir: t.TempDir(), LogDir: t.TempDir(), Port: ports[0],
		SOCKSAddress: pods.Listener.Addr().String(), AddressOf: podAddress, OnFailure: func(err error) { p.failures <- err },
		Namespace: testNamespace, Workload: recording.Workload{Kind: recording.KindRollout, Name: "shop"},
		CustomResources: []schema.GroupVersionResource{
			{Group: "traefik.io", Version: "v1alpha1", Resource: "traefikservices"},
			{Group: "gateway.networking.k8s.io", Version: "v1", Resource: "httproutes"},
		},
	}
	listKinds := map[schema.GroupVersionResource]string{}
	for _, resource := range watchedResources(c) {
		listKinds[resource] = resource.Resource + "List"
	}
	p.cluster = fake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), listKinds)
	for _, o := range objects {
		if err := p.cluster.Tracker().Add(o); err != nil {
			t.Fatal(err)
		}
	}
	c.Client = p.cluster
	for _, apply := range options {
		apply(&c)
	}
	t.Cleanup(func() {
		defer release()
		defer c.Supervisor.Close(context.Background())
		if left, _ := os.ReadDir(c.TempDir); len(left) > 0 || len(c.Supervisor.Running()) > 0 {
			t.Errorf("the proxy left the files %v and %d processes", left, len(c.Supervisor.Running()))
		}
		if log, _ := os.ReadFile(filepath.Join(c.LogDir, "traefik.log")); t.Failed() {
			t.Logf("%s", log)
		}
	})
	if p.Proxy, err = Start(await.Context(t), c); err != nil {
		return nil, err
	}
	t.Cleanup(func() {
		if err := p.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return p, nil
}

func (p *testProxy) update(objects ...*unstructured.Unstructured) {
	p.t.Helper()
	for _, o := range objects {
		resource := o.GroupVersionKind().GroupVersion().WithResource(resourceOf(o.GetKind()))
		if err := p.cluster.Tracker().Update(resource, o, testNamespace); err != nil {
			p.t.Fatal(err)
		}
	}
}

// responses sends n requests, and counts the responses by their body.
func (p *testProxy) responses(n int) map[string]int {
	p.t.Helper()
	out := map[string]int{}
	for range n {
		response, err := http.Get(p.URL())
		if err != nil {
			p.t.Fatal(err)
		}
		body, _ := io.ReadAll(response.Body)
		_ = response.Body.Close()
		out[string(body)]++
	}
	return out
}

// The other host is a listener on loopback. That is the hardest case, because Go bypasses HTTP_PROXY for it.
func TestARouteToAnotherHostCausesNoConnection(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	for kind, strategy := range strategies {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			var connections atomic.Int64
			other := httptest.NewUnstartedServer(http.NotFoundHandler())
			other.Config.ConnState = func(net.Conn, http.ConnState) { connections.Add(1) }
			other.Start()
			t.Cleanup(other.Close)
			host, port, _ := net.SplitHostPort(other.Listener.Addr().String())
			objects := routesTo(t, host, port, 0)
			p, err := startTestProxy(t, filepath.Join(tier.BinariesDir(t), "traefik"), append(objects, rollout(t, strategy)))
			if err != nil {
				t.Fatal(err)
			}
			if got := p.responses(20); got[stable] != 20 {
				t.Fatalf("at weight 0: got %v, want only the ready stable pod", got)
			}
			if kind != routers.None {
				p.update(routesTo(t, host, port, 20)...)
				await.Until(t, "the canary gets requests", func() bool { return p.responses(1)[canary] > 0 })
				if got := p.responses(100); got[stable]+got[canary] != 100 || got[canary] < 19 || got[canary] > 21 { // round robin
					t.Errorf("at weight 20: got %v", got)
				}
			}
			if connections.Load() > 0 || len(p.failures) > 0 {
				t.Fatalf("Traefik connected to the other host, or reported one of %d failures", len(p.failures))
			}

			p.update(rollout(t, "{blueGreen: {activeService: canary}}"))
			await.Until(t, "the change of the route is reported", func() bool { return len(p.failures) > 0 })

			// The view no longer follows the cluster. With one object that was not vetted, Traefik does connect.
			vetted := vetter{route: p.route, namespace: testNamespace, entryPort: p.config.Port, addressOf: podAddress, cluster: objects}
			p.view.replace(append(vetted.objects(), find(objects, kindEndpointSlice, "stable-1").Object))
			await.Until(t, "the listener notices a connection", func() bool {
				p.responses(1)
				return connections.Load() > 0
			})
		})
	}
}

func TestTheTableOfRoutersMatchesTraefik(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	for name, row := range map[string]routers.Router{
		"NGINX": routers.ThroughTraefik(routers.NGINX), "HTTPRoute": routers.ThroughTraefik(routers.GatewayAPI),
		"TraefikService": routers.ThroughTraefik(routers.Traefik), "dropped": routers.ThroughTraefik(routers.Traefik).WithoutEmptyServices(),
	} {
		for empty, slice := range []string{"stable-1", "canary-1"} {
			t.Run(name+"/"+slice, func(t *testing.T) {
				t.Parallel()
				objects := append(routesTo(t, "other.example", "4711", 20), rollout(t, strategies[row.Kind]))
				delete(find(objects, kindEndpointSlice, slice).Object, "endpoints")
				p, err := startTestProxy(t, filepath.Join(tier.BinariesDir(t), "traefik"), objects,
					func(c *Config) { c.DropsEmptyServices = name == "dropped" })
				if err != nil {
					t.Fatal(err)
				}
				backends := []routers.Backend{{Percent: 80}, {Percent: 20, IsCanary: true}}
				backends[empty].IsEmpty = true
				row.Distribute(backends)
				got := p.responses(100)
				if failed, want := 100-got[stable]-got[canary], int(backends[empty].Percent); failed < want-1 || failed > want+1 {
					t.Errorf("%d of 100 requests failed, but the table predicts %d: %v", failed, want, got)
				}
				if name == "dropped" { // the failures above must not be those of a proxy that has not loaded its routes yet
					p.update(routesTo(t, "other.example", "4711", 20)...)
					await.Until(t, "the route appears", func() bool { return p.responses(1)[stable] > 0 })
					p.update(objects...)
					await.Until(t, "the route disappears", func() bool { return p.responses(10)["404 page not found\n"] == 10 })
				}
			})
		}
	}
}

func TestStartReportsWhyTraefikExited(t *testing.T) {
	t.Parallel()
	objects := append(routesTo(t, "other.example", "4711", 0), rollout(t, strategies[routers.None]))
	if _, err := startTestProxy(t, "/bin/false", objects); err == nil || !strings.Contains(err.Error(), "exited unexpectedly") {
		t.Errorf("got %v, want the exit status", err)
	}
}
