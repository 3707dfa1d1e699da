package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
)

// A checkRemark qualifies the result of a check without being a finding.
type checkRemark struct {
	label, text string
	// at is zero if the remark has no single location.
	at findings.Location
	// limiting reports that the check may have missed a problem because of it.
	limiting bool
	// isRoutine is set if most repositories have the remark, so that reports for people only count it.
	isRoutine bool
}

// Labels of remarks.
const (
	labelNotChecked = "not checked"
	labelNote       = "note"
)

// remarks returns what limits the result, and then other notes. Unless each is set, sources and
// workloads with the same cause share one remark.
func (v checkView) remarks(each bool) []checkRemark {
	out := v.sourceRemarks(each, true)
	for _, r := range workloadRemarks(labelNotChecked, v.Coverage.Partial, each) {
		r.text = "some rules for " + r.text
		out = append(out, r)
	}
	for _, c := range v.Caveats {
		out = append(out, checkRemark{label: labelNote, text: c.Text, at: c.Location, limiting: true})
	}
	out = append(out, workloadRemarks(labelNote, v.Coverage.Undeployed, each)...)
	for _, r := range workloadRemarks(labelNote, v.Coverage.Assumed, each) {
		out = append(out, checkRemark{label: r.label, text: r.text, isRoutine: true})
	}
	out = append(out, v.sourceRemarks(each, false)...)
	for _, w := range v.Warnings {
		text := w.Location.String() + ": " + w.Text
		out = append(out, checkRemark{label: labelNote, text: text, at: w.Location, limiting: true})
	}
	if v.Settings != nil {
		out = append(out, checkRemark{label: "settings", text: v.Settings.String()})
	}
	for _, n := range v.Notes {
		if !slices.ContainsFunc(v.Caveats, func(c findings.Warning) bool { return c.Text == n }) {
			out = append(out, checkRemark{label: labelNote, text: n})
		}
	}
	return out
}

// briefRemarks returns the remarks of a report for people, and the number of those that it only counts.
func (v checkView) briefRemarks() (shown []checkRemark, hidden int) {
	shown = lists.Filter(v.aboutChange().remarks(false), func(r checkRemark) bool { return !r.isRoutine })
	return shown, max(0, len(v.remarks(false))-len(shown))
}

// isGap reports whether an unrendered source counts as not checked: it may hide a workload, or a change edits it.
func (v checkView) isGap(s findings.UnrenderedSource) bool {
	return s.Risk != findings.RiskNone ||
		slices.ContainsFunc(v.unread, func(p findings.Problem) bool { return *p.Source == s })
}

// sourceRemarks describes the unrendered sources that are gaps, or the others, except those shown as problems.
func (v checkView) sourceRemarks(each, areGaps bool) []checkRemark {
	shown := map[findings.UnrenderedSource]bool{}
	for _, p := range slices.Concat(v.failing, v.warnings) {
		if p.Source != nil {
			shown[*p.Source] = true
		}
	}
	sources := lists.Filter(v.Coverage.Unrendered, func(s findings.UnrenderedSource) bool {
		return v.isGap(s) == areGaps && !shown[s]
	})
	groups := lists.GroupBy(sources, func(s findings.UnrenderedSource) string { return s.Cause })
	slices.SortStableFunc(groups, func(a, b []findings.UnrenderedSource) int { return cmp.Compare(len(b), len(a)) })
	label := labelNote
	if areGaps {
		label = labelNotChecked
	}
	var out []checkRemark
	for _, same := range groups {
		first, remedy := same[0], ""
		r := checkRemark{label: label, at: first.Location, limiting: areGaps || first.IsSuspect}
		r.isRoutine = !r.limiting && !v.ComparesFiles()
		if first.Risk == findings.RiskUndeployed {
			remedy = " Nothing in the repository deploys it."
		} else if first.Remedy != "" {
			remedy = " " + asSentence(first.Remedy)
		}
		switch {
		case len(same) == 1:
			r.text = fmt.Sprintf("%s: %s.%s", first.Cause, sourceText(first), remedy)
		case each:
			r.text = fmt.Sprintf("%s (%s).%s", first.Cause, count(len(same), "source"), remedy)
		default:
			example := first.Location.String()
			if first.IsSuspect { // the detail is what the note is for
				example = sourceText(first)
			}
			r.text = fmt.Sprintf("%s (%s, such as %s).%s", first.Cause, count(len(same), "source"), example, remedy)
		}
		out = append(out, r)
		if each && len(same) > 1 {
			for _, s := range same {
				out = append(out, checkRemark{text: sourceText(s)})
			}
		}
	}
	return out
}

// minorText counts the minor warnings by rule, or returns "".
func (v checkView) minorText() string {
	if len(v.minor) == 0 {
		return ""
	}
	byRule := lists.GroupBy(v.minor, func(p findings.Problem) findings.RuleID { return p.Rule })
	slices.SortStableFunc(byRule, func(a, b []findings.Problem) int { return cmp.Compare(len(b), len(a)) })
	counts := lists.Map(byRule, func(same []findings.Problem) string {
		return groupThousands(int64(len(same))) + " " + string(same[0].Rule)
	})
	return "minor warnings: " + strings.Join(counts, ", ") + " (internal, third-party or unused workloads)"
}

// hiddenParts names what a report for people only counts, given the number of such notes.
func (v checkView) hiddenParts(notes int) (out []string) {
	if n := len(v.existing); n > 0 {
		text := count(n, "existing problem")
		isError := func(p findings.Problem) bool { return p.Severity == findings.SeverityError }
		if errors := lists.Count(v.existing, isError); errors > 0 {
			text += " (" + count(errors, "error") + ")"
		}
		out = append(out, text)
	}
	if notes > 0 {
		out = append(out, count(notes, "more note"))
	}
	return out
}

// sourceText returns an unrendered source's location, name and specific problem.
func sourceText(s findings.UnrenderedSource) string {
	text := s.Location.String()
	if s.Name != "" && s.Name != s.Location.File {
		text = s.Name + " at " + text
	}
	if s.Detail != "" {
		text += ": " + strings.TrimSuffix(s.Detail, ".")
	}
	return text
}

func workloadRemarks(label string, notes []findings.WorkloadNote, each bool) []checkRemark {
	if !each { // a workload's further reasons are usually variations of the first
		byWorkload := lists.GroupBy(notes, func(n findings.WorkloadNote) findings.WorkloadRef { return n.Workload })
		notes = lists.Map(byWorkload, func(same []findings.WorkloadNote) findings.WorkloadNote {
			if len(same) > 1 {
				same[0].Text += fmt.Sprintf(" (and %s)", count(len(same)-1, "more reason"))
			}
			return same[0]
		})
	}
	var out []checkRemark
	for _, same := range lists.GroupBy(notes, func(n findings.WorkloadNote) string { return n.Text }) {
		refs := lists.Map(same, func(n findings.WorkloadNote) findings.WorkloadRef { return n.Workload })
		names := nameWorkloads(refs)
		if each {
			names = strings.Join(lists.Map(refs, workloadLabel), ", ")
		}
		out = append(out, checkRemark{label: label, text: names + ": " + same[0].Text, at: refs[0].Manifest,
			limiting: true})
	}
	return out
}

// nameWorkloads returns the name of the first workload, together with the total if there are several.
func nameWorkloads(all []findings.WorkloadRef) string {
	if len(all) == 1 {
		return workloadLabel(all[0])
	}
	return fmt.Sprintf("%s, such as %s", count(len(all), "workload"), all[0].Name)
}
