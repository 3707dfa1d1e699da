package analysis

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/promql"
)

// plannedSelectors returns the selectors that the analyses read, directly or through recording rules.
func (p *Params) plannedSelectors() (out []promql.Selector) {
	for _, q := range p.plannedQueries() {
		out = append(out, q.Selectors...)
	}
	return out
}

func (p *Params) podStateNotes() (out []string) {
	if p.ReadsPodHealth {
		out = append(out, "up and the series of kube-state-metrics cover only the pods of this test, each from the moment it is ready; "+
			"a query that also matches other pods, or pods that are starting, measures more in production")
	}
	if slices.Contains(p.Cases(), CaseCrashes) {
		out = append(out, fmt.Sprintf("in the case crashes, each new pod exits %s after every start, and restarts with the kubelet's back-off; "+
			"only up and kube-state-metrics show that, whereas in production unready pods also delay the steps",
			formatSimulated(requestmetrics.CrashAfter)))
	}
	return out
}

// clusterObjects returns the current pods and ReplicaSets.
func (s *script) clusterObjects() (requestmetrics.Objects, error) {
	pods, podsErr := currentObjects[corev1.Pod](s, recording.ResourcePods)
	replicaSets, err := currentObjects[appsv1.ReplicaSet](s, recording.ResourceReplicaSets)
	return requestmetrics.Objects{Pods: pods, ReplicaSets: replicaSets}, errors.Join(podsErr, err)
}

func currentObjects[T any](s *script, resource string) (out []T, err error) {
	for _, o := range s.driver.Recorder.Objects(resource, s.driver.Namespace) {
		if o.Change == recording.Deleted {
			continue
		}
		var decoded T
		if err := json.Unmarshal(o.Body, &decoded); err != nil {
			return nil, fmt.Errorf("%s %s: %w", resource, o.Name, err)
		}
		out = append(out, decoded)
	}
	return out, nil
}
