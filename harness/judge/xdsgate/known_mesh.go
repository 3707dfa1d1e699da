package xdsgate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/xdsdiff"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// mesh holds the parts of the user's configuration that decide whether a known change concerns it.
type mesh struct {
	specs map[xdsdiff.Source]*spec
	// destinationRules holds the DestinationRules by their fully qualified host.
	destinationRules map[string][]*spec
	// defaultExports holds, by kind, the default exportTo of the mesh config.
	defaultExports map[string][]string
}

// spec has the relevant fields of several Istio kinds.
type spec struct {
	Host          string
	Hosts         []string
	ExportTo      []string
	Gateways      []string
	Selector      map[string]any
	TrafficPolicy trafficPolicy
	Rules         []struct {
		BackendRefs []struct{ Name, Namespace string }
	}
	Subsets []struct {
		Name          string
		TrafficPolicy trafficPolicy
	}
}

type trafficPolicy struct{ TLS *struct{} }

func newMesh(side *Side) *mesh {
	m := &mesh{specs: map[xdsdiff.Source]*spec{}, destinationRules: map[string][]*spec{}}
	for _, o := range side.Objects {
		s := &spec{}
		if json.Unmarshal(o.Spec, s) != nil {
			s = &spec{} // another kind uses one of the field names differently
		}
		m.specs[o.ID()] = s
		if o.Kind == "DestinationRule" {
			if !strings.Contains(s.Host, ".") {
				s.Host += "." + o.Namespace + ".svc.cluster.local"
			}
			m.destinationRules[s.Host] = append(m.destinationRules[s.Host], s)
		}
	}
	list := func(key string) []string {
		values, _ := side.MeshConfig[key].([]any)
		return lists.Map(values, func(v any) string { s, _ := v.(string); return s })
	}
	services := list("defaultServiceExportTo")
	m.defaultExports = map[string][]string{"Service": services, "ServiceEntry": services,
		"VirtualService": list("defaultVirtualServiceExportTo")}
	return m
}

// namespaceOf returns the namespace of a proxy, whose name is "namespace/workload".
func namespaceOf(proxy string) string {
	namespace, _, _ := strings.Cut(proxy, "/")
	return namespace
}

func tracedTo(kind string) func(*mesh, xdsdiff.Occurrence) bool {
	return func(_ *mesh, o xdsdiff.Occurrence) bool {
		return slices.ContainsFunc(o.Sources, func(s xdsdiff.Source) bool { return s.Kind == kind })
	}
}

// isFromRoute is like tracedTo for a TLSRoute or a TCPRoute. istiod does not name these in the filter
// chains of a gateway, which are traced only to the route's backends.
func isFromRoute(kind string) func(*mesh, xdsdiff.Occurrence) bool {
	return func(m *mesh, o xdsdiff.Occurrence) bool {
		isListener := bytes.Contains(o.Before, []byte(`"envoy.filters.network.tcp_proxy"`))
		return tracedTo(kind)(m, o) || isListener && slices.ContainsFunc(o.Sources, func(s xdsdiff.Source) bool {
			return s.Kind == "Service" && m.isBackend(s, kind)
		})
	}
}

// isBackend reports whether a route of a kind sends traffic to a Service.
func (m *mesh) isBackend(service xdsdiff.Source, kind string) bool {
	for route, spec := range m.specs {
		for _, rule := range spec.Rules {
			for _, backend := range rule.BackendRefs {
				if route.Kind == kind && backend.Name == service.Name && cmp.Or(backend.Namespace, route.Namespace) == service.Namespace {
					return true
				}
			}
		}
	}
	return false
}

// inheritsTLSMode reports whether o is in a subset without TLS settings of a rule that has some.
func (m *mesh) inheritsTLSMode(o xdsdiff.Occurrence) bool {
	cluster, _ := recording.ParseClusterName(o.Resource)
	for _, rule := range m.destinationRules[cluster.Host] {
		for _, subset := range rule.Subsets {
			if subset.Name == cluster.Subset && subset.TrafficPolicy.TLS == nil && rule.TrafficPolicy.TLS != nil {
				return true
			}
		}
	}
	return false
}

// isFromForeignGateway reports whether o comes from an Istio Gateway that selects a Gateway API
// gateway in another namespace, or from a VirtualService of such a Gateway.
func (m *mesh) isFromForeignGateway(o xdsdiff.Occurrence) bool {
	isForeign := func(namespace, name string) bool {
		gateway := m.specs[xdsdiff.Source{Kind: "Gateway", Namespace: namespace, Name: name}]
		if gateway == nil {
			return false
		}
		selected, _ := gateway.Selector["gateway.networking.k8s.io/gateway-name"].(string)
		return selected != "" && m.specs[xdsdiff.Source{Kind: "Gateway", Namespace: namespace, Name: selected}] == nil
	}
	return slices.ContainsFunc(o.Sources, func(s xdsdiff.Source) bool {
		if vs := m.specs[s.ID()]; vs != nil && s.Kind == "VirtualService" {
			return slices.ContainsFunc(vs.Gateways, func(gateway string) bool {
				namespace, name, isQualified := strings.Cut(gateway, "/")
				return isQualified && isForeign(namespace, name) || isForeign(s.Namespace, gateway)
			})
		}
		return s.Kind == "Gateway" && isForeign(s.Namespace, s.Name)
	})
}

// isNewlyExported reports whether o is only on proxies in the namespaces that a default exportTo
// lists beside ".".
func (m *mesh) isNewlyExported(o xdsdiff.Occurrence) bool {
	sources := o.Sources
	if cluster, _ := recording.ParseClusterName(o.Resource); cluster.Host == "kubernetes.default.svc.cluster.local" {
		sources = []xdsdiff.Source{{Kind: "Service", Namespace: "default"}} // it is in no manifest
	}
	return slices.ContainsFunc(sources, func(s xdsdiff.Source) bool {
		exports := m.defaultExports[s.Kind]
		return slices.Contains(exports, ".") && !slices.ContainsFunc(o.Proxies, func(proxy string) bool {
			return namespaceOf(proxy) == s.Namespace || !slices.Contains(exports, namespaceOf(proxy))
		})
	})
}

// hasAmbiguousHost reports whether o is traced to services in several namespaces that share a host.
func (m *mesh) hasAmbiguousHost(o xdsdiff.Occurrence) bool {
	namespaces := map[string]string{} // by host
	for _, s := range o.Sources {
		var hosts []string
		if s.Kind == "Service" {
			hosts = []string{s.Name + "." + s.Namespace + ".svc.cluster.local"}
		} else if entry := m.specs[s.ID()]; entry != nil && s.Kind == "ServiceEntry" {
			hosts = entry.Hosts
		}
		for _, host := range hosts {
			if other, seen := namespaces[host]; seen && other != s.Namespace {
				return true
			}
			namespaces[host] = s.Namespace
		}
	}
	return false
}

// hasUnmergedRules reports whether o's host has DestinationRules that differ in exportTo.
func (m *mesh) hasUnmergedRules(o xdsdiff.Occurrence) bool {
	cluster, _ := recording.ParseClusterName(o.Resource)
	rules := m.destinationRules[cluster.Host]
	return slices.ContainsFunc(rules, func(r *spec) bool { return !slices.Equal(union(r.ExportTo, nil), union(rules[0].ExportTo, nil)) })
}
