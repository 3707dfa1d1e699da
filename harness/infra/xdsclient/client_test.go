package xdsclient

import (
	"bytes"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	core "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listener "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	hcm "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	"github.com/google/go-cmp/cmp"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/structpb"

	"reckon.dev/reckon/harness/infra/traffic/xdstest"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/testutil/await"
)

// rig is a client of a fake istiod, and the history of its records.
type rig struct {
	*testing.T
	client  *Client
	mu      sync.Mutex
	history series.XDSHistory
}

func newRig(t *testing.T, istiod *xdstest.Istiod) *rig {
	t.Helper()
	on, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	istiod.Start(on, 0, 0)
	t.Cleanup(istiod.Stop)
	r := &rig{T: t}
	r.client = New(Config{Address: on.Addr().String(), OnFailure: func(error) {}, Record: func(x recording.XDS) {
		r.mu.Lock()
		defer r.mu.Unlock()
		if err := r.history.Add(1, &x); err != nil {
			t.Error(err)
		}
	}})
	t.Cleanup(r.client.Close)
	return r
}

func (r *rig) connect(name string, types ...recording.XDSType) *Proxy {
	r.Helper()
	p, err := r.client.Connect(recording.XDSProxy{Name: name, Types: types}, &core.Node{Id: name})
	if err != nil {
		r.Fatal(err)
	}
	return p
}

// current returns the recorded configuration of a proxy, once it is complete.
func (r *rig) current(p *Proxy) series.ProxyConfig {
	r.Helper()
	if err := p.AwaitCurrent(await.Context(r.T), 0); err != nil {
		r.Fatal(err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.history.Proxy(p.name).ConfigAt(1)
}

func (r *rig) expect(config series.ProxyConfig, want string) {
	r.Helper()
	var got []string
	for _, typ := range recording.XDSTypes() {
		got = append(got, strings.Join(slices.Sorted(maps.Keys(config[typ])), ","))
	}
	if got := strings.TrimSpace(strings.Join(got, " ")); got != want {
		r.Errorf("the proxy has %q, want %q", got, want)
	}
}

func TestProxiesFollowTheConfiguration(t *testing.T) {
	t.Parallel()
	istiod := xdstest.NewIstiod("istiod", xdstest.ServiceNames{"a"})
	r := newRig(t, istiod)
	full, partial := r.connect("full"), r.connect("partial", recording.XDSCluster)
	first, second := r.current(full), r.current(partial)
	r.expect(first, "BlackHoleCluster,outbound|80||a outbound|80||a a_80 a_80")
	r.expect(second, "BlackHoleCluster,outbound|80||a")
	if !maps.Equal(first[recording.XDSCluster], second[recording.XDSCluster]) {
		t.Error("equal clusters were recorded twice")
	}

	istiod.SetState(xdstest.ServiceNames{"b"})
	if _, err := full.AwaitCluster(await.Context(t), "outbound|80||b"); err != nil {
		t.Fatal(err)
	}
	r.expect(r.current(full), "BlackHoleCluster,outbound|80||b outbound|80||b b_80 b_80")
}

func TestWaitingEndsWithTheStream(t *testing.T) {
	t.Parallel()
	istiod := xdstest.NewIstiod("istiod", nil)
	istiod.RejectStream = func() error { return status.Error(codes.InvalidArgument, "bad node: 100 %") }
	err := newRig(t, istiod).connect("cart").AwaitCurrent(await.Context(t), 0)
	if got := fmt.Sprint(err); !strings.Contains(got, "proxy cart") || !strings.Contains(got, "bad node: 100 %") {
		t.Errorf("got %v, want the proxy's name and istiod's reason", err)
	}
}

// gRPC's default limit for a message is 4 MiB, which the clusters of a large mesh exceed.
func TestLargeResponsesArrive(t *testing.T) {
	t.Parallel()
	var services xdstest.ServiceNames
	for i := range 50 {
		services = append(services, fmt.Sprint(i, strings.Repeat("x", 100<<10)))
	}
	r := newRig(t, xdstest.NewIstiod("istiod", services))
	clusters := r.current(r.connect("large", recording.XDSCluster))[recording.XDSCluster]
	if want := len(services) + 1; len(clusters) != want { // and BlackHoleCluster
		t.Errorf("the proxy has %d clusters, want %d", len(clusters), want)
	}
}

func TestCanonicalFormIgnoresMapOrder(t *testing.T) {
	t.Parallel()
	pack := func(m proto.Message) *anypb.Any {
		packed, err := anypb.New(m) // writes maps in random order
		if err != nil {
			t.Fatal(err)
		}
		return packed
	}
	settings := &structpb.Struct{Fields: map[string]*structpb.Value{}}
	for i := range 20 {
		settings.Fields[fmt.Sprint(i)] = structpb.NewNumberValue(float64(i))
	}
	var first []byte
	for range 5 {
		manager := &hcm.HttpConnectionManager{
			RouteSpecifier: &hcm.HttpConnectionManager_Rds{Rds: &hcm.Rds{RouteConfigName: "80"}},
			HttpFilters: []*hcm.HttpFilter{
				{Name: "z", ConfigType: &hcm.HttpFilter_TypedConfig{TypedConfig: pack(settings)}},
				{Name: "wasm", ConfigType: &hcm.HttpFilter_ConfigDiscovery{ConfigDiscovery: &core.ExtensionConfigSource{}}},
				{Name: "a", ConfigType: &hcm.HttpFilter_TypedConfig{TypedConfig: &anypb.Any{TypeUrl: "x/unknown", Value: []byte{0xff}}}},
			},
		}
		want := &listener.Listener{Name: "l", DefaultFilterChain: &listener.FilterChain{
			Filters: []*listener.Filter{{ConfigType: &listener.Filter_TypedConfig{TypedConfig: pack(manager)}}}}}
		var refs []string
		body, err := canonicalize(recording.XDSListener, pack(want).Value, func(typ recording.XDSType, name string) {
			refs = append(refs, string(typ)+" "+name)
		})
		got := &listener.Listener{}
		if err != nil || proto.Unmarshal(body, got) != nil || !cmp.Equal(want, got, protocmp.Transform()) {
			t.Fatalf("the listener changed to %v: %v", got, err)
		}
		slices.Sort(refs)
		if !slices.Equal(refs, []string{"extension wasm", "route 80"}) {
			t.Errorf("got the references %q", refs)
		}
		if first != nil && !bytes.Equal(first, body) {
			t.Fatal("equal listeners have different canonical forms")
		}
		first = body
	}
}
