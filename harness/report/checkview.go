package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
)

const (
	labelError    = string(findings.SeverityError)
	labelResolved = "resolved"
)

// checkView holds the facts that every output format of a check shows.
type checkView struct {
	*findings.Report
	// failing fails the check, and warnings and infos do not. After a comparison, these three have only
	// what is new or worse, and existing has the rest.
	failing, warnings, infos, existing, resolved []findings.Problem
}

func newCheckView(r *findings.Report) checkView {
	v := checkView{Report: r}
	shown := findings.MergeByCause(slices.Concat(r.Findings, r.Advisories))
	if d := r.Diff; d != nil {
		added := findings.MergeByCause(slices.Concat(d.Added, d.AddedAdvisories, upgradeFindings(r)))
		shown, v.existing, v.resolved = added, findings.WithoutCauses(shown, added), findings.MergeByCause(d.Resolved)
	}
	for _, p := range shown {
		switch {
		case r.Fails(p.Severity):
			v.failing = append(v.failing, p)
		case p.Severity == findings.SeverityWarning:
			v.warnings = append(v.warnings, p)
		default:
			v.infos = append(v.infos, p)
		}
	}
	return v
}

// upgradeFindings returns the effects of a controller upgrade as findings.
func upgradeFindings(r *findings.Report) []findings.Finding {
	if r.Diff == nil {
		return nil
	}
	var out []findings.Finding
	for _, e := range r.Diff.UpgradeEffects {
		severity := findings.SeverityInfo
		if e.Disruptive {
			severity = findings.SeverityError
		}
		for _, ro := range e.Rollouts {
			out = append(out, findings.Finding{
				Rule: findings.RuleIDUpgrade, Severity: severity, WorkloadName: ro.Name, DeployedAs: ro.DeployedAs, Manifest: ro.Manifest,
				FixLocation: ro.Manifest, Summary: fmt.Sprintf("Effect of the upgrade to %s: %s (%s).", r.Diff.To, e.Effect, e.Reason)})
		}
	}
	return out
}

// summary returns what was checked and what was found, for formats that have one line for both.
func (v checkView) summary() string { return v.scope() + ": " + v.totals() + "." }

// scope tells which workloads were checked, and for Rollouts against which version.
func (v checkView) scope() string {
	kinds := lists.Filter(v.Coverage.Kinds, func(k findings.KindCoverage) bool { return k.Total > 0 })
	if len(kinds) == 0 {
		return "Checked no workloads"
	}
	text := "Checked " + joinWithAnd(lists.Map(kinds, kindScope))
	if kinds[0].Kind != "Rollout" {
		return text
	}
	origin := "the default of --version"
	if v.VersionSource != "" {
		origin = "from " + v.VersionSource
	}
	return fmt.Sprintf("%s against Argo Rollouts %s (%s)", text, v.ArgoRolloutsVersion, origin)
}

// kindScope tells how many workloads of a kind were checked, and how far. A chart's defaults are not
// a deployed workload, so they alone never read as full coverage.
func kindScope(k findings.KindCoverage) string {
	text := groupThousands(int64(k.Checked)) + " of " + count(k.Total, k.Kind)
	var limits []string
	if k.OnlyDefaults == k.Total {
		text = count(k.Total, k.Kind) + " only with chart defaults"
	} else if k.OnlyDefaults > 0 {
		limits = append(limits, groupThousands(int64(k.OnlyDefaults))+" only with chart defaults")
	}
	if k.Partial > 0 {
		limits = append(limits, groupThousands(int64(k.Partial))+" only in part")
	}
	if len(limits) > 0 {
		text += " (" + strings.Join(limits, ", ") + ")"
	}
	return text
}

// totals counts the problems of workloads, and separately the sources that were not rendered.
func (v checkView) totals() string {
	failing := lists.Count(v.failing, func(p findings.Problem) bool { return p.Source != nil })
	all := max(failing, len(v.Coverage.Hiding()))
	if all == 0 {
		return v.counts("")
	}
	sources, fails := "; "+count(all, "source")+" not rendered", "fail the check"
	if failing == 1 || failing == all {
		fails = "fails the check"
	}
	switch failing {
	case 0:
		return v.counts("") + sources
	case all:
		return v.counts(" in workloads") + sources + ", which " + fails
	}
	return fmt.Sprintf("%s%s, of which %s %s", v.counts(" in workloads"), sources, groupThousands(int64(failing)), fails)
}

// counts returns the number of problems of each severity. where qualifies the errors, which exclude
// unrendered sources.
func (v checkView) counts(where string) string {
	failing := lists.Filter(v.failing, func(p findings.Problem) bool { return p.Source == nil })
	errors := lists.Count(failing, func(p findings.Problem) bool { return p.Severity != findings.SeverityWarning })
	out, warning := []string{count(errors, "error") + where}, "warning"
	if v.Diff != nil {
		out[0], warning = count(errors, "new error")+where+" since "+findings.NameBase(v.Diff.From, v.Diff.MergeBase),
			"new warning"
	}
	if n := len(v.warnings) + len(failing) - errors; n > 0 {
		out = append(out, count(n, warning))
	}
	for _, c := range []struct {
		n    int
		what string
	}{
		{len(v.infos), "info"}, {len(v.existing), "existing"}, {len(v.resolved), labelResolved},
		{len(findings.MergeByCause(v.AcceptedFindings)), "accepted"},
	} {
		if c.n > 0 {
			out = append(out, groupThousands(int64(c.n))+" "+c.what)
		}
	}
	return strings.Join(out, ", ")
}

func joinWithAnd(words []string) string {
	if n := len(words); n > 1 {
		return strings.Join(words[:n-1], ", ") + " and " + words[n-1]
	}
	return strings.Join(words, "")
}

// nothingCheckedText explains the exit code of a check that examined no workload.
const nothingCheckedText = "The check fails, because no Rollout, Deployment or StatefulSet was checked."

// A checkRemark qualifies the result of a check without being a finding.
type checkRemark struct {
	label, text string
	// at is zero if the remark has no single location.
	at findings.Location
	// limiting reports that the check may have missed a problem because of it.
	limiting bool
}

// Labels of remarks.
const (
	labelNotRendered = "not rendered"
	labelNote        = "note"
	labelCaveat      = "caveat"
	labelAssumed     = "assumed"
)

// remarks returns what limits the result, and then other notes. Unless each is set, sources and
// workloads with the same cause share one remark.
func (v checkView) remarks(each bool) []checkRemark {
	out := v.sourceRemarks(each, findings.RiskExternal)
	out = append(out, workloadRemarks("checked in part", v.Coverage.Partial, each)...)
	out = append(out, workloadRemarks("not deployed", v.Coverage.Undeployed, each)...)
	for _, c := range v.Caveats {
		out = append(out, checkRemark{labelCaveat, c.Text, c.Location, true})
	}
	for _, r := range workloadRemarks(labelAssumed, v.Coverage.Assumed, each) {
		out = append(out, checkRemark{label: r.label, text: r.text})
	}
	out = append(out, v.sourceRemarks(each, findings.RiskNone)...)
	for _, w := range v.Warnings {
		out = append(out, checkRemark{labelNote, w.Location.String() + ": " + w.Text, w.Location, true})
	}
	if v.Settings != nil {
		out = append(out, checkRemark{label: "settings", text: v.Settings.String()})
	}
	for _, n := range v.Notes {
		if !slices.ContainsFunc(v.Caveats, func(c findings.Warning) bool { return c.Text == n }) {
			out = append(out, checkRemark{label: labelNote, text: n})
		}
	}
	if v.Diff != nil {
		for _, e := range v.Diff.EditedRollouts {
			out = append(out, checkRemark{label: "edited", text: editText(e)})
		}
	}
	return out
}

// sourceRemarks describes the unrendered sources with a risk, except those that are shown as problems.
func (v checkView) sourceRemarks(each bool, risk findings.Risk) []checkRemark {
	shown := map[findings.UnrenderedSource]bool{}
	for _, p := range slices.Concat(v.failing, v.warnings) {
		if p.Source != nil {
			shown[*p.Source] = true
		}
	}
	sources := lists.Filter(v.Coverage.Unrendered, func(s findings.UnrenderedSource) bool { return s.Risk == risk && !shown[s] })
	groups := lists.GroupBy(sources, func(s findings.UnrenderedSource) string { return s.Cause })
	slices.SortStableFunc(groups, func(a, b []findings.UnrenderedSource) int { return cmp.Compare(len(b), len(a)) })
	label := labelNote
	if risk != findings.RiskNone {
		label = labelNotRendered
	}
	var out []checkRemark
	for _, same := range groups {
		r := checkRemark{label: label, at: same[0].Location, limiting: risk != findings.RiskNone || same[0].IsSuspect}
		first, remedy := same[0], ""
		if first.Remedy != "" {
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
			out = append(out, lists.Map(same, func(s findings.UnrenderedSource) checkRemark { return checkRemark{text: sourceText(s)} })...)
		}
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
		out = append(out, checkRemark{label, names + ": " + same[0].Text, refs[0].Manifest, true})
	}
	return out
}

// workloadLabel returns a workload's name and what deploys it.
func workloadLabel(w findings.WorkloadRef) string { return withNote(w.Name, w.DeployedAs) }

// nameWorkloads returns the name of the first workload, together with the total if there are several.
func nameWorkloads(all []findings.WorkloadRef) string {
	if len(all) == 1 {
		return workloadLabel(all[0])
	}
	return fmt.Sprintf("%s, such as %s", count(len(all), "workload"), all[0].Name)
}

// editText describes the changed fields of a group of Rollouts.
func editText(e findings.EditedRollouts) string {
	out := lists.Map(e.Fields, func(f findings.FieldChange) string {
		switch {
		case f.New == findings.NotRendered:
			return f.Path + " cannot be compared: it may be in a source that is not rendered"
		case f.Old == findings.NotRendered:
			return f.Path + " cannot be compared: it may have been in a source that was not rendered"
		case f.Old == "" && f.New == findings.Present:
			return f.Path + " was added"
		case f.New == "" && f.Old == findings.Present:
			return f.Path + " was removed"
		case f.Old == "":
			return fmt.Sprintf("%s was added: %s", f.Path, f.New)
		case f.New == "":
			return fmt.Sprintf("%s was removed: %s", f.Path, f.Old)
		}
		return fmt.Sprintf("%s changed from %s to %s", f.Path, f.Old, f.New)
	})
	isUnknown := func(f findings.FieldChange) bool {
		return f.Old == findings.NotRendered || f.New == findings.NotRendered
	}
	if !e.AffectsFindings && !slices.ContainsFunc(e.Fields, isUnknown) {
		out = append(out, "the findings are unchanged")
	}
	return nameWorkloads(e.Rollouts) + ": " + strings.Join(out, "; ")
}

// subjectOf returns the workload or source that a finding is about.
func subjectOf(f findings.Finding) string {
	if f.WorkloadName != "" {
		return workloadLabel(f.Workload())
	}
	if f.Source != nil && f.Source.Name != "" {
		return f.Source.Name
	}
	return f.Manifest.File
}

// groupSubject returns the first subject of a group, and the number of the others.
func groupSubject(g findings.Group) string {
	if len(g) == 1 {
		return subjectOf(g[0].Finding)
	}
	return fmt.Sprintf("%s and %s more", subjectOf(g[0].Finding), groupThousands(int64(len(g)-1)))
}

// statementOf returns what happens, and which release fixes it.
func statementOf(f findings.Finding) string {
	text := f.Sentence()
	if s := f.Source; s != nil { // the headline has the source's name
		text = strings.TrimSuffix(text, s.Finding().Summary) + strings.TrimSuffix("Not rendered: "+s.Cause+": "+s.Detail, ": ")
	} else if f.Rule == findings.RuleIDUnchecked {
		text = "Not checked: " + text
	}
	if !strings.HasSuffix(text, "?") {
		text = strings.TrimSuffix(text, ".") + "."
	}
	if f.Source != nil && f.Source.Risk == findings.RiskUndeployed {
		text += " Nothing in the repository deploys it."
	}
	if f.FixedInVersion != "" && !strings.Contains(text, f.FixedInVersion) {
		text += fmt.Sprintf(" Argo Rollouts %s fixes this.", f.FixedInVersion)
	}
	return text
}

// otherTexts describes the problems of a group after the first, which is shown in full. With details,
// each text also says what happens, unless that is the same as for the one before.
func otherTexts(g findings.Group, details bool) []string {
	detailOf := func(p findings.Problem) string {
		if p.Source != nil {
			return p.Source.Detail
		}
		return p.Sentence()
	}
	previous := detailOf(g[0])
	return lists.Map(g[1:], func(p findings.Problem) string {
		text := subjectOf(p.Finding)
		if text == p.FixLocation.File {
			text = p.FixLocation.String()
		} else if p.FixLocation != g[0].FixLocation {
			text += " at " + p.FixLocation.String()
		}
		if detail := detailOf(p); details && detail != previous && detail != "" {
			text, previous = text+": "+detail, detail
		}
		return text
	})
}

// otherNames names the workloads of a group after the first, by namespace: "cart, search in shop; api in
// billing". It lists at most limit names, and each only once, however many overlays deploy it.
func otherNames(g findings.Group, limit int) string {
	names := lists.Unique(lists.Map(g, func(p findings.Problem) listedName {
		if p.WorkloadName == "" {
			return listedName{name: subjectOf(p.Finding)}
		}
		namespace, name := p.Workload().NamespaceAndName()
		return listedName{namespace, name}
	}))[1:]
	if len(names) == 0 {
		return "the other places where it is deployed"
	}
	shown := names[:min(len(names), limit)]
	parts := lists.Map(lists.GroupBy(shown, func(n listedName) string { return n.namespace }), func(same []listedName) string {
		text := strings.Join(lists.Map(same, func(n listedName) string { return n.name }), ", ")
		switch {
		case same[0].namespace == "":
			return text
		case len(same) == 1:
			return same[0].namespace + "/" + text
		}
		return text + " in " + same[0].namespace
	})
	if left := len(names) - len(shown); left > 0 {
		parts = append(parts, groupThousands(int64(left))+" more")
	}
	return strings.Join(parts, "; ")
}

type listedName struct{ namespace, name string }

// briefFixText describes a fix without its cost.
func briefFixText(fix findings.Fix) string {
	fix.Cost = ""
	return fixText([]findings.Fix{fix}, 0)
}

// asSentence capitalizes a phrase and ends it with a full stop, unless it ends with a command.
func asSentence(phrase string) string {
	first, size := utf8.DecodeRuneInString(phrase)
	text := string(unicode.ToUpper(first)) + phrase[size:]
	if strings.Contains(text, ": ") {
		return text
	}
	return strings.TrimSuffix(text, ".") + "."
}

// remarksOn returns the sentences that follow a problem's location.
func remarksOn(p findings.Problem) (out []string) {
	if len(p.OtherRules) > 0 {
		out = append(out, "Other rules with this cause: "+strings.Join(lists.Strings(p.OtherRules), ", ")+".")
	}
	if p.Source != nil && p.Source.Remedy != "" {
		out = append(out, asSentence(p.Source.Remedy))
	}
	return out
}

// fixText describes the i-th of the fixes without its diff.
func fixText(fixes []findings.Fix, i int) string {
	text := "Fix"
	if len(fixes) > 1 {
		text += fmt.Sprintf(" %d", i+1)
	}
	if fixes[i].Unverified {
		text += " (not verified)"
	}
	text += ": " + strings.TrimSuffix(fixes[i].Description, ".") + "."
	if cost := fixes[i].Cost; cost != "" {
		text += " Cost: " + strings.TrimSuffix(cost, ".") + "."
	}
	return text
}

// problemLines describes a problem in unescaped lines, for formats that carry plain text.
func problemLines(p findings.Problem) []string {
	out := append([]string{statementOf(p.Finding)}, remarksOn(p)...)
	for i, fix := range p.Fixes {
		out = append(append(out, fixText(p.Fixes, i)), changedLines(fix.Diff, p.FixLocation.File, maxDiffLines)...)
	}
	if command := p.Command(); command != "" {
		out = append(out, reproduceLabel(p)+" "+command)
	}
	return out
}

// reproduceLabel introduces the command that reproduces a problem.
func reproduceLabel(p findings.Problem) string {
	if readsStdin(p) {
		return "Reproduce (pipe in the same input):"
	}
	return "Reproduce:"
}

// readsStdin reports whether the command that reproduces a problem reads standard input.
func readsStdin(p findings.Problem) bool { return p.Manifest.File == stdinFile }

// severityOf returns a finding's severity as a label.
func severityOf(f findings.Finding) string { return cmp.Or(string(f.Severity), labelError) }
