package check

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// candidateFix is an edit together with the spec that results from it.
type candidateFix struct {
	findings.Edit
	*normalizedSpec
}

// candidateFixes returns edits that may fix a Rollout, smallest first: disabling a feature,
// deleting weights, lowering weights, and deleting rollbackWindow. lower is the Rollout's minimum
// replica count.
func candidateFixes(of *normalizedSpec, lower int) []candidateFix {
	var out []candidateFix
	if c := of.spec.Strategy.Canary; c != nil {
		out = append(featureFixes(of, *c, lower), weightFixes(of, c.Steps)...)
	}
	if w := of.spec.RollbackWindow; w != nil {
		out = append(out, of.applyFix("spec.rollbackWindow", fmt.Sprintf("%d revisions", w.Revisions),
			"delete it: a rollback then runs all steps like any other update",
			func(spec *v1alpha1.RolloutSpec) { spec.RollbackWindow = nil }))
	}
	return out
}

// applyFix returns a candidate fix in which change is applied to a copy of the spec. now is the
// field's current value, and do is the instruction for the user.
func (of *normalizedSpec) applyFix(field string, now any, do string, change func(*v1alpha1.RolloutSpec)) candidateFix {
	spec := of.spec.DeepCopy()
	change(spec)
	return candidateFix{findings.Edit{Field: field, OffendingPath: field, CurrentValue: fmt.Sprint(now), Instruction: do},
		newNormalizedSpec(*spec)}
}

// combinedWith combines e with a second fix that was applied on top of it.
func (e candidateFix) combinedWith(second candidateFix) candidateFix {
	e.Instruction += fmt.Sprintf(", and of %s %s: %s", second.Field, second.CurrentValue, second.Instruction)
	return candidateFix{e.Edit, second.normalizedSpec}
}

const strategy = "spec.strategy.canary."

// featureFixes returns the fixes that disable or reduce an optional canary feature.
func featureFixes(of *normalizedSpec, c v1alpha1.CanaryStrategy, lower int) []candidateFix {
	var out []candidateFix
	add := func(field string, now any, do string, change func(*v1alpha1.CanaryStrategy)) {
		out = append(out, of.applyFix(strategy+field, now, do, func(spec *v1alpha1.RolloutSpec) { change(spec.Strategy.Canary) }))
	}
	if t := c.ReplicaProgressThreshold; t != nil {
		add("replicaProgressThreshold", fmt.Sprintf("%d %s", t.Value, t.Type), "delete it",
			func(c *v1alpha1.CanaryStrategy) { c.ReplicaProgressThreshold = nil })
	}
	if d := c.AbortScaleDownDelaySeconds; d != nil {
		add("abortScaleDownDelaySeconds", *d, "delete it", func(c *v1alpha1.CanaryStrategy) { c.AbortScaleDownDelaySeconds = nil })
	}
	if c.DynamicStableScale {
		add("dynamicStableScale", true, "delete it", func(c *v1alpha1.CanaryStrategy) { c.DynamicStableScale = false })
	}
	if n := c.MinPodsPerReplicaSet; n != nil && int(*n) > lower {
		add("minPodsPerReplicaSet", *n, fmt.Sprintf("make it %d, no more than replicas", lower),
			func(c *v1alpha1.CanaryStrategy) { c.MinPodsPerReplicaSet = new(int32(lower)) })
	}
	return out
}

// commonWeights are setWeight values that users typically write. A suggested fix tries them in this
// order.
var commonWeights = []int32{75, 50, 25, 20, 10, 5, 2, 1}

// weightFixes returns fixes that delete the last one, two or more setWeight steps, followed by
// fixes that lower the first weight and delete all others.
func weightFixes(of *normalizedSpec, steps []v1alpha1.CanaryStep) []candidateFix {
	var at []int
	for i, step := range steps {
		if step.SetWeight != nil {
			at = append(at, i)
		}
	}
	if len(at) == 0 {
		return nil
	}
	var out []candidateFix
	add := func(do string, change func(*v1alpha1.CanaryStrategy)) {
		e := of.applyFix(strategy+"steps", formatSteps(steps), do, func(spec *v1alpha1.RolloutSpec) { change(spec.Strategy.Canary) })
		e.OffendingPath += fmt.Sprintf("[%d]", at[len(at)-1])
		out = append(out, e)
	}
	first := *steps[at[0]].SetWeight
	for n := 1; n < len(at) || n == len(at) && first == 100; n++ { // keep at least one canary weight
		last := at[len(at)-n:]
		add("delete "+weightsAt(steps, last), func(c *v1alpha1.CanaryStrategy) { c.Steps = without(c.Steps, last) })
	}
	for _, w := range commonWeights {
		do := fmt.Sprintf("make the first setWeight %d", w)
		if len(at) > 1 {
			do += " and delete " + weightsAt(steps, at[1:])
		}
		if w < first {
			add(do, func(c *v1alpha1.CanaryStrategy) {
				c.Steps[at[0]].SetWeight = new(w)
				c.Steps = without(c.Steps, at[1:])
			})
		}
	}
	return out
}

// without returns the steps except those at the given indexes.
func without(steps []v1alpha1.CanaryStep, numbers []int) []v1alpha1.CanaryStep {
	left := []v1alpha1.CanaryStep{}
	for i, step := range steps {
		if !slices.Contains(numbers, i) {
			left = append(left, step)
		}
	}
	return left
}

// weightsAt describes the weights at the given indexes: "setWeight 50 and 100".
func weightsAt(steps []v1alpha1.CanaryStep, numbers []int) string {
	out := lists.Map(numbers, func(i int) string { return fmt.Sprint(*steps[i].SetWeight) })
	last := len(out) - 1
	if last == 0 {
		return "setWeight " + out[0]
	}
	return "setWeight " + strings.Join(out[:last], ", ") + " and " + out[last]
}

// formatSteps formats steps in their short form: [5, pause 10s, 100].
func formatSteps(steps []v1alpha1.CanaryStep) string {
	raw, err := json.Marshal(steps)
	if err != nil {
		panic(err) // the value was decoded from JSON
	}
	var out rolloutspec.Steps
	if json.Unmarshal(raw, &out) != nil {
		return string(raw)
	}
	return out.String()
}
