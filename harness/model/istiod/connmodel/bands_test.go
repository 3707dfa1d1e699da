package connmodel

import (
	"context"
	"errors"
	"math"
	"strings"
	"testing"
	"time"
)

// observe returns one simulated run of a plan as observations.
func observe(t testing.TB, plan SimulationPlan, seed uint64, m Metric) []Observation {
	t.Helper()
	s, err := NewSimulator(plan)
	if err != nil {
		t.Fatal(err)
	}
	var path SimulatedRun
	s.Run(seed, &path)
	var out []Observation
	before := time.Duration(0)
	for _, r := range path.Readings {
		out = append(out, Observation{r.At, m.of(r, (r.At - before).Seconds())})
		before = r.At
	}
	return out
}

// Each of the two tolerance limits accepts 99.9 % of the runs.
func TestOtherRunsAreInside(t *testing.T) {
	plan := referencePlans()["mass-loss-limit-20"]
	plan.ReadingTimes = ReadingTimesEvery(2*time.Second, 100*time.Second)
	b := simulate(t, plan, 500)
	for _, m := range Metrics() {
		alarms := 0
		const others = 60
		for seed := range uint64(others) {
			outcome, err := b.CompareObservations(m, observe(t, plan, 1_000_000+seed, m))
			if err != nil {
				t.Fatal(err)
			}
			if tol := outcome.Tolerance; tol.ReadingCount != 51 || tol.MaxRMSDeviation < 1 || tol.MaxRMSDeviation > 3 ||
				tol.MaxSingleDeviation < 2 {
				t.Fatalf("%s: %+v", m, tol)
			}
			if !outcome.WithinTolerance {
				alarms++
			}
		}
		// More than 6 of 60 come by chance in one of 2,000 experiments at 2 %.
		if alarms > 6 {
			t.Errorf("%s: %d of %d runs of the same plan are outside", m, alarms, others)
		}
	}
}

// None of 20,000 further runs is outside by more than chance. With 10,000 runs, the two limits
// together reject at most 0.2 % (40 ± 11 runs here) and at least as many as one limit does (20 ±
// 8).
func TestHowManyOtherRunsAreOutside(t *testing.T) {
	plan := referencePlans()["mass-loss-limit-20"]
	plan.Events, plan.ReadingTimes = nil, ReadingTimesEvery(time.Second, 10*time.Second)
	others, err := Simulate(t.Context(), plan, 20_000, 1_000_000)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ runs, least, most int }{{1000, 1, 200}, {10_000, 8, 60}} {
		b := simulate(t, plan, c.runs)
		for _, m := range []Metric{CoV, MetricConnectRate} {
			if outside, beyond := b.outside(m, others); outside < c.least || outside > c.most || beyond > 0 {
				t.Errorf("%s, limits of %d runs: %d outside by chance, %d beyond it", m, c.runs, outside, beyond)
			}
		}
	}
}

// outside counts other runs that are outside by chance, and beyond it, in the first ten readings.
func (b *Bands) outside(m Metric, others *Bands) (outside, beyond int) {
	readings := []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}
	bands, tolerance := b.tolerance(m, readings)
	for run := range others.Runs {
		var observed []Observation
		for _, i := range readings {
			observed = append(observed, Observation{b.Plan.ReadingTimes[i], float64(others.column(m, i)[run])})
		}
		switch out := b.compare(m, observed, readings, bands, tolerance); {
		case !out.WithinRandomVariation:
			beyond++
		case !out.WithinTolerance:
			outside++
		}
	}
	return outside, beyond
}

func TestDifferentPoolIsOutsideBands(t *testing.T) {
	plan := referencePlans()["mass-loss-limit-20"]
	plan.ReadingTimes = ReadingTimesEvery(time.Second, 100*time.Second)
	b := simulate(t, plan, 300)
	for name, c := range map[string]struct {
		change func(*SimulationPlan)
		metric Metric
	}{
		"without an age":           {func(p *SimulationPlan) { p.Lifetime = ConnectionLifetime{} }, CoV},
		"that closes on GOAWAY":    {func(p *SimulationPlan) { p.Lifetime.Grace = GraceIfClosingOnGoAway }, CoV},
		"started together":         {func(p *SimulationPlan) { p.InitialDistribution = AllConnectedAtStart }, MetricConnectRate},
		"without a request limit":  {func(p *SimulationPlan) { p.RequestLimit = 0 }, MetricConnectionCount},
		"with half the limit":      {func(p *SimulationPlan) { p.RequestLimit = 10 }, MetricConnectionCount},
		"that lost a replica less": {func(p *SimulationPlan) { p.Events = p.Events[1:] }, MaxOverMean},
	} {
		other := plan
		c.change(&other)
		outcome, err := b.CompareObservations(c.metric, observe(t, other, 1, c.metric))
		if err != nil {
			t.Fatal(err)
		}
		// After the loss most connections have the same age anyway, so one run barely reveals the
		// Start mode.
		if outcome.WithinTolerance || outcome.WithinRandomVariation != (name == "started together") ||
			!strings.HasPrefix(outcome.String(), string(c.metric)+" is outside the tolerance: ") {
			t.Errorf("a pool %s: %v", name, outcome)
		}
	}
}

func TestReadingsThatCannotBeJudged(t *testing.T) {
	plan := referencePlans()["scale-out-3-to-6"]
	plan.ReadingTimes = ReadingTimesEvery(time.Second, 10*time.Second)
	b := simulate(t, plan, 100)
	for _, c := range []struct {
		metric   Metric
		observed []Observation
		want     string
	}{
		{CoV, nil, "no samples"},
		{"cov", []Observation{{0, 1}}, "unknown metric"},
		{CoV, []Observation{{1500 * time.Millisecond, 1}}, "not one of the plan's ReadingTimes"},
		{CoV, []Observation{{time.Hour, 1}}, "not one of the plan's ReadingTimes"},
		{CoV, []Observation{{0, math.NaN()}}, "omit missing samples"},
	} {
		if outcome, err := b.CompareObservations(c.metric, c.observed); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: %v, want an error with %q", outcome, err, c.want)
		}
	}
	if b.BandsOverTime("cov") != nil {
		t.Error("a curve of an unknown metric")
	}
	if _, err := Simulate(t.Context(), plan, 99, 1); err == nil {
		t.Error("99 runs are enough")
	}
	if _, err := Simulate(t.Context(), plan, 100_000_000, 1); err == nil || !strings.Contains(err.Error(), "fewer") {
		t.Errorf("too much to keep: %v", err)
	}
	if _, err := Simulate(t.Context(), SimulationPlan{}, 100, 1); err == nil {
		t.Error("an empty plan is simulated")
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Simulate(ctx, plan, 100, 1); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
}

// Every run has all connections at time 0, so the variance is zero. One missing connection must
// give a finite distance.
func TestZeroVarianceGivesFiniteDistance(t *testing.T) {
	plan := referencePlans()["scale-out-3-to-6"]
	plan.ReadingTimes = []time.Duration{0}
	b := simulate(t, plan, 100)
	if band := b.BandsOverTime(MetricConnectionCount)[0]; band.Low != 300 || band.High != 300 || band.StdDev != 0 {
		t.Errorf("%+v", band)
	}
	for value, want := range map[float64]float64{300: 0, 299: 1, 290: 10} {
		outcome, err := b.CompareObservations(MetricConnectionCount, []Observation{{0, value}})
		if err != nil || outcome.LargestDeviation != want || outcome.WithinTolerance != (want == 0) {
			t.Errorf("%g connections: %v, %v", value, outcome, err)
		}
	}
}

func TestSamples(t *testing.T) {
	s := newSample([]float64{4, 1, 3, 2}, 1)
	for p, want := range map[float64]float64{0: 1, 0.25: 2, 0.5: 3, 0.625: 3.5, 0.75: 4} {
		if got, ok := s.Quantile(p); !ok || got != want {
			t.Errorf("quantile %g is %g, %v, want %g", p, got, ok, want)
		}
	}
	for _, p := range []float64{-0.1, 0.8, 1, 1.1} {
		if got, ok := s.Quantile(p); ok {
			t.Errorf("quantile %g is %g, want none", p, got)
		}
	}
	for x, want := range map[float64]float64{0: 0, 1: 0.2, 2.5: 0.4, 4: 0.8} {
		if got := s.FractionAtMost(x); got != want {
			t.Errorf("rank of %g is %g, want %g", x, got, want)
		}
	}
	for x, want := range map[float64]bool{0.9: false, 1: false, 2: true, 3: true, 4.1: false} {
		if got := s.IsWithinCentral(x, 0.5); got != want {
			t.Errorf("%g in the middle of the sample: %v", x, got)
		}
	}
	var none Sample
	if none.IsWithinCentral(0, 0.99) {
		t.Error("an empty sample holds something")
	}
	if _, ok := none.Quantile(0.5); ok || none.FractionAtMost(1) != 0 || none.Mean() != 0 || none.StdDev() != 0 {
		t.Error("an empty sample has numbers")
	}
	if s.Mean() != 2.5 || math.Abs(s.StdDev()-1.29099) > 1e-4 {
		t.Errorf("mean %g, sd %g", s.Mean(), s.StdDev())
	}
}

func TestUsual(t *testing.T) {
	upTo := func(n int) (out []float64) {
		for i := range n {
			out = append(out, float64(i+1))
		}
		return out
	}
	never := math.Inf(1)
	for name, c := range map[string]struct {
		sample    Sample
		low, high float64
	}{
		"of a thousand, all":                {Sample{upTo(1000), 0}, 1, 1000},
		"of ten thousand, all but ten":      {Sample{upTo(10_000), 0}, 6, 9995},
		"one of a thousand has no number":   {Sample{upTo(999), 1}, 1, never},
		"five of ten thousand have none":    {Sample{upTo(9995), 5}, 6, 9995},
		"six of ten thousand have none":     {Sample{upTo(9994), 6}, 6, never},
		"only five of ten thousand have it": {Sample{upTo(5), 9995}, never, never},
		"no run":                            {Sample{}, never, never},
	} {
		if low, high := c.sample.CentralRange(); low != c.low || high != c.high {
			t.Errorf("%s: %g to %g, want %g to %g", name, low, high, c.low, c.high)
		}
	}
}
