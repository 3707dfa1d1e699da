package check

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/scenario"
)

// maxReproduceReplicas is the preferred maximum replica count of a reproduction. More pods take
// minutes to become ready one by one and show the same result.
const provable = 20

// reproduceArgs returns the reckon arguments that run a rule on the real controller. It returns nil
// if the scenario's parameters cannot express the Rollout.
func (a *asker) proof(s *Situation, m member, replicas int) []string {
	if replicas > provable && len(a.ask(s, m.specimen, provable).harms) > 0 {
		replicas = provable
	}
	q := a.question(s, m.specimen)
	params, sets, err := q.sized(replicas)
	if err != nil {
		return nil
	}
	out := []string{"run", s.Scenario, "--version", scenario.ArgoRollouts + "=" + a.version}
	if m.Rendering == "" && m.File != stdin {
		out = append(out, "--rollout", m.File+"#"+m.GetName())
		sets = append([]string{fmt.Sprintf("replicas=%d", replicas)}, sets...)
	} else if m.beyondParameters() {
		return nil
	} else {
		sets = slices.DeleteFunc(scenario.Settings(q.scenario.Defaults(), params), func(set string) bool {
			name, _, _ := strings.Cut(set, "=")
			// the controller's default delays would only slow the run down
			return strings.HasSuffix(name, "DelaySeconds") && !m.sets(name)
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
func (of *specimen) beyondParameters() bool {
	c := of.spec.Strategy.Canary
	return c != nil && c.ReplicaProgressThreshold != nil
}

// sets reports whether the Rollout's manifest sets a parameter.
func (of *specimen) sets(param string) bool {
	read, err := of.read()
	return err == nil && read.Sets(param)
}
