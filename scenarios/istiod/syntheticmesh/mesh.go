// Package syntheticmesh creates the Services, endpoints and Istio resources that istiod sends to the
// simulated proxies. Package memmodel was fitted to meshes of this form.
package syntheticmesh

import (
	"context"
	"fmt"
	"net/netip"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/model/istiod/memmodel"
)

// proxiesNamespace is the namespace that the simulated proxies report (xdsfleet.Config.Namespace).
const proxiesNamespace = "mesh"

// rootNamespace is Istio's root namespace. Configuration in it applies to all proxies.
const rootNamespace = "istio-system"

// writers is the number of concurrent API writes.
const writers = 16

// Mesh describes the Services of a mesh.
type Mesh struct {
	Endpoints, EndpointsPerService int
	// Namespaces is the number of namespaces that share the Services. The proxies run in the first.
	Namespaces int
	// HasSidecar limits the proxies to the Services of their own namespace, with a Sidecar resource.
	HasSidecar bool
}

// Services returns the number of Services needed for the endpoints.
func (m Mesh) Services() int {
	return (m.Endpoints + m.EndpointsPerService - 1) / m.EndpointsPerService
}

// endpointsOf returns the number of endpoints of a Service. The last may have fewer than
// EndpointsPerService.
func (m Mesh) endpointsOf(service int) int {
	return min(m.EndpointsPerService, m.Endpoints-service*m.EndpointsPerService)
}

// Load returns the memory model's input for a replica with the given connections.
func (m Mesh) Load(connections int) memmodel.Load {
	l := memmodel.Load{Connections: connections, Endpoints: m.Endpoints, EndpointsPerProxy: m.Endpoints}
	if m.HasSidecar {
		l.EndpointsPerProxy = 0
		for i := 0; i < m.Services(); i += m.Namespaces {
			l.EndpointsPerProxy += m.endpointsOf(i)
		}
	}
	return l
}

// namespaceOf assigns services to namespaces round-robin, starting with the proxies' namespace.
func (m Mesh) namespaceOf(service int) string {
	if n := service % m.Namespaces; n > 0 {
		return fmt.Sprintf("%s-%d", proxiesNamespace, n)
	}
	return proxiesNamespace
}

// Create creates the namespaces, Services, EndpointSlices and optional Sidecar.
func (m Mesh) Create(ctx context.Context, c client.Client) error {
	for i := range m.Namespaces {
		if err := c.Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: m.namespaceOf(i)}}); err != nil {
			return err
		}
	}
	if m.HasSidecar {
		if err := c.Create(ctx, ownNamespaceOnly()); err != nil {
			return err
		}
	}
	return m.CreateServices(ctx, c, 0, m.Services())
}

// CreateServices creates the Services with the indexes from to end-1, and their EndpointSlices. Their
// namespaces must exist.
func (m Mesh) CreateServices(ctx context.Context, c client.Client, from, end int) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(writers)
	for i := from; i < end; i++ {
		group.Go(func() error {
			for _, o := range []client.Object{m.service(i), m.slice(i)} {
				if err := c.Create(ctx, o); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return group.Wait()
}

func serviceName(i int) string { return fmt.Sprintf("service-%d", i) }

// The port of every Service. Its name marks it as HTTP, so all Services share one listener, as in a
// typical mesh.
const (
	portName = "http"
	port     = 8080
)

// service returns a Service without a selector, so that only the script writes its endpoints.
func (m Mesh) service(i int) *corev1.Service {
	return &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: serviceName(i), Namespace: m.namespaceOf(i)},
		Spec:       corev1.ServiceSpec{Ports: []corev1.ServicePort{{Name: portName, Port: port, TargetPort: intstr.FromInt32(port)}}},
	}
}

// slice returns a Service's EndpointSlice. No pods back its endpoints.
func (m Mesh) slice(i int) *discoveryv1.EndpointSlice {
	s := &discoveryv1.EndpointSlice{
		ObjectMeta: metav1.ObjectMeta{Name: serviceName(i), Namespace: m.namespaceOf(i), Labels: map[string]string{
			discoveryv1.LabelServiceName: serviceName(i), discoveryv1.LabelManagedBy: "reckon",
		}},
		AddressType: discoveryv1.AddressTypeIPv4,
		Ports:       []discoveryv1.EndpointPort{{Name: new(portName), Port: new(int32(port)), Protocol: new(corev1.ProtocolTCP)}},
	}
	for j := range m.endpointsOf(i) {
		s.Endpoints = append(s.Endpoints, discoveryv1.Endpoint{
			Addresses: []string{address(i*m.EndpointsPerService + j)}, Conditions: discoveryv1.EndpointConditions{Ready: new(true)},
		})
	}
	return s
}

// address returns a unique endpoint IP outside the proxies' range, 10.128.0.0/9.
func address(endpoint int) string {
	return netip.AddrFrom4([4]byte{10, 64, byte(endpoint >> 8), byte(endpoint)}).String()
}

// ownNamespaceOnly returns a Sidecar that limits proxies to the Services of their own namespace.
func ownNamespaceOnly() *unstructured.Unstructured {
	return istioObject("v1", "Sidecar", proxiesNamespace, map[string]any{
		"egress": []any{map[string]any{"hosts": []any{"./*"}}},
	})
}

// FullPushFilter returns an EnvoyFilter that triggers a full push of clusters, endpoints, listeners
// and routes to every sidecar. None of those generators skips EnvoyFilter changes or knows what a
// filter in the root namespace affects (pilot/pkg/xds/cds.go:34, eds.go:103, lds.go:35 and
// rds.go:32, istio 1.31). It matches only gateways, so the sidecars' configuration stays the same.
func FullPushFilter() *unstructured.Unstructured {
	return istioObject("v1alpha3", "EnvoyFilter", rootNamespace, map[string]any{
		"configPatches": []any{map[string]any{
			"applyTo": "CLUSTER", "match": map[string]any{"context": "GATEWAY"},
			"patch": map[string]any{"operation": "MERGE", "value": map[string]any{}},
		}},
	})
}

func istioObject(version, kind, namespace string, spec map[string]any) *unstructured.Unstructured {
	o := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
	o.SetGroupVersionKind(schema.GroupVersionKind{Group: "networking.istio.io", Version: version, Kind: kind})
	o.SetNamespace(namespace)
	o.SetName("reckon")
	return o
}
