package report

import (
	"io"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"reckon.dev/reckon/harness/util/lists"
)

// Printer writes paragraphs and tables wrapped to the terminal's width. Commands use it for output
// other than verdicts, such as lists, plans and predictions.
type Printer struct{ t textWriter }

// NewPrinter returns a Printer that writes to w. A width of 0 disables wrapping.
func NewPrinter(w io.Writer, width int) *Printer {
	if width <= 0 {
		width = math.MaxInt32
	}
	return &Printer{textWriter{w: w, o: TextOptions{Width: width}}}
}

// SetColor turns colour on or off. It is off by default.
func (p *Printer) SetColor(on bool) { p.t.o.Color = on }

// PrintHeadline writes a result's label and first sentence, followed by indented details.
func (p *Printer) PrintHeadline(label, sentence string, details ...string) {
	p.t.lead(lead{Label: label, Sentence: sentence, Details: details})
}

// PrintParagraph writes lead and then a paragraph with a hanging indent.
func (p *Printer) PrintParagraph(lead, text string) {
	text = Sanitize(text)
	if utf8.RuneCountInString(lead+text) <= p.t.o.Width {
		p.t.print("%s%s\n", lead, text)
		return
	}
	p.t.paragraph(lead, text)
}

// PrintColumns writes rows in columns.
func (p *Printer) PrintColumns(rows ...[]string) {
	if len(rows) > 0 {
		p.PrintTable(make([]string, len(rows[0])), rows...)
	}
}

// PrintTable writes rows below column headings.
func (p *Printer) PrintTable(heads []string, rows ...[]string) { p.printTable("", heads, rows) }

// PrintSection writes a title, and below it indented rows in columns. It writes nothing without rows.
func (p *Printer) PrintSection(title string, rows ...[]string) {
	if len(rows) > 0 {
		p.PrintParagraph("", title)
		p.printTable(indent, make([]string, len(rows[0])), rows)
	}
}

func (p *Printer) printTable(margin string, heads []string, rows [][]string) {
	tab := newTable(lists.Map(heads, func(head string) column { return column{head: Sanitize(head)} }), rows)
	// Wrap sentences first, then long words, and names only as a last resort.
	for _, longest := range []int{math.MaxInt, 24, 0} {
		if _, fits := tab.widths(tab.columns, p.t.o.Width-len(margin)); fits {
			break
		}
		for i := range tab.columns {
			tab.columns[i].wrap = slices.ContainsFunc(rows, func(row []string) bool {
				return strings.Contains(row[i], " ") || utf8.RuneCountInString(row[i]) > longest
			})
		}
	}
	if p.t.err == nil {
		p.t.err = tab.write(p.t.w, margin, p.t.o.Width)
	}
}

// Err returns the first write error.
func (p *Printer) Err() error { return p.t.err }
