package report

import (
	"cmp"
	"fmt"
	"strings"
	"unicode/utf8"

	"reckon.dev/reckon/harness/judge/xdsgate"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// meshSummaryLines is the height of the findings in a summary. With the lead and the exit code, they fit
// on a screen of 40 lines.
const meshSummaryLines = 31

// maxListedOmissions keeps a repository's many remote charts from displacing the facts about changes.
const maxListedOmissions = 2

// printMesh prints the findings. Unless the output is verbose, it leaves out first the facts below each
// finding and then the least severe findings, until the rest fits on one screen.
func (t *textWriter) printMesh(m *meshView) {
	if t.o.Verbose {
		t.printMeshFindings(m, unlimited, unlimited)
		return
	}
	render := func(findings, withFacts int) string {
		var b strings.Builder
		newTextWriter(&b, t.o).printMeshFindings(m, findings, withFacts)
		return b.String()
	}
	findings := min(len(m.Findings), meshSummaryLines)
	withFacts := findings
	for findings > 1 && strings.Count(render(findings, withFacts), "\n") > meshSummaryLines {
		if withFacts > 0 {
			withFacts--
		} else {
			findings--
		}
	}
	t.print("%s", render(findings, withFacts))
}

// printMeshFindings prints at most limit findings, and the facts of the first withFacts of them.
func (t *textWriter) printMeshFindings(m *meshView, limit, withFacts int) {
	printed := 0
	for _, s := range m.Sections() {
		if s.IsMinor && !t.o.Verbose {
			continue
		}
		t.print("\n%s\n", t.colored(string(s.tone), strings.ToUpper(s.Title)))
		for i, f := range s.Findings {
			if printed == limit || !t.o.Verbose && f.Class == xdsgate.NotLoaded && i == maxListedOmissions {
				t.paragraph(indent, fmt.Sprintf("%d of %d not shown", len(s.Findings)-i, len(s.Findings)))
				break
			}
			t.paragraph(indent+Sanitize(f.ID)+columnGap, f.Sentence())
			printed++
			if printed <= withFacts {
				t.printFacts(f)
			}
		}
	}
	for _, l := range m.Remarks() {
		items, lead := l.Items, indent+"- "
		if !t.o.Verbose {
			if l.isMinor {
				continue
			}
			items, lead = []string{text.JoinFirst(items, 2, "; ")}, indent
		}
		t.print("\n%s\n", strings.ToUpper(l.Title))
		for _, item := range items {
			t.paragraph(lead, item)
		}
	}
	if !t.o.Verbose && len(m.Findings) > 0 {
		t.print("\n%s-v lists every change. The HTML report and -o json have the full values.\n", indent)
	}
}

// Limits of verbose text and of Markdown, which pull requests restrict to 65,536 characters.
const (
	maxListedItems      = 10
	maxValueLength      = 300
	maxMarkdownFindings = 40
)

func (t *textWriter) printFacts(f meshFinding) {
	facts := f.facts(1)
	if t.o.Verbose {
		facts = append(f.facts(maxListedItems), f.shortValues()...)
	}
	for _, fact := range facts {
		t.paragraph(indent+indent+indent+fact.Name+": ", fact.Value)
	}
}

// shortValues returns the changed field with the values of its first occurrence.
func (f meshFinding) shortValues() []pair {
	if f.Change == nil {
		return nil
	}
	short := func(value []byte) string {
		text := strings.Join(lists.Map(jsonLines(value), strings.TrimSpace), " ")
		if utf8.RuneCountInString(text) > maxValueLength {
			return string([]rune(text)[:maxValueLength]) + "…"
		}
		return text
	}
	return []pair{{"Field", withNote(cmp.Or(f.Change.Path, "the whole resource"), string(f.Change.Kind))},
		{"Before", short(f.Change.Before)}, {"After", short(f.Change.After)}}
}

func (m *markdownWriter) mesh(v *meshView) {
	left := maxMarkdownFindings
	for _, s := range v.Sections() {
		m.list("## " + s.Title)
		for i, f := range s.Findings {
			if left == 0 {
				m.item("%d of %d not shown; the HTML report lists all", len(s.Findings)-i, len(s.Findings))
				break
			}
			left--
			m.item("**%s** (%s)", md(f.Sentence()), md(f.ID))
			if f.Class == xdsgate.Cosmetic {
				continue
			}
			for _, fact := range append(f.facts(maxListedItems/2), f.shortValues()...) {
				fmt.Fprintf(m, "  - %s: %s\n", fact.Name, md(fact.Value))
			}
		}
	}
	for _, l := range v.Remarks() {
		m.list("## "+l.Title, lists.Map(l.Items[:min(len(l.Items), maxListedItems)], md)...)
		if more := len(l.Items) - maxListedItems; more > 0 {
			m.item("%d more; the HTML report lists all", more)
		}
	}
}
