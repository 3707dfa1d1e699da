package report

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
)

// GitLab and Jenkins identify a test case by its class and name, not by its suite.
func TestJUnitCaseNamesAreUniqueAcrossSuites(t *testing.T) {
	var vs []judge.Verdict
	for _, cell := range []string{"rollback-window[argo-rollouts=v1.8.2]", "rollback-window[argo-rollouts=v1.8.3]"} {
		for repetition := range 2 {
			v := passing(t).Verdict
			v.Cell, v.Repetition = cell, repetition+1
			vs = append(vs, v)
		}
	}
	other := vs[0]
	other.Drill = "another"
	seen := map[[2]string]bool{}
	for _, s := range readJUnit(t, append(vs, other)...).Suites {
		for _, c := range s.Cases {
			if key := [2]string{c.Class, c.Name}; seen[key] {
				t.Errorf("two cases are %q of %q", c.Name, c.Class)
			} else {
				seen[key] = true
			}
			// Split the class as Jenkins does (hudson.tasks.junit.CaseResult).
			dot := strings.LastIndex(c.Class, ".")
			if pkg, class := c.Class[:max(dot, 0)], c.Class[dot+1:]; pkg != s.Name || class != "rollback-window" {
				t.Errorf("Jenkins shows %q as %q and %q", c.Class, pkg, class)
			}
		}
	}
}

func TestJUnitSuiteTimeIsSumOfRuns(t *testing.T) {
	for _, s := range readJUnit(t, verdicts(t)...).Suites {
		var runs []string
		for _, c := range s.Cases {
			if strings.HasPrefix(c.Name, "run ") != (c.Time != "") {
				t.Errorf("%s took %q", c.Name, c.Time)
			}
			if c.Time != "" {
				runs = append(runs, c.Time)
			}
		}
		if len(runs) != 4 || runs[0] != "36.200" {
			t.Errorf("the runs took %v", runs)
		}
	}
}
