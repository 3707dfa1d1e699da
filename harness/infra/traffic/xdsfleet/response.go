package xdsfleet

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unique"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"reckon.dev/reckon/harness/util/protofield"
)

// xDS resource types, in the order in which Envoy requests them.
const (
	clusterType  = "type.googleapis.com/envoy.config.cluster.v3.Cluster"
	endpointType = "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment"
	listenerType = "type.googleapis.com/envoy.config.listener.v3.Listener"
	routeType    = "type.googleapis.com/envoy.config.route.v3.RouteConfiguration"
	// syncType is a debug type whose response includes the istiod replica's name.
	syncType = "istio.io/debug/syncz"
)

// response holds the fields of a DeltaDiscoveryResponse that a proxy needs.
type response struct {
	typ, nonce string
	// replica is the name that the responding replica reported.
	replica   string
	resources []resource
	removed   []string
	// keepRoutes is set before decoding, to get a copy of each serialized RouteConfiguration in routes.
	keepRoutes bool
	routes     [][]byte
}

// resource is the part of an xDS resource that a proxy keeps. The strings are interned because all
// proxies have nearly the same resources.
type resource struct {
	name, version unique.Handle[string]
	// refs lists the referenced resources, one name per line: a cluster's endpoints or a listener's
	// routes.
	refs unique.Handle[string]
}

// codec decodes responses without copying the resource bodies. These are most of what a fleet
// receives in a large mesh, and thousands of proxies connect at once.
type codec struct{}

// Name returns the name of gRPC's default codec, since the wire format is the same.
func (codec) Name() string { return "proto" }

func (codec) Marshal(v any) (mem.BufferSlice, error) {
	m, ok := v.(proto.Message)
	if !ok {
		return nil, fmt.Errorf("%T is not a protobuf message", v)
	}
	raw, err := proto.Marshal(m)
	if err != nil {
		return nil, err
	}
	return mem.BufferSlice{mem.SliceBuffer(raw)}, nil
}

func (codec) Unmarshal(data mem.BufferSlice, v any) error {
	a, ok := v.(*response)
	if !ok {
		return fmt.Errorf("%T is not an xDS response", v)
	}
	whole := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer whole.Free()
	if err := a.parse(whole.ReadOnlyData()); err != nil {
		return fmt.Errorf("the xDS response is not valid protobuf: %w", err)
	}
	return nil
}

// parse reads a DeltaDiscoveryResponse
// (go-control-plane v1.40.0, service/discovery/v3/discovery.pb.go:671).
func (a *response) parse(raw []byte) error {
	*a = response{keepRoutes: a.keepRoutes}
	var resources [][]byte
	err := fields(raw, func(n protowire.Number, value []byte) error {
		switch n {
		case 2:
			resources = append(resources, value)
		case 4:
			a.typ = string(value)
		case 5:
			a.nonce = string(value)
		case 6:
			a.removed = append(a.removed, string(value))
		case 7:
			id, err := protofield.BytesAt(value, 1)
			a.replica = replicaName(id)
			return err
		}
		return nil
	})
	if err != nil {
		return err
	}
	a.resources = make([]resource, len(resources))
	for i, raw := range resources { // the type may follow the resources on the wire
		if a.resources[i], err = parseResource(a.typ, raw); err != nil {
			return err
		}
		if a.keepRoutes && a.typ == routeType {
			body, _ := protofield.BytesAt(raw, 2, protofield.AnyValue) // parseResource has read it
			a.routes = append(a.routes, bytes.Clone(body))
		}
	}
	return nil
}

// replicaName extracts istiod's POD_NAME from the ID in its control plane identifier
// (pilot/pkg/xds/xdsgen.go:38, istio 1.31). Other identifiers are returned unchanged.
func replicaName(identifier []byte) string {
	var instance struct{ ID string }
	if json.Unmarshal(identifier, &instance) == nil && instance.ID != "" {
		return instance.ID
	}
	return string(identifier)
}

// parseResource decodes the name, version and references of a serialized xDS Resource message
// (discovery.pb.go:921).
func parseResource(typ string, raw []byte) (resource, error) {
	var name, version []byte
	var refs []string
	err := fields(raw, func(n protowire.Number, value []byte) error {
		switch n {
		case 1:
			version = value
		case 2:
			body, err := protofield.BytesAt(value, protofield.AnyValue)
			if err != nil {
				return err
			}
			refs, err = references(typ, body)
			return err
		case 3:
			name = value
		}
		return nil
	})
	slices.Sort(refs)
	return resource{unique.Make(string(name)), unique.Make(string(version)), unique.Make(strings.Join(slices.Compact(refs), "\n"))}, err
}

func references(typ string, body []byte) ([]string, error) {
	switch typ {
	case clusterType:
		return endpointsOf(body)
	case listenerType:
		return routesOf(body)
	}
	return nil, nil
}

// endpointsOf returns the EDS service name of a Cluster of type EDS. The field numbers are type 2
// (EDS = 3), eds_cluster_config 3 with service_name 2, and name 1 as the fallback
// (config/cluster/v3/cluster.pb.go).
func endpointsOf(cluster []byte) ([]string, error) {
	var name, service string
	isEDS := false
	err := protofield.Each(cluster, func(f protofield.Field) error {
		switch f.Number {
		case 1:
			name = string(f.Bytes)
		case 2:
			isEDS = f.Integer == 3
		case 3:
			found, err := protofield.BytesAt(f.Bytes, 2)
			service = string(found)
			return err
		}
		return nil
	})
	if err != nil || !isEDS {
		return nil, err
	}
	return []string{cmp.Or(service, name)}, nil
}

// routesOf returns the names of the route configurations that a serialized Listener refers to. The
// field numbers are from config/listener/v3/listener.pb.go, listener_components.pb.go and
// http_connection_manager.pb.go.
func routesOf(listener []byte) ([]string, error) {
	const filterChains, defaultFilterChain, filters, typedConfig, rds, routeConfigName = 3, 25, 3, 4, 3, 2
	var out []string
	visitChainField := func(n protowire.Number, filter []byte) error {
		if n != filters {
			return nil
		}
		typ, err := protofield.BytesAt(filter, typedConfig, protofield.AnyTypeURL)
		if err != nil || !bytes.HasSuffix(typ, []byte(".HttpConnectionManager")) {
			return err
		}
		name, err := protofield.BytesAt(filter, typedConfig, protofield.AnyValue, rds, routeConfigName)
		if name != nil {
			out = append(out, string(name))
		}
		return err
	}
	err := fields(listener, func(n protowire.Number, value []byte) error {
		if n == filterChains || n == defaultFilterChain {
			return fields(value, visitChainField)
		}
		return nil
	})
	return out, err
}

// fields calls do for each length-delimited field of a protobuf message.
func fields(raw []byte, do func(protowire.Number, []byte) error) error {
	return protofield.Each(raw, func(f protofield.Field) error {
		if f.Type != protowire.BytesType {
			return nil
		}
		return do(f.Number, f.Bytes)
	})
}
