package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
)

// CheckJSONFormat is the value of "format" in the JSON output of `reckon check`.
const CheckJSONFormat = "reckon/check/v1"

// WriteCheckJSON writes the findings of `reckon check` as JSON, with the command's exit code.
func WriteCheckJSON(w io.Writer, r *findings.Report, exitCode int) error {
	return EncodeJSON(w, struct {
		Format   string `json:"format"`
		ExitCode int    `json:"exitCode"`
		*findings.Report
	}{CheckJSONFormat, exitCode, r})
}

// WriteCheckMarkdown writes the findings of `reckon check` as a Markdown table, for a pull request.
func WriteCheckMarkdown(w io.Writer, r *findings.Report) error {
	var b strings.Builder
	fmt.Fprintf(&b, "# %s\n", md(checkSummary(r)))
	markdownCauses(&b, "", r.Findings)
	if c := r.Diff; c != nil {
		markdownCauses(&b, fmt.Sprintf("New with %s", c.To), c.Added)
		markdownCauses(&b, fmt.Sprintf("Gone since %s", c.From), c.Resolved)
		markdownEdited(&b, c)
	}
	for _, n := range r.AllNotes() {
		fmt.Fprintf(&b, "\n- Note: %s\n", md(n))
	}
	_, err := io.WriteString(w, b.String())
	return err
}

func markdownCauses(b *strings.Builder, title string, found []findings.Finding) {
	if len(found) == 0 {
		return
	}
	if title != "" {
		fmt.Fprintf(b, "\n## %s\n", md(title))
	}
	b.WriteString("\n")
	markdownRow(b, "Rollouts", "What", "When", "At", "Edit")
	markdownRow(b, "---:", "---", "---", "---", "---")
	for _, c := range findings.GroupByCause(found) {
		var when []string
		for _, f := range c.WorstPerRule() {
			when = append(when, md(f.TriggerEvent+": "+formatViolations(f)))
		}
		markdownRow(b, fmt.Sprint(c.NumWorkloads()), md(causeTitle(c)), strings.Join(when, "<br>"),
			md(formatCounts(c.Locations(), maxListed)), md(formatCounts(c.Edits(), maxListed)))
	}
}

func markdownEdited(b *strings.Builder, c *findings.ReportDiff) {
	if len(c.EditedRollouts) == 0 {
		return
	}
	fmt.Fprintf(b, "\n## %s\n\n", count(len(c.EditedRollouts), "difference"))
	markdownRow(b, "Rollouts", "What", "Matters")
	markdownRow(b, "---", "---", "---")
	for _, e := range c.EditedRollouts {
		markdownRow(b, md(nameRollouts(e.Rollouts)), md(fieldsOf(e)), yesNo(e.AffectsFindings))
	}
}

// WriteCheckJUnit writes one test case per workload. An object that could not be checked is an error,
// because CI systems treat skipped tests as passed.
func WriteCheckJUnit(w io.Writer, r *findings.Report) error {
	suite := junitSuite{Name: "reckon check", Time: seconds(0),
		Properties: []junitProperty{{"version argo-rollouts", r.ArgoRolloutsVersion}}}
	for _, c := range r.Caveats {
		suite.Properties = append(suite.Properties, junitProperty{"note", Sanitize(c.Text)})
	}
	of := map[findings.WorkloadRef][]findings.Finding{}
	for _, f := range r.Failing() {
		of[f.Workload()] = append(of[f.Workload()], f)
	}
	add := func(name, class string, found []findings.Finding) {
		c := junitCase{Name: name, Class: class}
		for _, f := range found {
			m := &junitMessage{Message: f.TriggerEvent + ": " + formatViolations(f), Type: f.Rule,
				Text: xmlLines(lists.Map(found, findingLine)...)}
			if f.Rule == findings.RuleIDUnchecked {
				c.Error = m
			} else if c.Failure == nil {
				c.Failure = m
			}
		}
		if c.Error != nil {
			c.Failure = nil
		}
		suite.addCase(c)
	}
	for _, ro := range slices.Concat(r.Rollouts, r.Workloads) {
		add(ro.Name, ro.Manifest.File, of[ro])
		delete(of, ro)
	}
	for _, f := range r.Failing() { // findings about documents that are not valid workloads
		if of[f.Workload()] != nil {
			add(f.Manifest.String(), f.Manifest.File, of[f.Workload()])
			delete(of, f.Workload())
		}
	}
	return junitSuites{Name: "reckon check", Tests: suite.Tests, Failures: suite.Failures, Errors: suite.Errors,
		Suites: []junitSuite{suite}}.write(w)
}

// findingLine describes a finding, its fix and the command that reproduces it in one line.
func findingLine(f findings.Finding) string {
	text := fmt.Sprintf("%s: %s, decided at %s", f.TriggerEvent, formatViolations(f), f.FixLocation)
	if f.SuggestedEdit != nil {
		text += fmt.Sprintf("; %s: %s", f.SuggestedEdit.Field, f.SuggestedEdit.Instruction)
	}
	if run := f.Command(); run != "" {
		text += "; reproduce it with: " + run
	}
	return text
}

// WriteGitHubAnnotations writes findings as GitHub Actions workflow commands, which annotate source
// lines (https://docs.github.com/en/actions/reference/workflow-commands-for-github-actions).
func WriteGitHubAnnotations(w io.Writer, r *findings.Report) error {
	value := strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	property := strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
	var b strings.Builder
	annotate := func(level string, at findings.Location, title, message string) {
		location := ""
		if at != (findings.Location{}) {
			location = fmt.Sprintf("file=%s,line=%d,", property.Replace(Sanitize(at.File)), at.Line)
		}
		fmt.Fprintf(&b, "::%s %stitle=%s::%s\n", level, location, property.Replace(title), value.Replace(Sanitize(message)))
	}
	for _, a := range findings.GroupByLine(r.Failing()) {
		annotate("error", a.FixLocation, "reckon "+a.RuleID, alertMessage(a))
	}
	for _, warning := range slices.Concat(r.Caveats, r.Warnings) { // GitHub shows only the first few
		annotate("warning", warning.Location, "reckon", warning.Text)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// alertMessage returns the annotation text for all findings that point at the same source line.
func alertMessage(a findings.Alert) string {
	text := findingLine(a.Findings[0])
	if n := len(a.Findings); n > 1 {
		return fmt.Sprintf("%d Rollouts, such as %s: %s", n, a.Findings[0].WorkloadName, text)
	}
	return strings.TrimPrefix(a.Findings[0].WorkloadName+": ", ": ") + text
}
