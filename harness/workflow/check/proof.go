package check

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/scenario"
)

// provable is up to how many replicas a proof has them all: more pods take minutes to become
// ready one by one, and show the same.
const provable = 20

// proof are the arguments of the reckon that plays a situation on the real controller, nil
// where parameters cannot say what the Rollout has.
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
			return strings.HasSuffix(name, "DelaySeconds") && !m.sets(name) // the controller's own, which only take their time
		})
	}
	for _, set := range sets {
		out = append(out, "--set", set)
	}
	return out
}

// stdin is the file of what came by standard input.
const stdin = "stdin"

// beyondParameters says that the Rollout has what no scenario has a parameter for.
func (of *specimen) beyondParameters() bool {
	c := of.spec.Strategy.Canary
	return c != nil && c.ReplicaProgressThreshold != nil
}

// sets says whether the Rollout itself sets a parameter.
func (of *specimen) sets(param string) bool {
	read, err := of.read()
	return err == nil && read.Sets(param)
}
