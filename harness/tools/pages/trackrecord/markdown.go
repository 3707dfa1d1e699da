package trackrecord

import "strings"

// EscapeTableCell escapes text for a Markdown table cell.
func EscapeTableCell(text string) string {
	return strings.NewReplacer("|", `\|`, "\n", " ").Replace(text)
}

// WriteTableRow writes one row of a Markdown table. It does not escape the cells.
func WriteTableRow(b *strings.Builder, cells ...string) {
	b.WriteString("| " + strings.Join(cells, " | ") + " |\n")
}

// WriteTableHeader writes the column titles of a Markdown table and the separator below them.
func WriteTableHeader(b *strings.Builder, titles ...string) {
	WriteTableRow(b, titles...)
	b.WriteString("|" + strings.Repeat(" --- |", len(titles)) + "\n")
}
