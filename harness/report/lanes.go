package report

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

// lane is a titled group of rows below the panels, such as script steps, controller events or
// recording gaps.
type lane struct {
	Title string
	Rows  []laneRow
}

// laneRow is one labelled row below the chart's plots. It shows time spans as bars and points in
// time as ticks.
type laneRow struct {
	Class string
	Bars  []bar
	Ticks []mark
	Label string
	// LabelAbove puts the label above the row, because no free span is wide enough.
	LabelAbove bool
	// Left and Width give the position of the empty span that holds the label, as percentages.
	// AlignRight moves the label to the end of that span, next to the item that it names.
	Left, Width float64
	AlignRight  bool
}

// bar is a time span on the chart. Left and Width are percentages of the chart's width.
type bar struct {
	Left, Width float64
	Title       string
	// Shade is the opacity from 0 to 1. Zero uses the default of the CSS class.
	Shade float64
}

// mark is a point in time on the chart. At is a percentage of the chart's width.
type mark struct {
	At    float64
	Title string
}

// freeSpan is an empty part of a row that may hold its label.
type freeSpan struct {
	left, right float64
	// alignRight is set if the label belongs to the item after the span.
	alignRight bool
}

// pixelsWide is the plot width assumed for label layout. Narrower screens clip labels with an
// ellipsis, and small screens show them above the row.
const pixelsWide, pixelsPerRune = 860.0, 6.6

// positionLabel puts the label in the first span that is wide enough, or else above the row.
func (r *laneRow) positionLabel(stretches ...freeSpan) {
	need := 100 * (float64(utf8.RuneCountInString(r.Label))*pixelsPerRune + 14) / pixelsWide
	for _, s := range stretches {
		if s.right-s.left >= need {
			r.Left, r.Width, r.AlignRight = s.left, round3(s.right-s.left), s.alignRight
			return
		}
	}
	r.LabelAbove, r.Width = true, 100
}

// barRow returns a chart row that shows one time span. Its label goes inside, after or before the
// bar, wherever it fits first.
func barRow(class, label string, b bar) laneRow {
	r := laneRow{Class: class, Label: label, Bars: []bar{b}}
	end := b.Left + b.Width
	r.positionLabel(freeSpan{b.Left, end, false}, freeSpan{end, 100, false}, freeSpan{0, b.Left, true})
	return r
}

// tickRow returns a chart row with a tick mark for each point in time. Its label goes after the
// last tick, before the first, or in the widest space between two.
func tickRow(class, label string, ticks []mark) laneRow {
	r := laneRow{Class: class, Label: label, Ticks: ticks}
	first, last := ticks[0].At, ticks[len(ticks)-1].At
	widest := freeSpan{}
	for i := 1; i < len(ticks); i++ {
		if s := (freeSpan{ticks[i-1].At, ticks[i].At, false}); s.right-s.left > widest.right-widest.left {
			widest = s
		}
	}
	r.positionLabel(freeSpan{last, 100, false}, freeSpan{0, first, true}, widest)
	return r
}

// maxEventRows limits the rows of the event lane. The list below the chart shows all events.
const maxEventRows = 12

var digits = regexp.MustCompile(`[0-9]+`)

// eventRows returns one row per kind of event. Texts that differ only in numbers ("scaled to 3",
// "scaled to 4") are one kind, which is easier to read than a row for each.
func eventRows(events []event) []laneRow {
	kinds := map[string][]event{}
	var order []string
	for _, e := range events {
		key := e.Series + "\x00" + digits.ReplaceAllString(e.Text, "#")
		if kinds[key] == nil {
			order = append(order, key)
		}
		kinds[key] = append(kinds[key], e)
	}
	if rest := order[min(len(order), maxEventRows-1):]; len(rest) > 1 {
		var all []event
		for _, key := range rest {
			all = append(all, kinds[key]...)
		}
		const other = "other"
		order, kinds[other] = append(order[:maxEventRows-1:maxEventRows-1], other), all
	}
	rows := make([]laneRow, len(order))
	for i, key := range order {
		rows[i] = eventRow(kinds[key])
	}
	return rows
}

func eventRow(events []event) laneRow {
	ticks := make([]mark, len(events))
	same := true
	for i, e := range events {
		ticks[i] = mark{e.At, e.Seconds + ": " + e.Text}
		same = same && e.Text == events[0].Text
	}
	label := shorten(events[0].Text, 110)
	switch n := len(events); {
	case n > 1 && same:
		label += " (" + count(n, "time") + ")"
	case n > 1:
		label += " (and " + groupThousands(int64(n-1)) + " more)"
	}
	return tickRow("event", label, ticks)
}

// shorten cuts a text to n runes.
func shorten(s string, n int) string {
	if utf8.RuneCountInString(s) <= n {
		return s
	}
	return strings.TrimRight(string([]rune(s)[:n-1]), " ") + "…"
}
