package report

import (
	"io"
	"math"
	"slices"
	"strings"
	"unicode/utf8"
)

// Visible escapes control characters and CI commands in one line of untrusted text.
func Visible(s string) string { return visible(s) }

// Page writes what is no verdict (lists, plans, answer keys): text and tables that are no
// wider than the terminal, where there is one.
type Page struct{ t textWriter }

// NewPage writes to w. A width of 0 means that each line stays whole.
func NewPage(w io.Writer, width int) *Page {
	if width <= 0 {
		width = math.MaxInt32
	}
	return &Page{textWriter{w: w, o: TextOptions{Width: width}}}
}

// Text writes a paragraph. Its lines after the first hang under the text, behind lead.
func (p *Page) Text(lead, text string) {
	if text = visible(text); utf8.RuneCountInString(lead+text) <= p.t.o.Width {
		p.t.print("%s%s\n", lead, text)
		return
	}
	p.t.paragraph(lead, text)
}

// List writes rows in columns.
func (p *Page) List(rows ...[]string) {
	if len(rows) > 0 {
		p.Table(make([]string, len(rows[0])), rows...)
	}
}

// Table writes rows below the heads of their columns.
func (p *Page) Table(heads []string, rows ...[]string) {
	tab := &table{}
	for _, head := range heads {
		tab.columns = append(tab.columns, column{head: visible(head)})
	}
	for _, row := range rows {
		tab.add(slices.Clone(row)...)
	}
	// Sentences are broken first, then long words, and names only where nothing else helps.
	for _, longest := range []int{math.MaxInt, 24, 0} {
		if _, fits := tab.widths(tab.columns, p.t.o.Width); fits {
			break
		}
		for i := range tab.columns {
			tab.columns[i].wrap = slices.ContainsFunc(rows, func(row []string) bool {
				return strings.Contains(row[i], " ") || utf8.RuneCountInString(row[i]) > longest
			})
		}
	}
	if p.t.err == nil {
		p.t.err = tab.write(p.t.w, "", p.t.o.Width)
	}
}

// Err is the first error of writing.
func (p *Page) Err() error { return p.t.err }
