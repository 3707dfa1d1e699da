package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
)

// maxMarkdownItems limits each list in a Markdown report, because job summaries and comments have
// size limits.
const maxMarkdownItems = 25

// WriteCheckMarkdown writes the result of `reckon check` for a pull request or a job summary.
func WriteCheckMarkdown(w io.Writer, r *findings.Report) error {
	v := newCheckView(r)
	var m markdownWriter
	m.block("# reckon check: %s", md(v.totals()))
	if r.NothingChecked() {
		m.block("**%s**", nothingCheckedText)
	}
	if r.ComparesFiles() {
		m.checkList("## What changes", changeLines(r.Diff.ChangeSummary, 2*maxChangeItems))
	}
	for _, g := range findings.GroupProblems(slices.Concat(v.failing, v.warnings)) {
		m.problemGroup(v, g)
	}
	brief := func(p findings.Problem) string {
		return fmt.Sprintf("%s: %s at %s: %s", p.Rule, subjectOf(p.Finding), p.FixLocation, statementOf(p.Finding))
	}
	m.checkList("## Resolved", lists.Map(v.resolved, brief))
	remarks, hidden := v.briefRemarks()
	notes := lists.Map(remarks, checkRemark.plainText)
	if len(v.minor) > 0 {
		notes = append(notes, v.minorText())
	}
	m.checkList("## Notes", notes)
	m.checkList("## Info", lists.Map(v.infos, brief))
	if parts := v.hiddenParts(hidden); len(parts) > 0 {
		m.block("%s. `reckon check -v` lists %s.", md(v.scope()), joinWithAnd(parts))
	} else {
		m.block("%s.", md(v.scope()))
	}
	return m.writeTo(w)
}

func (m *markdownWriter) problemGroup(v checkView, g findings.Group) {
	first, rule := g[0], md(string(g[0].Rule))
	if v.RulesURL != "" {
		rule = fmt.Sprintf("[%s](<%s#%s>)", rule, v.RulesURL, first.Rule)
	}
	// Each paragraph starts with fixed text, so that a user's text cannot start a list or a heading.
	m.block("## %s in %s: rule %s", severityOf(first.Finding), md(groupSubject(g)), rule)
	m.block("At %s: %s", md(first.FixLocation.String()), md(statementOf(first.Finding)))
	for _, text := range remarksOn(first) {
		m.paragraph(text)
	}
	if g.IsRepeatedWarning() {
		if len(first.Fixes) > 0 {
			m.paragraph(fixText(first.Fixes[:1], 0))
		}
		m.paragraph("Also: " + otherNames(g, maxMarkdownItems))
		return
	}
	m.fixes(first.Fixes, "", maxMarkdownItems)
	if words := v.commandFor(first); len(words) > 0 {
		m.block("%s", reproduceLabel(first))
		m.code("sh", []string{strings.Join(words, " ")})
	}
	m.checkList("Also:", otherTexts(g, true))
}

// fixes writes each fix with its diff. file and maxLines are as in changedLines.
func (m *markdownWriter) fixes(fixes []findings.Fix, file string, maxLines int) {
	for i, fix := range fixes {
		m.paragraph(fixText(fixes, i))
		m.code("diff", changedLines(fix.Diff, file, maxLines))
	}
}

// checkList writes a list that refers to the verbose report if it is cut short.
func (m *markdownWriter) checkList(title string, items []string) {
	m.optionalList(title, lists.Map(items[:min(len(items), maxMarkdownItems)], md))
	if left := len(items) - maxMarkdownItems; left > 0 {
		m.item("%d more; `reckon check -v` lists them", left)
	}
}
