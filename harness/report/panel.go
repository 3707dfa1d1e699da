package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// panel is one plot of the chart.
type panel struct {
	Title, Unit string
	// EmptyText is the text shown instead of an empty plot.
	EmptyText   string
	Height      int
	HatchTop    string
	HatchHeight string
	Ticks       []tick
	Lines       []plotLine
	Limits      []limit
	Gaps        []bar
	Notes       []note
	EndLabels   []endLabel
	Strips      []laneRow
}

// plotLine is the template data for one metric in a plot: a step line, with the predicted values
// drawn behind it.
type plotLine struct {
	// ID is the line's index in hover.Lines.
	ID int
	// Color is the same for a label in all panels. Dash distinguishes the lines of one panel for
	// colour-blind readers.
	Color, Dash int
	Label       string
	// Path is the SVG path of all observed values. PredictedPath covers the parts that match the
	// prediction, and UnpredictedPath the others.
	Path, PredictedPath, UnpredictedPath string
	// IntervalPath is the SVG path of the confidence interval. AreaPath fills the area down to zero
	// for a metric of kind judge.SparseArea.
	IntervalPath, AreaPath string
	// Predicted is the predicted sequence as text, and Result describes how well it matched.
	Predicted, Result string
	MatchesPrediction bool
	Empty             bool
}

// limit is a horizontal line in a plot at a safety limit. ExceededPath is the SVG path that shades
// the area in which the metric exceeds it.
type limit struct {
	// Label is shown in the legend, and ShortLabel at the end of the line.
	Label, ShortLabel string
	Y                 float64
	ExceededPath      string
	// Shown is false when the limit is off the scale.
	Shown bool
}

// note is a text annotation next to a point in a plot.
type note struct {
	x, y      float64
	X         string
	Y         string
	TextY     string
	Text      string
	Class     string
	AlignLeft bool
}

// endLabel is the name and last value of a plotted line, shown in the right margin.
type endLabel struct {
	Y     float64
	Text  string
	Class string
}

const (
	// dashes is the number of dash patterns in report.css.
	dashes      = 4
	panelHeight = 156
	panelTop    = 28.0
	panelBottom = 146.0
	hatchTop    = 16.0
	// longestLabel is the maximum length of a line's end label, in runes.
	longestLabel = 26
	// labelGap is the minimum vertical distance between end labels, in pixels.
	labelGap = 14.0
)

// track holds the data points of one plotted line within the chart's time window, in time order.
type track struct {
	line   judge.Line
	series *series.Series
	points []series.Point
	// low and high are the bounds of the confidence interval.
	low, high []series.Point
	// categories name the values, as in judge.Panel.
	categories []string
}

// alwaysZero reports whether the line is of a kind that is drawn only while it is above zero, and
// never is.
func (t track) alwaysZero() bool {
	return t.line.Kind == judge.SparseArea && !slices.ContainsFunc(t.points, func(p series.Point) bool { return p.Value.Num > 0 })
}

// format formats a value. Traffic values get three digits, because they come from only a few
// hundred requests.
func (t track) format(v series.Value) string {
	if v.Text == "" && len(t.categories) > 0 {
		return t.formatNumber(v.Num)
	}
	if v.Text == "" && slices.ContainsFunc(t.series.Resources, series.IsTrafficResource) {
		return formatMeasurement(v.Num)
	}
	return v.String()
}

// formatNumber returns the name of the category that v stands for, or else v itself.
func (t track) formatNumber(v float64) string {
	if i := int(v); float64(i) == v && i >= 0 && i < len(t.categories) {
		return t.categories[i]
	}
	return number(v)
}

func (t track) values() []float64 {
	return lists.Map(t.points, func(p series.Point) float64 { return p.Value.Num })
}

func (t track) isText() bool {
	return slices.ContainsFunc(t.points, func(p series.Point) bool { return p.Value.Text != "" })
}

func (b *chartBuilder) panel(p judge.Panel) error {
	out := panel{Title: p.Title, Unit: p.Unit, Height: panelHeight, HatchTop: px(hatchTop), HatchHeight: px(panelBottom - hatchTop)}
	var tracks []track
	for _, l := range b.lines(p) {
		t, err := b.track(l)
		if err != nil {
			return err
		}
		t.categories = p.Categories
		if len(t.categories) == 0 && t.series.Unit == judge.UnitYesNo {
			t.categories = []string{"no", "yes"}
		}
		if out.Unit == "" && len(t.categories) == 0 {
			out.Unit = t.series.Unit
		}
		if t.alwaysZero() {
			continue
		}
		if t.isText() {
			out.Strips = append(out.Strips, b.strip(t))
			continue
		}
		tracks = append(tracks, t)
	}
	if len(out.Strips) == 1 && len(tracks) == 0 {
		out.Strips[0].Label = "" // the panel's title already names it
	}
	if slices.Contains(strings.Fields(strings.ToLower(out.Title)), strings.ToLower(out.Unit)) {
		out.Unit = "" // the title already includes it
	}
	if len(tracks) == 0 && len(out.Strips) == 0 {
		out.EmptyText = p.AllZeroText
	}
	b.plot(&out, tracks)
	b.out.Panels = append(b.out.Panels, out)
	return nil
}

// lines returns the panel's lines and one for each series that matches its SeriesPrefix.
func (b *chartBuilder) lines(p judge.Panel) []judge.Line {
	out := slices.Clone(p.Lines)
	if p.SeriesPrefix == "" {
		return out
	}
	for _, s := range b.set.WithPrefix(p.SeriesPrefix) {
		out = append(out, judge.Line{Series: s.Name, Label: strings.TrimPrefix(s.Name, p.SeriesPrefix)})
	}
	return out
}

func (b *chartBuilder) track(l judge.Line) (track, error) {
	s, err := b.set.Get(l.Series)
	if err != nil {
		return track{}, err
	}
	t := track{line: l, series: s, points: b.points(s)}
	if l.Label == "" {
		t.line.Label = s.Name
	}
	if l.Band == nil {
		return t, nil
	}
	for name, into := range map[string]*[]series.Point{l.Band.LowerBoundSeries: &t.low, l.Band.UpperBoundSeries: &t.high} {
		end, err := b.set.Get(name)
		if err != nil {
			return track{}, err
		}
		*into = b.points(end)
	}
	return t, nil
}

// points returns the points of a series in the window. They are in resourceVersion order, but a
// watch may lag, so their times are made monotonic.
func (b *chartBuilder) points(s *series.Series) []series.Point {
	points := slices.Clone(s.Changes(b.x.in))
	for i := 1; i < len(points); i++ {
		points[i].Time = max(points[i].Time, points[i-1].Time)
	}
	return slices.DeleteFunc(points, func(p series.Point) bool {
		return math.IsNaN(p.Value.Num) || math.IsInf(p.Value.Num, 0)
	})
}

func (b *chartBuilder) plot(out *panel, tracks []track) {
	if len(tracks) == 0 {
		out.Height = 0
		return
	}
	y := b.scale(tracks)
	out.Ticks = y.ticks()
	if categories := tracks[0].categories; len(categories) > 0 {
		y.hi = max(y.hi, float64(len(categories)-1))
		out.Ticks = y.categoryTicks(categories)
	}
	for _, t := range tracks {
		out.Lines = append(out.Lines, b.line(out, t, y))
		b.limits(out, t, y)
		b.hatchGaps(out, t)
	}
	separateLabels(out.EndLabels)
	for _, l := range out.EndLabels {
		b.out.widen(l.Text)
	}
}

// scale returns a y axis that covers all observed and predicted values, nearby limits and zero. A
// plot of counts that does not start at zero exaggerates changes.
func (b *chartBuilder) scale(tracks []track) valueScale {
	s := valueScale{top: panelTop, bottom: panelBottom}
	for _, t := range tracks {
		for _, v := range append(t.values(), t.line.Predicted...) {
			s.lo, s.hi = min(s.lo, v), max(s.hi, v)
		}
		for _, p := range t.high {
			s.hi = max(s.hi, p.Value.Num)
		}
	}
	for _, t := range tracks {
		for _, g := range b.guardsOf(t) {
			if g.Limit <= 2*s.hi { // a distant limit would flatten the line
				s.hi = max(s.hi, g.Limit)
			}
		}
	}
	if s.hi == s.lo {
		s.hi = s.lo + 1
	}
	return s
}

func (b *chartBuilder) guardsOf(t track) []judge.Guard {
	return lists.Filter(b.run.Prediction.Guards, func(g judge.Guard) bool { return g.Series == t.line.Series })
}

func (b *chartBuilder) line(out *panel, t track, y valueScale) plotLine {
	l := plotLine{ID: len(b.out.Hover.Lines), Color: b.colorOf(t.line.Label), Dash: len(out.Lines) % dashes,
		Label: t.line.Label, Empty: len(t.points) == 0}
	b.out.Hover.Lines = append(b.out.Hover.Lines, b.hoverTrack(t))
	if len(t.line.Predicted) > 0 {
		l.Predicted = t.formatSequence(t.line.Predicted)
	}
	if l.Empty {
		l.Result = "nothing was recorded"
		return l
	}
	last := t.points[len(t.points)-1].Value
	if t.line.Kind == judge.SparseArea {
		l.Path = b.sparseArea(t.points, y)
		l.AreaPath = l.Path
	} else {
		l.Path = b.stepPath(t.points, y)
	}
	if len(t.low) > 0 && len(t.high) > 0 {
		b.out.HasIntervals = true
		l.IntervalPath = b.bandPath(t.low, t.high, y)
	}
	if t.line.Kind != judge.SparseArea || last.Num > 0 {
		out.EndLabels = append(out.EndLabels,
			endLabel{y.y(last.Num), shorten(t.line.Label, longestLabel) + ": " + t.format(last), fmt.Sprintf("c%d", l.Color)})
	}
	if len(t.line.Predicted) > 0 {
		b.out.HasPredictions = true
		b.drawPrediction(out, &l, t, y)
	}
	return l
}

func (b *chartBuilder) hoverTrack(t track) hoverTrack {
	h := hoverTrack{T: make([]float64, len(t.points)), V: make([]string, len(t.points))}
	for i, p := range t.points {
		h.T[i] = math.Round(b.x.seconds(p.Time)*1000) / 1000
		h.V[i] = t.format(p.Value)
		if low, high, ok := t.intervalAt(p.Time); ok {
			h.V[i] += " (" + t.format(low) + " to " + t.format(high) + ")"
		}
	}
	return h
}

// intervalAt returns the bounds of the confidence interval at a time.
func (t track) intervalAt(at time.Duration) (low, high series.Value, ok bool) {
	value := func(points []series.Point) (series.Value, bool) {
		after, _ := slices.BinarySearchFunc(points, at+1, func(p series.Point, t time.Duration) int { return cmp.Compare(p.Time, t) })
		if after == 0 {
			return series.Value{}, false
		}
		return points[after-1].Value, true
	}
	low, known := value(t.low)
	high, ok = value(t.high)
	return low, high, ok && known
}

// end returns the time until which point i applies.
func (b *chartBuilder) end(points []series.Point, i int) time.Duration {
	if i+1 < len(points) {
		return points[i+1].Time
	}
	return b.x.in.To
}

// stepPath returns the SVG path of a step line.
func (b *chartBuilder) stepPath(points []series.Point, y valueScale) string {
	var d strings.Builder
	for i, p := range points {
		if i == 0 {
			d.WriteString("M" + permille(b.x.percent(p.Time)) + " " + px(y.y(p.Value.Num)))
		} else {
			d.WriteString("V" + px(y.y(p.Value.Num)))
		}
		d.WriteString("H" + permille(b.x.percent(b.end(points, i))))
	}
	return d.String()
}

// bandPath returns the SVG path of the area between two step lines.
func (b *chartBuilder) bandPath(low, high []series.Point, y valueScale) string {
	var d strings.Builder
	d.WriteString(b.stepPath(high, y))
	for i, p := range slices.Backward(low) {
		d.WriteString("V" + px(y.y(p.Value.Num)) + "H" + permille(b.x.percent(low[i].Time)))
	}
	return d.String() + "Z"
}

// sparseArea returns the SVG path of the areas in which the values are above zero.
func (b *chartBuilder) sparseArea(points []series.Point, y valueScale) string {
	var d strings.Builder
	up := false
	zero := px(y.y(0))
	for i, p := range points {
		switch {
		case p.Value.Num > 0 && !up:
			d.WriteString("M" + permille(b.x.percent(p.Time)) + " " + zero)
		case p.Value.Num <= 0 && up:
			d.WriteString("V" + zero)
		}
		up = p.Value.Num > 0
		if up {
			d.WriteString("V" + px(y.y(p.Value.Num)) + "H" + permille(b.x.percent(b.end(points, i))))
		}
	}
	if up {
		d.WriteString("V" + zero)
	}
	return d.String()
}

// drawPrediction draws a pale band behind the line wherever it matches the prediction, joined where
// the order also matches. It highlights and labels deviations.
func (b *chartBuilder) drawPrediction(out *panel, l *plotLine, t track, y valueScale) {
	until := b.predictionEnd()
	t.points = lists.Filter(t.points, func(p series.Point) bool { return p.Time <= until })
	a := align(t.values(), t.line.Predicted)
	var ghost, departed strings.Builder
	for i, p := range t.points {
		from, to := permille(b.x.percent(p.Time)), permille(b.x.percent(min(b.end(t.points, i), until)))
		level := px(y.y(p.Value.Num))
		switch {
		case a.match[i] < 0:
			departed.WriteString("M" + from + " " + level + "H" + to)
		case i > 0 && a.match[i-1] >= 0 && a.match[i] == a.match[i-1]+1:
			ghost.WriteString("V" + level + "H" + to)
		default:
			ghost.WriteString("M" + from + " " + level + "H" + to)
		}
	}
	l.PredictedPath, l.UnpredictedPath = ghost.String(), departed.String()
	l.MatchesPrediction, l.Result = b.describeMatch(out, t, a, y)
}

// predictionEnd returns when the first unpredicted move began, or else the end of the chart. The name of
// a move's step starts with its number, as in "2: lose zone" or "2 lose zone".
func (b *chartBuilder) predictionEnd() time.Duration {
	if c := b.run.Prediction.Coverage; c != nil {
		for _, step := range b.set.Steps {
			prefix, _, _ := strings.Cut(step.Name, " ")
			if n, err := strconv.Atoi(strings.TrimSuffix(prefix, ":")); err == nil && n > c.PredictedMoves {
				return min(step.Begin, b.x.in.To)
			}
		}
	}
	return b.x.in.To
}

// describeMatch reports whether the observed values match the predicted sequence, and describes the
// result for the legend. Values that are missing because the run ended early are not deviations.
func (b *chartBuilder) describeMatch(out *panel, t track, a alignment, y valueScale) (follows bool, words string) {
	lost := slices.ContainsFunc(b.set.GapsOf(t.series.Resources, b.x.in), func(g series.Gap) bool { return !g.Lossless })
	switch {
	case a.followed() && lost:
		return true, "matched, but the recording has a gap"
	case a.followed() && b.predictionEnd() < b.x.in.To:
		return true, "matched until the prediction ended"
	case a.followed():
		return true, "matched"
	case !b.reached && a.truncated():
		return true, "matched until the run ended, " + count(len(a.missing), "value") + " not reached"
	}
	return false, b.markDeviations(out, t, a, y)
}

// maxNotes is the maximum number of deviations labelled per line.
const maxNotes = 3

// markDeviations annotates the first few points at which a line deviates from its prediction, and
// returns a legend text that counts all deviations.
func (b *chartBuilder) markDeviations(out *panel, t track, a alignment, y valueScale) string {
	extra, notes := 0, 0
	for i, p := range t.points {
		if a.match[i] >= 0 {
			continue
		}
		extra++
		if notes < maxNotes {
			notes++
			b.note(out, p.Time, y.y(p.Value.Num), t.format(p.Value)+", not predicted", "departed")
		}
	}
	for i := 0; i < len(a.missing) && notes < maxNotes; notes++ {
		first := a.missing[i]
		var skipped []float64
		for ; i < len(a.missing) && a.missing[i].after == first.after; i++ {
			skipped = append(skipped, t.line.Predicted[a.missing[i].predicted])
		}
		when := b.x.in.To
		if first.after < len(t.points) {
			when = t.points[first.after].Time
		}
		b.note(out, when, y.y(skipped[0]), t.formatSequence(skipped)+" predicted, not observed", "missing")
	}
	return "did not match: " + departureWords(extra, len(a.missing))
}

func departureWords(extra, missing int) string {
	var parts []string
	if extra > 0 {
		parts = append(parts, count(extra, "value")+" not predicted")
	}
	if missing > 0 {
		parts = append(parts, count(missing, "value")+" not observed")
	}
	return strings.Join(parts, ", ")
}

// note places a text next to a point, on the side that has room, preferably above the line, and
// clear of earlier notes.
func (b *chartBuilder) note(out *panel, t time.Duration, y float64, text, class string) {
	x := b.x.percent(t)
	left := x > 62
	textY := y - 9
	if textY < 10 {
		textY = y + 18
	}
	for tries := 0; tries < len(out.Notes)+1; tries++ {
		if !slices.ContainsFunc(out.Notes, func(n note) bool { return math.Abs(n.x-x) < 30 && math.Abs(n.y-textY) < labelGap }) {
			break
		}
		textY += labelGap
		if textY > panelBottom {
			textY = panelTop
		}
	}
	out.Notes = append(out.Notes, note{x: x, y: textY, X: formatSignificant(x, 5) + "%", Y: px(y), TextY: px(textY),
		Text: text, Class: class, AlignLeft: left})
}

func (b *chartBuilder) limits(out *panel, t track, y valueScale) {
	for _, g := range b.guardsOf(t) {
		value := FormatValue(g.Limit, t.series.Unit)
		l := limit{Label: "safety limit: " + value, ShortLabel: "limit " + value, Y: round3(y.y(g.Limit)),
			Shown: g.Limit <= y.hi && g.Limit >= y.lo}
		if l.Shown {
			l.ExceededPath = b.exceededPath(t.points, g.Limit, y)
			out.EndLabels = append(out.EndLabels, endLabel{y.y(g.Limit), l.ShortLabel, "limit"})
		} else {
			l.Label += " (outside the plotted range)"
		}
		out.Limits = append(out.Limits, l)
		b.markWorstValue(out, g, y)
	}
}

// exceededPath returns the SVG path of the areas in which the line exceeds the limit.
func (b *chartBuilder) exceededPath(points []series.Point, lim float64, y valueScale) string {
	var d strings.Builder
	for i, p := range points {
		if p.Value.Num > lim {
			fmt.Fprintf(&d, "M%s %sV%sH%sV%sZ", permille(b.x.percent(p.Time)), px(y.y(lim)), px(y.y(p.Value.Num)),
				permille(b.x.percent(b.end(points, i))), px(y.y(lim)))
		}
	}
	return d.String()
}

// markWorstValue marks the worst value of a broken guard where it was reached.
func (b *chartBuilder) markWorstValue(out *panel, g judge.Guard, y valueScale) {
	for _, r := range b.run.Verdict.Guards {
		if r.ID != g.ID || r.Status != judge.StatusBroken || r.Worst == nil || r.AtSec == nil {
			continue
		}
		if t, ok := b.inWindow(*r.AtSec); ok {
			text := "peak " + FormatValue(*r.Worst, r.Unit)
			if asPredicted(r) {
				text += ", as predicted"
			} else if r.PredictedWorst != nil {
				text += ", predicted " + FormatValue(*r.PredictedWorst, r.Unit)
			}
			b.note(out, t, y.y(*r.Worst), text, "worst")
		}
	}
}

// hatchGaps hatches the periods in which the line's watch was interrupted.
func (b *chartBuilder) hatchGaps(out *panel, t track) {
	for _, g := range b.set.GapsOf(t.series.Resources, b.x.in) {
		hatch := b.x.bar(g.From, g.To, g.Source()+" interrupted: "+gapMeaning(g))
		if !slices.Contains(out.Gaps, hatch) {
			out.Gaps = append(out.Gaps, hatch)
		}
	}
}

// strip returns a chart row for a series with text values, such as a Rollout's phase, with one
// labelled bar per value.
func (b *chartBuilder) strip(t track) laneRow {
	r := laneRow{Class: "strip", Label: t.line.Label, LabelAbove: true, Width: 100}
	for i, p := range t.points {
		r.Bars = append(r.Bars, b.x.bar(p.Time, b.end(t.points, i), p.Value.String()))
	}
	return r
}

// separateLabels moves overlapping labels apart and keeps their order. It pushes them down first,
// then back up from the bottom of the panel.
func separateLabels(labels []endLabel) {
	slices.SortStableFunc(labels, func(a, b endLabel) int { return cmp.Compare(a.Y, b.Y) })
	for i := 1; i < len(labels); i++ {
		labels[i].Y = max(labels[i].Y, labels[i-1].Y+labelGap)
	}
	for i, floor := len(labels)-1, panelBottom+4; i >= 0; i, floor = i-1, floor-labelGap {
		labels[i].Y = min(labels[i].Y, floor)
	}
}
