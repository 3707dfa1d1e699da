package connmodel

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// A Tolerance is how far a single run may be off without being unusual. The readings of a
// run are correlated, so the limits are not binomial ones: they are quantiles of what the
// simulated runs themselves do, each held against the bands.
type Tolerance struct {
	Readings int
	// Scatter is the root mean square of the readings' distances from the means, in
	// standard deviations, that 99.9 % of the runs have at most: how far off a run is
	// throughout.
	Scatter  float64
	Distance float64 // 99.9 % are never farther from the mean, in standard deviations

	// How far chance takes each of the two, see Sample.Reach.
	scatterReach, distanceReach float64
}

// tolerance returns the bands of some readings, and their tolerance.
func (b *Bands) tolerance(m Metric, readings []int) ([]Band, Tolerance) {
	bands := make([]Band, len(readings))
	scatter, farthest := make([]float64, b.Runs), make([]float64, b.Runs)
	var scratch []float32
	for i, reading := range readings {
		bands[i], scratch = b.band(m, reading, scratch)
		grain := b.grain(m, reading, bands[i].Mean)
		for run, v := range b.column(m, reading) {
			d := bands[i].distance(float64(v), grain)
			scatter[run] += d * d
			farthest[run] = max(farthest[run], d)
		}
	}
	for run := range scatter {
		scatter[run] = math.Sqrt(scatter[run] / float64(len(readings)))
	}
	out := Tolerance{Readings: len(readings)}
	out.Scatter, out.scatterReach = limits(scatter)
	out.Distance, out.distanceReach = limits(farthest)
	return bands, out
}

// limits of how far the runs are off: what 99.9 % of them keep, and what chance reaches.
func limits(off []float64) (usual, reach float64) {
	sample := newSample(slices.Clone(off), 0)
	usual, _ = sample.Quantile(coverage)
	_, reach = sample.Reach()
	return usual, reach
}

// An Observation is what was read of a fleet at one time.
type Observation struct {
	At    time.Duration
	Value float64
}

// An Outcome is an observed run held against the bands.
type Outcome struct {
	Metric Metric
	Inside bool
	// Chance: inside, or outside by no more than a run of the model may be.
	Chance    bool
	Outside   int     // readings outside the band
	Share     float64 // of the readings
	Scatter   float64 // see Tolerance
	Distance  float64 // the greatest from the mean, in standard deviations
	Worst     Observation
	WorstBand Band
	Tolerance Tolerance
}

// Check holds readings of one run against the bands. Each must be at the time of one of
// the plan's readings: give the plan the times at which the fleet was really read. There
// may be fewer; none at all is an error.
func (b *Bands) Check(m Metric, observed []Observation) (Outcome, error) {
	switch {
	case b.values[m] == nil:
		return Outcome{}, fmt.Errorf("unknown metric %q (known: %v)", m, Metrics())
	case len(observed) == 0:
		return Outcome{}, fmt.Errorf("no reading of %s to judge", m)
	}
	readings := make([]int, len(observed))
	for i, o := range observed {
		at, ok := slices.BinarySearch(b.Plan.Readings, o.At)
		if !ok {
			return Outcome{}, fmt.Errorf("%s was read at %v, where the simulation was not: give the plan the times of the readings", m, o.At)
		}
		if math.IsNaN(o.Value) || math.IsInf(o.Value, 0) {
			return Outcome{}, fmt.Errorf("%s at %v is %g: leave out what was not read", m, o.At, o.Value)
		}
		readings[i] = at
	}
	bands, tolerance := b.tolerance(m, readings)
	return b.hold(m, observed, readings, bands, tolerance), nil
}

// hold has, for each observation, the number of its reading and its band.
func (b *Bands) hold(m Metric, observed []Observation, readings []int, bands []Band, tolerance Tolerance) Outcome {
	out := Outcome{Metric: m, Tolerance: tolerance, Distance: -1}
	for i, o := range observed {
		if !bands[i].holds(o.Value) {
			out.Outside++
		}
		d := bands[i].distance(o.Value, b.grain(m, readings[i], bands[i].Mean))
		out.Scatter += d * d
		if d > out.Distance {
			out.Distance, out.Worst, out.WorstBand = d, o, bands[i]
		}
	}
	out.Scatter = math.Sqrt(out.Scatter / float64(len(observed)))
	out.Share = float64(out.Outside) / float64(len(observed))
	out.Inside = out.Scatter <= tolerance.Scatter*(1+rounding) && out.Distance <= tolerance.Distance*(1+rounding)
	out.Chance = out.Scatter <= tolerance.scatterReach && out.Distance <= tolerance.distanceReach
	return out
}

// String is one line for a reader.
func (o Outcome) String() string {
	word := "outside"
	if o.Inside {
		word = "inside"
	}
	return fmt.Sprintf("%s %s: %.0f %% of %d readings off the 5-95 %% band, %.2f sd off throughout (up to %.2f are usual), farthest %.1f sd at %v: %.4g, expected %.4g (up to %.1f sd are usual)",
		o.Metric, word, 100*o.Share, o.Tolerance.Readings, o.Scatter, o.Tolerance.Scatter, o.Distance, o.Worst.At, o.Worst.Value, o.WorstBand.Mean, o.Tolerance.Distance)
}
