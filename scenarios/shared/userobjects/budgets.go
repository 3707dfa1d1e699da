package userobjects

import (
	"cmp"
	"fmt"
	"slices"

	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/disruption"
	"reckon.dev/reckon/harness/model/intorpercent"
	"reckon.dev/reckon/harness/util/tree"
)

// DisruptionBudgets returns the workload's PodDisruptionBudgets for the model of evictions. It returns an
// error if one of them does not select the pods at every stage of an update. s may be nil.
func (s *Set) DisruptionBudgets() (out []disruption.Budget, err error) {
	if s == nil {
		return nil, nil
	}
	labels := s.LabelsByStage()
	for _, o := range s.OfKind("PodDisruptionBudget") {
		if slices.ContainsFunc(s.OfKind(kindPeer), func(peer *unstructured.Unstructured) bool {
			return manifest.PDBSelects(o.Object, tree.MapAt(peer.Object, "spec", "template", "metadata", "labels"))
		}) {
			return nil, fmt.Errorf("the model does not cover %s, which also selects the pods of another workload", Title(o))
		}
		for _, stage := range []map[string]any{labels.First, labels.Canary, labels.Promoted} {
			if !manifest.PDBSelects(o.Object, stage) {
				return nil, fmt.Errorf("the model does not cover %s, which selects the pods only at some stages of an update", Title(o))
			}
		}
		var spec policyv1.PodDisruptionBudgetSpec
		if err := manifest.ConvertUnstructured(tree.MapAt(o.Object, "spec"), &spec); err != nil {
			return nil, fmt.Errorf("%s: %w", Title(o), err)
		}
		minAvailable, minErr := parseLimit(spec.MinAvailable)
		maxUnavailable, maxErr := parseLimit(spec.MaxUnavailable)
		if err := cmp.Or(minErr, maxErr); err != nil {
			return nil, fmt.Errorf("%s: %w", Title(o), err)
		}
		out = append(out, disruption.Budget{Name: o.GetName(), MinAvailable: minAvailable, MaxUnavailable: maxUnavailable,
			Policy: disruption.UnhealthyPodEvictionPolicy(ptr.Deref(spec.UnhealthyPodEvictionPolicy, ""))})
	}
	return out, nil
}

// parseLimit converts the minAvailable or maxUnavailable of a PodDisruptionBudget, which may be nil.
func parseLimit(limit *intstr.IntOrString) (*intorpercent.IntOrPercent, error) {
	if limit == nil {
		return nil, nil
	}
	out, err := intorpercent.Parse(limit.String())
	return &out, err
}
