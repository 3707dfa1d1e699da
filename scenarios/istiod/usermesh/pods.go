package usermesh

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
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

// addPods adds a ready Pod for each variant of each workload, and their ServiceAccounts. The Pods name
// a scheduler that does not exist, so that nothing in the test cluster changes them.
func (l *loader) addPods() {
	for _, w := range l.workloads {
		location := ""
		if account, ok := l.byID[objectID{kindServiceAccount, w.namespace, w.serviceAccount()}]; ok {
			location = account.Location()
		}
		l.add(newObject("v1", "ServiceAccount", w.namespace, w.serviceAccount(), nil), location)
		container := fields{"name": "app", "image": "none"}
		if ports := w.ports(); len(ports) > 0 {
			container["ports"] = lists.Map(ports, func(p corev1.ContainerPort) any {
				return toFields(&corev1.ContainerPort{Name: p.Name, ContainerPort: p.ContainerPort, Protocol: p.Protocol})
			})
		}
		for i, labels := range w.variants {
			pod := newObject("v1", "Pod", w.namespace, w.podName(i), fields{
				"spec": fields{"containers": []any{container}, "serviceAccountName": w.serviceAccount(), "schedulerName": "none",
					"automountServiceAccountToken": false},
				"status": fields{"phase": "Running", "podIP": w.ips[i], "podIPs": []any{fields{"ip": w.ips[i]}},
					"conditions": []any{fields{"type": "Ready", "status": "True"}}},
			})
			pod.SetLabels(labels)
			pod.SetAnnotations(w.annotations)
			l.add(pod, "")
		}
	}
}

// ports returns the ports of all containers. Of those with the same name, it keeps the first.
func (w *workload) ports() []corev1.ContainerPort {
	var out []corev1.ContainerPort
	for _, c := range slices.Concat(w.spec.Containers, w.spec.InitContainers) {
		for _, port := range c.Ports {
			if !slices.ContainsFunc(out, func(p corev1.ContainerPort) bool {
				return p.Name == port.Name && (p.Name != "" || p.ContainerPort == port.ContainerPort)
			}) {
				out = append(out, port)
			}
		}
	}
	return out
}
