package xdsdiff

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	"google.golang.org/protobuf/proto"

	"reckon.dev/reckon/harness/util/protofield"
)

// kinds has the message type of each kind, and the noun with which summaries count it.
var kinds = map[Kind]struct {
	message proto.Message
	noun    string
}{
	Listener:  {(*listenerv3.Listener)(nil), "listener"},
	Route:     {(*routev3.RouteConfiguration)(nil), "route configuration"},
	Cluster:   {(*clusterv3.Cluster)(nil), "cluster"},
	Endpoints: {(*endpointv3.ClusterLoadAssignment)(nil), "endpoint list"},
	Extension: {(*corev3.TypedExtensionConfig)(nil), "extension configuration"},
}

// Compare returns the differences between two configurations, in a deterministic order. It compares
// the proxies that both have. The objects are those of both sides, and are used only for tracing.
func Compare(before, after Config, objects []Object) ([]Change, error) {
	w := &walker{tracer: newTracer(objects), wordings: map[string]*wording{}, hosts: map[hostPair][]*finding{}}
	compared := map[resourcePair][]*finding{}
	groups := newGrouper()
	for _, proxy := range slices.Sorted(maps.Keys(before)) {
		if _, ok := after[proxy]; !ok {
			continue
		}
		var findings []*finding
		for _, pair := range changedResources(before[proxy], after[proxy]) {
			found, ok := compared[pair]
			if !ok {
				var err error
				if found, err = w.compareResources(pair); err != nil {
					return nil, fmt.Errorf("proxy %s: %w", proxy, err)
				}
				compared[pair] = found
			}
			findings = append(findings, found...)
		}
		groups.add(proxy, findings)
	}
	return groups.changes(), nil
}

// resourcePair is a resource before and after. One of them may be nil.
type resourcePair struct{ before, after *Resource }

type resourceID struct {
	kind Kind
	name string
}

func idOf(r *Resource) resourceID { return resourceID{r.Kind, untranslatedName(r.Name)} }

// changedResources pairs resources by kind and name, and omits the pairs with equal bytes.
func changedResources(before, after []*Resource) []resourcePair {
	unpaired := make(map[resourceID]*Resource, len(after))
	for _, r := range after {
		unpaired[idOf(r)] = r
	}
	var pairs []resourcePair
	for _, r := range before {
		id := idOf(r)
		if other := unpaired[id]; other == nil || !bytes.Equal(r.Data, other.Data) {
			pairs = append(pairs, resourcePair{r, other})
		}
		delete(unpaired, id)
	}
	for _, r := range after {
		if unpaired[idOf(r)] != nil {
			pairs = append(pairs, resourcePair{nil, r})
		}
	}
	return pairs
}

func (w *walker) compareResources(pair resourcePair) ([]*finding, error) {
	var p position
	var values [2]any
	for i, r := range []*Resource{pair.before, pair.after} {
		if r == nil {
			continue
		}
		kind, ok := kinds[r.Kind]
		if !ok {
			return nil, fmt.Errorf("resource %q has the unknown kind %q", r.Name, r.Kind)
		}
		if _, err := protofield.Split(r.Data); err != nil {
			return nil, fmt.Errorf("%s %q is not a valid protobuf message: %w", kind.noun, r.Name, err)
		}
		values[i] = &message{desc: kind.message.ProtoReflect().Descriptor(), raw: r.Data}
		p = position{kind: r.Kind, resource: r.Name, noun: kind.noun, subjectKey: r.Name}
	}
	p.scope = &scope{before: values[0], after: values[1]}
	w.findings = nil
	w.compare(p, values[0], values[1])
	return w.findings, nil
}
