package outcome

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	scheduling "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
)

// placedPod is a pod that the scheduler counts: it has a node, and is neither terminating nor finished.
type placedPod struct {
	labels      labels.Set
	node, owner string
}

// placement holds the nodes and pods at one moment, by name.
type placement struct {
	nodes map[string]*corev1.Node
	pods  map[string]*placedPod
	// specs holds the pod template of the workload, or of each of its ReplicaSets.
	specs map[string]*corev1.PodSpec
}

func spreadResources(w recording.Workload) []string {
	owners := recording.ResourceReplicaSets
	if w.Kind == recording.KindStatefulSet {
		owners = w.Resource()
	}
	return []string{recording.ResourceNodes, recording.ResourcePods, owners}
}

func spreadReplay(w recording.Workload) *series.Replay {
	return &series.Replay{Resources: spreadResources(w), Decode: func(o *recording.Object, v *series.ObjectView) (any, error) {
		switch {
		case o.Resource == recording.ResourceNodes:
			node := &corev1.Node{}
			return node, json.Unmarshal(o.Body, node)
		case o.Resource == recording.ResourcePods:
			if v.Spec.NodeName == "" || v.IsTerminating() || v.Status.Phase == "Failed" || v.Status.Phase == "Succeeded" {
				return (*placedPod)(nil), nil
			}
			return &placedPod{v.Metadata.Labels, v.Spec.NodeName, v.Controller().Name}, nil
		case belongsTo(w, v), o.Resource == w.Resource() && o.Name == w.Name:
			var owner struct {
				Spec struct{ Template corev1.PodTemplateSpec }
			}
			err := json.Unmarshal(o.Body, &owner)
			return &owner.Spec.Template.Spec, err
		}
		return nil, nil
	}}
}

func (p placement) apply(c *series.ObjectChange) {
	switch o := c.Decoded.(type) {
	case *corev1.Node:
		store(p.nodes, c, o)
	case *placedPod:
		store(p.pods, c, o)
	case *corev1.PodSpec:
		store(p.specs, c, o)
	}
}

func store[T any](objects map[string]*T, c *series.ObjectChange, o *T) {
	objects[c.Name] = o
	if o == nil || c.Type == recording.Deleted {
		delete(objects, c.Name)
	}
}

// findSpread returns by how many pods the final placement exceeds a maxSkew of the workload's pods.
func findSpread(t *timeline, changes []series.ObjectChange) finding {
	if why := t.whyEndIsUnknown(spreadResources(t.Workload)); why != "" {
		return finding{skipReason: why}
	}
	p := placement{map[string]*corev1.Node{}, map[string]*placedPod{}, map[string]*corev1.PodSpec{}}
	var last series.Point
	for i := range changes {
		p.apply(&changes[i])
		if changes[i].Resource == recording.ResourcePods {
			last = changes[i].Point(series.Value{})
		}
	}
	out := p.worstSpread()
	out.since, out.source = max(last.Time, t.in.From), last.SourceRef
	return out
}

func (p placement) worstSpread() (worst finding) {
	seen := map[[2]string]bool{}
	for _, name := range slices.Sorted(maps.Keys(p.pods)) {
		pod := p.pods[name]
		spec := p.specs[pod.owner]
		if spec == nil {
			continue
		}
		for i, c := range strictConstraints(spec) {
			selector := spreadSelector(c, pod.labels)
			key := [2]string{pod.owner, fmt.Sprint(i, selector)}
			switch {
			case spec.NodeName != "":
				return finding{skipReason: `the pods bypass the scheduler; the parameter nodes makes the run use it`}
			case len(p.nodes) == 0:
				return finding{skipReason: "the nodes were not recorded"}
			case seen[key] || selector.Empty() || !selector.Matches(pod.labels): // these pods cannot even it out
				continue
			}
			seen[key] = true
			if f := skewFinding(c, p.countByDomain(spec, c, selector)); f.value > worst.value {
				worst = f
			}
		}
	}
	return worst
}

func strictConstraints(spec *corev1.PodSpec) []corev1.TopologySpreadConstraint {
	return lists.Filter(spec.TopologySpreadConstraints, func(c corev1.TopologySpreadConstraint) bool {
		return c.WhenUnsatisfiable == corev1.DoNotSchedule
	})
}

// spreadSelector returns the selector of the pods that a constraint counts when it places a pod.
func spreadSelector(c corev1.TopologySpreadConstraint, pod labels.Set) labels.Selector {
	selector, err := metav1.LabelSelectorAsSelector(c.LabelSelector)
	if err != nil { // the API server rejects such a template
		return labels.Nothing()
	}
	same := labels.Set{}
	for _, key := range c.MatchLabelKeys {
		if pod.Has(key) {
			same[key] = pod[key]
		}
	}
	requirements, _ := labels.SelectorFromSet(same).Requirements()
	return selector.Add(requirements...)
}

// countByDomain counts the selected pods in each eligible domain, as the scheduler's plugin
// PodTopologySpread does.
func (p placement) countByDomain(spec *corev1.PodSpec, c corev1.TopologySpreadConstraint, selector labels.Selector) map[string]int {
	domainOf, counts := map[string]string{}, map[string]int{}
	for name, node := range p.nodes {
		if isEligible(node, spec, c) {
			domainOf[name] = node.Labels[c.TopologyKey]
			counts[domainOf[name]] = 0
		}
	}
	for _, pod := range p.pods {
		if domain, ok := domainOf[pod.node]; ok && selector.Matches(pod.labels) {
			counts[domain]++
		}
	}
	return counts
}

// isEligible reports whether a node has the topology keys of all strict constraints, and passes the node
// inclusion policies of c.
func isEligible(node *corev1.Node, spec *corev1.PodSpec, c corev1.TopologySpreadConstraint) bool {
	for _, other := range strictConstraints(spec) {
		if _, ok := node.Labels[other.TopologyKey]; !ok {
			return false
		}
	}
	if ptr.Deref(c.NodeAffinityPolicy, corev1.NodeInclusionPolicyHonor) == corev1.NodeInclusionPolicyHonor {
		if matches, _ := nodeaffinity.NewRequiredNodeAffinity(spec.NodeSelector, spec.Affinity).Match(node); !matches {
			return false
		}
	}
	if ptr.Deref(c.NodeTaintsPolicy, corev1.NodeInclusionPolicyIgnore) == corev1.NodeInclusionPolicyIgnore {
		return true
	}
	_, isRepelled := scheduling.FindMatchingUntoleratedTaint(logr.Discard(), node.Spec.Taints, spec.Tolerations,
		func(t *corev1.Taint) bool { return t.Effect != corev1.TaintEffectPreferNoSchedule }, true)
	return !isRepelled
}

// skewFinding returns by how much the pods in each domain exceed a constraint's maxSkew.
func skewFinding(c corev1.TopologySpreadConstraint, byDomain map[string]int) finding {
	counts := slices.SortedFunc(maps.Values(byDomain), func(a, b int) int { return b - a })
	if len(counts) == 0 {
		return finding{}
	}
	lowest, limits := counts[len(counts)-1], fmt.Sprintf("maxSkew is %d", c.MaxSkew)
	if minDomains := int(ptr.Deref(c.MinDomains, 1)); len(counts) < minDomains {
		lowest, limits = 0, fmt.Sprintf("%s and minDomains is %d", limits, minDomains)
	}
	excess := counts[0] - lowest - int(c.MaxSkew)
	if excess <= 0 {
		return finding{}
	}
	domains := plural.Count(len(counts), "domain") + " of " + c.TopologyKey
	switch c.TopologyKey {
	case corev1.LabelTopologyZone:
		domains = plural.Count(len(counts), "zone")
	case corev1.LabelHostname:
		domains = plural.Count(len(counts), "node")
	}
	return finding{value: float64(excess), impact: fmt.Sprintf("%s with %s pods, although %s", domains, describeCounts(counts), limits)}
}

// describeCounts returns "3, 2 and 1" for descending counts, or "between 1 and 3" if there are many.
func describeCounts(counts []int) string {
	const maxListed = 6
	texts, last := lists.Map(counts, func(n int) string { return fmt.Sprint(n) }), len(counts)-1
	switch {
	case last == 0:
		return texts[0]
	case len(counts) > maxListed:
		return "between " + texts[last] + " and " + texts[0]
	}
	return strings.Join(texts[:last], ", ") + " and " + texts[last]
}
