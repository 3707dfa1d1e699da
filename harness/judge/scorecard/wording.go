package scorecard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/text"
)

// describe says what a harm did, after what check predicts if the run is there to confirm that.
func (t judgedRun) describe(h harm) string {
	if len(h.guards) == 0 {
		return h.finding.Sentence()
	}
	var impacts []string
	guards := h.guards
	if i := slices.IndexFunc(guards, stopsHealthyVersion); i >= 0 { // a bad version is stopped for the same reason
		guards = guards[i : i+1]
	}
	for _, g := range guards {
		if len(impacts) == 0 || !containsGuard(symptomGuards, g.ID) {
			impacts = append(impacts, t.describeImpact(g))
		}
	}
	event := cmp.Or(t.Verdict.Event, "the run")
	switch { // the scenario's event may only quote its moves
	case t.Predicted == nil:
	case h.finding == t.Predicted:
		event = t.Predicted.Sentence() + " The run"
	default:
		event = fmt.Sprintf("the run for the rule %s", t.Predicted.Rule)
	}
	if t.Predicted != nil && h.finding == t.Predicted && t.Predicted.IsCaution { // it states what the harm assumes
		return t.Predicted.Sentence()
	}
	out := cmp.Or(t.PlannedRun.Event, t.column.Event, event) + " " + strings.Join(lists.Unique(impacts), ", and ")
	lostRequests := func(g judge.GuardResult) bool { return g.ID == judge.ErrorsGuard && g.Worst != nil }
	if t.Verdict.Requests != nil && slices.ContainsFunc(h.guards[1:], lostRequests) {
		out += "; " + describeRequests(t.Verdict.Requests)
	}
	out = text.Capitalize(strings.TrimSuffix(out, ".")) + "."
	namesGuard := func(v findings.Violation) bool { return v.Guard != "" }
	if t.column.Question == QuestionChange && h.finding != nil &&
		(h.finding.Rule == "" || !slices.ContainsFunc(h.finding.Violations, namesGuard)) { // it has the cause
		out += " " + h.finding.Sentence()
	}
	return out
}

func (t judgedRun) describeImpact(g judge.GuardResult) string {
	switch r := t.Verdict.Requests; {
	case g.ID == judge.ErrorsGuard && r != nil && g.Worst != nil:
		return fmt.Sprintf("lost %d of %d requests", r.Failed, r.Sent)
	case g.Impact != "" && g.Unit == "x" && g.Worst != nil && !strings.Contains(g.Impact, judge.FormatValue(*g.Worst, g.Unit)):
		return fmt.Sprintf("%s (%s the normal load)", g.Impact, judge.FormatValue(*g.Worst, g.Unit))
	case g.Impact != "":
		return g.Impact
	case g.Worst == nil:
		return fmt.Sprintf("exceeded the limit on %q", g.Name())
	}
	return fmt.Sprintf("exceeded the limit on %q (%s, limit %s)", g.Name(), judge.FormatValue(*g.Worst, g.Unit), judge.FormatValue(g.Limit, g.Unit))
}

func describeSafeRun(v *judge.Verdict) string {
	var parts []string
	for _, l := range v.NodeLosses {
		recovery := "recovered"
		if l.RecoveredSec == nil {
			recovery = "did not recover"
		} else if l.NeededNodes {
			recovery = "recovered only with its nodes"
		}
		parts = append(parts, fmt.Sprintf("it lost %d of %s, which got %.0f %% of the traffic until Kubernetes noticed, and %s",
			l.Total().Lost, plural.Count(l.Total().Ready, "ready pod"), l.DeadTrafficPercent, recovery))
	}
	if v.Requests != nil {
		parts = append(parts, describeRequests(v.Requests))
	}
	return cmp.Or(strings.Join(parts, "; "), "no safety limit was exceeded")
}

func describeRequests(c *judge.RequestCount) string {
	out := fmt.Sprintf("%d of %d requests failed", c.Failed, c.Sent)
	if c.Stalled > 0 {
		out += fmt.Sprintf(" (%d because this machine stalled)", c.Stalled)
	}
	return out
}
