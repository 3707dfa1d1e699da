package connmodel

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"
)

// Metric names a quantity that the simulation measures at every reading, such as the number of
// connections.
type Metric string

// The metrics that the simulation measures.
const (
	CoV                   Metric = "CoV"         // coefficient of variation of connections per replica
	MaxOverMean           Metric = "max/mean"    // connections of the busiest replica divided by the mean
	MetricConnectRate     Metric = "connects/s"  // new streams per second since the previous reading
	MetricConnectionCount Metric = "connections" // connections on Ready replicas
)

const (
	lowest     = 0.05        // quantile of a band's lower edge
	highest    = 0.95        // quantile of a band's upper edge
	coverage   = 0.999       // fraction of simulated runs that a tolerance accepts
	minRuns    = 100         // fewer runs cannot support a 90 % band
	rounding   = 1e-6        // relative error of the stored float32 values
	maxNumbers = 100_000_000 // limit on stored values: 400 MB
)

// Metrics returns all metrics.
func Metrics() []Metric { return []Metric{CoV, MaxOverMean, MetricConnectRate, MetricConnectionCount} }

// of returns the metric's value in r. since is the seconds since the previous reading.
func (m Metric) of(r Reading, since float64) float64 {
	switch m {
	case CoV:
		return r.CoV
	case MaxOverMean:
		return r.MaxOverMean
	case MetricConnectionCount:
		return float64(r.Connected)
	}
	if since <= 0 {
		return 0
	}
	return float64(r.StreamsOpened) / since
}

// Bands holds the distribution of each metric, such as the connection imbalance, over many
// simulated runs of one plan.
type Bands struct {
	Plan SimulationPlan
	Runs int
	// TimingTolerance is how early or late an observer may record an event. It matters when istiod's request
	// limit fixes the connection rate, because the simulated runs then vary less than this error.
	TimingTolerance time.Duration

	SecondsToRebalance     Sample // seconds from time 0; see SimulatedRun.RebalancedAt
	SecondsToLastReconnect Sample // seconds until the last displaced proxy reconnects; missing if there is none or one never does
	StreamsOpened          Sample // streams opened after time 0
	RefusedStreams         Sample
	StillDisconnected      Sample // displaced proxies still disconnected at the last reading
	OutageMedian           Sample // median seconds that displaced proxies are disconnected; missing if half never reconnect
	OutageP99              Sample // 99th percentile of the seconds that displaced proxies are disconnected
	OutageMax              Sample // longest disconnection in seconds; missing when SecondsToLastReconnect is

	// values holds each metric's values, indexed by reading*Runs + run.
	values map[Metric][]float32
}

// Simulate runs the plan the given number of times, at least 100, each with its own seed. More runs
// give more accurate tolerances, which are 99.9 % quantiles. On average, a tolerance from 1,000
// runs rejects twice as often as it should, and one from 10,000 runs 10 % more often.
func Simulate(ctx context.Context, plan SimulationPlan, runs int, seed uint64) (*Bands, error) {
	if runs < minRuns {
		return nil, fmt.Errorf("%d simulated runs are too few; at least %d are needed", runs, minRuns)
	}
	if n := runs * len(plan.ReadingTimes) * len(Metrics()); n > maxNumbers {
		return nil, fmt.Errorf("%d runs of %d samples need %d values, but the maximum is %d; use fewer runs or samples",
			runs, len(plan.ReadingTimes), n, maxNumbers)
	}
	s, err := NewSimulator(plan)
	if err != nil {
		return nil, err
	}
	b := &Bands{Plan: plan, Runs: runs, values: map[Metric][]float32{}}
	for _, m := range Metrics() {
		b.values[m] = make([]float32, runs*len(plan.ReadingTimes))
	}
	var path SimulatedRun
	for run := range runs {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		s.Run(seed+uint64(run), &path)
		b.addTotals(&path)
		b.keep(run, &path)
	}
	for _, s := range []Sample{b.SecondsToRebalance, b.SecondsToLastReconnect, b.StreamsOpened, b.RefusedStreams,
		b.StillDisconnected, b.OutageMedian, b.OutageP99, b.OutageMax} {
		slices.Sort(s.Values)
	}
	return b, nil
}

func (b *Bands) keep(run int, path *SimulatedRun) {
	for _, m := range Metrics() {
		values := b.values[m]
		before := time.Duration(0)
		for i, r := range path.Readings {
			values[i*b.Runs+run] = float32(m.of(r, (r.At - before).Seconds()))
			before = r.At
		}
	}
}

// addTotals adds the values that summarize a whole run to their samples. It sorts the run's outages.
func (b *Bands) addTotals(path *SimulatedRun) {
	rebalanced, ok := path.RebalancedAt()
	b.SecondsToRebalance.add(rebalanced.Seconds(), ok)
	b.StreamsOpened.add(float64(path.StreamsOpened), true)
	b.RefusedStreams.add(float64(path.RefusedStreams), true)
	b.StillDisconnected.add(float64(path.StillDisconnected), true)
	outages := newSample(path.OutageSeconds, path.StillDisconnected)
	b.OutageMedian.add(outages.Quantile(0.5))
	b.OutageP99.add(outages.Quantile(0.99))
	b.OutageMax.add(outages.Quantile(1))
	reconnected, ok := path.LastReconnectAt()
	b.SecondsToLastReconnect.add(reconnected.Seconds(), ok)
}

// Band is the distribution of a metric at one reading. 5 % of the runs lie below Low and 5 % above
// High.
type Band struct {
	At                time.Duration
	Low, Median, High float64
	Mean, StdDev      float64
}

// BandsOverTime returns the band at every reading, or nil for an unknown metric.
func (b *Bands) BandsOverTime(m Metric) []Band {
	if b.values[m] == nil {
		return nil
	}
	var scratch []float32
	out := make([]Band, len(b.Plan.ReadingTimes))
	for i := range out {
		out[i], scratch = b.band(m, i, scratch)
	}
	return out
}

func (b *Bands) column(m Metric, reading int) []float32 {
	return b.values[m][reading*b.Runs : (reading+1)*b.Runs]
}

func (b *Bands) band(m Metric, reading int, scratch []float32) (Band, []float32) {
	values := b.column(m, reading)
	scratch = sortedCopy(scratch, values)
	last := float64(len(scratch) - 1)
	out := Band{
		At:     b.Plan.ReadingTimes[reading],
		Low:    quantile(scratch, lowest*last),
		Median: quantile(scratch, 0.5*last),
		High:   quantile(scratch, highest*last),
		Mean:   mean(values),
	}
	out.StdDev = deviation(values, out.Mean)
	return out, scratch
}

// holds reports whether v lies between the 5th and 95th percentile of the simulated runs, allowing
// for rounding.
func (b Band) holds(v float64) bool {
	return v >= b.Low-rounding*(1+math.Abs(b.Low)) && v <= b.High+rounding*(1+math.Abs(b.High))
}

// distance returns how many standard deviations v lies from the mean. grain is the minimum standard
// deviation.
func (b Band) distance(v, grain float64) float64 { return math.Abs(v-b.Mean) / max(b.StdDev, grain) }

// resolution returns the smallest meaningful change of a metric: the effect of one connection or,
// for a rate, of the observer's timing error.
func (b *Bands) resolution(m Metric, reading int, rate float64) float64 {
	fleet := b.Plan.FinalPool()
	n, k := float64(max(fleet.Connections, 1)), float64(max(fleet.Replicas, 1))
	switch m {
	case CoV:
		return 1 / n
	case MaxOverMean:
		return k / n
	case MetricConnectRate:
		before := time.Duration(0)
		if reading > 0 {
			before = b.Plan.ReadingTimes[reading-1]
		}
		if dt := (b.Plan.ReadingTimes[reading] - before).Seconds(); dt > 0 {
			return max(1, rate*b.TimingTolerance.Seconds()) / dt
		}
	}
	return 1
}
