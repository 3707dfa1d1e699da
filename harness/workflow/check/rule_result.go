package check

import (
	"errors"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
)

// ruleResult holds the results of one rule for one spec, by replica count.
type study struct {
	situation *Situation
	// violations and fixes have entries for the unsafe counts. A fix is nil if none is known.
	harms map[int][]findings.Harm
	heals map[int]*edited
	// evaluated maps each supported count to the possibly capped count that was evaluated.
	asked map[int]int
	// unsupported holds the errors for the counts that the scenario rejects.
	refused map[int]error
	// maxSafeReplicas is the highest count such that all counts from 1 up to it are safe.
	safeTo int
}

// evaluateSizes evaluates a rule for each replica count in ascending order, and searches for fixes
// if any is unsafe.
func (a *asker) study(s *Situation, of *specimen, sizes []int) study {
	out := study{situation: s, harms: map[int][]findings.Harm{}, asked: map[int]int{}, refused: map[int]error{}}
	var harmed []int
	for _, n := range sizes {
		switch found := a.ask(s, of, n); {
		case errors.Is(found.refused, errNotThere):
		case found.refused != nil:
			out.refused[n] = found.refused
		case len(found.harms) > 0:
			out.harms[n], out.asked[n], harmed = found.harms, found.replicas, append(harmed, n)
		default:
			out.asked[n] = found.replicas
		}
	}
	if len(harmed) > 0 {
		for n := 1; n < harmed[0]; n++ {
			found := a.ask(s, of, n)
			if len(found.harms) > 0 {
				break
			} else if found.refused == nil {
				out.safeTo = n
			}
		}
		if s.Behind == "" {
			out.heals = a.heal(s, of, harmed)
		}
	}
	return out
}

// safe reports whether the scenario supports the input and predicts no violation.
func (a *asker) safe(s *Situation, of *specimen, replicas int) bool {
	found := a.ask(s, of, replicas)
	return found.refused == nil && len(found.harms) == 0
}

// findFixes finds, for each unsafe replica count, the first edit that satisfies the rule without
// making another rule worse. If no single edit works, it tries pairs.
func (a *asker) heal(s *Situation, of *specimen, harmed []int) map[int]*edited {
	out := map[int]*edited{}
	try := func(e edited) {
		var healed []int
		for _, n := range harmed {
			if !a.safe(s, e.specimen, n) {
				break // the edit is unlikely to fix larger counts either
			}
			healed = append(healed, n)
		}
		if len(healed) == 0 || a.worsens(of, e.specimen, healed[0]) || a.worsens(of, e.specimen, healed[len(healed)-1]) {
			return
		}
		for _, n := range healed {
			out[n] = &e
		}
		harmed = harmed[len(healed):]
	}
	all := edits(of, harmed[0])
	for i := 0; i < len(all) && len(harmed) > 0; i++ {
		try(all[i])
	}
	for i := 0; i < len(all) && len(harmed) > 0; i++ {
		for _, e := range edits(all[i].specimen, harmed[0]) {
			if e.Field != all[i].Field && len(harmed) > 0 {
				try(all[i].and(e))
			}
		}
	}
	return out
}

// worsens reports whether an edit makes the result of any rule worse.
func (a *asker) worsens(of, then *specimen, replicas int) bool {
	return slices.ContainsFunc(Situations, func(s Situation) bool {
		return s.Behind == "" && a.ask(&s, then, replicas).worse(a.ask(&s, of, replicas))
	})
}
