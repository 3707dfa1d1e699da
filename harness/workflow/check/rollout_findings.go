package check

import (
	"cmp"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/parallel"
)

// modelFindings returns the findings of rolloutRules.
func (w *reportBuilder) modelFindings(groups []*specGroup) []ruleFinding {
	var members []rolloutEntry
	var of []*specGroup
	for _, k := range groups {
		for _, m := range k.members {
			members, of = append(members, m), append(of, k)
		}
	}
	found := make([][]ruleFinding, len(members))
	parallel.For(len(members), func(i int) { found[i] = w.rolloutFindings(members[i], of[i]) })
	return slices.Concat(found...)
}

// skippedRules returns the rules whose scenarios reject some Rollouts.
func skippedRules(groups []*specGroup) []findings.SkippedRule {
	var out []findings.SkippedRule
	for i, s := range rolloutRules {
		one := findings.SkippedRule{Rule: s.ID, TriggerEvent: s.TriggerEvent}
		for _, k := range groups {
			for _, m := range k.members {
				if why := cmp.Or(k.results[i].unsupported[m.maxReplicas], k.results[i].unsupported[m.minReplicas]); why != nil {
					one.NumRollouts++
					one.Reason = cmp.Or(one.Reason, nameOf(m.Object)+": "+why.Error())
				}
			}
		}
		if one.NumRollouts > 0 && s.Precondition == "" {
			out = append(out, one)
		}
	}
	return out
}

// rolloutFindings returns the findings for one Rollout.
func (w *reportBuilder) rolloutFindings(m rolloutEntry, k *specGroup) []ruleFinding {
	if problem := cmp.Or(m.problem, k.validationProblem(), k.unsupportedReason(m.maxReplicas)); problem != "" {
		return []ruleFinding{uncheckedWorkload(m.Object, problem)}
	}
	var out []ruleFinding
	for _, s := range k.results {
		if why := cmp.Or(s.unsupported[m.maxReplicas], s.unsupported[m.minReplicas]); why != nil && s.rule.Precondition == "" {
			w.markPartial(m.Object, why.Error())
		}
		if f, violated := w.finding(m, s); violated {
			out = append(out, ruleFinding{Finding: f, workload: m.Object})
		}
	}
	return out
}

// finding returns a rule's finding for a Rollout at its maximum replica count, or else at its
// minimum.
func (w *reportBuilder) finding(m rolloutEntry, s ruleResult) (out findings.Finding, violated bool) {
	at := m.maxReplicas
	if len(s.violations[at]) == 0 {
		at = m.minReplicas
	}
	if len(s.violations[at]) == 0 {
		return out, false
	}
	out = m.finding(s.rule)
	out.Violations, out.Replicas, out.MaxSafeReplicas, out.ReproduceArgs = s.violations[at], s.evaluated[at], s.maxSafeReplicas,
		w.reproduceArgs(s.rule, m, at)
	if e := s.fixes[at]; e != nil {
		out.SuggestedEdit = &e.Edit
		w.locateFix(&out, m.Object)
	}
	return out, true
}

// finding returns a finding that identifies the Rollout and the rule. The caller fills in the
// violations.
func (m rolloutEntry) finding(s *rule) findings.Finding {
	at := rolloutOf(m.Object)
	return findings.Finding{
		Rule: s.ID, TriggerEvent: s.TriggerEvent, Precondition: s.Precondition, WorkloadName: at.Name, Manifest: at.Manifest,
		FixLocation: at.Manifest, AcceptAnnotation: m.GetAnnotations()[findings.AcceptAnnotation],
	}
}
