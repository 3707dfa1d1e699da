package report

import (
	"math"
	"strconv"
	"time"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/text"
)

// timeScale maps receipt times to percentages of the chart's width, so that the chart fits any
// screen.
type timeScale struct{ in series.Interval }

// percent returns the x position of t. Times outside the window are clamped to its edges.
func (s timeScale) percent(t time.Duration) float64 {
	span := s.in.To - s.in.From
	if span <= 0 {
		return 0
	}
	return round3(min(100, max(0, 100*float64(t-s.in.From)/float64(span))))
}

// bar returns the bar between two times.
func (s timeScale) bar(from, to time.Duration, title string) bar {
	left, right := s.percent(from), s.percent(to)
	return bar{Left: left, Width: round3(right - left), Title: title}
}

// round3 rounds a chart coordinate to three decimals. A thousandth of a percent is less than a
// pixel.
func round3(v float64) float64 { return math.Round(v*1000) / 1000 }

// seconds returns the time since the start of the window.
func (s timeScale) seconds(t time.Duration) float64 { return (t - s.in.From).Seconds() }

// tick is a mark on an axis. Minor ticks are hidden on narrow screens.
type tick struct {
	At    float64
	Label string
	Minor bool
}

// ticks returns the ticks of the time axis. Every other one is minor.
func (s timeScale) ticks() []tick {
	span := (s.in.To - s.in.From).Seconds()
	if span <= 0 {
		return []tick{{Label: "0"}}
	}
	var out []tick
	for i, v := range niceTicks(0, span, 16) {
		out = append(out, tick{At: round3(100 * v / span), Label: formatSignificant(v, 6), Minor: i%2 == 1})
	}
	return out
}

// valueScale maps values to pixels from the top of a panel.
type valueScale struct{ lo, hi, top, bottom float64 }

func (s valueScale) y(v float64) float64 {
	if s.hi <= s.lo {
		return s.bottom
	}
	return s.bottom - (v-s.lo)/(s.hi-s.lo)*(s.bottom-s.top)
}

// ticks returns the ticks of the value axis. The maximum always has one, and round ticks that would
// overlap it are dropped.
func (s valueScale) ticks() []tick {
	var out []tick
	for _, v := range niceTicks(s.lo, s.hi, 4) {
		if v > s.lo && s.y(v)-s.y(s.hi) < tickGap {
			continue
		}
		out = append(out, s.tick(v))
	}
	if s.hi > s.lo {
		out = append(out, s.tick(s.hi))
	}
	return out
}

// categoryTicks returns one tick for each of the values 0, 1, 2 and so on, labelled with its name.
// If the labels would overlap, it omits some.
func (s valueScale) categoryTicks(names []string) []tick {
	var out []tick
	for i, name := range names {
		if y := round3(s.y(float64(i))); i == 0 || out[len(out)-1].At-y >= tickGap {
			out = append(out, tick{At: y, Label: name})
		}
	}
	return out
}

// tickGap is the minimum distance between axis labels, in pixels.
const tickGap = 14

func (s valueScale) tick(v float64) tick {
	label := formatSignificant(v, 6)
	if v != math.Round(v) {
		label = formatMeasurement(v)
	}
	return tick{At: round3(s.y(v)), Label: label}
}

// niceTicks returns multiples of 1, 2 or 5 times a power of ten inside
// [lo, hi], at most about n of them.
func niceTicks(lo, hi float64, n int) []float64 {
	if !(hi > lo) || math.IsInf(hi-lo, 0) {
		return []float64{lo}
	}
	raw := (hi - lo) / float64(n)
	step := math.Pow(10, math.Floor(math.Log10(raw)))
	for _, m := range []float64{1, 2, 5, 10} {
		if step*m >= raw*0.999 {
			step *= m
			break
		}
	}
	var out []float64
	for i := math.Ceil(lo/step - 1e-9); i*step <= hi+step*1e-9; i++ {
		out = append(out, i*step)
	}
	return out
}

// formatSignificant formats v with at most the given number of significant digits.
func formatSignificant(v float64, digits int) string {
	if math.Abs(v) < 1e-9 {
		return "0"
	}
	return strconv.FormatFloat(v, 'g', digits, 64)
}

// formatMeasurement formats a measurement with three significant digits, or as an integer from 100 up.
func formatMeasurement(v float64) string {
	if math.Abs(v) >= 100 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return formatSignificant(v, 3)
}

// px formats a coordinate with at most one decimal; more would not be visible.
func px(v float64) string { return text.Decimal(math.Round(v*10) / 10) }

// permille converts a percentage to thousandths, the unit of the SVG paths.
func permille(v float64) string { return text.Decimal(math.Round(v*1000) / 100) }
