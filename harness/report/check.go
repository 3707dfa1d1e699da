package report

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
)

// WriteCheckText writes the findings of a check for a terminal, grouped by cause, worst first.
func WriteCheckText(w io.Writer, r *findings.Report, o TextOptions) error {
	t := newTextWriter(w, o)
	if r.Diff == nil {
		t.printCauses("UNSAFE", r.Findings)
	} else {
		t.printDiff(r.Diff)
	}
	for _, c := range findings.GroupByCause(r.Advisories) {
		worst := c.Findings[0]
		when := worst.TriggerEvent
		if c.Precondition != "" {
			when = "once " + c.Precondition + ", and " + when
		}
		t.labelled("ASIDE", fmt.Sprintf("%s: %s: %s", count(c.NumWorkloads(), c.Kind()), when, formatViolations(worst)))
		t.print("\n")
	}
	if o.Verbose {
		for _, u := range r.Skipped {
			t.paragraph("skipped: ", fmt.Sprintf("%s, for %s; for example, %s", u.TriggerEvent, count(u.NumRollouts, "Rollout"), u.Reason))
		}
		for _, f := range r.AcceptedFindings {
			t.paragraph("accepted: ", fmt.Sprintf("%s, %s: %s", f.WorkloadName, f.TriggerEvent, f.AcceptReason))
		}
	}
	for _, n := range r.AllNotes() {
		t.paragraph("note: ", n)
	}
	reported := slices.Concat(r.Failing(), r.Advisories)
	if r.Diff != nil {
		reported = append(reported, r.Diff.Resolved...)
	}
	for _, guard := range slices.Sorted(maps.Keys(r.GuardDescriptions)) {
		harmed := func(f findings.Finding) bool {
			return slices.ContainsFunc(f.Violations, func(h findings.Violation) bool { return h.Guard == guard })
		}
		if slices.ContainsFunc(reported, harmed) {
			t.paragraph(guard+": ", r.GuardDescriptions[guard])
		}
	}
	t.paragraph("", checkSummary(r))
	return t.err
}

// printDiff prints the findings that were added and resolved compared with another git revision or
// controller version.
func (t *textWriter) printDiff(c *findings.ReportDiff) {
	t.printCauses("NEW", c.Added)
	for _, gone := range findings.GroupByCause(c.Resolved) {
		t.labelled("GONE", fmt.Sprintf("%s: %s; %s: %s", count(gone.NumWorkloads(), gone.Kind()), causeTitle(gone),
			gone.Findings[0].TriggerEvent, formatViolations(gone.Findings[0])))
		t.print("\n")
	}
	for _, e := range c.EditedRollouts {
		text := nameRollouts(e.Rollouts) + ": " + fieldsOf(e)
		if !e.AffectsFindings {
			text += "; the findings are unchanged"
		}
		t.labelled("EDITED", text)
	}
	for _, touched := range c.UpgradeEffects {
		t.labelled("TOUCHED", fmt.Sprintf("%s: %s by %s alone: %s", nameRollouts(touched.Rollouts), touched.Effect, c.To, touched.Reason))
	}
	if len(c.EditedRollouts)+len(c.UpgradeEffects) > 0 {
		t.print("\n")
	}
}

// nameRollouts returns the name of the first Rollout, together with the total if there are several.
func nameRollouts(all []findings.WorkloadRef) string {
	if len(all) == 1 {
		return all[0].Name
	}
	return fmt.Sprintf("%s, such as %s", count(len(all), "Rollout"), all[0].Name)
}

// fieldsOf describes the changed fields of a group of Rollouts.
func fieldsOf(e findings.EditedRollouts) string {
	var out []string
	for _, f := range e.Fields {
		switch {
		case f.Old == "":
			out = append(out, fmt.Sprintf("%s is new: %s", f.Path, f.New))
		case f.New == "":
			out = append(out, fmt.Sprintf("%s is gone: %s", f.Path, f.Old))
		default:
			out = append(out, fmt.Sprintf("%s is %s, not %s", f.Path, f.New, f.Old))
		}
	}
	return strings.Join(out, "; ")
}

// labelled writes wrapped text after a coloured label.
func (t *textWriter) labelled(word, text string) {
	label := t.colored(string(map[string]Word{"UNSAFE": WordUnsafe, "NEW": WordUnsafe, "GONE": WordSafe}[word]), word)
	t.hanging(label+columnGap, len(word+columnGap), text)
}

// printCauses groups findings by the manifest field that causes them, and prints each group with
// its effects, source locations, fixes and a command to reproduce it.
func (t *textWriter) printCauses(word string, found []findings.Finding) {
	for _, c := range findings.GroupByCause(found) {
		if c.Findings[0].Rule == findings.RuleIDUnchecked {
			t.labelled("NOT CHECKED", "")
			for _, f := range c.Findings {
				t.paragraph("  ", strings.TrimSpace(f.Manifest.String()+" "+f.WorkloadName)+": "+f.Violations[0].BadOutcome)
			}
			t.print("\n")
			continue
		}
		t.labelled(word, count(c.NumWorkloads(), c.Kind())+": "+causeTitle(c))
		for _, f := range c.WorstPerRule() {
			t.paragraph("  when   ", f.TriggerEvent+": "+formatViolations(f))
		}
		upper := maxListed
		if t.o.Verbose {
			upper = len(c.Findings)
		}
		t.paragraph("  at     ", formatCounts(c.Locations(), upper))
		if c.Field != "" {
			t.paragraph("  edit   ", formatCounts(c.Edits(), upper))
		}
		if f := c.WorstReproducible(); f != nil {
			t.command("  prove  ", f.CommandWords())
		}
		t.print("\n")
	}
}

// causeTitle returns the manifest field that causes a group of findings, with its value. Without
// such a field it returns the event that triggers them.
func causeTitle(c findings.Cause) string {
	if c.Field == "" {
		return c.Findings[0].TriggerEvent
	}
	return c.Field + " is " + c.CurrentValue
}

// maxListed is the maximum number of locations and fixes listed without --verbose.
const maxListed = 3

// formatCounts lists the first values, each with its number of workloads.
func formatCounts(of []findings.WorkloadCount, upper int) string {
	var out []string
	for _, c := range of[:min(upper, len(of))] {
		text := c.SharedValue
		if len(of) > 1 {
			text += fmt.Sprintf(" (%s)", groupThousands(int64(c.NumWorkloads)))
		}
		out = append(out, text)
	}
	if left := len(of) - upper; left > 0 {
		out = append(out, fmt.Sprintf("%d more", left))
	}
	return strings.Join(out, ", ")
}

// formatViolations describes a finding's violations and the replica count at which they occur.
func formatViolations(f findings.Finding) string {
	text := strings.Join(lists.Map(f.Violations, findings.Violation.String), "; ")
	if f.Replicas > 0 {
		text += fmt.Sprintf(", at %s (%s)", count(f.Replicas, "replica"), f.WorkloadName)
	} else if f.Kind != "" {
		text += ", of " + f.WorkloadName
	}
	if f.MaxSafeReplicas > 0 {
		text += "; safe up to " + count(f.MaxSafeReplicas, "replica")
	}
	return text
}

// command writes a shell command that can be copied, with line continuations if needed. A flag
// stays on the same line as its value.
func (t *textWriter) command(lead string, words []string) {
	const more = ` \`
	line := ""
	for i := 0; i < len(words); i++ {
		word := words[i]
		if strings.HasPrefix(word, "--") && i+1 < len(words) {
			i++
			word += " " + words[i]
		}
		if line != "" && len(lead)+len(line)+len(word)+len(" "+more) > t.o.Width {
			t.print("%s%s%s\n", lead, Sanitize(line), more)
			lead, line = strings.Repeat(" ", len(lead)), ""
		}
		line = strings.TrimPrefix(line+" "+word, " ")
	}
	t.print("%s%s\n", lead, Sanitize(line))
}

// checkSummary returns the last line of a check's report.
func checkSummary(r *findings.Report) string {
	bad, not := r.Counts()
	text := fmt.Sprintf("%s on Argo Rollouts %s", count(len(r.Rollouts), "Rollout"), r.ArgoRolloutsVersion)
	if n := len(r.Workloads); n > 0 {
		text += " and " + count(n, "other workload")
	}
	text += fmt.Sprintf(": %d unsafe", bad)
	if not > 0 {
		text += fmt.Sprintf(", %d not checked", not)
	}
	if n := len(r.AcceptedFindings); n > 0 {
		text += fmt.Sprintf("; %s accepted", count(n, "finding"))
	}
	if c := r.Diff; c != nil {
		text += fmt.Sprintf("; %d new and %d gone since %s", len(c.Added), len(c.Resolved), c.From)
		if n := c.NumDisrupted(); n > 0 {
			text += fmt.Sprintf("; %d disrupted by %s", n, c.To)
		}
	}
	return text
}

func yesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}
