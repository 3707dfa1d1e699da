package rolloutvalidation

import (
	"fmt"
	"slices"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// panics returns the pod anti-affinity term on which the controller panics. If the strategy has
// antiAffinity, the controller searches the template's terms of the same type for the one that it
// injects. It assumes that each term has a label selector, and that the first term on the hash label
// has a value (utils/replicaset/replicaset.go:155 and :215, v1.9.1).
func (r *rollout) panics() []Problem {
	strategy := r.canary().AntiAffinity
	if b := r.typed.Spec.Strategy.BlueGreen; b != nil {
		strategy = b.AntiAffinity
	}
	affinity := r.typed.Spec.Template.Spec.Affinity
	if strategy == nil || affinity == nil || affinity.PodAntiAffinity == nil {
		return nil
	}
	const at = "spec.template.spec.affinity.podAntiAffinity."
	list, terms := "requiredDuringSchedulingIgnoredDuringExecution", affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	if strategy.PreferredDuringSchedulingIgnoredDuringExecution != nil {
		list, terms = "preferredDuringSchedulingIgnoredDuringExecution", []corev1.PodAffinityTerm{}
		for _, weighted := range affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution {
			terms = append(terms, weighted.PodAffinityTerm)
		}
	}
	for i, term := range terms {
		field := fmt.Sprintf("%s%s[%d]", at, list, i)
		if term.LabelSelector == nil {
			return []Problem{r.problem(field, "the strategy has antiAffinity, and a pod anti-affinity term has no labelSelector")}
		}
		expressions := term.LabelSelector.MatchExpressions
		hash := slices.IndexFunc(expressions, func(e metav1.LabelSelectorRequirement) bool {
			return e.Key == v1alpha1.DefaultRolloutUniqueLabelKey
		})
		if hash < 0 {
			continue
		}
		if len(expressions[hash].Values) > 0 {
			return nil
		}
		p := r.problem(field, "the strategy has antiAffinity, and a pod anti-affinity term uses %s on the label %s",
			expressions[hash].Operator, v1alpha1.DefaultRolloutUniqueLabelKey)
		p.FixedIn = "v1.10.0"
		return []Problem{p}
	}
	return nil
}
