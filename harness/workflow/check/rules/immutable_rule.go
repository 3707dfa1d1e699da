package rules

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/apivalidation"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
	"reckon.dev/reckon/harness/workflow/check/fielddiff"
)

const immutableRuleID findings.RuleID = "immutable-field"

func init() {
	register(Rule{ID: immutableRuleID, Harm: findings.HarmNoRelease, checkObjectChange: rejectedChangeFindings})
}

// recreationHarms says what it costs to delete an object and create it again. For other kinds it is harmless.
var recreationHarms = map[string]string{"Deployment": "all its pods stop", "StatefulSet": "all its pods stop",
	"DaemonSet": "all its pods stop", "Service": "it gets a new address",
	"PersistentVolumeClaim": "its data may be lost"}

// rejectedChangeFindings reports a change that the API server rejects, although the object is valid on its own.
func rejectedChangeFindings(c objectChange) (out []Finding) {
	if c.was.Unstructured != nil && c.was.HasSameContent(c.now) {
		return nil
	}
	c.now.IsUndeployed = c.now.IsUndeployed || c.nowRevision.Objects.Undeployed.Has(c.now.Unstructured)
	locate := func(field string) render.Origin { return c.nowRevision.Source.FieldOrigin(c.now, field) }
	problems := apivalidation.ValidateServerSide(c.now)
	if len(problems) > 0 && (c.was.Unstructured == nil || len(apivalidation.ValidateServerSide(c.was)) == 0) {
		out = append(out, rejectedObjectFinding(c.now, problems[0], locate(problems[0].Field())))
	}
	if c.was.Unstructured == nil {
		return out
	}
	// An object that was valid has not become a patch.
	problems = apivalidation.Validate(c.nowRevision.Objects, c.now, "")
	if len(problems) > 0 && problems[0].SuggestsPatch &&
		len(apivalidation.Validate(c.wasRevision.Objects, c.was, "")) == 0 {
		out = append(out, rejectedObjectFinding(c.now, problems[0], locate(problems[0].Field())))
	}
	return append(out, updateFindings(c.was, c.now, locate)...)
}

// RejectedEditFindings is like rejectedChangeFindings for the edits of a fix.
func RejectedEditFindings(was, now manifest.Object) []Finding {
	out := updateFindings(was, now, func(string) render.Origin { return render.Origin{} })
	for i := range out {
		out[i].identify()
	}
	return out
}

// rejectedUpdate returns the problems of an update, apart from the fields that the tool keeps. The rule
// selector-changed covers the selectors of workloads.
func rejectedUpdate(was, now manifest.Object) []apivalidation.UpdateProblem {
	return slices.DeleteFunc(apivalidation.ValidateUpdate(was, now), func(p apivalidation.UpdateProblem) bool {
		isKept := manifest.SyncPolicyOf(now).KeepsIgnoredFields &&
			manifest.IgnoreRulesOf(now).IgnoresPath(now.Object, p.Path) != manifest.NotIgnored
		hasOwnRule := p.Field() == "spec.selector" && slices.Contains(workloadKinds, now.GetKind()) &&
			selectorOf(was) != selectorOf(now)
		return isKept || hasOwnRule || manifest.IsAppliedOnce(now)
	})
}

// shortTimeToLive is the number of seconds up to which a finished Job is assumed to be gone before the next apply.
const shortTimeToLive = 3600

func updateFindings(was, now manifest.Object, locate func(field string) render.Origin) []Finding {
	problems, kind := rejectedUpdate(was, now), now.GetKind()
	if len(problems) == 0 {
		return nil
	}
	was, _ = was.Whole() // it has been validated
	policy := manifest.SyncPolicyOf(now)
	timeToLive, expires := tree.Field(was.Object, "spec", "ttlSecondsAfterFinished").(int64)
	severity, outcome := findings.SeverityError, "the API server rejects the change"
	switch {
	case policy.Recreates && recreationHarms[kind] == "", expires && timeToLive <= shortTimeToLive && !policy.SelfHeals:
		return nil
	case policy.Recreates:
		severity = findings.SeverityWarning
		outcome = fmt.Sprintf("the sync deletes the %s and creates it again: %s", kind, recreationHarms[kind])
	case expires || (kind == "Job" || kind == "Pod") && now.Deployer() == nil:
		severity, outcome = findings.SeverityWarning, outcome+" if the old "+kind+" still exists"
	}
	first := problems[0]
	out := Finding{Object: now, Finding: findings.Finding{
		Rule: immutableRuleID, TriggerEvent: changeAppliedEvent, Severity: severity,
		Summary: fmt.Sprintf("An existing %s does not allow this edit of %s (%s), so %s.", kind,
			text.JoinFirst(lists.Map(problems, apivalidation.UpdateProblem.Field), 4, " and "), first.Message, outcome),
		Violations: []findings.Violation{{BadOutcome: outcome}},
		Fixes:      []findings.Fix{{Description: "keep the old value, or give the " + kind + " a new name", Unverified: true}},
	}}
	field := yamlpos.JoinPath(first.Changed)
	if first.Changed == nil {
		field = yamlpos.JoinPath(append(slices.Clone(first.Path[:len(first.Path)-1]), "type"))
		out.Summary = fmt.Sprintf("Applying this %s does not remove the existing %s (%s), so %s.", kind,
			first.Field(), first.Message, outcome)
		out.Fixes[0].Description = removalRemedy(now, first.Path) + ", and accept this problem"
	} else if kind == "StatefulSet" {
		out.Fixes = append(out.Fixes, findings.Fix{Cost: "existing claims keep their size and class", Unverified: true,
			Description: "just before this change is applied, run kubectl delete --cascade=orphan on the StatefulSet, " +
				"and accept this problem"})
	}
	SetOrigin(&out.Finding, locate(field))
	return []Finding{out}
}

// removalRemedy returns the one-time step that removes a default from a live object, and sets the fields beside it.
func removalRemedy(o manifest.Object, path []string) string {
	parent := path[:len(path)-1]
	patch := map[string]any{path[len(parent)]: nil}
	if name := tree.StringAt(o.Object, slices.Concat(parent, []string{"type"})...); name != "" {
		patch["type"] = name
	}
	for _, name := range slices.Backward(parent) {
		patch = map[string]any{name: patch}
	}
	return fmt.Sprintf("first run kubectl patch %s %s -n %s -p '%s'", strings.ToLower(o.GetKind()), o.GetName(),
		o.GetNamespace(), fielddiff.JSON(patch))
}
