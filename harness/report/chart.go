package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// chart is the template data for the timeline: panels and lanes on one time axis. X coordinates are
// percentages of the width, and y coordinates are pixels.
type chart struct {
	Caption string
	// HasPredictions is set if any line has predicted values, and HasIntervals if any line has a
	// confidence interval.
	HasPredictions, HasIntervals bool
	// RightMargin is the margin for the labels at the ends of the lines, in pixels.
	RightMargin    int
	Ticks          []tick
	StepBoundaries []mark
	Faults         []mark
	Panels         []panel
	Lanes          []lane
	Events         []event
	Hover          hover
}

// event is a point in time to mark on the chart, such as a Kubernetes event or a controller log
// line.
type event struct {
	At      float64
	T       time.Duration
	Seconds string
	Series  string
	Text    string
}

// hover is the data for the JavaScript that shows values under the mouse pointer. The page also
// works without JavaScript.
type hover struct {
	Seconds float64      `json:"seconds"`
	Lines   []hoverTrack `json:"lines"`
}

type hoverTrack struct {
	T []float64 `json:"t"`
	V []string  `json:"v"`
}

// chartBuilder holds the state shared by all parts of a chart.
type chartBuilder struct {
	run RunData
	set *series.Set
	x   timeScale
	out *chart
	// reached reports whether the scenario ran to the end of the chart's time window.
	reached bool
	color   map[string]int
}

// newChart lays out the timeline. It returns nil for a run without series, and an error if the
// chart uses an undefined series.
func newChart(r RunData) (*chart, error) {
	if r.SeriesSet == nil {
		return nil, nil
	}
	in, reached := r.SeriesSet.ResolveWindow(r.Prediction.Chart.Window)
	b := &chartBuilder{run: r, set: r.SeriesSet, x: timeScale{in}, out: &chart{}, reached: reached, color: map[string]int{}}
	b.out.Caption = b.caption()
	b.out.Ticks = b.x.ticks()
	b.out.Hover.Seconds = (in.To - in.From).Seconds()
	for _, p := range r.Prediction.Chart.Panels {
		if err := b.panel(p); err != nil {
			return nil, fmt.Errorf("chart panel %q: %w", p.Title, err)
		}
	}
	b.addConnectionAges()
	b.addSteps()
	b.addInjectedFaults()
	b.addFindings()
	b.addRecorderGaps()
	if err := b.addEvents(); err != nil {
		return nil, fmt.Errorf("chart marks: %w", err)
	}
	return b.out, nil
}

func (b *chartBuilder) caption() string {
	w := b.run.Prediction.Chart.Window
	text := "Seconds since the start of the recording."
	if w.FirstStep != "" && b.set.Step(w.FirstStep) != nil {
		text = fmt.Sprintf("Seconds since the start of step %q, which began %s into the recording.",
			w.FirstStep, formatSeconds(judge.RoundSeconds(b.x.in.From)))
	}
	if !b.reached {
		text += " The script ended early, so the chart goes to the end of the recording."
	}
	return text
}

// formatTime formats a time as seconds since the start of the chart.
func (b *chartBuilder) formatTime(t time.Duration) string {
	return fmt.Sprintf("%.3f s", b.x.seconds(t))
}

// inWindow converts seconds of the recording to a time and reports whether it is on the chart.
func (b *chartBuilder) inWindow(sec float64) (time.Duration, bool) {
	t := time.Duration(sec * float64(time.Second))
	// The verdict rounds down to milliseconds, which can move a time to just before the window.
	return t, t >= b.x.in.From-time.Millisecond && t <= b.x.in.To
}

func (b *chartBuilder) addSteps() {
	l := lane{Title: "Script steps"}
	for _, s := range b.set.Steps {
		end, class, label := s.End, "step", s.Name
		switch {
		case !s.Ended:
			end, class, label = b.set.End, "step broken", s.Name+", not finished"
		case s.Error != "":
			class, label = "step broken", s.Name+", failed: "+shorten(s.Error, 90)
		}
		if end <= b.x.in.From || s.Begin > b.x.in.To {
			continue
		}
		label += " · " + formatSeconds(judge.RoundSeconds(end-s.Begin))
		l.Rows = append(l.Rows, barRow(class, label, b.x.bar(s.Begin, end, label)))
		if s.Begin > b.x.in.From {
			b.out.StepBoundaries = append(b.out.StepBoundaries, mark{b.x.percent(s.Begin), s.Name})
		}
	}
	b.lane(l)
}

// addFindings adds a lane to the chart that marks when each prediction failed or safety limit was
// exceeded.
func (b *chartBuilder) addFindings() {
	l := lane{Title: "Exceeded limits and wrong predictions"}
	add := func(status judge.Status, atSec *float64, name, why string) {
		if status != judge.StatusBroken || atSec == nil {
			return
		}
		if t, ok := b.inWindow(*atSec); ok {
			title := b.formatTime(max(t, b.x.in.From)) + ": " + why
			l.Rows = append(l.Rows, tickRow("finding", name+": "+shorten(why, 100), []mark{{b.x.percent(t), title}}))
		}
	}
	for _, g := range b.run.Verdict.Guards {
		add(g.Status, g.AtSec, g.Name(), g.Why)
	}
	for _, c := range b.run.Verdict.Claims {
		add(c.Status, c.AtSec, c.Name(), c.Why)
	}
	b.lane(l)
}

// addRecorderGaps adds a lane to the chart that shows when watches were interrupted and which
// failures made the run invalid.
func (b *chartBuilder) addRecorderGaps() {
	l := lane{Title: "Recording gaps and failures"}
	for _, g := range b.set.Gaps {
		if g.From > b.x.in.To || g.To < b.x.in.From || g.Undefined() { // the panel already shows undefined values
			continue
		}
		label := fmt.Sprintf("%s interrupted for %s: %s", g.Source(), formatSeconds(judge.RoundSeconds(g.To-g.From)), gapMeaning(g))
		l.Rows = append(l.Rows, barRow("gap", label, b.x.bar(g.From, g.To, label+" ("+g.Reason+")")))
	}
	for _, f := range b.set.Faults {
		text := fmt.Sprintf("%s failed at %s: %s", f.FailedPart, b.formatTime(f.At), shorten(f.Detail, 100))
		m := mark{b.x.percent(f.At), text}
		b.out.Faults = append(b.out.Faults, m)
		l.Rows = append(l.Rows, tickRow("fault", text, []mark{m}))
	}
	b.lane(l)
}

func gapMeaning(g series.Gap) string {
	if series.IsTrafficResource(g.Resource) || g.Resource == recording.ConnectionsGapResource {
		return g.Reason
	}
	if g.Lossless {
		return "no change was lost, but timestamps may be late"
	}
	return "changes may have been missed"
}

// addEvents adds a lane to the chart that marks events and state changes, in time order.
func (b *chartBuilder) addEvents() error {
	for _, name := range b.run.Prediction.Chart.EventMarkSeries {
		s, err := b.set.Get(name)
		if err != nil {
			return err
		}
		b.mark(s)
	}
	slices.SortStableFunc(b.out.Events, func(x, y event) int { return cmp.Compare(x.T, y.T) })
	if len(b.out.Events) > 0 {
		b.lane(lane{Title: b.eventTitle(), Rows: eventRows(b.out.Events)})
	}
	return nil
}

// eventTitle returns the title of the event lane, which names the sources of the events.
func (b *chartBuilder) eventTitle() string {
	var others []string
	for _, name := range b.run.Prediction.Chart.EventMarkSeries {
		source := b.source(name)
		ofRun := func(c recording.Component) bool { return c.Name == source }
		if !slices.ContainsFunc(b.run.Verdict.Components, ofRun) && !slices.Contains(others, source) {
			others = append(others, source)
		}
	}
	if len(others) == 0 {
		return "Controller events"
	}
	return "Events: " + strings.Join(others, ", ")
}

// source returns the component whose log a series comes from, or else the series name.
func (b *chartBuilder) source(name string) string {
	for _, d := range b.run.Prediction.SeriesDefinitions {
		if d.Name == name && d.Log != nil {
			return d.Log.Component
		}
	}
	return name
}

func (b *chartBuilder) mark(s *series.Series) {
	for _, p := range s.Changes(b.x.in) {
		text := p.Value.String()
		if s.Kind == series.KindState {
			text = s.Name + " became " + text
		}
		b.out.Events = append(b.out.Events, event{b.x.percent(p.Time), p.Time, b.formatTime(p.Time), s.Name, text})
	}
}

func (b *chartBuilder) lane(l lane) {
	if len(l.Rows) > 0 {
		b.out.Lanes = append(b.out.Lanes, l)
	}
}

// colorOf returns the colour for a label, which is the same in all panels.
func (b *chartBuilder) colorOf(label string) int {
	c, ok := b.color[label]
	if !ok {
		c = len(b.color) % palette
		b.color[label] = c
	}
	return c
}

// palette is the number of line colours in report.css.
const palette = 6

// formatSequence abbreviates a predicted sequence for a legend.
func (t track) formatSequence(vs []float64) string {
	text := lists.Map(vs, t.formatNumber)
	if n := len(text); n > 8 {
		text = []string{text[0], text[1], text[2], "…", text[n-1]}
		return strings.Join(text, " → ") + fmt.Sprintf(" (%d values)", n)
	}
	return strings.Join(text, " → ")
}

// widen reserves room for a label at the end of a line.
func (c *chart) widen(label string) {
	const lower, upper, boldPerRune = 40, 230, 7.1
	c.RightMargin = min(upper, max(c.RightMargin, lower, int(float64(utf8.RuneCountInString(label))*boldPerRune)+14))
}
