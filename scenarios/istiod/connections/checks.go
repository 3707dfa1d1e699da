package connections

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
)

// inconclusive returns the finding for a recording with too little data to simulate.
func inconclusive(err error) judge.Finding {
	return judge.Finding{Status: judge.Inconclusive, Observed: "-", Reason: err.Error()}
}

// curveCheck compares a recorded time series with the range of values that the simulated runs have
// at each sample time.
type curveCheck struct {
	replay *replay
	metric connmodel.Metric
	series string
	// scale converts the series' unit to the model's.
	scale  float64
	window series.Window
	expectation
}

func (c curveCheck) Series() []string { return []string{c.series} }

// Eval accepts the recorded series unless it deviates from the simulated mean more than 99.9 % of
// the simulated runs do.
func (c curveCheck) Eval(set *series.Set) (judge.Finding, error) {
	s, err := set.Get(c.series)
	if err != nil {
		return judge.Finding{}, err
	}
	if err := c.replay.load(set); err != nil {
		return inconclusive(err), nil
	}
	in, ok := set.ResolveWindow(c.window)
	if !ok {
		return inconclusive(fmt.Errorf("the run ended before step %q finished", c.window.LastStep)), nil
	}
	observed := c.replay.observed(s, in, c.scale)
	if len(observed) == 0 {
		return inconclusive(fmt.Errorf("the recording has no samples of %s in the checked period", c.series)), nil
	}
	return c.replay.compareWithRecheck(func(bands *connmodel.Bands) (judge.Finding, bool, error) { return c.compare(observed, bands) })
}

func (c curveCheck) compare(observed []connmodel.Observation, bands *connmodel.Bands) (f judge.Finding, chance bool, err error) {
	out, err := bands.CompareObservations(c.metric, observed)
	if err != nil {
		return f, false, err
	}
	at := c.replay.window.From + out.WorstObservation.At
	f = judge.Finding{Status: judge.StatusHeld, SampleCount: len(observed), DecidedAt: &at, Observed: fmt.Sprintf(
		"%.1f standard deviations from the prediction on average, %.1f at most", out.RMSDeviation, out.LargestDeviation)}
	f.Values, f.Unit = judge.RoundToDecimals(1, out.RMSDeviation, out.LargestDeviation), judge.UnitSeconds // the distance depends on timing
	if !out.WithinTolerance {
		f.Status, f.Reason = judge.StatusBroken,
			fmt.Sprintf("%d samples differ from the prediction by %.2f standard deviations on average and %.2f at most: "+
				"%s was %s, expected %s (99.9 %% of %d simulated runs stay within %.2f and %.2f)",
				len(observed), out.RMSDeviation, out.LargestDeviation, c.series, c.format(out.WorstObservation.Value),
				c.format(out.WorstBand.Mean),
				bands.Runs, out.Tolerance.MaxRMSDeviation, out.Tolerance.MaxSingleDeviation)
	}
	return f, out.WithinRandomVariation, nil
}

func (c curveCheck) format(v float64) string { return fmt.Sprintf("%.3g", v/c.scale) }

// rareOneIn sets the threshold for rare results. A result is accepted if it occurs more often than
// once in this many simulated runs.
const rareOneIn = 500

// scalarCheck compares one measured number, such as the longest outage, with its distribution over
// the simulated runs.
type scalarCheck struct {
	replay *replay
	unit   string
	// early and late are the tolerances below and above, in the check's unit. For example, an
	// outage looks shorter if its start is observed late.
	early, late float64
	// since is the step from whose start a time is reported, or "" if the value is not a point in
	// time.
	since string
	// observe returns the measured value. If there is none, missing gives the reason.
	observe func(set *series.Set) (value float64, missing string, samples int)
	sample  func(b *connmodel.Bands) connmodel.Sample
	expectation
}

func (q scalarCheck) Series() []string { return nil }

func (q scalarCheck) Eval(set *series.Set) (judge.Finding, error) {
	if err := q.replay.load(set); err != nil {
		return inconclusive(err), nil
	}
	return q.replay.compareWithRecheck(func(bands *connmodel.Bands) (judge.Finding, bool, error) {
		f, chance := q.compare(set, bands)
		return f, chance, nil
	})
}

func (q scalarCheck) compare(set *series.Set, bands *connmodel.Bands) (f judge.Finding, chance bool) {
	sample := q.sample(bands)
	value, missing, samples := q.observe(set)
	from := q.begin(set)
	lower, upper := sample.CentralRange()
	model := fmt.Sprintf("between %s and %s", q.format(lower-from), q.format(upper-from))
	switch {
	case math.IsInf(lower, 1):
		model = "a time after the end of the run"
	case math.IsInf(upper, 1):
		model = fmt.Sprintf("%s or more (in %d of %d simulated runs, not before the run ends)",
			q.format(lower-from), sample.RunsWithoutValue, bands.Runs)
	}
	f = judge.Finding{Status: judge.StatusHeld, SampleCount: samples, Observed: cmp.Or(missing, q.format(value-from))}
	if missing == "" {
		f.Values, f.Unit = judge.RoundToSignificantDigits(4, value-from), q.unit
	}
	switch {
	case missing != "" && sample.RunsWithoutValue > bands.Runs/rareOneIn: // some model runs have no value either
	case missing != "":
		f.Status, f.Reason, chance = judge.StatusBroken,
			"this did not happen during the run; expected "+model, sample.RunsWithoutValue > 0
	case !q.within(value, lower, upper):
		f.Status, f.Reason = judge.StatusBroken,
			fmt.Sprintf("observed %s; with the recorded replica start and stop times, the simulation predicts %s", f.Observed, model)
		low, high := sample.ExtrapolatedRange()
		chance = q.within(value, low, high)
	}
	return f, chance
}

// within reports whether value is between low and high, allowing for the tolerances.
func (q scalarCheck) within(value, low, high float64) bool {
	return value >= low-q.early && value <= high+q.late
}

// begin returns when the script step named q.since began, in seconds since the start of the
// simulation.
func (q scalarCheck) begin(set *series.Set) float64 {
	if step := set.Step(q.since); step != nil {
		return (step.Begin - q.replay.window.From).Seconds()
	}
	return 0
}

func (q scalarCheck) format(v float64) string {
	if q.unit == "" {
		return fmt.Sprintf("%.4g", v)
	}
	return fmt.Sprintf("%.4g %s", v, q.unit)
}

// lifetimeCheck compares connection lifetimes with the range that the maximum connection age
// allows.
type lifetimeCheck struct {
	replay *replay
	life   connmodel.ConnectionLifetime
}

const (
	// maxAdmissionDelay allows for the request limit (WaitForRequestLimit). A connection ages from
	// when it is accepted, but is observed only when admitted, up to a second later.
	maxAdmissionDelay = time.Second
	// maxObservationDelay is how late a connection's end may be observed, due to the server's
	// timer, the network and machine load. The proxies report longer delays themselves.
	maxObservationDelay = time.Second
)

func (l lifetimeCheck) Predicted() string {
	return fmt.Sprintf("%.1f to %.1f s", l.life.Shortest().Seconds(), l.life.Longest().Seconds())
}

func (l lifetimeCheck) Expected() []series.Value {
	return judge.RoundToDecimals(1, l.life.Shortest().Seconds(), l.life.Longest().Seconds())
}

func (l lifetimeCheck) Series() []string { return nil }

// Eval checks all connections that got a GOAWAY from a replica that stayed up.
func (l lifetimeCheck) Eval(set *series.Set) (judge.Finding, error) {
	if err := l.replay.load(set); err != nil {
		return inconclusive(err), nil
	}
	lower, upper, n := time.Duration(math.MaxInt64), time.Duration(0), 0
	for i := range set.ConnectionHistory.Connections {
		c := &set.ConnectionHistory.Connections[i]
		if c.EndReason != series.AfterGoAway || !l.closedByIstiod(c) || !l.replay.window.Contains(c.To) ||
			l.replay.endedWithReplica(set.ConnectionHistory, c) {
			continue
		}
		// The connection's age starts between its acceptance and its first response.
		lower, upper, n = min(lower, c.AdmissionDelay+c.Age()), max(upper, c.Age()), n+1
	}
	switch overdue := l.overdue(set); {
	case n == 0 && overdue == 0:
		return inconclusive(fmt.Errorf("no connection reached its maximum age during the run")), nil
	case n == 0:
		return judge.Finding{Status: judge.StatusBroken, Observed: "none ended", Reason: fmt.Sprintf(
			"no connection expired, although %d were older than %.1f s; check that istiod received --keepaliveMaxServerConnectionAge",
			overdue, l.life.Longest().Seconds())}, nil
	}
	f := judge.Finding{Status: judge.StatusHeld, SampleCount: n, Observed: fmt.Sprintf("%.1f to %.1f s", lower.Seconds(), upper.Seconds())}
	f.Values, f.Unit = judge.RoundToDecimals(1, lower.Seconds(), upper.Seconds()), judge.UnitSeconds
	if low, high := l.life.Shortest()-maxAdmissionDelay-maxObservationDelay, l.life.Longest()+maxObservationDelay; lower < low ||
		upper > high {
		f.Status, f.Reason = l.replay.mismatchStatus(false,
			fmt.Sprintf("the %d connections that istiod closed lasted %.2f to %.2f s; expected %.1f to %.1f s "+
				"(tolerance: %s for admission, %s for observation)",
				n, lower.Seconds(), upper.Seconds(), l.life.Shortest().Seconds(), l.life.Longest().Seconds(),
				maxAdmissionDelay, maxObservationDelay))
	}
	return f, nil
}

// overdue counts the connections that outlived the maximum lifetime on replicas that stayed up.
func (l lifetimeCheck) overdue(set *series.Set) int {
	n := 0
	for i := range set.ConnectionHistory.Connections {
		c := &set.ConnectionHistory.Connections[i]
		if min(c.To, l.replay.window.To)-c.From > l.life.Longest()+maxObservationDelay &&
			!l.replay.endedWithReplica(set.ConnectionHistory, c) {
			n++
		}
	}
	return n
}

// closedByIstiod reports whether istiod ended the connection. A proxy that ignores GOAWAY closes
// only its first connection itself, to stagger ages, and may have received a GOAWAY by then.
func (l lifetimeCheck) closedByIstiod(c *series.Connection) bool {
	return l.life.Grace == connmodel.GraceIfClosingOnGoAway || c.GRPCCode != ""
}

// endedWithReplica reports whether a connection ended because its replica went away. A pod's
// removal may be observed after the connection's end.
func (r *replay) endedWithReplica(fleet *series.ConnectionHistory, c *series.Connection) bool {
	late := time.Duration(0)
	if fleet.ServiceHistory != nil {
		late = maxObservationDelay
	}
	for i := range fleet.Replicas {
		x := &fleet.Replicas[i]
		if n := len(x.ReadyIntervals); x.Name == c.Replica && n > 0 {
			left := x.ReadyIntervals[n-1].To
			return left < r.of.End && c.To >= left-late
		}
	}
	return false
}

// allConnectedCheck checks that every proxy is connected to a Ready istiod replica when the
// observation ends.
type allConnectedCheck struct {
	replay *replay
	expectation
}

func (b allConnectedCheck) Series() []string {
	return []string{series.ProxyCountSeries, series.ConnectedProxiesSeries}
}

// Eval compares the final number of connected proxies with the simulated runs, so proxies that are
// reconnecting just then do not break the claim.
func (b allConnectedCheck) Eval(set *series.Set) (judge.Finding, error) {
	if err := b.replay.load(set); err != nil {
		return inconclusive(err), nil
	}
	last := len(b.replay.bands.Plan.ReadingTimes) - 1
	at := b.replay.at(last)
	var n [2]float64
	for i, name := range b.Series() {
		s, err := set.Get(name)
		if err != nil {
			return judge.Finding{}, err
		}
		p, _ := s.At(at)
		n[i] = p.Value.Num
	}
	return b.replay.compareWithRecheck(func(bands *connmodel.Bands) (judge.Finding, bool, error) {
		out, err := bands.CompareObservations(connmodel.MetricConnectionCount, []connmodel.Observation{{At: bands.Plan.ReadingTimes[last], Value: n[1]}})
		f := judge.Finding{Status: judge.StatusHeld, DecidedAt: &at, SampleCount: int(n[0]),
			Observed: fmt.Sprintf("%.0f of %.0f connected", n[1], n[0])}
		f.Values = judge.RoundToDecimals(0, n[1], n[0])
		if n[1] < out.WorstBand.Mean && !out.WithinTolerance {
			f.Status, f.Reason = judge.StatusBroken,
				fmt.Sprintf("%.0f proxies are connected at the end of the run; expected about %.1f", n[1], out.WorstBand.Mean)
		}
		return f, out.WithinRandomVariation, err
	})
}
