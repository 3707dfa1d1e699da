package statefulset

import "testing"

func TestEveryRuleHasABasis(t *testing.T) {
	for rule := range ruleSources {
		for _, g := range Groups() {
			b := g.Basis(rule)
			r := RulesForGroup(g)
			absent := rule == RuleReplaceUnavailableFirst && !r.ReplacesUnavailableFirst ||
				rule == RuleMaxUnavailableScope && !r.MaxUnavailableFromPartition ||
				rule == RuleScaleDownFirst && !r.ScalesDownFirst
			if absent != (b.Line == 0) || b.FilePath == "" || b.ReleaseTag == "" || b.Note == "" {
				t.Errorf("%s of %s: %+v", rule, g, b)
			}
		}
	}
	if got := Group137.Basis(RuleCreateMissingPod).String(); got != "pkg/controller/statefulset/stateful_set_control.go:439 (v1.37.2)" {
		t.Errorf("basis %q", got)
	}
	for _, got := range []string{Group134.Basis("no such rule").String(), Group134.Basis(RuleReplaceUnavailableFirst).String()} {
		if got != "" {
			t.Errorf("a rule that is not there has the basis %q", got)
		}
	}
}
