package compare

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// transition identifies an event independently of its time: a series took a value for the nth time,
// or a script step began.
type transition struct {
	series string
	value  string
	nth    int
}

// stepSeries is the series name used for script steps.
const stepSeries = "step"

func (t transition) String() string { return t.format(t.series) }

// format describes the transition, with label in place of the name of its series.
func (t transition) format(label string) string {
	text := label + " = " + t.value
	if t.series == stepSeries {
		text = "step " + t.value
	}
	if t.nth > 1 {
		text += fmt.Sprintf(" (time %d)", t.nth)
	}
	return text
}

// moment is when a transition happened, by receipt time and by resourceVersion.
type moment struct {
	t  time.Duration
	rv uint64 // 0 if the value is not from an API object
	// begin is true if the series already had the value when the compared period began.
	begin bool
	// isBatched is true for a fall of a count that its controller reports in batches.
	isBatched bool
}

// trajectory holds the sequence of values of each time series in one run, and when each value
// appeared.
type trajectory struct {
	// names lists the series, in the order of their definitions.
	names  []string
	values map[string][]string
	at     map[transition]moment
	// highest and lowest hold the extremes of numeric series.
	highest, lowest map[string]float64
	// steps holds the duration of each script step, in seconds.
	steps map[string]float64
	// gapped lists the series in which a watch gap may have lost changes.
	gapped []string
	// computed lists the series that are derived from others. Their changes only repeat the order of
	// their inputs.
	computed []string
	// racing holds the result of racingSeries, and stepped is Prediction.SteppedSeries.
	racing  map[string]bool
	stepped []string
	// labels holds the name of each series for people.
	labels map[string]string
}

// maxEvents is the maximum number of events in a series that is compared event by event. Larger
// series are left to the claims that count them.
const maxEvents = 40

func trajectoryOf(r JudgedRun) trajectory {
	t := trajectory{values: map[string][]string{}, at: map[transition]moment{}, highest: map[string]float64{},
		lowest: map[string]float64{}, steps: map[string]float64{}, labels: map[string]string{},
		racing: racingSeries(r.Prediction), stepped: r.Prediction.SteppedSeries}
	in, reached := r.SeriesSet.ResolveWindow(r.Prediction.Chart.Window)
	if !reached {
		in = series.Interval{To: r.SeriesSet.End}
	}
	for _, name := range seriesList(r) {
		s, err := r.SeriesSet.Get(name)
		if err != nil {
			continue
		}
		t.labels[name] = seriesLabel(s, r.Prediction)
		t.add(s, in, slices.Contains(r.Prediction.CoalescedSeries, name))
		if slices.ContainsFunc(r.SeriesSet.GapsOf(s.Resources, in), func(g series.Gap) bool { return !g.Lossless }) {
			t.gapped = append(t.gapped, name)
		}
	}
	for _, d := range r.Prediction.SeriesDefinitions {
		if d.Derive != nil || d.Replay != nil {
			t.computed = append(t.computed, d.Name)
		}
	}
	for _, step := range r.SeriesSet.Steps {
		if !step.Ended || step.Begin < in.From || step.End > in.To {
			continue
		}
		if !slices.Contains(r.Prediction.WaitingSteps, step.Name) {
			t.at[t.next(stepSeries, step.Name)] = moment{t: step.Begin}
		}
		t.steps[step.Name] = (step.End - step.Begin).Seconds()
	}
	return t
}

// seriesList returns the event series and API object series that the run's claims, guards and
// chart use. Sampled measurements (load, shares, connections) have no discrete transitions, so they
// are compared only through claims and guards.
func seriesList(r JudgedRun) []string {
	referenced := map[string]bool{}
	for _, claim := range r.Prediction.Claims {
		for _, name := range checkedSeries([]JudgedRun{r}, claim.ID) {
			referenced[name] = true
		}
	}
	for _, name := range r.Prediction.ComparedSeries {
		referenced[name] = true
	}
	for _, g := range r.Prediction.Guards {
		referenced[g.Series] = true
	}
	for _, p := range r.Prediction.Chart.Panels {
		for _, line := range p.Lines {
			referenced[line.Series] = true
		}
	}
	for _, name := range r.Prediction.UncomparedSeries {
		delete(referenced, name)
	}
	for _, d := range r.Prediction.SeriesDefinitions {
		if d.VariesByRun {
			delete(referenced, d.Name)
		}
	}
	var out []string
	for _, name := range r.SeriesSet.Names() {
		s, err := r.SeriesSet.Get(name)
		if err == nil && referenced[name] && (s.Kind == series.KindEvent || s.HasResourceVersions()) {
			out = append(out, name)
		}
	}
	return out
}

func (t *trajectory) add(s *series.Series, in series.Interval, isCoalesced bool) {
	points := s.Changes(in)
	if s.Kind == series.KindEvent && len(points) > maxEvents {
		return
	}
	t.names = append(t.names, s.Name)
	for i, p := range points {
		if isCoalesced && 0 < i && i+1 < len(points) && points[i-1].Value.Num > p.Value.Num && p.Value.Num > points[i+1].Value.Num {
			continue
		}
		text := p.Value.String()
		t.at[t.next(s.Name, text)] = moment{t: p.Time, rv: p.ResourceVersion, begin: s.Kind == series.KindState && p.Time <= in.From,
			isBatched: isCoalesced && i > 0 && p.Value.Num < points[i-1].Value.Num}
		t.values[s.Name] = append(t.values[s.Name], text)
		if p.Value.Text != "" || s.Kind != series.KindState {
			continue
		}
		if i == 0 || p.Value.Num > t.highest[s.Name] {
			t.highest[s.Name] = p.Value.Num
		}
		if i == 0 || p.Value.Num < t.lowest[s.Name] {
			t.lowest[s.Name] = p.Value.Num
		}
	}
}

// next returns the transition for the next occurrence of a value.
func (t *trajectory) next(name, value string) transition {
	out := transition{name, value, 1}
	for {
		if _, taken := t.at[out]; !taken {
			return out
		}
		out.nth++
	}
}
