package manifest

import (
	"slices"
	"strings"
)

// Reference names an object that a workload depends on.
type Reference struct {
	Kind, Namespace, Name string
	// CanBeStubbed is true if Reckon can create an empty placeholder when the referenced object is
	// missing.
	CanBeStubbed bool
}

func (r Reference) String() string { return r.Kind + " " + r.QualifiedName() }

// QualifiedName returns the namespace, if any, and the name, such as "shop/checkout".
func (r Reference) QualifiedName() string {
	if r.Namespace == "" {
		return r.Name
	}
	return r.Namespace + "/" + r.Name
}

// RolloutReferences returns the objects that a Rollout's strategy, steps, workloadRef and pod template
// name, and that the controller or the API server requires
// (pkg/apis/rollouts/validation/validation_references.go, v1.9.2; the ServiceAccount and Priority
// admission plugins).
func RolloutReferences(ro Object) []Reference {
	r := &referenceCollector{namespace: ro.GetNamespace()}
	for _, strategy := range []string{"canary", "blueGreen"} {
		s := MapAt(ro.Object, "spec", "strategy", strategy)
		for _, field := range []string{"canaryService", "stableService", "activeService", "previewService"} {
			r.add("Service", StringAt(s, field))
		}
		r.add("Service", StringAt(s, "pingPong", "pingService"))
		r.add("Service", StringAt(s, "pingPong", "pongService"))
		r.routing(MapAt(s, "trafficRouting"))
		for _, field := range []string{"analysis", "prePromotionAnalysis", "postPromotionAnalysis"} {
			r.templates(MapAt(s, field))
		}
		for _, step := range MapsIn(s, "steps") {
			r.templates(MapAt(step, "analysis"))
			for _, analysis := range MapsIn(MapAt(step, "experiment"), "analyses") {
				r.template(analysis)
			}
		}
	}
	if name := StringAt(ro.Object, "spec", "workloadRef", "name"); name != "" {
		r.add(StringAt(ro.Object, "spec", "workloadRef", "kind"), name)
	}
	r.pod(MapAt(ro.Object, "spec", "template", "spec"))
	return r.out
}

// AdmissionReferences returns the objects that must exist before the API server admits a workload's
// pods.
func AdmissionReferences(o Object) []Reference {
	r := &referenceCollector{namespace: o.GetNamespace()}
	r.pod(MapAt(o.Object, "spec", "template", "spec"))
	r.pod(MapAt(o.Object, "template", "spec")) // for a PodTemplate object
	r.pod(MapAt(o.Object, "spec", "jobTemplate", "spec", "template", "spec"))
	return r.out
}

type referenceCollector struct {
	namespace string
	out       []Reference
}

func (r *referenceCollector) put(ref Reference) {
	if ref.Name != "" && !slices.Contains(r.out, ref) {
		r.out = append(r.out, ref)
	}
}

func (r *referenceCollector) add(kind, name string) {
	r.put(Reference{Kind: kind, Namespace: r.namespace, Name: name})
}

func (r *referenceCollector) routing(routing map[string]any) {
	r.virtualService(StringAt(routing, "istio", "virtualService", "name"))
	for _, vs := range MapsIn(MapAt(routing, "istio"), "virtualServices") {
		r.virtualService(StringAt(vs, "name"))
	}
	r.add("DestinationRule", StringAt(routing, "istio", "destinationRule", "name"))
	r.add("Ingress", StringAt(routing, "nginx", "stableIngress"))
	for _, name := range itemsOfType[string](MapAt(routing, "nginx")["stableIngresses"]) {
		r.add("Ingress", name)
	}
	r.add("Ingress", StringAt(routing, "alb", "ingress"))
	for _, name := range itemsOfType[string](MapAt(routing, "alb")["ingresses"]) {
		r.add("Ingress", name)
	}
	r.add("Service", StringAt(routing, "alb", "rootService"))
}

// virtualService adds a reference that may point to another namespace, as "name.namespace"
// (utils/istio/istio.go:40, v1.8.3).
func (r *referenceCollector) virtualService(name string) {
	namespace := r.namespace
	if parts := strings.Split(name, "."); len(parts) > 1 {
		name, namespace = parts[0], parts[1]
	}
	r.put(Reference{Kind: "VirtualService", Namespace: namespace, Name: name})
}

func (r *referenceCollector) templates(analysis map[string]any) {
	for _, t := range MapsIn(analysis, "templates") {
		r.template(t)
	}
}

func (r *referenceCollector) template(t map[string]any) {
	if scope, _ := t["clusterScope"].(bool); scope {
		r.put(Reference{Kind: "ClusterAnalysisTemplate", Name: StringAt(t, "templateName")})
		return
	}
	r.add("AnalysisTemplate", StringAt(t, "templateName"))
}

func (r *referenceCollector) pod(spec map[string]any) {
	if name := StringAt(spec, "serviceAccountName"); name != "default" {
		r.put(Reference{Kind: "ServiceAccount", Namespace: r.namespace, Name: name, CanBeStubbed: true})
	}
	r.put(Reference{Kind: "PriorityClass", Name: StringAt(spec, "priorityClassName"), CanBeStubbed: true})
	r.put(Reference{Kind: "RuntimeClass", Name: StringAt(spec, "runtimeClassName"), CanBeStubbed: true})
}

// TrafficRouters returns the traffic routers that a Rollout configures, such as "istio" or "nginx".
func TrafficRouters(ro Object) []string {
	var out []string
	for router := range MapAt(ro.Object, "spec", "strategy", "canary", "trafficRouting") {
		if router != "managedRoutes" && router != "maxTrafficWeight" {
			out = append(out, router)
		}
	}
	slices.Sort(out)
	return out
}
