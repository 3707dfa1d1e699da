package check

import (
	"fmt"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
)

// Placeholders in Situation.Set and End.Value.
const (
	replicasOf = "{replicas}"   // how many there are
	halfMore   = "{half more}"  // half as many again, or the most that a script may scale to
	toTheEnd   = "{to the end}" // the moves of an update with all its promotions
	onTheWay   = "{on the way}" // those up to the last weight below 100, where there is one
)

// mostScaled is that of the move scale of scenario rollout.
const mostScaled = 500

// size replaces what depends on the number of replicas.
func size(replicas int) *strings.Replacer {
	return strings.NewReplacer(replicasOf, fmt.Sprint(replicas), halfMore, fmt.Sprint(min(replicas*3/2, mostScaled)))
}

// moves replaces what depends on the steps.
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

// pauses counts those that somebody has to end.
func pauses(steps []v1alpha1.CanaryStep) int {
	n := 0
	for _, step := range steps {
		if step.Pause != nil && step.Pause.Duration == nil {
			n++
		}
	}
	return n
}
