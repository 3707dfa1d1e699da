package check

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// Placeholders that a rule can use in its parameters and expected final values. They are expanded
// for each Rollout.
const (
	replicasPlaceholder   = "{replicas}"         // the replica count
	scaledUpPlaceholder   = "{scaled replicas}"  // 1.5 times the replica count, up to maxScaleReplicas
	resizedPlaceholder    = "{resized replicas}" // the replica count that a sync applies with a new version
	fullUpdatePlaceholder = "{full update}"      // the actions that update a Rollout and promote it to the end
	midUpdatePlaceholder  = "{partial update}"   // the actions that take an update to its last weight below 100, if any
)

// maxScaleReplicas is the highest replica count to which the "rollout" scenario can scale a
// Rollout.
const maxScaleReplicas = 500

// expandSizes expands the placeholders that depend on the replica count.
func expandSizes(text string, replicas int) string {
	if !strings.Contains(text, "{") {
		return text
	}
	text = strings.ReplaceAll(text, replicasPlaceholder, strconv.Itoa(replicas))
	text = strings.ReplaceAll(text, resizedPlaceholder, strconv.Itoa(rolloutscript.TypicalResize(replicas)))
	return strings.ReplaceAll(text, scaledUpPlaceholder, strconv.Itoa(scaledUp(replicas)))
}

func scaledUp(replicas int) int { return min(replicas*3/2, maxScaleReplicas) }

// settingsFor returns a rule's parameter settings with the placeholders for moves expanded, and
// whether the Rollout can make those moves.
func (of *parsedSpec) settingsFor(s *rule) (sets []string, applies bool) {
	sets = lists.Map(s.ParamOverrides, of.moves.Replace)
	written := strings.Join(s.ParamOverrides, " ")
	expanded := strings.Join(sets, " ")
	if strings.Contains(expanded, midUpdatePlaceholder) ||
		slices.ContainsFunc(analysisPlaceholders, func(p string) bool { return strings.Contains(expanded, p) }) ||
		strings.Contains(written, resizedPlaceholder) && of.hasWorkloadRef {
		return nil, false
	}
	if strings.Contains(expanded, ", until ") && of.hasShortPause {
		sets = append(sets, fmt.Sprint("minPauseSeconds=", rolloutscript.MinStateSeconds))
	}
	return sets, true
}

// isShortPause reports whether a step is a pause that could end before a real run has made its next
// move. The length of a pause does not affect what that move does.
func isShortPause(step v1alpha1.CanaryStep) bool {
	return step.Pause != nil && step.Pause.Duration != nil && step.Pause.DurationSeconds() < rolloutscript.MinStateSeconds
}

// movesReplacer expands the placeholders that depend on the Rollout's steps.
func (of *normalizedSpec) movesReplacer() *strings.Replacer {
	steps := of.steps()
	promotions := manualPauses(steps)
	if b := of.spec.Strategy.BlueGreen; b != nil && b.AutoPromotionEnabled != nil && !*b.AutoPromotionEnabled {
		promotions++
	}
	pairs := []string{fullUpdatePlaceholder, "update" + strings.Repeat(", promote", promotions)}
	pairs = append(pairs, of.analysisExpansions(pairs[1])...)
	for i := len(steps) - 1; i >= 0; i-- {
		if w := steps[i].SetWeight; w != nil && *w > 0 && *w < 100 {
			// The script names no weight, so that it still applies after a fix has changed the steps.
			pairs = append(pairs, midUpdatePlaceholder, "update"+strings.Repeat(", promote", manualPauses(steps[:i]))+", until last weight")
			break
		}
	}
	return strings.NewReplacer(pairs...)
}

// manualPauses counts the pause steps without a duration, which need a promotion.
func manualPauses(steps []v1alpha1.CanaryStep) int {
	return lists.Count(steps, func(s v1alpha1.CanaryStep) bool { return s.Pause != nil && s.Pause.Duration == nil })
}
