package findings

import "testing"

func TestCompareWithOneKnownFinding(t *testing.T) {
	t.Parallel()
	overload := func(severity Severity, worst float64) Finding {
		f := newFinding("superseded", "shop/pay", "pay.yaml", worst)
		f.Severity = severity
		return f
	}
	static := func(rule RuleID, cause, text string) Finding {
		return Finding{Rule: rule, Severity: SeverityError, WorkloadName: "shop/pay", CauseKey: cause, Violations: []Violation{{BadOutcome: text}}}
	}
	for name, c := range map[string]struct {
		was             Finding
		now             []Finding
		version         string
		added, resolved int
	}{
		"another version offers a fix":   {overload(SeverityWarning, 10), []Finding{overload(SeverityError, 10)}, "v1.9.2", 0, 0},
		"another version offers none":    {overload(SeverityError, 10), []Finding{overload(SeverityWarning, 10)}, "v1.9.2", 0, 0},
		"another version is worse":       {overload(SeverityWarning, 10), []Finding{overload(SeverityError, 11)}, "v1.9.2", 1, 0},
		"an edit makes a warning fail":   {overload(SeverityWarning, 10), []Finding{overload(SeverityError, 10)}, "", 1, 0},
		"an edit makes the harm smaller": {overload(SeverityWarning, 10), []Finding{overload(SeverityError, 5)}, "", 0, 0},
		"a reworded message":             {static("unchecked", "", "old words"), []Finding{static("unchecked", "", "new words")}, "", 0, 0},
		"another unsupported field":      {static("unchecked", "", "spec.a: x"), []Finding{static("unchecked", "", "spec.b: x")}, "", 1, 1},
		"another cause":                  {static("stop", "a", ""), []Finding{static("stop", "b", "")}, "", 1, 1},
		"a second fault of a rule":       {static("stop", "", "a"), []Finding{static("stop", "", "a"), static("stop", "", "b")}, "", 1, 0},
	} {
		was, now := &Report{}, &Report{ArgoRolloutsVersion: c.version}
		was.Add(c.was)
		for _, f := range c.now {
			now.Add(f)
		}
		now.Compare(was, "old", "new")
		if len(now.Diff.Added) != c.added || len(now.Diff.Resolved) != c.resolved {
			t.Errorf("%s: %d added and %d resolved, want %d and %d", name, len(now.Diff.Added), len(now.Diff.Resolved), c.added, c.resolved)
		}
	}
}
