package userobjects

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// NamespacePlaceholder stands for the namespace of a run.
const NamespacePlaceholder = "RUN-NAMESPACE"

// Placeholders for other values that are known only when a run starts.
const (
	nodePlaceholder  = "RUN-NODE"
	imagePlaceholder = "RUN-TEST-APP"
)

// PodKind is the kind of pod that Collect adapts a workload to.
type PodKind int

const (
	// SimulatedPods run no container. UseTestApp makes them run Reckon's test application.
	SimulatedPods PodKind = iota
	// RealImagePods run the user's own images. UseRealImages completes such a Set.
	RealImagePods
)

// PodKindOf returns the kind of pod that the plan has chosen for a scenario's parameters.
func PodKindOf(params any) PodKind {
	if chooser, ok := params.(interface{ PodKind() PodKind }); ok {
		return chooser.PodKind()
	}
	return SimulatedPods
}

// Collect returns a workload of any kind and the objects that are deployed with it, adapted to a test
// cluster. Its pods have the version label v1. The caller adds what only a Rollout's strategy needs.
// The analysis arguments named in keptArgs keep their literal values.
func Collect(f *manifest.Set, workload manifest.Object, pods PodKind, keptArgs ...string) *Set {
	s, namespaces := &Set{origin: origin{f, workload, pods}}, []string{cmp.Or(workload.GetNamespace(), "default")}
	deployed := f.ObjectsDeployedWith(workload)
	for _, o := range append(deployed, workload) {
		if s.Find(o.GetKind(), o.GetName()) != nil {
			continue // a route with the same name in another namespace
		}
		own := o.DeepCopy()
		own.SetNamespace("")
		redact.DropManifestCopies(own.Object)
		s.Objects = append(s.Objects, own)
		if ignored := manifest.IgnoredFieldsOf(o); ignored.Paths != nil {
			if s.Ignored == nil {
				s.Ignored = map[string]manifest.IgnoredFields{}
			}
			s.Ignored[Title(own)] = ignored
		}
		if o.WrittenAPIVersion != "" {
			own.SetAPIVersion(o.WrittenAPIVersion)
			s.Replace(own, "apiVersion", o.GetAPIVersion(), judge.ReasonServedVersion)
		}
		if ns := o.GetNamespace(); ns != "" && !slices.Contains(namespaces, ns) {
			namespaces = append(namespaces, ns)
		}
	}
	for _, ns := range namespaces {
		s.Substitutions = append(s.Substitutions, judge.Substitution{Object: "Namespace " + ns,
			Applied: NamespacePlaceholder, Reason: judge.ReasonOwnNamespace})
	}
	for _, o := range slices.Clone(s.Objects) {
		s.adapt(o, namespaces[0], keptArgs)
	}
	s.generateNeeds(f.PodNeeds(workload))
	if pods == SimulatedPods {
		s.adaptClaims(f.ContestedDisks(workload))
		s.confineAntiAffinity(namespaces[0])
	} else { // real pods may all run on one node
		s.adaptClaims(nil)
	}
	s.addSurroundings(f, workload, deployed)
	s.Substitutions = append(s.Substitutions, OmittedContainers(f, workload, pods)...)
	s.sizeClaims()
	if Get(s.TemplateSource(), "spec.template") == nil { // a partial one would hide that its Deployment is missing
		return s
	}
	s.SetVersion("v1")
	if pods == SimulatedPods {
		s.simulatePods(f.AutoscalerFor(workload))
	} else {
		s.removeNodeRequirements(s.TemplateSource())
	}
	return s
}

// reasonByPods returns the reason that applies to the Set's kind of pod.
func (s *Set) reasonByPods(simulated, realImages judge.Reason) judge.Reason {
	if s.origin.pods == RealImagePods {
		return realImages
	}
	return simulated
}

// servedVersions maps the API versions that Kubernetes has removed to a compatible one, or to "".
var servedVersions = map[string]string{
	"autoscaling/v2beta2": "autoscaling/v2", "policy/v1beta1": "policy/v1",
	"autoscaling/v2beta1": "", "extensions/v1beta1": "", "networking.k8s.io/v1beta1": "",
}

var reasonNotServed = scenario.Deciding(judge.AspectStartup, "Kubernetes no longer serves %s",
	"{object} was converted or left out, because Kubernetes no longer serves {args}")

var reasonUnknownRoute = scenario.Deciding(judge.AspectTraffic, "the test cluster does not have this kind of route",
	"{object} was left out, so its routing was not tested")()

// UseRunNamespace sets a field of o to the name of the run's namespace.
func (s *Set) UseRunNamespace(o *unstructured.Unstructured, field string, reason judge.Reason) {
	s.Replace(o, field, NamespacePlaceholder, reason)
}

func (s *Set) adapt(o *unstructured.Unstructured, namespace string, keptArgs []string) {
	if served, isRemoved := servedVersions[o.GetAPIVersion()]; isRemoved {
		reason := reasonNotServed(o.GetAPIVersion())
		if served == "" {
			s.Remove(o, reason)
			return
		}
		s.Replace(o, "apiVersion", served, reason)
	}
	s.replaceUnrenderedLabels(o)
	s.redactHeaders(o)
	if layout := routelayout.OfKind(o.GetKind()); layout.ServiceKey != "" && !layout.IsRunnable {
		s.Remove(o, reasonUnknownRoute)
	}
	switch o.GetKind() {
	case KindScaledObject:
		s.leaveOutScaledObject(o)
	case routelayout.KindTraefikService, routelayout.KindIngressRoute:
		s.adaptTraefikRoute(o, namespace)
	case "Rollout", "Deployment", "StatefulSet", "AnalysisTemplate", "ClusterAnalysisTemplate":
		s.redactLiterals(o, keptArgs)
	case "ConfigMap", "Secret":
		s.redactConfig(o)
	case "Service":
		s.adaptService(o)
	case "HTTPRoute", "GRPCRoute":
		s.Replace(o, "apiVersion", gatewayAPIVersion, judge.ReasonServedVersion)
		s.adaptBackends(o, o.GetKind(), namespace)
	case "VirtualService", "DestinationRule":
		for _, field := range hostFields(o) {
			host, _ := Get(o, field).(string)
			if parts := strings.Split(host, "."); len(parts) > 1 && parts[1] == namespace && (len(parts) == 2 || parts[2] == "svc") {
				parts[1] = NamespacePlaceholder
				s.Replace(o, field, strings.Join(parts, "."), judge.ReasonNamespaceReference)
			}
		}
	}
}

// adaptBackends points the backends in the user's namespace to the run's. kind selects the layout.
func (s *Set) adaptBackends(o *unstructured.Unstructured, kind, namespace string) {
	for _, backend := range tree.SelectInLists(o.Object, routelayout.OfKind(kind).Backends...) {
		if backend.Map()["namespace"] == namespace {
			s.UseRunNamespace(o, yamlpos.JoinPath(backend.Path)+".namespace", judge.ReasonNamespaceReference)
		}
	}
}

// replaceUnrenderedLabels replaces the label values that a pipeline would replace, and the API server rejects.
func (s *Set) replaceUnrenderedLabels(o *unstructured.Unstructured) {
	for _, at := range [][]string{{"metadata", "labels"}, {"spec", "template", "metadata", "labels"},
		{"spec", "selector", "matchLabels"}, {"spec", "selector"}} {
		labels := tree.MapAt(o.Object, at...)
		for _, key := range slices.Sorted(maps.Keys(labels)) {
			if value, _ := labels[key].(string); replaceInvalidLabelValue(value) != value {
				s.Replace(o, yamlpos.JoinPath(append(at, key)), redact.Placeholder(value),
					judge.DecidesNothing("the value is a placeholder, and not a valid label value"))
			}
		}
	}
}

// replaceInvalidLabelValue returns a valid label value in place of a placeholder that is not one.
func replaceInvalidLabelValue(value string) string {
	if manifest.HasPlaceholder(value) && len(validation.IsValidLabelValue(value)) > 0 {
		return redact.Placeholder(value)
	}
	return value
}

// hostFields returns the paths of the host names in a VirtualService or a DestinationRule.
func hostFields(o *unstructured.Unstructured) []string {
	out := append(Items(o, "spec.hosts"), "spec.host")
	for _, route := range slices.Concat(Items(o, "spec.http"), Items(o, "spec.tls"), Items(o, "spec.tcp")) {
		out = append(out, route+".mirror.host")
		for _, to := range Items(o, route+".route") {
			out = append(out, to+".destination.host")
		}
	}
	return out
}

// adaptService removes the addresses and node ports, which belong to one cluster.
func (s *Set) adaptService(o *unstructured.Unstructured) {
	allocated := []string{"spec.externalIPs", "spec.healthCheckNodePort", "spec.ipFamilies", "spec.ipFamilyPolicy"}
	if Get(o, "spec.clusterIP") != "None" {
		allocated = append(allocated, "spec.clusterIP", "spec.clusterIPs")
	}
	for _, port := range Items(o, "spec.ports") {
		allocated = append(allocated, port+".nodePort")
	}
	for _, field := range allocated {
		s.Replace(o, field, nil, judge.ReasonAllocatedAddress)
	}
}
