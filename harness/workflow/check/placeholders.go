package check

import (
	"fmt"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
)

// Placeholders in Rule.Set and FinalValue.Value.
const (
	replicasOf = "{replicas}"   // the replica count
	halfMore   = "{half more}"  // 1.5 times the replica count, up to maxScaleReplicas
	toTheEnd   = "{to the end}" // the moves of a full update, with all promotions
	onTheWay   = "{on the way}" // the moves up to the last weight below 100, if any
)

// maxScaleReplicas is the limit of the rollout scenario's scale move.
const mostScaled = 500

// sizeReplacer expands the placeholders that depend on the replica count.
func size(replicas int) *strings.Replacer {
	return strings.NewReplacer(replicasOf, fmt.Sprint(replicas), halfMore, fmt.Sprint(min(replicas*3/2, mostScaled)))
}

// movesReplacer expands the placeholders that depend on the Rollout's steps.
func (of *specimen) moves() *strings.Replacer {
	var steps []v1alpha1.CanaryStep
	if c := of.spec.Strategy.Canary; c != nil {
		steps = c.Steps
	}
	promotions := pauses(steps)
	if b := of.spec.Strategy.BlueGreen; b != nil && b.AutoPromotionEnabled != nil && !*b.AutoPromotionEnabled {
		promotions++
	}
	pairs := []string{toTheEnd, "update" + strings.Repeat(", promote", promotions)}
	for i := len(steps) - 1; i >= 0; i-- {
		if w := steps[i].SetWeight; w != nil && *w > 0 && *w < 100 {
			pairs = append(pairs, onTheWay, fmt.Sprintf("update%s, until %d", strings.Repeat(", promote", pauses(steps[:i])), *w))
			break
		}
	}
	return strings.NewReplacer(pairs...)
}

// manualPauses counts the pause steps without a duration, which need a promotion.
func pauses(steps []v1alpha1.CanaryStep) int {
	n := 0
	for _, step := range steps {
		if step.Pause != nil && step.Pause.Duration == nil {
			n++
		}
	}
	return n
}
