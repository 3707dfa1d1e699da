package check

import (
	"fmt"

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
	for _, set := range sets {
		out = append(out, "--set", set)
	}
	return out
}
