package check

import (
	"errors"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
)

// ruleResult holds the results of one rule for one spec, by replica count.
type ruleResult struct {
	rule *rule
	// violations and fixes are keyed by the replica counts that violate the rule. A fix is nil if
	// none is known.
	violations map[int][]findings.Violation
	fixes      map[int]*candidateFix
	// evaluated maps each requested replica count to the count that was simulated, which is lower
	// if the scenario has a maximum.
	evaluated map[int]int
	// unsupported holds the errors for the counts that the scenario rejects.
	unsupported map[int]error
	// maxSafeReplicas is the largest n for which every replica count from 1 to n is safe.
	maxSafeReplicas int
}

// evaluateSizes evaluates a rule for each replica count in ascending order, and searches for fixes
// if any is unsafe.
func (a *evaluator) evaluateSizes(s *rule, of *normalizedSpec, sizes []int) ruleResult {
	out := ruleResult{rule: s, violations: map[int][]findings.Violation{}, evaluated: map[int]int{}, unsupported: map[int]error{}}
	var violated []int
	for _, n := range sizes {
		switch found := a.evaluate(s, of, n); {
		case errors.Is(found.unsupported, errNotApplicable):
		case found.unsupported != nil:
			out.unsupported[n] = found.unsupported
		case len(found.violations) > 0:
			out.violations[n], out.evaluated[n], violated = found.violations, found.replicas, append(violated, n)
		default:
			out.evaluated[n] = found.replicas
		}
	}
	if len(violated) > 0 {
		for n := 1; n < violated[0]; n++ {
			found := a.evaluate(s, of, n)
			if len(found.violations) > 0 {
				break
			} else if found.unsupported == nil {
				out.maxSafeReplicas = n
			}
		}
		if s.Precondition == "" {
			out.fixes = a.findFixes(s, of, violated)
		}
	}
	return out
}

// safe reports whether the scenario supports the input and predicts no violation.
func (a *evaluator) safe(s *rule, of *normalizedSpec, replicas int) bool {
	found := a.evaluate(s, of, replicas)
	return found.unsupported == nil && len(found.violations) == 0
}

// findFixes finds, for each unsafe replica count, the first edit that satisfies the rule without
// making another rule worse. If no single edit works, it tries pairs.
func (a *evaluator) findFixes(s *rule, of *normalizedSpec, violated []int) map[int]*candidateFix {
	out := map[int]*candidateFix{}
	try := func(e candidateFix) {
		var fixed []int
		for _, n := range violated {
			if !a.safe(s, e.normalizedSpec, n) {
				break // the edit is unlikely to fix larger counts either
			}
			fixed = append(fixed, n)
		}
		if len(fixed) == 0 || a.worsens(of, e.normalizedSpec, fixed[0]) || a.worsens(of, e.normalizedSpec, fixed[len(fixed)-1]) {
			return
		}
		for _, n := range fixed {
			out[n] = &e
		}
		violated = violated[len(fixed):]
	}
	all := candidateFixes(of, violated[0])
	for i := 0; i < len(all) && len(violated) > 0; i++ {
		try(all[i])
	}
	for i := 0; i < len(all) && len(violated) > 0; i++ {
		for _, e := range candidateFixes(all[i].normalizedSpec, violated[0]) {
			if e.Field != all[i].Field && len(violated) > 0 {
				try(all[i].combinedWith(e))
			}
		}
	}
	return out
}

// worsens reports whether an edit makes the result of any rule worse.
func (a *evaluator) worsens(of, then *normalizedSpec, replicas int) bool {
	return slices.ContainsFunc(rolloutRules, func(s rule) bool {
		return s.Precondition == "" && a.evaluate(&s, then, replicas).worseThan(a.evaluate(&s, of, replicas))
	})
}
