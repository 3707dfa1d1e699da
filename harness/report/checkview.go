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
	// failing fails the check, and the others do not. After a comparison, all but existing and resolved have only what
	// is new or worse.
	failing, warnings, infos, existing, resolved []findings.Problem
	// minor holds the warnings that reports for people only count, and unread those about sources.
	minor, unread []findings.Problem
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
		case p.Severity != findings.SeverityWarning:
			v.infos = append(v.infos, p)
		case p.Source != nil && (r.Diff == nil || p.Source.IsRemote()): // otherwise, the change has broken it
			v.unread = append(v.unread, p)
		case p.IsMinor:
			v.minor = append(v.minor, p)
		default:
			v.warnings = append(v.warnings, p)
		}
	}
	return v
}

// aboutChange returns the view without the notes about what a change of the files does not touch.
func (v checkView) aboutChange() checkView {
	v.Report = v.AboutChange()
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

// totals counts the problems of workloads, and separately the sources that were not checked. For a change of the
// files, it counts only what concerns that change.
func (v checkView) totals() string {
	v = v.aboutChange()
	failing := lists.Count(v.failing, func(p findings.Problem) bool { return p.Source != nil })
	all := max(failing+len(v.unread), lists.Count(v.Coverage.Unrendered, v.isGap))
	if all == 0 {
		return v.counts("")
	}
	sources, fails := "; "+count(all, "source")+" not checked", "fail the check"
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
	if n := len(v.warnings) + len(v.minor) + len(failing) - errors; n > 0 {
		out = append(out, count(n, warning))
	}
	for _, c := range []struct {
		n    int
		what string
	}{
		{len(v.infos), "info"}, {len(v.resolved), labelResolved},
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

// workloadLabel returns a workload's name and what deploys it.
func workloadLabel(w findings.WorkloadRef) string { return withNote(w.Name, w.DeployedAs) }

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
		text = strings.TrimSuffix(text, s.Finding().Summary) +
			strings.TrimSuffix("Not checked: "+s.Cause+": "+s.Detail, ": ")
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
func (v checkView) problemLines(p findings.Problem) []string {
	out := append([]string{statementOf(p.Finding)}, remarksOn(p)...)
	for i, fix := range p.Fixes {
		out = append(append(out, fixText(p.Fixes, i)), changedLines(fix.Diff, p.FixLocation.File, maxDiffLines)...)
	}
	if words := v.commandFor(p); len(words) > 0 {
		out = append(out, reproduceLabel(p)+" "+strings.Join(words, " "))
	}
	return out
}

// commandFor returns the quoted words of the command that reproduces a problem, or nil. That is "reckon test", unless
// it cannot read the input or has no question for an error.
func (v checkView) commandFor(p findings.Problem) []string {
	switch {
	case v.TestCommand == nil, p.Question == "" && p.Severity == findings.SeverityError:
		return p.CommandWords()
	case p.Question == "":
		return nil
	}
	selection := []string{"--workload", p.Workload().QualifiedName(), "--question", p.Question}
	return lists.Map(slices.Concat(v.TestCommand, selection), findings.ShellQuote)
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
