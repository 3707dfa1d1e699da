package check

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/scenario"
)

// maxReproduceReplicas is the preferred maximum replica count of a reproduction. More pods take
// minutes to become ready one by one and show the same result.
const maxReproduceReplicas = 20

// reproduceArgs returns the reckon arguments that run a rule on the real controller. It returns nil
// if the scenario's parameters cannot express the Rollout.
func (a *evaluator) reproduceArgs(s *rule, m rolloutEntry, replicas int) []string {
	if replicas > maxReproduceReplicas && len(a.evaluate(s, m.normalizedSpec, maxReproduceReplicas).violations) > 0 {
		replicas = maxReproduceReplicas
	}
	q := a.queryFor(s, m.normalizedSpec)
	params, sets, err := q.paramsFor(replicas)
	if err != nil {
		return nil
	}
	out := []string{"run", s.Scenario, "--version", scenario.ArgoRollouts + "=" + a.version}
	if m.RenderingID == "" && m.File != stdin {
		out = append(out, "--rollout", m.File+"#"+m.GetName())
		sets = append([]string{fmt.Sprintf("replicas=%d", replicas)}, sets...)
	} else if m.beyondParameters() {
		return nil
	} else {
		sets = slices.DeleteFunc(scenario.NonDefaultSettings(q.scenario.Defaults(), params), func(set string) bool {
			name, _, _ := strings.Cut(set, "=")
			// the controller's default delays would only slow the run down
			return strings.HasSuffix(name, "DelaySeconds") && !m.setsParam(name)
		})
	}
	for _, set := range sets {
		out = append(out, "--set", set)
	}
	return out
}

// stdin is the file name of manifests read from standard input.
const stdin = "stdin"

// beyondParameters reports whether the Rollout uses a field that no scenario has a parameter for.
func (of *normalizedSpec) beyondParameters() bool {
	c := of.spec.Strategy.Canary
	return c != nil && c.ReplicaProgressThreshold != nil
}

// setsParam reports whether the Rollout's manifest sets a parameter.
func (of *normalizedSpec) setsParam(param string) bool {
	read, err := of.read()
	return err == nil && read.SetsParam(param)
}
