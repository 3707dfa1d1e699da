package connmodel

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// Tolerance is how far an observed run may deviate from the simulated runs and still count as
// normal. The limits are quantiles of the simulated runs' own deviations. Binomial limits would not
// fit, because readings within a run are correlated.
type Tolerance struct {
	ReadingCount int
	// MaxRMSDeviation limits the root mean square distance of a run's readings from the means, in standard
	// deviations. 99.9 % of the simulated runs stay within it.
	MaxRMSDeviation    float64
	MaxSingleDeviation float64 // like MaxRMSDeviation, but for the single farthest reading

	// scatterReach and distanceReach estimate the largest root mean square deviation and the largest
	// single deviation that chance can cause. See Sample.ExtrapolatedRange.
	scatterReach, distanceReach float64
}

// tolerance returns the distribution of a metric at the given readings, and how far a real run may
// deviate from it.
func (b *Bands) tolerance(m Metric, readings []int) ([]Band, Tolerance) {
	bands := make([]Band, len(readings))
	scatter, farthest := make([]float64, b.Runs), make([]float64, b.Runs)
	var scratch []float32
	for i, reading := range readings {
		bands[i], scratch = b.band(m, reading, scratch)
		grain := b.resolution(m, reading, bands[i].Mean)
		for run, v := range b.column(m, reading) {
			d := bands[i].distance(float64(v), grain)
			scatter[run] += d * d
			farthest[run] = max(farthest[run], d)
		}
	}
	for run := range scatter {
		scatter[run] = math.Sqrt(scatter[run] / float64(len(readings)))
	}
	out := Tolerance{ReadingCount: len(readings)}
	out.MaxRMSDeviation, out.scatterReach = limits(scatter)
	out.MaxSingleDeviation, out.distanceReach = limits(farthest)
	return bands, out
}

// limits returns the 99.9 % quantile of the simulated runs' deviations, and an estimate of the
// largest deviation that chance can cause.
func limits(off []float64) (usual, reach float64) {
	sample := newSample(slices.Clone(off), 0)
	usual, _ = sample.Quantile(coverage)
	_, reach = sample.ExtrapolatedRange()
	return usual, reach
}

// Observation is a metric value measured at one time.
type Observation struct {
	At    time.Duration
	Value float64
}

// BandCheckResult is the result of comparing an observed run with the bands.
type BandCheckResult struct {
	Metric          Metric
	WithinTolerance bool
	// WithinRandomVariation is true if the run is inside the tolerance, or outside by no more than random
	// variation can explain.
	WithinRandomVariation bool
	ReadingsOutsideBand   int     // readings outside the band
	FractionOutsideBand   float64 // ReadingsOutsideBand as a fraction of all readings
	RMSDeviation          float64 // in standard deviations; see Tolerance.MaxRMSDeviation
	LargestDeviation      float64 // largest distance from the mean, in standard deviations
	WorstObservation      Observation
	WorstBand             Band
	Tolerance             Tolerance
}

// CompareObservations compares one run's observations with the bands. There must be at least one, and each must
// be at one of the plan's reading times, so build the plan from the real observation times.
func (b *Bands) CompareObservations(m Metric, observed []Observation) (BandCheckResult, error) {
	switch {
	case b.values[m] == nil:
		return BandCheckResult{}, fmt.Errorf("unknown metric %q (known: %v)", m, Metrics())
	case len(observed) == 0:
		return BandCheckResult{}, fmt.Errorf("there are no samples of %s to compare", m)
	}
	readings := make([]int, len(observed))
	for i, o := range observed {
		at, ok := slices.BinarySearch(b.Plan.ReadingTimes, o.At)
		if !ok {
			return BandCheckResult{}, fmt.Errorf("%s was sampled at %v, which is not one of the plan's ReadingTimes",
				m, o.At)
		}
		if math.IsNaN(o.Value) || math.IsInf(o.Value, 0) {
			return BandCheckResult{}, fmt.Errorf("%s at %v is %g; omit missing samples instead", m, o.At, o.Value)
		}
		readings[i] = at
	}
	bands, tolerance := b.tolerance(m, readings)
	return b.compare(m, observed, readings, bands, tolerance), nil
}

// compare measures how far the observations deviate from the simulated runs. readings and bands
// hold each observation's reading index and band.
func (b *Bands) compare(m Metric, observed []Observation, readings []int, bands []Band, tolerance Tolerance) BandCheckResult {
	out := BandCheckResult{Metric: m, Tolerance: tolerance, LargestDeviation: -1}
	for i, o := range observed {
		if !bands[i].holds(o.Value) {
			out.ReadingsOutsideBand++
		}
		d := bands[i].distance(o.Value, b.resolution(m, readings[i], bands[i].Mean))
		out.RMSDeviation += d * d
		if d > out.LargestDeviation {
			out.LargestDeviation, out.WorstObservation, out.WorstBand = d, o, bands[i]
		}
	}
	out.RMSDeviation = math.Sqrt(out.RMSDeviation / float64(len(observed)))
	out.FractionOutsideBand = float64(out.ReadingsOutsideBand) / float64(len(observed))
	out.WithinTolerance = out.RMSDeviation <= tolerance.MaxRMSDeviation*(1+rounding) &&
		out.LargestDeviation <= tolerance.MaxSingleDeviation*(1+rounding)
	out.WithinRandomVariation = out.RMSDeviation <= tolerance.scatterReach && out.LargestDeviation <= tolerance.distanceReach
	return out
}

// String returns a one-line summary.
func (o BandCheckResult) String() string {
	word := "outside"
	if o.WithinTolerance {
		word = "inside"
	}
	return fmt.Sprintf("%s is %s the tolerance: %.0f %% of %d samples are outside the 5-95 %% band; RMS deviation %.2f sd (limit %.2f); "+
		"largest deviation %.1f sd at %v: %.4g, expected %.4g (limit %.1f sd)",
		o.Metric, word, 100*o.FractionOutsideBand, o.Tolerance.ReadingCount, o.RMSDeviation, o.Tolerance.MaxRMSDeviation,
		o.LargestDeviation, o.WorstObservation.At,
		o.WorstObservation.Value, o.WorstBand.Mean, o.Tolerance.MaxSingleDeviation)
}
