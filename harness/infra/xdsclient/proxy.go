package xdsclient

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	core "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	discovery "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"
	"google.golang.org/protobuf/proto"

	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/recording"
)

// Proxy is the stream of one simulated proxy.
type Proxy struct {
	client *Client
	name   string
	types  []recording.XDSType
	out    *outbox // its context ends with the stream

	mu sync.Mutex
	// config holds the received resources by name. For a type that is not subscribed to by wildcard, a
	// nil resource marks a subscription that has no resource.
	config map[recording.XDSType]map[string]*resource
	// subscriptions counts the requests that subscribed to resources.
	subscriptions int
	// version is that of the last cluster response.
	version PushVersion
	// probes counts the probes, and probed is the last one answered, in a response of probedVersion.
	probes        int
	probed        string
	probedVersion PushVersion
	changed       chan struct{} // closed and replaced after each response
}

// dependentTypes maps each type that Envoy subscribes to by wildcard to the types that it refers to.
var dependentTypes = map[recording.XDSType][]recording.XDSType{
	recording.XDSCluster:  {recording.XDSEndpoints},
	recording.XDSListener: {recording.XDSRoute, recording.XDSExtension},
}

// Connect records a proxy and opens its stream, without waiting for a response.
func (c *Client) Connect(spec recording.XDSProxy, node *core.Node) (*Proxy, error) {
	if c.connErr != nil {
		return nil, fmt.Errorf("proxy %s: %w", spec.Name, c.connErr)
	}
	if _, err := proto.Marshal(node); err != nil { // would otherwise end the stream, and with it the run
		return nil, fmt.Errorf("proxy %s: %w", spec.Name, err)
	}
	ctx, end := context.WithCancelCause(c.ctx)
	p := &Proxy{client: c, name: spec.Name, types: spec.Types, out: &outbox{ctx: ctx, wake: make(chan struct{}, 1)},
		config: map[recording.XDSType]map[string]*resource{}, changed: make(chan struct{})}
	if len(p.types) == 0 {
		p.types = recording.XDSTypes()
	}
	c.cfg.Record(recording.XDS{Proxy: &spec})
	identity := proto.CloneOf(node)
	for _, typ := range p.types {
		p.config[typ] = map[string]*resource{}
		if dependentTypes[typ] != nil {
			p.out.send(&discovery.DeltaDiscoveryRequest{Node: identity, TypeUrl: typeURL(typ)})
			identity = nil // only the first request carries it
		}
	}
	c.streams.Go(func() {
		err := fmt.Errorf("the xDS stream of proxy %s ended: %w", p.name, c.stream(p.out, p.handle))
		end(err)
		if c.ctx.Err() == nil {
			c.cfg.OnFailure(err)
		}
	})
	return p, nil
}

// handle acknowledges a response, records it, and updates the subscriptions that depend on it.
func (p *Proxy) handle(r response) error {
	p.out.send(&discovery.DeltaDiscoveryRequest{TypeUrl: r.TypeUrl, ResponseNonce: r.Nonce})
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.changed)
	p.changed = make(chan struct{})
	if r.TypeUrl == typeURL(recording.XDSEndpoints) && !p.removeProbes(&r) {
		return nil
	}
	i := slices.IndexFunc(p.types, func(typ recording.XDSType) bool { return typeURL(typ) == r.TypeUrl })
	if i < 0 {
		return nil
	}
	typ := p.types[i]
	if typ == recording.XDSCluster {
		p.version = r.version
	}
	update, err := p.apply(typ, r)
	if err != nil {
		return err
	}
	p.client.cfg.Record(recording.XDS{Response: update})
	for _, dependent := range dependentTypes[typ] {
		if p.config[dependent] != nil && len(update.Changed)+len(update.Removed) > 0 {
			p.resubscribe(dependent, typ)
		}
	}
	return nil
}

// apply stores the resources of a response, and returns the record of what changed.
func (p *Proxy) apply(typ recording.XDSType, r response) (*recording.XDSResponse, error) {
	update := &recording.XDSResponse{Proxy: p.name, Type: typ, Bytes: r.bytes}
	config, isWildcard := p.config[typ], dependentTypes[typ] != nil
	for _, name := range r.RemovedResources {
		if config[name] != nil {
			update.Removed = append(update.Removed, name)
			config[name] = nil
			if isWildcard {
				delete(config, name)
			}
		}
	}
	for _, received := range r.Resources {
		old, isSubscribed := config[received.Name]
		if !isSubscribed && !isWildcard { // sent before istiod saw the unsubscription
			continue
		}
		now, err := p.client.intern(typ, received.Name, received.GetResource().GetValue())
		if err != nil {
			return nil, err
		}
		if now != old {
			config[received.Name], update.Changed = now, append(update.Changed, now.id)
		}
	}
	return update, nil
}

// resubscribe subscribes to exactly those resources of a type that the resources of parent refer to.
func (p *Proxy) resubscribe(typ, parent recording.XDSType) {
	config, unused := p.config[typ], maps.Clone(p.config[typ])
	r := &discovery.DeltaDiscoveryRequest{TypeUrl: typeURL(typ)}
	for _, from := range p.config[parent] {
		for _, name := range from.refs[typ] {
			delete(unused, name)
			if _, ok := config[name]; !ok {
				config[name] = nil
				r.ResourceNamesSubscribe = append(r.ResourceNamesSubscribe, name)
			}
		}
	}
	dropped := &recording.XDSResponse{Proxy: p.name, Type: typ}
	for _, name := range slices.Sorted(maps.Keys(unused)) {
		if config[name] != nil {
			dropped.Removed = append(dropped.Removed, name)
		}
		delete(config, name)
		r.ResourceNamesUnsubscribe = append(r.ResourceNamesUnsubscribe, name)
	}
	if len(dropped.Removed) > 0 {
		p.client.cfg.Record(recording.XDS{Response: dropped})
	}
	if len(r.ResourceNamesSubscribe)+len(r.ResourceNamesUnsubscribe) > 0 {
		p.subscriptions++
		p.out.send(r)
	}
}

// A probe is a subscription to the endpoints of a service that does not exist. istiod handles the
// requests and pushes of a stream one at a time, so the answer proves that everything earlier has
// arrived. It carries the version of the last push that istiod considered for the proxy, even if it
// sent nothing (pushConnectionDelta and processDeltaRequest, pilot/pkg/xds/delta.go, 1.31).
const probeSuffix = ".probe.reckon.invalid"

// probeInterval is the delay between probes while a push is still queued in istiod.
const probeInterval = 20 * time.Millisecond

// removeProbes takes the answers to probes out of an endpoints response, and reports whether
// anything is left.
func (p *Proxy) removeProbes(r *response) bool {
	isProbe := func(name string) bool {
		if name == p.probeName() {
			p.probed, p.probedVersion = name, r.version
		}
		return strings.HasSuffix(name, probeSuffix)
	}
	r.Resources = slices.DeleteFunc(r.Resources, func(received *discovery.Resource) bool { return isProbe(received.Name) })
	r.RemovedResources = slices.DeleteFunc(r.RemovedResources, isProbe)
	return len(r.Resources)+len(r.RemovedResources) > 0
}

func (p *Proxy) probeName() string { return fmt.Sprintf("outbound|1||n%d%s", p.probes, probeSuffix) }

// AwaitCurrent waits until istiod has answered all subscriptions and has sent everything up to the
// given version. Calls must not overlap.
func (p *Proxy) AwaitCurrent(ctx context.Context, version PushVersion) error {
	return poll.Until(ctx, probeInterval, func(ctx context.Context) (isCurrent bool, err error) {
		p.mu.Lock()
		p.probes++
		probe, subscriptions := []string{p.probeName()}, p.subscriptions
		p.mu.Unlock()
		p.out.send(&discovery.DeltaDiscoveryRequest{TypeUrl: typeURL(recording.XDSEndpoints), ResourceNamesSubscribe: probe})
		defer p.out.send(&discovery.DeltaDiscoveryRequest{TypeUrl: typeURL(recording.XDSEndpoints), ResourceNamesUnsubscribe: probe})
		err = p.await(ctx, func() bool {
			isCurrent = p.subscriptions == subscriptions && p.probedVersion >= version
			return p.probed == probe[0]
		})
		return isCurrent, err
	})
}

// AwaitCluster waits until the proxy has the named cluster, and returns a version that includes it.
func (p *Proxy) AwaitCluster(ctx context.Context, name string) (version PushVersion, err error) {
	err = p.await(ctx, func() bool {
		version = p.version
		return p.config[recording.XDSCluster][name] != nil
	})
	return version, err
}

// await waits until isMet, which is called with the lock held, returns true.
func (p *Proxy) await(ctx context.Context, isMet func() bool) error {
	for {
		p.mu.Lock()
		met, changed := isMet(), p.changed
		p.mu.Unlock()
		if met {
			return nil
		}
		select {
		case <-changed:
		case <-p.out.ctx.Done():
			return context.Cause(p.out.ctx)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
