package syntheticmesh

import (
	"strings"
	"testing"
)

// The objects that Create writes must match the model's input.
func TestTheMeshHasTheEndpointsOfTheLoad(t *testing.T) {
	t.Parallel()
	p := Mesh{Endpoints: 2005, EndpointsPerService: 10, Namespaces: 10, HasSidecar: true}
	seen, visible := map[string]bool{}, 0
	for i := range p.Services() {
		service, slice := p.service(i), p.slice(i)
		if service.Name != slice.Labels["kubernetes.io/service-name"] || service.Namespace != slice.Namespace ||
			len(service.Spec.Selector) > 0 {
			t.Fatalf("service %s/%s and slice %s/%s", service.Namespace, service.Name, slice.Namespace, slice.Name)
		}
		for _, e := range slice.Endpoints {
			if seen[e.Addresses[0]] || !strings.HasPrefix(e.Addresses[0], "10.64.") {
				t.Fatalf("address %s twice, or not of endpoints", e.Addresses[0])
			}
			seen[e.Addresses[0]] = true
			if slice.Namespace == proxiesNamespace {
				visible++
			}
		}
	}
	if l := p.Load(1); len(seen) != l.Endpoints || visible != l.EndpointsPerProxy {
		t.Errorf("%d endpoints, %d visible, want %+v", len(seen), visible, l)
	}
}
