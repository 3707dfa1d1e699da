package xdsclient

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	_ "github.com/cncf/xds/go/udpa/type/v1" // TypedStruct, which has maps
	_ "github.com/cncf/xds/go/xds/type/v3"
	cluster "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	core "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpoint "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	listener "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	route "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	_ "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3" // refers to routes
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/protofield"
)

var descriptors = map[recording.XDSType]protoreflect.MessageDescriptor{
	recording.XDSCluster:   (*cluster.Cluster)(nil).ProtoReflect().Descriptor(),
	recording.XDSEndpoints: (*endpoint.ClusterLoadAssignment)(nil).ProtoReflect().Descriptor(),
	recording.XDSListener:  (*listener.Listener)(nil).ProtoReflect().Descriptor(),
	recording.XDSRoute:     (*route.RouteConfiguration)(nil).ProtoReflect().Descriptor(),
	recording.XDSExtension: (*core.TypedExtensionConfig)(nil).ProtoReflect().Descriptor(),
}

func typeURL(typ recording.XDSType) string {
	return "type.googleapis.com/" + string(descriptors[typ].FullName())
}

// canonicalize returns a copy of a resource with fields sorted by number and map entries by key.
// istiod writes maps in random order. An Any whose type is not linked into the program stays as it is.
// It calls refer for each resource that Envoy would subscribe to because of this one.
func canonicalize(typ recording.XDSType, body []byte, refer func(recording.XDSType, string)) ([]byte, error) {
	body = bytes.Clone(body)
	return body, sortFields(descriptors[typ], body, refer)
}

// sortFields sorts a serialized message in place, which is possible because no length changes.
func sortFields(message protoreflect.MessageDescriptor, body []byte, refer func(recording.XDSType, string)) error {
	fields := make([]protofield.Field, 0, 8) // enough for most messages, and not on the heap
	if err := protofield.Each(body, func(f protofield.Field) error { fields = append(fields, f); return nil }); err != nil {
		return fmt.Errorf("invalid protobuf: %w", err)
	}
	for _, f := range fields {
		if nested := nestedType(message, fields, f); nested != nil {
			if err := sortFields(nested, f.Bytes, refer); err != nil {
				return err
			}
		}
	}
	findReference(message, fields, refer)
	compare := func(a, b protofield.Field) int {
		if a.Number != b.Number {
			return cmp.Compare(a.Number, b.Number)
		}
		if d := message.Fields().ByNumber(a.Number); d != nil && d.IsMap() {
			return cmp.Or(bytes.Compare(bytesAt(a.Bytes, 1), bytesAt(b.Bytes, 1)), bytes.Compare(a.Bytes, b.Bytes))
		}
		return 0
	}
	if !slices.IsSortedFunc(fields, compare) {
		slices.SortStableFunc(fields, compare)
		sorted := make([]byte, 0, len(body))
		for _, f := range fields {
			sorted = append(sorted, f.Raw...)
		}
		copy(body, sorted)
	}
	return nil
}

// nestedType returns the type of the message in field f, or nil if it holds no known message.
func nestedType(message protoreflect.MessageDescriptor, fields []protofield.Field, f protofield.Field) protoreflect.MessageDescriptor {
	if message.FullName() == "google.protobuf.Any" && f.Number == protofield.AnyValue {
		if t, err := protoregistry.GlobalTypes.FindMessageByURL(string(find(fields, protofield.AnyTypeURL).Bytes)); err == nil {
			return t.Descriptor()
		}
	} else if d := message.Fields().ByNumber(f.Number); d != nil {
		return d.Message()
	}
	return nil
}

// findReference calls refer if a message refers to a resource that Envoy subscribes to by name.
func findReference(message protoreflect.MessageDescriptor, fields []protofield.Field, refer func(recording.XDSType, string)) {
	get := func(name protoreflect.Name) protofield.Field {
		return find(fields, message.Fields().ByName(name).Number())
	}
	const manager = "envoy.extensions.filters.network.http_connection_manager.v3."
	switch message.FullName() {
	case "envoy.config.cluster.v3.Cluster":
		if get("type").Integer == uint64(cluster.Cluster_EDS) {
			const serviceName = 2
			service := bytesAt(get("eds_cluster_config").Bytes, serviceName)
			refer(recording.XDSEndpoints, cmp.Or(string(service), string(get("name").Bytes)))
		}
	case manager + "Rds":
		refer(recording.XDSRoute, string(get("route_config_name").Bytes))
	case manager + "HttpFilter", "envoy.config.listener.v3.Filter", "envoy.config.listener.v3.ListenerFilter":
		if get("config_discovery").Raw != nil {
			refer(recording.XDSExtension, string(get("name").Bytes))
		}
	}
}

// find returns the field with a number, or the zero value.
func find(fields []protofield.Field, number protowire.Number) protofield.Field {
	for _, f := range fields {
		if f.Number == number {
			return f
		}
	}
	return protofield.Field{}
}

// bytesAt is like protofield.BytesAt, but treats an invalid message as empty.
func bytesAt(message []byte, path ...protowire.Number) []byte {
	value, _ := protofield.BytesAt(message, path...)
	return value
}
