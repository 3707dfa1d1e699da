package report

import (
	"fmt"
	"io"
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
	var b strings.Builder
	fmt.Fprintf(&b, "# reckon check: %s\n\n%s\n", md(v.totals()), md(v.summary()))
	if r.NothingChecked() {
		fmt.Fprintf(&b, "\n**%s**\n", nothingCheckedText)
	}
	for _, problems := range [][]findings.Problem{v.failing, v.warnings} {
		for _, g := range findings.GroupProblems(problems) {
			markdownGroup(&b, g, r.RulesURL)
		}
	}
	brief := func(p findings.Problem) string {
		return fmt.Sprintf("%s: %s at %s: %s", p.Rule, subjectOf(p.Finding), p.FixLocation, statementOf(p.Finding))
	}
	markdownList(&b, "## Coverage and notes", lists.Map(v.remarks(false), func(r checkRemark) string { return r.label + ": " + r.text }))
	markdownList(&b, "## Resolved", lists.Map(v.resolved, brief))
	markdownList(&b, "## Existing", lists.Map(v.existing, brief))
	markdownList(&b, "## Info", lists.Map(v.infos, brief))
	_, err := io.WriteString(w, b.String())
	return err
}

func markdownGroup(b *strings.Builder, g findings.Group, rulesURL string) {
	first, rule := g[0], md(g[0].Rule)
	if rulesURL != "" {
		rule = fmt.Sprintf("[%s](<%s#%s>)", rule, rulesURL, first.Rule)
	}
	// Each paragraph starts with fixed text, so that a user's text cannot start a list or a heading.
	fmt.Fprintf(b, "\n## %s %s: %s\n\nAt %s: %s\n", severityOf(first.Finding), rule, md(groupSubject(g)), md(first.FixLocation.String()),
		md(statementOf(first.Finding)))
	for _, text := range remarksOn(first) {
		fmt.Fprintf(b, "\n%s\n", md(text))
	}
	for i, fix := range first.Fixes {
		fmt.Fprintf(b, "\n%s\n", md(fixText(first.Fixes, i)))
		markdownCode(b, "diff", changedLines(fix.Diff, "", maxMarkdownItems))
	}
	if command := first.Command(); command != "" {
		fmt.Fprintf(b, "\n%s\n", reproduceLabel(first))
		markdownCode(b, "sh", []string{command})
	}
	markdownList(b, "Also:", otherTexts(g, true))
}

// markdownCode writes a code block with a fence that the lines cannot close.
func markdownCode(b *strings.Builder, language string, lines []string) {
	if len(lines) == 0 {
		return
	}
	text, fence := strings.ToValidUTF8(strings.Join(lists.Map(lines, Sanitize), "\n"), "\ufffd"), "```"
	for strings.Contains(text, fence) {
		fence += fence
	}
	fmt.Fprintf(b, "\n%s%s\n%s\n%s\n", fence, language, text, fence)
}

func markdownList(b *strings.Builder, title string, items []string) {
	if len(items) == 0 {
		return
	}
	fmt.Fprintf(b, "\n%s\n\n", title)
	for _, item := range items[:min(len(items), maxMarkdownItems)] {
		fmt.Fprintf(b, "- %s\n", md(item))
	}
	if left := len(items) - maxMarkdownItems; left > 0 {
		fmt.Fprintf(b, "- %d more; `reckon check -v` lists them\n", left)
	}
}
