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
		Summary  string `json:"summary"`
		*findings.Report
	}{CheckJSONFormat, exitCode, newCheckView(r).summary(), r})
}

// WriteCheckJUnit writes one test case per workload. An object that could not be checked is an error,
// because CI systems treat skipped tests as passed. Warnings go to the case's output.
func WriteCheckJUnit(w io.Writer, r *findings.Report) error {
	v := newCheckView(r)
	suite := junitSuite{Name: "reckon check",
		Properties: []junitProperty{{"version argo-rollouts", r.ArgoRolloutsVersion}, {"summary", xmlLines(v.summary())}}}
	for _, remark := range v.remarks(false) {
		suite.Properties = append(suite.Properties, junitProperty{"note", xmlLines(remark.plainText())})
	}
	workloads := slices.Concat(r.Rollouts, r.Workloads)
	passing := slices.Concat(v.warnings, v.minor, v.unread)
	failing, warnings := byWorkload(v.failing), byWorkload(passing)
	for _, p := range slices.Concat(v.failing, passing) { // adds sources and documents that are not valid workloads
		workloads = append(workloads, p.Workload())
	}
	workloads = lists.Unique(workloads)
	uses := map[[2]string]int{}
	for _, ref := range workloads {
		uses[[2]string{ref.Name, ref.Manifest.File}]++
	}
	for _, ref := range workloads {
		name := ref.Name
		if name == "" {
			name = ref.Manifest.String()
		} else if uses[[2]string{name, ref.Manifest.File}] > 1 { // CI systems merge cases with the same name and class
			name = workloadLabel(ref)
		}
		suite.addCase(v.junitCase(name, ref.Manifest.File, failing[ref], warnings[ref]))
	}
	if r.NothingChecked() {
		suite.addCase(junitCase{Name: "coverage", Class: "reckon check",
			Error: &junitMessage{Message: nothingCheckedText, Type: string(findings.RuleIDUnchecked)}})
	}
	return writeJUnit(w, suite.Name, suite)
}

func byWorkload(problems []findings.Problem) map[findings.WorkloadRef][]findings.Problem {
	out := map[findings.WorkloadRef][]findings.Problem{}
	for _, p := range problems {
		out[p.Workload()] = append(out[p.Workload()], p)
	}
	return out
}

func (v checkView) junitCase(name, class string, failing, warnings []findings.Problem) junitCase {
	describe := func(problems []findings.Problem) string {
		var lines []string
		for _, p := range problems {
			lines = append(lines, fmt.Sprintf("%s %s at %s", severityOf(p.Finding), p.Rule, p.FixLocation))
			lines = append(lines, v.problemLines(p)...)
		}
		return xmlLines(lines...)
	}
	message := func(p findings.Problem) *junitMessage {
		return &junitMessage{Message: xmlLines(statementOf(p.Finding)), Type: string(p.Rule), Text: describe(failing)}
	}
	c := junitCase{Name: xmlLines(name), Class: xmlLines(class)}
	if i := slices.IndexFunc(failing, func(p findings.Problem) bool { return p.Rule == findings.RuleIDUnchecked }); i >= 0 {
		c.Error = message(failing[i])
	} else if len(failing) > 0 {
		c.Failure = message(failing[0])
	}
	if len(warnings) > 0 {
		c.SystemOut = &junitText{describe(warnings)}
	}
	return c
}

// plainText returns the remark with its label, unless the label adds nothing.
func (r checkRemark) plainText() string {
	if r.label == labelNote {
		return r.text
	}
	return r.label + ": " + r.text
}

// maxAnnotations is how many annotations of each level GitHub shows for a step.
const maxAnnotations = 10

// WriteGitHubAnnotations writes findings as GitHub Actions workflow commands, which annotate source
// lines (https://docs.github.com/en/actions/reference/workflow-commands-for-github-actions). The last
// command is a notice with the totals.
func WriteGitHubAnnotations(w io.Writer, r *findings.Report) error {
	value := strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	property := strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
	v := newCheckView(r)
	var b strings.Builder
	written := map[string]int{}
	annotate := func(level string, at findings.Location, title string, lines ...string) {
		location := ""
		if at.File != "" && at.File != stdinFile {
			location = fmt.Sprintf("file=%s,line=%d,", property.Replace(Sanitize(repositoryPath(r, at.File))), at.Line)
		}
		written[level]++
		fmt.Fprintf(&b, "::%s %stitle=%s::%s\n", level, location, property.Replace(Sanitize(title)),
			value.Replace(strings.Join(lists.Map(lines, Sanitize), "\n")))
	}
	annotateProblems := func(level string, problems []findings.Problem) {
		for _, g := range findings.GroupProblems(problems) {
			if g.IsRepeatedWarning() && level == "warning" { // one rule must not use up the few that GitHub shows
				lines := append(v.groupLines(g), "Also: "+otherNames(g, maxMarkdownItems))
				annotate(level, g[0].FixLocation, "reckon "+string(g[0].Rule), lines...)
				continue
			}
			for _, same := range g.ByLine() {
				annotate(level, same[0].FixLocation, "reckon "+string(same[0].Rule), v.groupLines(same)...)
			}
		}
	}
	annotateProblems("error", v.failing)
	if r.NothingChecked() && len(v.failing) == 0 {
		annotate("error", findings.Location{}, "reckon", nothingCheckedText)
	}
	remarks, hiddenNotes := v.briefRemarks()
	annotateRemarks := func(notes bool) {
		for _, remark := range remarks {
			if remark.limiting && (remark.label == labelNote) == notes {
				annotate("warning", remark.at, "reckon", remark.plainText())
			}
		}
	}
	annotateRemarks(false) // gaps in the coverage must be among the few that GitHub shows
	annotateProblems("warning", v.warnings)
	annotateRemarks(true)
	last := []string{v.summary()}
	if hidden := max(0, written["error"]-maxAnnotations) + max(0, written["warning"]-maxAnnotations); hidden > 0 {
		last = append(last, fmt.Sprintf("GitHub shows %d annotations of each level. The log has %d more.", maxAnnotations, hidden))
	}
	if r.ComparesFiles() {
		last = append(last, changeLines(r.Diff.ChangeSummary, maxChangeItems)...)
	}
	if len(v.minor) > 0 {
		last = append(last, v.minorText())
	}
	if parts := v.hiddenParts(hiddenNotes); len(parts) > 0 {
		last = append(last, "reckon check -v lists "+joinWithAnd(parts)+".")
	}
	annotate("notice", findings.Location{}, "reckon check", last...)
	_, err := io.WriteString(w, b.String())
	return err
}

// groupLines describes a group by its first problem.
func (v checkView) groupLines(g findings.Group) []string {
	lines := v.problemLines(g[0])
	lines[0] = groupSubject(g) + ": " + lines[0]
	return lines
}

// stdinFile is the file name of manifests from standard input.
const stdinFile = "stdin"

// repositoryPath returns the name by which code review tools know a file.
func repositoryPath(r *findings.Report, file string) string {
	if r.RepositoryPath == nil || file == stdinFile {
		return file
	}
	return r.RepositoryPath(file)
}
