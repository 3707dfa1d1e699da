package trackrecord

import "strings"

// EscapeTableCell escapes text for a Markdown table cell.
func EscapeTableCell(text string) string {
	return strings.NewReplacer("|", `\|`, "\n", " ").Replace(text)
}

// WriteRow writes one row of a Markdown table. It does not escape the cells.
func WriteRow(b *strings.Builder, cells ...string) {
	b.WriteString("| " + strings.Join(cells, " | ") + " |\n")
}

// WriteTableHeader writes the column titles of a Markdown table and the separator below them.
func WriteTableHeader(b *strings.Builder, titles ...string) {
	WriteRow(b, titles...)
	b.WriteString("|" + strings.Repeat(" --- |", len(titles)) + "\n")
}
