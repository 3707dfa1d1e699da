package userobjects

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
)

// Placement describes the constraints on where a workload's pods run.
type Placement struct {
	// MinNodes is the number of nodes that the steady state needs.
	MinNodes int
	// NeedsFreeNodes and NeedsFreeZones report that the number of nodes or zones can block a new pod.
	NeedsFreeNodes, NeedsFreeZones bool
	// HasDisk reports that a new pod on another node cannot attach a volume of the old pods.
	HasDisk bool
}

// Placement returns the constraints of the workload at a replica count. It returns false if there are
// none, or if no test cluster can satisfy them.
func (s *Set) Placement(replicas int) (out Placement, ok bool) {
	o := s.TemplateSource()
	hasDisk, hasSinglePodClaim := s.exclusiveClaims()
	out = Placement{MinNodes: 1, HasDisk: hasDisk, NeedsFreeNodes: s.HasRequiredAntiAffinity() || s.HasHostPorts()}
	ok = (out.NeedsFreeNodes || hasDisk || hasSinglePodClaim || s.HasStrictSpread()) && unknownTopology(o)+exceededCapacity(o, 1) == ""
	if s.HasHostPorts() || avoids(o, o) {
		out.MinNodes = replicas
	}
	for _, other := range s.OfKind(kindPeer) {
		if avoids(o, other) || avoids(other, o) {
			n, _ := Get(other, "spec.replicas").(int64)
			out.MinNodes, out.NeedsFreeNodes = out.MinNodes+max(1, int(n)), true
		}
	}
	for _, term := range antiAffinityTerms(o) {
		if term.TopologyKey != corev1.LabelHostname {
			out.NeedsFreeZones = true
			ok = ok && term.TopologyKey == corev1.LabelTopologyZone
		}
	}
	for _, c := range typedPodSpec(o).TopologySpreadConstraints {
		if c.MinDomains != nil {
			out.MinNodes, out.NeedsFreeNodes = max(out.MinNodes, int(*c.MinDomains)), true
			ok = ok && (c.TopologyKey == corev1.LabelHostname || *c.MinDomains <= cluster.Zones)
		}
	}
	return out, ok && (!out.NeedsFreeZones || out.MinNodes <= cluster.Zones)
}

// HasHostPorts reports whether the workload's pods use ports of their node.
func (s *Set) HasHostPorts() bool { return hasHostPorts(s.TemplateSource()) }

func hasHostPorts(o *unstructured.Unstructured) bool {
	spec := typedPodSpec(o)
	return slices.ContainsFunc(slices.Concat(spec.InitContainers, spec.Containers), func(c corev1.Container) bool {
		return slices.ContainsFunc(c.Ports, func(p corev1.ContainerPort) bool { return p.HostPort > 0 })
	})
}

// confineAntiAffinity makes the required terms that cover the workload's namespace cover only that of the run.
func (s *Set) confineAntiAffinity(namespace string) {
	o := s.TemplateSource()
	paths := Items(o, podSpec+".affinity.podAntiAffinity"+required)
	for i, term := range antiAffinityTerms(o) {
		selector, err := metav1.LabelSelectorAsSelector(term.NamespaceSelector)
		if slices.Contains(term.Namespaces, namespace) || err == nil && selector.Matches(labels.Set{corev1.LabelMetadataName: namespace}) {
			s.Replace(o, paths[i]+".namespaces", nil, judge.ReasonNamespaceReference)
			s.Replace(o, paths[i]+".namespaceSelector", nil, judge.ReasonNamespaceReference)
		}
	}
}

func antiAffinityTerms(o *unstructured.Unstructured) []corev1.PodAffinityTerm {
	affinity := ptr.Deref(typedPodSpec(o).Affinity, corev1.Affinity{})
	return ptr.Deref(affinity.PodAntiAffinity, corev1.PodAntiAffinity{}).RequiredDuringSchedulingIgnoredDuringExecution
}

// avoids reports whether a required anti-affinity of o selects the pods of other.
func avoids(o, other *unstructured.Unstructured) bool {
	podLabels, _, _ := unstructured.NestedStringMap(other.Object, "spec", "template", "metadata", "labels")
	return slices.ContainsFunc(antiAffinityTerms(o), func(term corev1.PodAffinityTerm) bool {
		selector, err := metav1.LabelSelectorAsSelector(term.LabelSelector)
		return err == nil && selector.Matches(labels.Set(podLabels))
	})
}
