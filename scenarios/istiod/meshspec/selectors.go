package meshspec

import (
	"k8s.io/apimachinery/pkg/labels"

	"reckon.dev/reckon/harness/util/lists"
)

// A pod is one variant of a workload.
type pod struct {
	*workload
	variant int
}

// podIndex finds pods by label, so that matching all selectors takes linear time. Its keys are a
// namespace, a label and a value. An empty namespace or label stands for all.
type podIndex map[[3]string][]pod

func newPodIndex(workloads []*workload) podIndex {
	index := podIndex{}
	for _, w := range workloads {
		for i, labels := range w.variants {
			for _, namespace := range []string{"", w.namespace} {
				index[[3]string{namespace}] = append(index[[3]string{namespace}], pod{w, i})
				for key, value := range labels {
					index[[3]string{namespace, key, value}] = append(index[[3]string{namespace, key, value}], pod{w, i})
				}
			}
		}
	}
	return index
}

// matching returns the pods that a selector selects, in the order of the workloads.
func (index podIndex) matching(namespace string, selector map[string]string) []pod {
	candidates := index[[3]string{namespace}]
	for key, value := range selector {
		if fewer := index[[3]string{namespace, key, value}]; len(fewer) < len(candidates) {
			candidates = fewer
		}
	}
	matches := labels.ValidatedSetSelector(selector).Matches
	return lists.Filter(candidates, func(p pod) bool { return matches(labels.Set(p.variants[p.variant])) })
}
