package check

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/workflow/check/rules"
)

// acceptListed accepts the findings that the settings file lists, and reports the entries without effect.
func (q Request) acceptListed(r *findings.Report, v *revision, now time.Time) {
	workloads := rules.ByReference(rules.WorkloadsOf(v.Objects))
	for i, a := range q.settings.Accept {
		at := findings.Location{File: q.settings.Name, Line: q.settings.Line(fmt.Sprintf("accept[%d]", i))}
		matches := func(f findings.Finding) bool {
			if string(f.Rule) != a.Rule {
				return false
			}
			if o, ok := workloads[f.Workload()]; ok {
				return q.settings.Selects(a.Selector, o.QualifiedName(), v.filesOf(o)...)
			}
			name := f.WorkloadName[strings.LastIndexByte(f.WorkloadName, ' ')+1:] // without the kind
			return q.settings.Selects(a.Selector, name, f.Manifest.File)
		}
		if a.HasExpired(now) {
			r.AddCaveats(at, fmt.Sprintf("%s: the acceptance of %s expired on %s, and no longer applies; remove or renew it", at, a.Rule, a.Expires))
			continue
		}
		r.Settings.Accepted += r.AcceptMatching(matches, a.Reason)
		if !slices.ContainsFunc(r.AcceptedFindings, matches) && q.evaluates(findings.RuleID(a.Rule)) && q.coversRepository() {
			r.NoteSetting("%s: the acceptance of %s matches no problem; remove or correct it", at, a.Rule)
		}
	}
}

// AcceptReason returns why the workload's annotation or the settings file accepts a rule's findings, or "".
func (w Workload) AcceptReason(rule findings.RuleID) string {
	for id, reason := range findings.Acceptances(w.GetAnnotations()[findings.AcceptAnnotation]) {
		if id == string(rule) && reason != "" {
			return reason
		}
	}
	for _, a := range w.revision.settings.Accept {
		if a.Rule == string(rule) && !a.HasExpired(time.Now()) &&
			w.revision.settings.Selects(a.Selector, w.QualifiedName(), w.revision.filesOf(w.Object)...) {
			return a.Reason
		}
	}
	return ""
}

// evaluates reports whether this check can have findings of a rule.
func (q Request) evaluates(id findings.RuleID) bool {
	rule := rules.RuleOf(findings.Finding{Rule: id})
	switch {
	case q.settings.Rules[string(id)] == settingsfile.LevelOff:
		return false
	case rule.NeedsSearch:
		return q.FaultSearchDuration > 0
	}
	return q.Against != "" || !rule.IsAboutChange()
}

// filesInUse returns the files that contribute to the revision's objects.
func (v *revision) filesInUse() (out []string) {
	for _, in := range v.Objects.Inputs {
		if in.State == manifest.InputUsed {
			out = append(out, in.File)
		}
	}
	return slices.Compact(out)
}

func (v *revision) acceptAnnotations() (out []findings.Annotation) {
	for _, o := range rules.WorkloadsOf(v.Objects) {
		if value := tree.StringAt(o.Object, "metadata", "annotations", findings.AcceptAnnotation); value != "" {
			out = append(out, findings.Annotation{Workload: rules.RefOf(o), Value: value})
		}
	}
	return out
}
