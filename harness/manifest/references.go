package manifest

import (
	"slices"
	"strings"
)

// Reference names an object that a workload depends on.
type Reference struct {
	Kind, Namespace, Name string
	// CanBeStubbed reports that an empty object works as well if the real one is missing.
	MadeUp bool
}

func (r Reference) String() string {
	if r.Namespace == "" {
		return r.Kind + " " + r.Name
	}
	return r.Kind + " " + r.Namespace + "/" + r.Name
}

// References returns the objects that a Rollout's strategy, steps, workloadRef and pod template
// name, and that the controller or the API server requires
// (pkg/apis/rollouts/validation/validation_references.go, v1.9.2; the ServiceAccount and Priority
// admission plugins).
func References(ro Object) []Reference {
	r := &referring{namespace: ro.GetNamespace()}
	for _, strategy := range []string{"canary", "blueGreen"} {
		s := Mapping(ro.Object, "spec", "strategy", strategy)
		for _, field := range []string{"canaryService", "stableService", "activeService", "previewService"} {
			r.add("Service", Text(s, field))
		}
		r.add("Service", Text(s, "pingPong", "pingService"))
		r.add("Service", Text(s, "pingPong", "pongService"))
		r.routing(Mapping(s, "trafficRouting"))
		for _, field := range []string{"analysis", "prePromotionAnalysis", "postPromotionAnalysis"} {
			r.templates(Mapping(s, field))
		}
		for _, step := range Items(s, "steps") {
			r.templates(Mapping(step, "analysis"))
			for _, analysis := range Items(Mapping(step, "experiment"), "analyses") {
				r.template(analysis)
			}
		}
	}
	if name := Text(ro.Object, "spec", "workloadRef", "name"); name != "" {
		r.add(Text(ro.Object, "spec", "workloadRef", "kind"), name)
	}
	r.pod(Mapping(ro.Object, "spec", "template", "spec"))
	return r.out
}

// AdmissionReferences returns the objects that must exist before the API server admits a workload's
// pods.
func Admission(o Object) []Reference {
	r := &referring{namespace: o.GetNamespace()}
	r.pod(Mapping(o.Object, "spec", "template", "spec"))
	r.pod(Mapping(o.Object, "template", "spec")) // for a PodTemplate object
	r.pod(Mapping(o.Object, "spec", "jobTemplate", "spec", "template", "spec"))
	return r.out
}

type referring struct {
	namespace string
	out       []Reference
}

func (r *referring) put(ref Reference) {
	if ref.Name != "" && !slices.Contains(r.out, ref) {
		r.out = append(r.out, ref)
	}
}

func (r *referring) add(kind, name string) {
	r.put(Reference{Kind: kind, Namespace: r.namespace, Name: name})
}

func (r *referring) routing(routing map[string]any) {
	r.virtualService(Text(routing, "istio", "virtualService", "name"))
	for _, vs := range Items(Mapping(routing, "istio"), "virtualServices") {
		r.virtualService(Text(vs, "name"))
	}
	r.add("DestinationRule", Text(routing, "istio", "destinationRule", "name"))
	r.add("Ingress", Text(routing, "nginx", "stableIngress"))
	for _, name := range names(Mapping(routing, "nginx")["stableIngresses"]) {
		r.add("Ingress", name)
	}
	r.add("Ingress", Text(routing, "alb", "ingress"))
	r.add("Service", Text(routing, "alb", "rootService"))
}

// virtualService adds a reference that may point to another namespace, as "name.namespace"
// (utils/istio/istio.go:40, v1.8.3).
func (r *referring) virtualService(name string) {
	namespace := r.namespace
	if parts := strings.Split(name, "."); len(parts) > 1 {
		name, namespace = parts[0], parts[1]
	}
	r.put(Reference{Kind: "VirtualService", Namespace: namespace, Name: name})
}

func (r *referring) templates(analysis map[string]any) {
	for _, t := range Items(analysis, "templates") {
		r.template(t)
	}
}

func (r *referring) template(t map[string]any) {
	if scope, _ := t["clusterScope"].(bool); scope {
		r.put(Reference{Kind: "ClusterAnalysisTemplate", Name: Text(t, "templateName")})
		return
	}
	r.add("AnalysisTemplate", Text(t, "templateName"))
}

func (r *referring) pod(spec map[string]any) {
	if name := Text(spec, "serviceAccountName"); name != "default" {
		r.put(Reference{Kind: "ServiceAccount", Namespace: r.namespace, Name: name, MadeUp: true})
	}
	r.put(Reference{Kind: "PriorityClass", Name: Text(spec, "priorityClassName"), MadeUp: true})
	r.put(Reference{Kind: "RuntimeClass", Name: Text(spec, "runtimeClassName"), MadeUp: true})
}

// Routers returns the traffic routers that a Rollout configures, such as "istio" or "nginx".
func Routers(ro Object) []string {
	var out []string
	for router := range Mapping(ro.Object, "spec", "strategy", "canary", "trafficRouting") {
		if router != "managedRoutes" && router != "maxTrafficWeight" {
			out = append(out, router)
		}
	}
	slices.Sort(out)
	return out
}
