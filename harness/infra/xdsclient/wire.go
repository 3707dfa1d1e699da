package xdsclient

import (
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"reckon.dev/reckon/harness/util/protofield"
)

// The Go types of the discovery service import gRPC, so this file encodes its two messages by hand
// (go-control-plane v1.40.0, service/discovery/v3/discovery.pb.go).

// request is a DeltaDiscoveryRequest.
type request struct {
	node                   []byte
	typeURL, nonce         string
	subscribe, unsubscribe []string
}

func (r request) encode() (out []byte) {
	for i, values := range [][]string{{string(r.node)}, {r.typeURL}, r.subscribe, r.unsubscribe, nil, {r.nonce}} {
		for _, value := range values {
			if value != "" {
				out = protowire.AppendString(protowire.AppendTag(out, protowire.Number(i+1), protowire.BytesType), value)
			}
		}
	}
	return out
}

// response is a DeltaDiscoveryResponse.
type response struct {
	typeURL, nonce string
	version        PushVersion
	resources      []namedBody
	removed        []string
	bytes          int
}

type namedBody struct {
	name string
	body []byte
}

// A PushVersion numbers the successive states of istiod's configuration.
type PushVersion uint64

func decodeResponse(message []byte) (response, error) {
	fields, err := protofield.Split(message)
	if err != nil {
		return response{}, fmt.Errorf("invalid protobuf: %w", err)
	}
	r := response{bytes: len(message)}
	for _, f := range fields {
		switch f.Number {
		case 1: // TIME/NUMBER (NextVersion, pilot/pkg/xds/discovery.go:612, 1.31)
			_, number, _ := strings.Cut(string(f.Bytes), "/")
			n, _ := strconv.ParseUint(number, 10, 64) // empty before the first push
			r.version = PushVersion(n)
		case 2:
			r.resources = append(r.resources, namedBody{string(bytesAt(f.Bytes, 3)), bytesAt(f.Bytes, 2, protofield.AnyValue)})
		case 4:
			r.typeURL = string(f.Bytes)
		case 5:
			r.nonce = string(f.Bytes)
		case 6:
			r.removed = append(r.removed, string(f.Bytes))
		}
	}
	return r, nil
}

// bytesAt is like protofield.BytesAt, but treats an invalid message as empty.
func bytesAt(message []byte, path ...protowire.Number) []byte {
	value, _ := protofield.BytesAt(message, path...)
	return value
}
