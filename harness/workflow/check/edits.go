package check

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// edited is a specimen after an edit.
type edited struct {
	findings.Edit
	*specimen
}

// edits are changes of a Rollout that may heal it, the smallest first: a feature that is
// left out, weights that are, lower ones, and the window in which a rollback skips the
// steps. Least is the fewest replicas that it may have.
func edits(of *specimen, least int) []edited {
	var out []edited
	if c := of.spec.Strategy.Canary; c != nil {
		out = append(features(of, *c, least), weights(of, c.Steps)...)
	}
	if w := of.spec.RollbackWindow; w != nil {
		out = append(out, of.with("spec.rollbackWindow", fmt.Sprintf("%d revisions", w.Revisions), "delete it: a rollback then goes the way of any update",
			func(spec *v1alpha1.RolloutSpec) { spec.RollbackWindow = nil }))
	}
	return out
}

// with is the specimen with a field changed that now has a value.
func (of *specimen) with(field string, now any, do string, change func(*v1alpha1.RolloutSpec)) edited {
	spec := of.spec.DeepCopy()
	change(spec)
	return edited{findings.Edit{Field: field, At: field, Now: fmt.Sprint(now), Do: do}, newSpecimen(*spec)}
}

// and is an edit with a second one that was made after it.
func (e edited) and(second edited) edited {
	e.Do += fmt.Sprintf(", and of %s %s: %s", second.Field, second.Now, second.Do)
	return edited{e.Edit, second.specimen}
}

const strategy = "spec.strategy.canary."

// features are those that can be done without.
func features(of *specimen, c v1alpha1.CanaryStrategy, least int) []edited {
	var out []edited
	add := func(field string, now any, do string, change func(*v1alpha1.CanaryStrategy)) {
		out = append(out, of.with(strategy+field, now, do, func(spec *v1alpha1.RolloutSpec) { change(spec.Strategy.Canary) }))
	}
	if t := c.ReplicaProgressThreshold; t != nil {
		add("replicaProgressThreshold", fmt.Sprintf("%d %s", t.Value, t.Type), "delete it", func(c *v1alpha1.CanaryStrategy) { c.ReplicaProgressThreshold = nil })
	}
	if d := c.AbortScaleDownDelaySeconds; d != nil {
		add("abortScaleDownDelaySeconds", *d, "delete it", func(c *v1alpha1.CanaryStrategy) { c.AbortScaleDownDelaySeconds = nil })
	}
	if c.DynamicStableScale {
		add("dynamicStableScale", true, "delete it", func(c *v1alpha1.CanaryStrategy) { c.DynamicStableScale = false })
	}
	if n := c.MinPodsPerReplicaSet; n != nil && int(*n) > least {
		add("minPodsPerReplicaSet", *n, fmt.Sprintf("make it %d, no more than replicas", least),
			func(c *v1alpha1.CanaryStrategy) { c.MinPodsPerReplicaSet = new(int32(least)) })
	}
	return out
}

// round are weights that people write.
var round = []int32{75, 50, 25, 20, 10, 5, 2, 1}

// weights leave out the last weights of the steps, one, two and so on, and then make the
// first as low as need be and leave out all others.
func weights(of *specimen, steps []v1alpha1.CanaryStep) []edited {
	var at []int
	for i, step := range steps {
		if step.SetWeight != nil {
			at = append(at, i)
		}
	}
	if len(at) == 0 {
		return nil
	}
	var out []edited
	add := func(do string, change func(*v1alpha1.CanaryStrategy)) {
		e := of.with(strategy+"steps", short(steps), do, func(spec *v1alpha1.RolloutSpec) { change(spec.Strategy.Canary) })
		e.At += fmt.Sprintf("[%d]", at[len(at)-1])
		out = append(out, e)
	}
	first := *steps[at[0]].SetWeight
	for n := 1; n < len(at) || n == len(at) && first == 100; n++ { // somebody wants a canary of one weight
		last := at[len(at)-n:]
		add("delete "+weightsAt(steps, last), func(c *v1alpha1.CanaryStrategy) { c.Steps = without(c.Steps, last) })
	}
	for _, w := range round {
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

// without leaves out the steps of some numbers.
func without(steps []v1alpha1.CanaryStep, numbers []int) []v1alpha1.CanaryStep {
	left := []v1alpha1.CanaryStep{}
	for i, step := range steps {
		if !slices.Contains(numbers, i) {
			left = append(left, step)
		}
	}
	return left
}

// weightsAt names weights: "setWeight 50 and 100".
func weightsAt(steps []v1alpha1.CanaryStep, numbers []int) string {
	var out []string
	for _, i := range numbers {
		out = append(out, fmt.Sprint(*steps[i].SetWeight))
	}
	last := len(out) - 1
	if last == 0 {
		return "setWeight " + out[0]
	}
	return "setWeight " + strings.Join(out[:last], ", ") + " and " + out[last]
}

// short are steps as people write them down: [5, pause 10s, 100].
func short(steps []v1alpha1.CanaryStep) string {
	raw, err := json.Marshal(steps)
	if err != nil {
		panic(err) // was read from JSON
	}
	var out rolloutspec.Steps
	if json.Unmarshal(raw, &out) != nil {
		return string(raw)
	}
	return out.String()
}
