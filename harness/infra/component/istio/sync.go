package istio

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/infra/xdsclient"
	"reckon.dev/reckon/harness/recording"
)

// markerNamespace holds a ServiceEntry that no other namespace can see.
const markerNamespace = "reckon-sync"

const (
	// syncInterval is how often istiod's metrics and push status are read during a Sync.
	syncInterval = 25 * time.Millisecond
	// markerInterval is how long a Sync waits for the proxies before it advances the marker again.
	markerInterval = 5 * time.Second
	// syncTimeout limits the wait for evidence that never comes, such as the event for a write that
	// changed nothing.
	syncTimeout = 10 * time.Minute
)

// marker finds the push that includes all changes that istiod has seen. It renames the host of a
// ServiceEntry, and waits until its own proxy, which is not recorded, receives the new cluster.
type marker struct {
	client *xdsclient.Client
	proxy  *xdsclient.Proxy
	round  int
}

func (m *marker) host() string { return fmt.Sprintf("n%d.marker.reckon.invalid", m.round) }

func markerObject(kind string, spec map[string]any) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{"apiVersion": "networking.istio.io/v1beta1", "kind": kind,
		"metadata": map[string]any{"namespace": markerNamespace, "name": "marker"}, "spec": spec}}
}

func (s *Session) createMarker(ctx context.Context) error {
	for _, o := range []client.Object{
		&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: markerNamespace}},
		markerObject("Sidecar", map[string]any{"egress": []any{map[string]any{"hosts": []any{"./*"}}}}),
		markerObject("ServiceEntry", map[string]any{"hosts": []any{s.marker.host()}, "exportTo": []any{"."}, "resolution": "NONE",
			"ports": []any{map[string]any{"number": int64(80), "name": "http", "protocol": "HTTP"}}}),
	} {
		if err := s.cfg.Kube.Create(ctx, o); err != nil {
			return fmt.Errorf("preparing namespace %s, which Reckon reserves: %w", markerNamespace, err)
		}
	}
	return nil
}

// connectMarker connects the marker's proxy, which subscribes only to clusters.
func (s *Session) connectMarker() error {
	spec := recording.XDSProxy{Name: "marker", Namespace: markerNamespace, Pod: "marker", IP: "192.0.2.1",
		Types: []recording.XDSType{recording.XDSCluster}}
	node, err := s.injector.node(spec)
	if err != nil {
		return err
	}
	s.marker.client = s.newClient(func(recording.XDS) {})
	s.marker.proxy, err = s.marker.client.Connect(spec, node)
	return err
}

// Sync waits until istiod has seen the written objects and every proxy has received the resulting
// pushes, and records that moment.
func (s *Session) Sync(ctx context.Context, name string, written ...client.Object) error {
	if s.client == nil {
		return errNotStarted
	}
	ctx, cancel := context.WithTimeoutCause(ctx, syncTimeout,
		fmt.Errorf("waiting for istiod to send the current configuration: %w within %s", component.ErrStateNotReached, syncTimeout))
	defer cancel()
	if err := s.awaitEvents(ctx, written); err != nil {
		return err
	}
	if err := s.settle(ctx); err != nil {
		return err
	}
	s.cfg.Record(recording.XDS{Synced: name})
	return nil
}

// settle waits until every proxy has the configuration for all changes that istiod has seen.
func (s *Session) settle(ctx context.Context) error {
	version, err := s.advanceMarker(ctx)
	if err != nil {
		return err
	}
	if err := s.awaitVersion(ctx, version); err != nil {
		return err
	}
	s.events, err = s.countEvents(ctx)
	return err
}

// awaitVersion waits until every proxy has received everything up to a version, and advances the marker again
// if that takes long. The marker's proxy can report the version of a push with only endpoints, if istiod merged
// that with the push before. The other proxies never report such a version, so they need a later one
// (pushConnectionDelta, pilot/pkg/xds/delta.go:155, 1.31).
func (s *Session) awaitVersion(ctx context.Context, version xdsclient.PushVersion) error {
	awaitProxies := func(ctx context.Context) error {
		group, ctx := errgroup.WithContext(ctx)
		group.SetLimit(32)
		for _, p := range s.proxies {
			group.Go(func() error { return p.AwaitCurrent(ctx, version) })
		}
		return group.Wait()
	}
	return awaitWithRetrigger(ctx, awaitProxies, func(ctx context.Context) error {
		_, err := s.advanceMarker(ctx)
		return err
	})
}

// awaitWithRetrigger calls await, and calls trigger after each markerInterval until await returns or trigger fails.
func awaitWithRetrigger(ctx context.Context, await, trigger func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- await(ctx) }()
	for {
		select {
		case err := <-done:
			return err
		case <-time.After(markerInterval):
			if err := trigger(ctx); err != nil {
				cancel()
				<-done
				return err
			}
		}
	}
}

// advanceMarker returns the version of the push that has the marker's next host. A push publishes the
// status of the previous one, until the next push or a timer replaces it (Push and
// periodicRefreshMetrics, pilot/pkg/xds/discovery.go, 1.31), so the status is read throughout.
func (s *Session) advanceMarker(ctx context.Context) (version xdsclient.PushVersion, err error) {
	s.marker.round++
	patch := fmt.Appendf(nil, `{"spec":{"hosts":[%q]}}`, s.marker.host())
	if err := s.cfg.Kube.Patch(ctx, markerObject("ServiceEntry", nil), client.RawPatch(types.MergePatchType, patch)); err != nil {
		return 0, fmt.Errorf("updating the ServiceEntry in namespace %s: %w", markerNamespace, err)
	}
	for {
		brief, cancel := context.WithTimeout(ctx, syncInterval)
		version, err = s.marker.proxy.AwaitCluster(brief, "outbound|80||"+s.marker.host())
		isPending := err != nil && brief.Err() != nil
		cancel()
		if err := s.readPushStatus(ctx); err != nil {
			return 0, poll.PreferContextCause(ctx, err)
		}
		if !isPending {
			return version, err
		}
	}
}

// registryKinds maps Kubernetes kinds to their names in pilot_k8s_reg_events.
var registryKinds = map[string]string{"Namespace": "Namespaces", "Service": "Services", "Pod": "Pods", "EndpointSlice": "EndpointSlice"}

// awaitEvents waits until istiod has counted an event for each written object that it watches. The
// marker cannot show that, because istiod has a separate watch for each kind.
func (s *Session) awaitEvents(ctx context.Context, written []client.Object) error {
	want := map[string]float64{}
	for _, o := range written {
		gvk, err := s.cfg.Kube.GroupVersionKindFor(o)
		if err != nil {
			return err
		}
		kind, namespace := registryKinds[gvk.Kind], o.GetNamespace()
		if strings.HasSuffix(gvk.Group, ".istio.io") {
			kind = gvk.Kind
		} else if gvk.Kind == "Namespace" {
			namespace = o.GetName()
		}
		if kind == "" {
			continue
		}
		if isWatched, err := s.isDiscovered(ctx, namespace); err != nil {
			return err
		} else if isWatched {
			want[kind]++
		}
	}
	return poll.Until(ctx, syncInterval, func(ctx context.Context) (bool, error) {
		now, err := s.countEvents(ctx)
		for kind, n := range want {
			if now[kind] < s.events[kind]+n {
				return false, err
			}
		}
		return true, err
	})
}

// isDiscovered reports whether the mesh config's discoverySelectors select a namespace.
func (s *Session) isDiscovered(ctx context.Context, name string) (bool, error) {
	selectors := s.injector.mesh.DiscoverySelectors
	if len(selectors) == 0 {
		return true, nil
	}
	var namespace corev1.Namespace
	if err := s.cfg.Kube.Get(ctx, client.ObjectKey{Name: name}, &namespace); err != nil {
		return false, err
	}
	return slices.ContainsFunc(selectors, func(from metav1.LabelSelector) bool {
		selector, err := metav1.LabelSelectorAsSelector(&from)
		return err == nil && selector.Matches(labels.Set(namespace.Labels))
	}), nil
}

func (s *Session) countEvents(ctx context.Context) (map[string]float64, error) {
	samples, err := s.readMetrics(ctx, "pilot_k8s_reg_events", "pilot_k8s_cfg_events")
	events := map[string]float64{}
	for _, sample := range samples {
		events[sample.Labels["type"]] += sample.Value
	}
	return events, err
}
