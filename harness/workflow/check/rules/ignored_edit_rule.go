package rules

import (
	"fmt"
	"reflect"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

const ignoredEditRuleID findings.RuleID = "ignored-edit"

func init() {
	register(Rule{ID: ignoredEditRuleID, Kinds: onlyRollouts, Decides: onlyChange, checkChange: ignoredEditFinding})
}

// ignoredEditFinding reports an edit of a list of routes that Argo CD does not update. The rule frozen-routes finds
// the cause, but --against does not show that warning, because the older revision has it too.
func ignoredEditFinding(c workloadChange) []Finding {
	if c.now.InvalidReason != "" {
		return nil
	}
	for _, f := range newRoutedRollout(c.nowRevision.Objects, c.now).fields() {
		isNeverUpdated := f.isFrozen() || f.isHidden()
		if !isNeverUpdated || f.frozenList() == "" {
			continue
		}
		list := f.listPath()
		was := PreviousVersion(c.wasRevision.Objects, c.nowRevision.Objects, f.object)
		if was.Unstructured == nil ||
			reflect.DeepEqual(tree.Field(was.Object, list...), tree.Field(f.object.Object, list...)) {
			continue
		}
		return []Finding{{Object: c.now, Related: []manifest.Object{f.object}, Finding: findings.Finding{
			Rule: ignoredEditRuleID, TriggerEvent: changeAppliedEvent, Severity: findings.SeverityWarning,
			FixLocation: findings.Location{File: f.object.File, Line: f.object.Line},
			Summary: fmt.Sprintf("This change edits %s, but Application %s does not apply changes to that list "+
				"(rule %s).", f.frozenList(), f.object.Application.GetName(), frozenRoutesRuleID),
			Violations: []findings.Violation{{BadOutcome: "the edit of a route is not applied"}},
		}}}
	}
	return nil
}
