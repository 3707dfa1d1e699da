package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// markdownWriter builds a document from blocks, with a blank line between them. Text and tables are escaped
// by paragraph, table, foldedTable and code. Titles, summaries and all other arguments are Markdown.
type markdownWriter struct{ strings.Builder }

func (m *markdownWriter) writeTo(w io.Writer) error {
	_, err := io.WriteString(w, m.String())
	return err
}

// block writes a heading, a paragraph or the first line of another block.
func (m *markdownWriter) block(format string, args ...any) {
	if m.Len() > 0 {
		m.WriteString("\n")
	}
	fmt.Fprintf(m, format+"\n", args...)
}

func (m *markdownWriter) paragraph(text string) { m.block("%s", md(text)) }

// list starts a list, which item can continue.
func (m *markdownWriter) list(title string, items ...string) {
	m.block("%s\n", title)
	for _, text := range items {
		m.item("%s", text)
	}
}

// optionalList is like list, but writes nothing without items.
func (m *markdownWriter) optionalList(title string, items []string) {
	if len(items) > 0 {
		m.list(title, items...)
	}
}

func (m *markdownWriter) item(format string, args ...any) { fmt.Fprintf(m, "- "+format+"\n", args...) }

// tableHead starts a table. rightAligned holds the indexes of the columns with numbers.
func (m *markdownWriter) tableHead(heads []string, rightAligned ...int) {
	rules := slices.Repeat([]string{"---"}, len(heads))
	for _, i := range rightAligned {
		rules[i] += ":"
	}
	m.WriteString("\n")
	m.row(heads...)
	m.row(rules...)
}

func (m *markdownWriter) row(cells ...string) {
	m.WriteString("| " + strings.Join(cells, " | ") + " |\n")
}

func (m *markdownWriter) table(t judge.Table) {
	m.tableHead(lists.Map(t.Head, md))
	for _, row := range t.Rows {
		m.row(lists.Map(row, md)...)
	}
}

// foldedTable writes a table that stays hidden until the reader opens its summary.
func (m *markdownWriter) foldedTable(summary string, t judge.Table) {
	m.block("<details><summary>%s</summary>", summary)
	m.table(t)
	m.block("</details>")
}

// code writes a code block with a fence that the lines cannot close.
func (m *markdownWriter) code(language string, lines []string) {
	if len(lines) == 0 {
		return
	}
	text, fence := strings.ToValidUTF8(strings.Join(lists.Map(lines, Sanitize), "\n"), "\ufffd"), "```"
	for strings.Contains(text, fence) {
		fence += fence
	}
	m.block("%s%s\n%s\n%s", fence, language, text, fence)
}

// md escapes Markdown and HTML markup, including the pipe that would end a table cell.
func md(s string) string {
	valid := string([]rune(Sanitize(s))) // replaces each invalid UTF-8 byte with U+FFFD
	return escapeMentions(markdownEscaper.Replace(valid))
}

var markdownEscaper = strings.NewReplacer("|", `\|`, `\`, `\\`, "`", "\\`", "*", `\*`, "[", `\[`, "]", `\]`, "_", `\_`, "~", `\~`,
	"<", "&lt;", ">", "&gt;", "&", "&amp;")
