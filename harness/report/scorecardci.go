package report

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// scorecardFormat names the JSON schema of a scorecard.
const scorecardFormat = "reckon/scorecard/v1"

// WriteScorecardJSON writes the result of `reckon test` as JSON, with the exit code and the number of each answer.
func WriteScorecardJSON(w io.Writer, s scorecard.Scorecard, exitCode int) error {
	v, totals := newScorecardView(s, exitCode), map[scorecard.Answer]int{}
	for _, a := range scorecard.Answers {
		totals[a] = s.Count(a)
	}
	return EncodeJSON(w, struct {
		Format   string                   `json:"format"`
		ExitCode int                      `json:"exitCode"`
		Summary  string                   `json:"summary"`
		Fidelity string                   `json:"fidelity,omitempty"`
		Totals   map[scorecard.Answer]int `json:"totals"`
		scorecard.Scorecard
	}{scorecardFormat, exitCode, v.scope() + " " + v.exitLine(), v.fidelity(), totals, s})
}

// These limits keep the Markdown within the 65,536 characters of a comment on GitHub.
const (
	maxMarkdownRows     = 60
	maxMarkdownProblems = 12
	maxMarkdownPlaces   = 5
)

// WriteScorecardMarkdown writes the result of `reckon test` for a pull request or a job summary.
func WriteScorecardMarkdown(w io.Writer, s scorecard.Scorecard, exitCode int) error {
	v := newScorecardView(s, exitCode)
	var m markdownWriter
	l := v.lead()
	m.block("# reckon test: %s, %s", l.Label, md(l.Sentence))
	m.scorecardList("## What changes", v.changeLines(2*maxChangeItems))
	m.scores(v)
	problems := v.problems()
	detailed := min(len(problems), maxMarkdownProblems)
	for _, f := range problems[:detailed] {
		m.scorecardProblem(f)
	}
	m.scorecardList("## More problems", lists.Map(problems[detailed:], func(f problemView) string {
		return fmt.Sprintf("%s %d: %s at %s: %s", answerLabel(f.Answer), f.Number, f.Place, f.Location, f.Affected[0].Sentence)
	}))
	gaps := slices.Concat(lists.Map(v.Unread, func(f findings.Finding) string { return "not read: " + unreadText(f) }),
		lists.Map(v.Unchecked, func(f findings.Finding) string { return "not tested: " + uncheckedText(f) }))
	var notes []string
	for _, n := range v.notes() {
		item := n.Label + ": " + n.sentence(maxMarkdownPlaces)
		if n.Label == labelStar { // alone, it would look like a second bullet
			item = "marked " + item
		}
		if n.isGap {
			gaps = append(gaps, item)
		} else {
			notes = append(notes, item)
		}
	}
	m.scorecardList("## Without an answer", gaps)
	for _, note := range v.generalNotes(maxMarkdownPlaces) {
		notes = append(notes, labelNote+": "+note)
	}
	m.scorecardList("## Notes", notes)
	if lines := v.settingsLines(); lines != nil {
		m.paragraph(settingsIntro)
		m.code("yaml", lines[:min(len(lines), maxMarkdownRows)])
	}
	if rest := v.background(); rest != "" {
		m.block("Not shown: %s. The HTML page has all details.", md(rest))
	}
	m.paragraph(strings.TrimSpace(v.scope() + " " + v.fidelity()))
	if v.exit.Interrupted || v.exit.CleanupFailed { // the heading may not say so
		m.paragraph(v.exitLine())
	}
	return m.writeTo(w)
}

func (m *markdownWriter) scores(v scorecardView) {
	if len(v.Rows) == 0 {
		return
	}
	m.WriteString("\n")
	m.row(append([]string{"Workload"}, lists.Map(v.Questions, questionTitle)...)...)
	m.WriteString(strings.Repeat("|---", len(v.Questions)+1) + "|\n")
	for _, row := range v.Rows[:min(len(v.Rows), maxMarkdownRows)] {
		m.row(append([]string{md(v.rowLabel(row))}, lists.Map(v.columnsOf(row), func(r scorecard.Result) string {
			if r.Answer == scorecard.Safe || r.Answer == scorecard.NotApplicable {
				return md(v.resultLabel(r))
			}
			return "**" + v.resultLabel(r) + "**"
		})...)...)
	}
	if left := len(v.Rows) - maxMarkdownRows; left > 0 {
		m.block("The HTML page has %s.", count(left, "more row"))
	}
	if legend := v.changeLegend(); legend != "" {
		m.paragraph(legend)
	}
}

// questionTitle returns the heading of a question's column: "Bad release".
func questionTitle(q scorecard.Question) string {
	return strings.TrimSuffix(asSentence(strings.ReplaceAll(questionName(q), "-", " ")), ".")
}

func (m *markdownWriter) scorecardProblem(f problemView) {
	// Each paragraph starts with fixed text, so that a user's text cannot start a list or a heading.
	m.block("## %s %d: %s\n\nAt %s: %s", answerLabel(f.Answer), f.Number, md(f.Place), md(f.Source()), md(strings.Join(f.Sentences, " ")))
	m.fixes(f.Fixes, f.Location.File, maxDiffLines)
	if f.Command != "" {
		m.block("Reproduce:")
		m.code("sh", []string{f.Command})
	}
	if len(f.Others) > 0 {
		m.block("Also: %s", md(text.JoinFirst(f.Others, maxMarkdownPlaces, "; ")))
	}
}

// scorecardList writes a list that refers to the HTML page if it is cut short. Each item must start with fixed text.
func (m *markdownWriter) scorecardList(title string, items []string) {
	const limit = maxMarkdownItems
	if left := len(items) - limit; left > 0 {
		items = append(items[:limit-1:limit-1], fmt.Sprintf("%d more; the HTML page lists them", left+1))
	}
	m.optionalList(title, lists.Map(items, md))
}

// WriteScorecardJUnit writes one testsuite per workload and one testcase per question that applies.
// Questions without a result are errors, because CI systems treat skipped tests as passed. Results that
// neither fail the test nor are safe are skipped.
func WriteScorecardJUnit(w io.Writer, s scorecard.Scorecard, exitCode int) error {
	v := newScorecardView(s, exitCode)
	v.showsAll = true
	suites := []junitSuite{v.coverageSuite()}
	for _, row := range v.Rows {
		suite := junitSuite{Name: xmlLines(v.names[row.WorkloadRef]), Properties: []junitProperty{{"manifest", xmlLines(row.Manifest.String())}}}
		for _, same := range row.Equivalent {
			suite.Properties = append(suite.Properties, junitProperty{"equivalent", xmlLines(workloadLabel(same))})
		}
		if row.Application != nil {
			suite.Properties = append(suite.Properties, junitProperty{"measured", describeApplication(row.Application)}, junitProperty{"assume", xmlLines(row.Assume)})
		}
		for _, r := range row.Results {
			if r.Answer != scorecard.NotApplicable {
				c := v.junitCase(row.WorkloadRef, r)
				c.Name, c.Class = string(r.Question)+": "+v.ColumnOf(r.Question).Text, suite.Name
				suite.addCase(c)
			}
		}
		suites = append(suites, suite)
	}
	return writeJUnit(w, "reckon test", suites...)
}

// coverageSuite fails if the test has unread inputs, did not finish or answers nothing, because CI systems
// pass a report whose cases are all skipped or missing.
func (v scorecardView) coverageSuite() junitSuite {
	suite := junitSuite{Name: "coverage"}
	lines := slices.Concat([]string{v.scope(), v.fidelity()}, v.changeLines(math.MaxInt), v.generalNotes(math.MaxInt))
	scope := junitCase{Name: "workloads", Class: suite.Name, SystemOut: &junitText{xmlLines(lines...)}}
	if !v.HasAnswer() && (len(v.Rows) > 0 || v.baseline() == "") {
		scope.Error = &junitMessage{Message: "no question got an answer", Type: string(scorecard.NotTested)}
	} else if why := v.missingRealAnswer(); why != "" {
		scope.Error = &junitMessage{Message: why, Type: string(scorecard.NotTested)}
	} else if v.isUnfinished() || v.exit.Interrupted {
		scope.Error = &junitMessage{Message: "the test did not finish", Type: string(scorecard.NotTested)}
	}
	suite.addCase(scope)
	for i, f := range v.Unread {
		suite.addCase(junitCase{Name: xmlLines("input " + strconv.Itoa(i+1) + ": " + subjectOf(f)), Class: suite.Name,
			Failure: &junitMessage{Message: xmlLines(unreadText(f)), Type: "not-read"}})
	}
	for i, f := range v.Unchecked {
		suite.addCase(junitCase{Name: xmlLines("edit " + strconv.Itoa(i+1) + ": " + subjectOf(f)), Class: suite.Name,
			Skipped: &junitSkip{Message: xmlLines("not tested: " + uncheckedText(f))}})
	}
	return suite
}

func (v scorecardView) junitCase(w findings.WorkloadRef, r scorecard.Result) junitCase {
	lines := append([]string{r.Detail, podsNotes[r.Pods]}, r.Caveats...)
	for _, number := range r.Problems {
		f := v.problem(v.Problems[number-1])
		lines = append(lines, f.Source(), v.duration(f.Affected[0]), f.Assumption, f.AcceptReason)
		for i, fix := range f.Fixes {
			lines = append(append(lines, fixText(f.Fixes, i)), changedLines(fix.Diff, f.Location.File, maxDiffLines)...)
		}
	}
	if command := v.command(w, r.Question, r.Args); command != "" {
		lines = append(lines, "Reproduce: "+command)
	}
	message := &junitMessage{Message: xmlLines(r.Detail), Type: string(r.Answer), Text: xmlLines(lines...)}
	if v.FailsOn(r.Answer) {
		return junitCase{Failure: message}
	}
	switch r.Answer {
	case scorecard.Invalid, scorecard.Inconclusive:
		return junitCase{Error: message}
	case scorecard.Safe:
		return junitCase{SystemOut: &junitText{message.Text}}
	}
	return junitCase{Skipped: &junitSkip{r.Answer.Words() + ": " + message.Message},
		SystemOut: &junitText{message.Text}}
}
