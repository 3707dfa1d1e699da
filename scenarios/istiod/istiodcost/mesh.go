package istiodcost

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

	"reckon.dev/reckon/harness/scenario/driver"
)

// proxiesNamespace is the namespace that the simulated proxies report (xdsfleet.Config.Namespace).
const proxiesNamespace = "mesh"

// rootNamespace is Istio's root namespace. Configuration in it applies to all proxies.
const rootNamespace = "istio-system"

// writers is the number of concurrent API writes.
const writers = 16

// namespaceOf assigns services to namespaces round-robin, starting with the proxies' namespace.
func (p *Params) namespaceOf(service int) string {
	if n := service % p.Namespaces; n > 0 {
		return fmt.Sprintf("%s-%d", proxiesNamespace, n)
	}
	return proxiesNamespace
}

// writeMesh creates the namespaces, Services, EndpointSlices and optional Sidecar before istiod
// starts.
func (p *Params) writeMesh(ctx context.Context, st *driver.Driver) error {
	for i := range p.Namespaces {
		if err := st.Client.Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: p.namespaceOf(i)}}); err != nil {
			return err
		}
	}
	if p.ServiceVisibility == ScopeNamespace {
		if err := st.Client.Create(ctx, ownNamespaceOnly()); err != nil {
			return err
		}
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(writers)
	for i := range p.services() {
		group.Go(func() error {
			for _, o := range []client.Object{p.service(i), p.slice(i)} {
				if err := st.Client.Create(ctx, o); err != nil {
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
func (p *Params) service(i int) *corev1.Service {
	return &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: serviceName(i), Namespace: p.namespaceOf(i)},
		Spec:       corev1.ServiceSpec{Ports: []corev1.ServicePort{{Name: portName, Port: port, TargetPort: intstr.FromInt32(port)}}},
	}
}

// slice returns a Service's EndpointSlice. No pods back its endpoints.
func (p *Params) slice(i int) *discoveryv1.EndpointSlice {
	s := &discoveryv1.EndpointSlice{
		ObjectMeta: metav1.ObjectMeta{Name: serviceName(i), Namespace: p.namespaceOf(i), Labels: map[string]string{
			discoveryv1.LabelServiceName: serviceName(i), discoveryv1.LabelManagedBy: "reckon",
		}},
		AddressType: discoveryv1.AddressTypeIPv4,
		Ports:       []discoveryv1.EndpointPort{{Name: new(portName), Port: new(int32(port)), Protocol: new(corev1.ProtocolTCP)}},
	}
	for j := range p.endpointsOf(i) {
		s.Endpoints = append(s.Endpoints, discoveryv1.Endpoint{
			Addresses: []string{address(i*p.EndpointsPerService + j)}, Conditions: discoveryv1.EndpointConditions{Ready: new(true)},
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

// fullPushFilter returns an EnvoyFilter that triggers a full push of clusters, endpoints, listeners
// and routes to every sidecar. None of those generators skips EnvoyFilter changes or knows what a
// filter in the root namespace affects (pilot/pkg/xds/cds.go:34, eds.go:103, lds.go:35 and
// rds.go:32, istio 1.31). It matches only gateways, so the sidecars' configuration stays the same.
func fullPushFilter() *unstructured.Unstructured {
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
