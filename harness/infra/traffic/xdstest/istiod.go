package xdstest

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	cluster "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	core "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpoint "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	listener "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	route "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	hcm "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	discovery "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// syncType is the debug type whose response includes the replica's name.
const syncType = "istio.io/debug/syncz"

// ServiceNames lists the Services that the fake istiod delivers. Each gets a cluster with endpoints and a
// listener with a route. "BlackHoleCluster", which has no endpoints, is always included.
type ServiceNames []string

// Istiod is a fake istiod replica for sidecars. It serves delta ADS with names, versions and
// nonces, enforces a maximum connection age, and can reject streams.
type Istiod struct {
	controlPlane[ServiceNames]
	// Name is the name that the replica reports in syncz responses.
	Name string
	// RejectStream, if set, rejects a new stream by returning an error.
	RejectStream func() error

	requests []*discovery.DeltaDiscoveryRequest // guarded by mu
}

// NewIstiod returns a fake istiod replica that delivers the given Services once it is started.
func NewIstiod(name string, mesh ServiceNames) *Istiod {
	i := &Istiod{Name: name}
	i.SetState(mesh)
	return i
}

// Start serves on a listener until Stop. A connection gets GOAWAY at age ± 10 % and is closed after
// grace plus one second. An age of 0 disables this.
func (i *Istiod) Start(on net.Listener, age, grace time.Duration) {
	i.serve(i, on, age, grace)
}

// Drain sends GOAWAY to all clients and serves them until they disconnect.
func (i *Istiod) Drain() { i.grpc.GracefulStop() }

// OpenStreams returns the number of open streams.
func (i *Istiod) OpenStreams() int { return int(i.streams.Load()) }

// Requests returns all received requests, in order.
func (i *Istiod) Requests() []*discovery.DeltaDiscoveryRequest {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Clone(i.requests)
}

// sidecar is the server-side state of one stream.
type sidecar struct {
	*Istiod
	ads discovery.AggregatedDiscoveryService_DeltaAggregatedResourcesServer
	// names holds the subscribed or delivered resource names, by type.
	names map[string]map[string]bool
	nonce int
}

// DeltaAggregatedResources serves one delta xDS stream. It responds to requests and pushes updates
// when the list of Services changes.
func (i *Istiod) DeltaAggregatedResources(ads discovery.AggregatedDiscoveryService_DeltaAggregatedResourcesServer) error {
	if i.RejectStream != nil {
		if err := i.RejectStream(); err != nil {
			return err
		}
	}
	i.streams.Add(1)
	defer i.streams.Add(-1)
	s := &sidecar{Istiod: i, ads: ads, names: map[string]map[string]bool{}}
	requests := received(ads.Context(), ads.Recv)
	_, _, changed := i.current()
	for {
		select {
		case r, ok := <-requests:
			if !ok {
				return nil
			}
			if err := s.respond(r); err != nil {
				return err
			}
		case <-changed:
			_, _, changed = i.current()
			if err := s.push(); err != nil {
				return err
			}
		}
	}
}

func (s *sidecar) respond(r *discovery.DeltaDiscoveryRequest) error {
	s.mu.Lock()
	first := s.nonce == 0 && len(s.names) == 0
	s.requests = append(s.requests, r)
	s.mu.Unlock()
	if first && r.Node == nil {
		return status.Error(codes.InvalidArgument, "missing node information")
	}
	if r.TypeUrl == syncType {
		s.names[syncType] = nil
		return s.send(r.TypeUrl, nil, nil)
	}
	if r.ResponseNonce != "" {
		if len(r.ResourceNamesSubscribe)+len(r.ResourceNamesUnsubscribe) > 0 {
			return status.Error(codes.Internal, "an acknowledgement that changes the subscription")
		}
		return nil
	}
	known := s.names[r.TypeUrl]
	if known == nil {
		known = map[string]bool{}
		s.names[r.TypeUrl] = known
		for name := range r.InitialResourceVersions {
			known[name] = true
		}
	}
	for _, name := range r.ResourceNamesUnsubscribe {
		delete(known, name)
	}
	names := r.ResourceNamesSubscribe
	if wildcard(r.TypeUrl) {
		return s.sendAll(r.TypeUrl)
	}
	for _, name := range names {
		known[name] = true
	}
	if len(names) == 0 {
		return nil
	}
	return s.send(r.TypeUrl, names, nil)
}

func wildcard(typ string) bool { return typ == clusterType || typ == listenerType }

// sendAll sends all resources of a type and removes those that no longer exist.
func (s *sidecar) sendAll(typ string) error {
	mesh, _, _ := s.current()
	names := mesh.names(typ)
	var removed []string
	for name := range s.names[typ] {
		if !slices.Contains(names, name) {
			removed = append(removed, name)
		}
	}
	known := map[string]bool{}
	for _, name := range names {
		known[name] = true
	}
	s.names[typ] = known
	return s.send(typ, names, removed)
}

func (s *sidecar) push() error {
	for _, typ := range []string{clusterType, endpointType, listenerType, routeType} {
		if s.names[typ] == nil {
			continue
		}
		if wildcard(typ) {
			if err := s.sendAll(typ); err != nil {
				return err
			}
		} else if err := s.send(typ, slices.Sorted(maps.Keys(s.names[typ])), nil); err != nil {
			return err
		}
	}
	return nil
}

func (s *sidecar) send(typ string, names, removed []string) error {
	_, version, _ := s.current()
	s.nonce++
	out := &discovery.DeltaDiscoveryResponse{TypeUrl: typ, Nonce: fmt.Sprint(version, "/", s.nonce),
		SystemVersionInfo: fmt.Sprint(version), RemovedResources: removed}
	if typ == syncType { // like istiod, identify the replica only for this type
		id, err := json.Marshal(map[string]any{"Component": "istiod", "ID": s.Name, "Info": map[string]string{"version": "1.31"}})
		if err != nil {
			return err
		}
		out.ControlPlane = &core.ControlPlane{Identifier: string(id)}
	}
	for _, name := range names {
		out.Resources = append(out.Resources,
			&discovery.Resource{Name: name, Version: fmt.Sprint(version), Resource: must(sidecarResource(typ, name))})
	}
	return s.ads.Send(out)
}

// names returns the names of all xDS clusters, or of all listeners, for these Services.
func (m ServiceNames) names(typ string) []string {
	var out []string
	for _, service := range m {
		if typ == clusterType {
			out = append(out, "outbound|80||"+service)
		} else {
			out = append(out, service+"_80")
		}
	}
	if typ == clusterType {
		out = append(out, "BlackHoleCluster")
	}
	return out
}

func sidecarResource(typ, name string) proto.Message {
	switch typ {
	case clusterType:
		if !strings.HasPrefix(name, "outbound|") {
			return &cluster.Cluster{Name: name, ClusterDiscoveryType: &cluster.Cluster_Type{Type: cluster.Cluster_STATIC}}
		}
		return edsCluster(name)
	case endpointType:
		return &endpoint.ClusterLoadAssignment{ClusterName: name}
	case listenerType:
		manager := &hcm.HttpConnectionManager{RouteSpecifier: &hcm.HttpConnectionManager_Rds{Rds: &hcm.Rds{ConfigSource: ads(),
			RouteConfigName: name}}}
		filter := &listener.Filter{Name: "http", ConfigType: &listener.Filter_TypedConfig{TypedConfig: must(manager)}}
		return &listener.Listener{Name: name, FilterChains: []*listener.FilterChain{{Filters: []*listener.Filter{filter}}}}
	}
	return &route.RouteConfiguration{Name: name}
}
