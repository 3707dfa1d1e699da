package report

import (
	"io"
	"strings"
	"unicode/utf8"

	"reckon.dev/reckon/harness/util/lists"
)

// column is a column of a terminal table. Only columns with wrap set can be narrowed.
type column struct {
	head string
	wrap bool
}

// table is a terminal table. Each column is as wide as its longest cell. If the table does not fit,
// columns are narrowed and wrapped, widest first.
type table struct {
	columns []column
	rows    [][]string
	// paint colours a padded cell. It must not change the visible text.
	paint func(column int, cell, padded string) string
}

const (
	columnGap = "  "
	// minColumnWidth keeps the words in a wrapped column readable.
	minColumnWidth = 9
)

func newTable(columns []column, rows [][]string) *table {
	t := &table{columns: columns}
	for _, row := range rows {
		t.add(row...)
	}
	return t
}

func (t *table) add(cells ...string) { t.rows = append(t.rows, lists.Map(cells, Sanitize)) }

func (t *table) write(w io.Writer, indent string, width int) error {
	widths := t.fittingWidths(width - len(indent))
	heads := lists.Map(t.columns, func(c column) string { return c.head })
	var b strings.Builder
	if strings.Join(heads, "") != "" {
		t.line(&b, indent, widths, heads[:len(widths)], nil)
	}
	for _, row := range t.rows {
		t.line(&b, indent, widths, row[:len(widths)], t.paint)
		for i := len(widths); i < len(row); i++ {
			if below := indent + columnGap; row[i] != "" {
				t.line(&b, below, []int{width - len(below)}, []string{strings.ToLower(heads[i]) + ": " + row[i]}, nil)
			}
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// fittingWidths returns the widths of the columns that fit. Trailing wrappable columns that do not fit
// are printed below their rows.
func (t *table) fittingWidths(budget int) []int {
	for n := len(t.columns); ; n-- {
		if out, fits := t.widths(t.columns[:n], budget); fits || n <= 2 || !t.columns[n-1].wrap {
			return out
		}
	}
}

// widths gives each column its natural width, then narrows the widest wrappable column until the
// table fits.
func (t *table) widths(columns []column, budget int) (out []int, fits bool) {
	out = make([]int, len(columns))
	total := len(columnGap) * (len(out) - 1)
	for i, c := range columns {
		out[i] = utf8.RuneCountInString(c.head)
		for _, row := range t.rows {
			out[i] = max(out[i], utf8.RuneCountInString(row[i]))
		}
		total += out[i]
	}
	for ; total > budget; total-- {
		widest := -1
		for i, c := range columns {
			if c.wrap && out[i] > minColumnWidth && (widest < 0 || out[i] > out[widest]) {
				widest = i
			}
		}
		if widest < 0 {
			break
		}
		out[widest]--
	}
	return out, total <= budget
}

func (t *table) line(b *strings.Builder, indent string, widths []int, cells []string, paint func(int, string, string) string) {
	wrapped := make([][]string, len(cells))
	height := 0
	for i, cell := range cells {
		wrapped[i] = wrap(cell, widths[i])
		height = max(height, len(wrapped[i]))
	}
	for y := range height {
		var line strings.Builder
		for i := range cells {
			text := ""
			if y < len(wrapped[i]) {
				text = wrapped[i][y]
			}
			padded := text
			if i < len(cells)-1 {
				padded += strings.Repeat(" ", widths[i]-utf8.RuneCountInString(text)) + columnGap
			}
			if paint != nil {
				padded = paint(i, cells[i], padded)
			}
			line.WriteString(padded)
		}
		b.WriteString(strings.TrimRight(indent+line.String(), " ") + "\n")
	}
}

// wrap breaks a text at spaces into lines of at most width runes. An arrow stays with the value
// before it. Words longer than a line are split.
func wrap(s string, width int) []string {
	var lines []string
	line, used := "", 0
	for _, w := range strings.Fields(strings.ReplaceAll(s, " → ", "\x00→ ")) {
		w = strings.ReplaceAll(w, "\x00", " ")
		n := utf8.RuneCountInString(w)
		if used > 0 && used+1+n > width {
			lines, line, used = append(lines, line), "", 0
		}
		for n > width && width > 0 {
			runes := []rune(w)
			end := width
			if end > 1 && lineCommand.MatchString(string(runes[end:min(end+3, n)])) {
				end-- // the next line must not start with a CI command
			}
			lines, w = append(lines, string(runes[:end])), string(runes[end:])
			n = len(runes) - end
		}
		if used > 0 {
			line, used = line+" ", used+1
		}
		line, used = line+w, used+n
	}
	if used > 0 || len(lines) == 0 {
		lines = append(lines, line)
	}
	return lines
}
