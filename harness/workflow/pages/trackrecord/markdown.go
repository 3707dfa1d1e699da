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

// WriteHeaderRule writes the separator below a Markdown table's header.
func WriteHeaderRule(b *strings.Builder, columns int) {
	b.WriteString("|" + strings.Repeat(" --- |", columns) + "\n")
}
