package check

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/scenario"
)

// reproduceArgs returns the reckon arguments that run a rule on the real controller. They refer to the
// manifest and do not copy its values, so that the same command shows the effect of a fix. The result
// is nil if the scenario does not accept the Rollout.
func (w *reportBuilder) reproduceArgs(s *rule, m rolloutEntry, replicas int) []string {
	q := w.queryFor(s, m.normalizedSpec)
	replicas = min(replicas, q.maxReplicas)
	_, sets, err := q.paramsFor(replicas)
	if err != nil || w.ReferenceTo == nil {
		return nil
	}
	out := []string{"run", s.Scenario, "--version", scenario.ArgoRollouts + "=" + w.version,
		"--rollout", w.ReferenceTo(m.Object).String(), "--set", fmt.Sprintf("replicas=%d", replicas)}
	return withSets(out, sets)
}

// reproduceWorkloadArgs is reproduceArgs for a workloadRule. The last scaled overrides of the rule fit
// the workload's size to the scenario. They would hide a fix, so only those that change the result stay.
func (w *reportBuilder) reproduceWorkloadArgs(h workloadRule, s scenario.Scenario, m podOwner, scaled int) []string {
	if w.ReferenceTo == nil {
		return nil
	}
	sets := h.ParamOverrides
	want := w.evaluateWorkload(h, s, m, sets)
	for i := len(sets) - 1; i >= len(h.ParamOverrides)-scaled; i-- {
		fewer := slices.Delete(slices.Clone(sets), i, i+1)
		if got := w.evaluateWorkload(h, s, m, fewer); got.unsupported == nil && slices.Equal(got.violations, want.violations) {
			sets = fewer
		}
	}
	ref := w.ReferenceTo(m.Object)
	if m.GetKind() != "Deployment" {
		ref.Name = m.GetKind() + ":" + ref.Name
	}
	return withSets([]string{"run", drills.ScenarioPrefix + h.Scenario, "--deployment", ref.String()}, sets)
}

func withSets(args, sets []string) []string {
	for _, set := range sets {
		args = append(args, "--set", set)
	}
	return args
}
