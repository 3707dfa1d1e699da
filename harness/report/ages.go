package report

import (
	"fmt"
	"time"
)

const (
	// ageColumns is the approximate number of time samples in the heat map.
	ageColumns = 90
	// minShade is the minimum opacity of a heat map cell, so that a single connection is still
	// visible.
	minShade = 0.08
)

// addConnectionAges draws a heat map of the ages of open connections over time, with one row per
// age bucket and the oldest on top. Connections that opened together form a dark diagonal.
func (b *chartBuilder) addConnectionAges() {
	width := b.run.Prediction.Chart.ConnectionAgeBucketWidth
	if width <= 0 || b.set.ConnectionHistory == nil || b.x.in.To <= b.x.in.From {
		return
	}
	every := max(time.Second, (b.x.in.To-b.x.in.From).Truncate(time.Second)/ageColumns)
	columns := b.set.ConnectionHistory.AgeHistograms(b.x.in, every, width)
	upper := 0
	for _, c := range columns {
		for _, n := range c.Counts {
			upper = max(upper, n)
		}
	}
	if upper == 0 {
		return
	}
	l := lane{Title: "Age of open connections"}
	for class := len(columns[0].Counts) - 1; class >= 0; class-- {
		row := laneRow{Class: "heat", Label: (time.Duration(class) * width).String()}
		for _, c := range columns {
			n := c.Counts[class]
			if n == 0 {
				continue
			}
			title := fmt.Sprintf("%s: %s aged %s to %s", b.formatTime(c.At), count(n, "connection"), time.Duration(class)*width,
				time.Duration(class+1)*width)
			cell := b.x.bar(c.At, min(c.At+every, b.x.in.To), title)
			cell.Shade = round3(minShade + (1-minShade)*float64(n)/float64(upper))
			row.Bars = append(row.Bars, cell)
		}
		l.Rows = append(l.Rows, row)
	}
	b.lane(l)
}
