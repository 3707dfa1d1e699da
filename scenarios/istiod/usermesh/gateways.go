package usermesh

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

const (
	gatewayNameLabel  = "gateway.networking.k8s.io/gateway-name"
	managedLabel      = "gateway.istio.io/managed"
	gatewayController = "istio.io/gateway-controller"
)

// builtinClasses maps the GatewayClasses that istiod creates to their controllers.
var builtinClasses = map[string]string{"istio": gatewayController, "istio-remote": "istio.io/unmanaged-gateway",
	"istio-waypoint": "istio.io/mesh-controller", "istio-east-west": "istio.io/eastwest-controller"}

// controllerOf returns the controller of a Gateway API Gateway, or "" if its class is unknown.
func (l *loader) controllerOf(gateway manifest.Object) string {
	name := tree.StringAt(gateway.Object, "spec", "gatewayClassName")
	if class, ok := l.byID[objectID{kindGatewayClass, "", name}]; ok {
		return tree.StringAt(class.Object, "spec", "controllerName")
	}
	return builtinClasses[name]
}

func (l *loader) isWaypoint(gateway manifest.Object) bool {
	controller := l.controllerOf(gateway)
	return controller == builtinClasses["istio-waypoint"] || controller == builtinClasses["istio-east-west"]
}

// findGateways generates a workload for each Gateway that selects none. Gateways are usually installed
// from Istio's charts or by istiod, and so are missing from the manifests.
func (l *loader) findGateways() {
	gateways := lists.Filter(l.workloads, func(w *workload) bool { return w.proxy == Gateway })
	known := len(gateways)
	ensure := func(selector map[string]string, namespace string, generate func() *workload) {
		if !slices.ContainsFunc(gateways, func(w *workload) bool {
			return (namespace == "" || w.namespace == namespace) && labels.ValidatedSetSelector(selector).Matches(labels.Set(w.variants[0]))
		}) {
			w := generate()
			w.proxy = Gateway
			l.claimName(w, "gateway")
			gateways = append(gateways, w)
		}
	}
	for _, o := range l.byKind[kindGateway] {
		if l.controllerOf(o) != gatewayController {
			continue
		}
		w := managedGateway(o)
		selector := w.service.Spec.Selector
		if service, ok := l.byID[objectID{kindService, w.namespace, w.name}]; ok {
			selector = labelsAt(service.Object, "spec", "selector")
			maps.Copy(w.variants[0], selector)
		}
		ensure(selector, w.namespace, func() *workload { return w })
	}
	// These come second, because they may select the pods of a Gateway API Gateway.
	selected := l.objectsOf(kindIstioGateway)
	podsOf := func(o Object) map[string]string { return labelsAt(o.Content.Object, "spec", "selector") }
	// A gateway that is generated for a narrow selector may also match a wider one.
	slices.SortStableFunc(selected, func(a, b Object) int { return len(podsOf(b)) - len(podsOf(a)) })
	for _, o := range slices.Concat(selected, l.objectsOf(kindIngress)) {
		selector := podsOf(o)
		if kindOf(o.Content) == kindIngress {
			selector = map[string]string{"istio": cmp.Or(l.Settings.meshString("ingressSelector"), "ingressgateway")}
		}
		ensure(selector, "", func() *workload { return l.selectedGateway(o, selector) })
	}
	names := lists.Map(gateways[known:], (*workload).key)
	l.note("Gateway workloads are not in the manifests, and were generated with default settings", names)
}

var notInName = regexp.MustCompile(`[^a-z0-9]+`)

// selectedGateway returns a gateway for the selector of an Istio Gateway. Its name and ports depend only
// on the selector, and match those of a default installation.
func (l *loader) selectedGateway(o Object, selector map[string]string) *workload {
	if len(selector) == 0 {
		selector = map[string]string{"istio": "ingressgateway"}
	}
	name := cmp.Or(selector["istio"], selector["app"], selector[slices.Min(slices.Collect(maps.Keys(selector)))])
	name = notInName.ReplaceAllString(strings.TrimPrefix(strings.ToLower(name), "istio-"), "-")
	name = strings.TrimRight(fmt.Sprintf("istio-%.50s", name), "-")
	w := &workload{namespace: o.Content.GetNamespace(), name: name, location: o.Location,
		variants: []map[string]string{mergeLabels(map[string]string{"app": name}, selector)}}
	w.namespace = l.gatewayNamespace(w)
	w.service = &corev1.Service{Spec: corev1.ServiceSpec{Selector: selector, Ports: []corev1.ServicePort{
		{Name: "http2", Port: 80, TargetPort: intstr.FromInt32(8080)}, {Name: "https", Port: 443, TargetPort: intstr.FromInt32(8443)}}}}
	return w
}

// gatewayNamespaceName matches a namespace that is named after gateways, such as istio-ingress.
var gatewayNamespaceName = regexp.MustCompile(`ingress|egress|gateway|^istio-`)

// gatewayNamespace guesses where a generated gateway runs. w has the namespace of a Gateway that selects it.
// An EnvoyFilter is the best evidence, because outside of the root namespace it reaches only its own. A
// Gateway selects pods in all namespaces, and often lies beside an application.
func (l *loader) gatewayNamespace(w *workload) string {
	root := l.Settings.RootNamespace
	selects := func(selector map[string]string) bool {
		return len(selector) > 0 && labels.ValidatedSetSelector(selector).Matches(labels.Set(w.variants[0]))
	}
	namespaceOf := func(o Object) string { return o.Content.GetNamespace() }
	ofGateways := lists.Map(lists.Filter(l.objectsOf(kindIstioGateway), func(o Object) bool {
		return selects(labelsAt(o.Content.Object, "spec", "selector"))
	}), namespaceOf)
	ofFilters := lists.Map(lists.Filter(l.objectsOf(kind{Group: networking, Kind: "EnvoyFilter"}), func(o Object) bool {
		if selector := selectorOf(o); len(selector) > 0 {
			return namespaceOf(o) != root && selects(selector)
		}
		return namespaceOf(o) != root && patchesGateways(o) && slices.Contains(ofGateways, namespaceOf(o))
	}), namespaceOf)

	fallback := w.namespace
	if slices.Contains([]string{"istio-ingressgateway", "istio-egressgateway", "istio-eastwestgateway"}, w.name) {
		fallback = root
	}
	named := lists.Filter(ofGateways, gatewayNamespaceName.MatchString)
	if slices.Contains(named, fallback) {
		named = nil
	}
	return cmp.Or(mostFrequent(ofFilters), mostFrequent(named), fallback)
}

// patchesGateways reports whether an EnvoyFilter has a patch that is only for gateways.
func patchesGateways(o Object) bool {
	return slices.ContainsFunc(tree.MapsAt(specOf(o.Content), "configPatches"), func(patch fields) bool {
		return tree.StringAt(patch, "match", "context") == "GATEWAY"
	})
}

// mostFrequent returns the first of the names that occur most often, or "".
func mostFrequent(names []string) string {
	if len(names) == 0 {
		return ""
	}
	groups := lists.GroupBy(names, func(name string) string { return name })
	return slices.MaxFunc(groups, func(a, b []string) int { return len(a) - len(b) })[0]
}

// managedGateway returns what istiod would deploy for a Gateway API Gateway. A Gateway with a host name
// as its address names the Service of a gateway that the user deploys.
func managedGateway(o manifest.Object) *workload {
	spec := specOf(o.Unstructured)
	selector := map[string]string{gatewayNameLabel: o.GetName()}
	w := &workload{namespace: o.GetNamespace(), location: o.Location(),
		name: cmp.Or(o.GetAnnotations()["gateway.istio.io/name-override"],
			o.GetName()+"-"+tree.StringAt(spec, "gatewayClassName")),
		variants:    []map[string]string{mergeLabels(o.GetLabels(), labelsAt(spec, "infrastructure", "labels"), selector)},
		annotations: istioAnnotations(mergeLabels(o.GetAnnotations(), labelsAt(spec, "infrastructure", "annotations"))),
		service:     &corev1.Service{Spec: corev1.ServiceSpec{Selector: selector}}}
	for _, address := range tree.MapsAt(spec, "addresses") {
		if parts := strings.Split(tree.StringAt(address, "value"), "."); address["type"] == "Hostname" {
			w.name = parts[0]
			if len(parts) > 1 {
				w.namespace = parts[1]
			}
		}
	}
	w.spec.ServiceAccountName = w.name
	for _, listener := range tree.MapsAt(spec, "listeners") {
		port, _ := listener["port"].(int64)
		ports := &w.service.Spec.Ports
		if !slices.ContainsFunc(*ports, func(p corev1.ServicePort) bool { return int64(p.Port) == port }) {
			protocol := strings.ToLower(tree.StringAt(listener, "protocol"))
			*ports = append(*ports, corev1.ServicePort{Name: fmt.Sprint("port-", port), Port: int32(port), AppProtocol: &protocol})
		}
	}
	return w
}
