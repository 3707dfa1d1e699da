package traefik

import (
	"slices"

	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
)

// GeneratedName is the name of the objects that complete a route, such as the Gateway of an HTTPRoute.
const GeneratedName = "reckon-requests"

// Every Service has this one port in the view. Traefik chooses the protocol by a port's name, number and
// appProtocol, and its HTTP/2 client for h2c ignores HTTP_PROXY.
const (
	portName   = "http"
	portNumber = 80
)

const (
	traefikAPIVersion = "traefik.io/v1alpha1"
	gatewayAPIVersion = "gateway.networking.k8s.io/v1"
)

// allowedAnnotations lists the NGINX annotations that Traefik sees. None of them can hold an address.
var allowedAnnotations = []string{
	"canary", "canary-weight", "canary-weight-total", "proxy-next-upstream", "proxy-next-upstream-tries", "proxy-next-upstream-timeout",
}

// vetter builds the objects that Traefik sees. It never copies a map or a list from the cluster, only
// single values, so a field that it does not name cannot get through.
type vetter struct {
	route     Route
	namespace string
	// entryPort is the port on which Traefik listens.
	entryPort int
	addressOf func(pod string, uid types.UID) string
	cluster   []*unstructured.Unstructured
}

// objects returns the whole content of the view.
func (v vetter) objects() []fields {
	out := v.routeObjects()
	for _, o := range v.cluster {
		switch {
		case isPodService(o):
			out = append(out, v.object("v1", kindService, o.GetName(),
				fields{"ports": []fields{{"name": portName, "port": portNumber, "protocol": "TCP"}}}))
		case o.GetKind() == kindEndpointSlice:
			out = append(out, v.endpointSlice(o))
		}
	}
	return out
}

func (v vetter) routeObjects() (out []fields) {
	if v.route.Kind == routers.None {
		return []fields{v.ingress(GeneratedName, v.route.Service, nil)}
	}
	o := find(v.cluster, v.route.ObjectKind(), v.route.Object)
	switch {
	case o == nil:
		return nil
	case v.route.Kind == routers.Traefik:
		return v.traefikService(o)
	case v.route.Kind == routers.GatewayAPI:
		return v.httpRoute(o)
	}
	return slices.Concat(v.nginxIngress(o, v.route.Service),
		v.nginxIngress(find(v.cluster, kindIngress, v.route.canaryIngress), v.route.CanaryService))
}

func (v vetter) object(apiVersion, kind, name string, spec fields) fields {
	return fields{"apiVersion": apiVersion, "kind": kind, "metadata": fields{"name": name, "namespace": v.namespace}, "spec": spec}
}

// endpointSlice keeps the conditions of the endpoints that are pods. It replaces their addresses, which
// may exist on the user's network.
func (v vetter) endpointSlice(o *unstructured.Unstructured) fields {
	var endpoints []fields
	for _, endpoint := range tree.MapsAt(o.Object, "endpoints") {
		pod := tree.MapAt(endpoint, "targetRef")
		if tree.StringAt(pod, "kind") != "Pod" {
			continue
		}
		address := v.addressOf(tree.StringAt(pod, "name"), types.UID(tree.StringAt(pod, "uid")))
		conditions := fields{}
		for _, name := range []string{"ready", "serving", "terminating"} {
			if value, ok := tree.Field(endpoint, "conditions", name).(bool); ok {
				conditions[name] = value
			}
		}
		endpoints = append(endpoints, fields{"addresses": []string{address}, "conditions": conditions})
	}
	labels := fields{discoveryv1.LabelServiceName: o.GetLabels()[discoveryv1.LabelServiceName]}
	return fields{
		"apiVersion": "discovery.k8s.io/v1", "kind": kindEndpointSlice,
		"metadata":    fields{"name": o.GetName(), "namespace": v.namespace, "labels": labels},
		"addressType": "IPv4", "endpoints": endpoints, "ports": []fields{{"name": portName, "port": portNumber, "protocol": "TCP"}},
	}
}

// ingress returns an Ingress that sends every request to one Service.
func (v vetter) ingress(name, service string, annotations fields) fields {
	backend := fields{"service": fields{"name": service, "port": fields{"number": portNumber}}}
	out := v.object("networking.k8s.io/v1", kindIngress, name,
		fields{"rules": []fields{{"http": fields{"paths": []fields{{"path": "/", "pathType": "Prefix", "backend": backend}}}}}})
	tree.MapAt(out, "metadata")["annotations"] = annotations
	return out
}

// nginxIngress returns the part of an Ingress that leads to service, if there is one. o may be nil.
func (v vetter) nginxIngress(o *unstructured.Unstructured, service string) []fields {
	if o == nil || !slices.Contains(backendNames(o), service) {
		return nil
	}
	annotations := fields{}
	for _, name := range allowedAnnotations {
		if value, ok := o.GetAnnotations()[v.route.annotationPrefix+"/"+name]; ok {
			annotations[nginxPrefix+"/"+name] = value
		}
	}
	return []fields{v.ingress(o.GetName(), service, annotations)}
}

func (v vetter) traefikService(o *unstructured.Unstructured) []fields {
	toService := fields{"kind": "Rule", "match": "PathPrefix(`/`)", "services": []fields{{"kind": kindTraefikService, "name": o.GetName()}}}
	return []fields{
		v.object(traefikAPIVersion, kindTraefikService, o.GetName(), fields{"weighted": fields{"services": v.weighted(v.route.backendsIn(o))}}),
		v.object(traefikAPIVersion, kindIngressRoute, GeneratedName, fields{"routes": []fields{toService}}),
	}
}

func (v vetter) httpRoute(o *unstructured.Unstructured) []fields {
	class := v.object(gatewayAPIVersion, "GatewayClass", GeneratedName, fields{"controllerName": "traefik.io/gateway-controller"})
	delete(tree.MapAt(class, "metadata"), "namespace")
	listener := fields{"name": portName, "port": v.entryPort, "protocol": "HTTP"}
	// Traefik relies on the defaults that the real CRDs would fill in.
	parent := fields{"group": "gateway.networking.k8s.io", "kind": "Gateway", "name": GeneratedName}
	backends := v.weighted(v.route.backendsIn(o))
	for _, backend := range backends {
		backend["group"] = ""
	}
	rule := fields{"matches": []fields{{"path": fields{"type": "PathPrefix", "value": "/"}}}, "backendRefs": backends}
	return []fields{
		class,
		v.object(gatewayAPIVersion, "Gateway", GeneratedName, fields{"gatewayClassName": GeneratedName, "listeners": []fields{listener}}),
		v.object(gatewayAPIVersion, kindHTTPRoute, o.GetName(), fields{"parentRefs": []fields{parent}, "rules": []fields{rule}}),
	}
}

// weighted returns the names and weights of the backends that the route carries.
func (v vetter) weighted(backends []fields) (out []fields) {
	for _, backend := range backends {
		if !v.route.carries(backend, v.cluster) {
			continue
		}
		weight, isSet := tree.Field(backend, "weight").(int64)
		if !isSet {
			weight = 1
		}
		out = append(out, fields{"kind": kindService, "name": serviceName(backend), "port": portNumber, "weight": weight})
	}
	return out
}

// backendsIn returns the weighted backends of a TraefikService, or of the first rule of an HTTPRoute
// that leads to the stable Service. Without such a rule, it takes one for the canary Service.
func (r Route) backendsIn(o *unstructured.Unstructured) []fields {
	for _, service := range []string{r.Service, r.CanaryService} {
		for _, rule := range ordinaryRules(o) {
			backends := tree.MapsAt(rule, "backendRefs")
			if slices.ContainsFunc(backends, func(b fields) bool { return serviceName(b) == service }) {
				return backends
			}
		}
	}
	return routelayout.OfKind(kindTraefikService).BackendsIn(o.Object)
}

// carries reports whether a backend gets requests. The Services of other workloads are not on the test
// cluster, so their share would count as failed.
func (r Route) carries(backend fields, objects []*unstructured.Unstructured) bool {
	name := serviceName(backend)
	service := find(objects, kindService, name)
	return name != "" && (name == r.Service || name == r.CanaryService || service != nil && isPodService(service))
}
