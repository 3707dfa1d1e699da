package manifest

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"reckon.dev/reckon/harness/util/tree"
)

// These limits keep a run small, and the search for peers independent of the size of a namespace.
const maxPeers, maxPeerPods = 5, 40

// A Peer is another workload that shares a Service, a PodDisruptionBudget, a claim or a required pod
// anti-affinity term with a workload.
type Peer struct {
	Object
	Replicas int
	// SharedKind is the kind of the first thing that was found to be shared, or SharedAffinity.
	SharedKind string
}

// SharedAffinity is the SharedKind of a peer that an anti-affinity term selects.
const SharedAffinity = "anti-affinity term"

// PeersOf returns the peers of a workload. deployed is the result of ObjectsDeployedWith. It returns false
// if it left out peers, because they are too many or too large, or may be in another cluster.
func (f *Set) PeersOf(w Object, deployed []Object) (out []Peer, isComplete bool) {
	isComplete, pods, tried := true, 0, map[string]bool{}
	add := func(kind string, candidates []Object, selector labels.Selector) {
		for _, o := range candidates {
			if len(tried) > maxPeers {
				return
			}
			// A namesake is the same application, in another environment or before a migration.
			if o.GetName() == w.GetName() || tried[o.String()] || !selector.Matches(f.podLabelSet(o)) {
				continue
			}
			n, ok := f.Neighbor(w, f.index().referenceTo(o))
			replicas := f.minReplicas(o)
			if !ok || n.Unstructured != o.Unstructured || replicas <= 0 {
				continue
			}
			tried[o.String()] = true
			if !n.IsCertain || len(tried) > maxPeers || pods+replicas > maxPeerPods {
				isComplete = false
				continue
			}
			out, pods = append(out, Peer{o, replicas, kind}), pods+replicas
		}
	}
	addSelected := func(kind string, written map[string]any) {
		var typed metav1.LabelSelector
		if written == nil || ConvertUnstructured(written, &typed) != nil {
			return
		}
		if selector, err := metav1.LabelSelectorAsSelector(&typed); err == nil {
			add(kind, f.candidatesFor(w.GetNamespace(), selector), selector)
		}
	}
	for _, term := range tree.MapsAt(tree.MapAt(f.PodTemplate(w), "spec", "affinity", "podAntiAffinity"), "requiredDuringSchedulingIgnoredDuringExecution") {
		addSelected(SharedAffinity, tree.MapAt(term, "labelSelector"))
	}
	for _, o := range deployed {
		switch selector := tree.MapAt(o.Object, "spec", "selector"); {
		case o.GetKind() == "PersistentVolumeClaim":
			add(o.GetKind(), f.indexPeers()[claimKey(w, o.GetName())], labels.Everything())
		case o.GetKind() == "PodDisruptionBudget":
			addSelected(o.GetKind(), selector)
		case o.GetKind() == "Service" && len(selector) > 0:
			addSelected(o.GetKind(), map[string]any{"matchLabels": selector})
		}
	}
	return out, isComplete
}

func (f *Set) podLabelSet(w Object) labels.Set {
	out, written := labels.Set{}, tree.MapAt(f.PodTemplate(w), "metadata", "labels")
	for name := range written {
		out[name] = tree.StringAt(written, name)
	}
	return out
}

// candidatesFor returns the shortest indexed list of workloads that has all that a selector matches.
func (f *Set) candidatesFor(namespace string, selector labels.Selector) []Object {
	index := f.indexPeers()
	fewest := index[[3]string{namespace}]
	requirements, _ := selector.Requirements()
	for _, r := range requirements {
		if value, isExact := selector.RequiresExactMatch(r.Key()); isExact {
			if of := index[[3]string{namespace, r.Key(), value}]; len(of) < len(fewest) {
				fewest = of
			}
		}
	}
	return fewest
}

func claimKey(w Object, claim string) [3]string { return [3]string{w.GetNamespace(), "", claim} }

// indexPeers returns the workloads by pdbKeys and claimKey.
func (f *Set) indexPeers() map[[3]string][]Object {
	x := f.index()
	x.workloadsOnce.Do(func() {
		x.workloads = map[[3]string][]Object{}
		for _, w := range slices.Concat(f.Rollouts, f.DuplicateRollouts, f.Workloads) {
			keys := pdbKeys(w, tree.MapAt(f.PodTemplate(w), "metadata", "labels"))
			for _, need := range f.PodNeeds(w) {
				if need.Kind == "PersistentVolumeClaim" {
					keys = append(keys, claimKey(w, need.Name))
				}
			}
			for _, key := range keys {
				x.workloads[key] = append(x.workloads[key], w)
			}
		}
	})
	return x.workloads
}
