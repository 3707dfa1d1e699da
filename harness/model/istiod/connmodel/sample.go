package connmodel

import (
	"cmp"
	"math"
	"slices"
)

// Sample holds one value from each of several simulated runs, sorted. RunsWithoutValue counts the
// runs in which the measured event did not happen by the last reading; they rank above all values.
type Sample struct {
	Values           []float64 // sorted
	RunsWithoutValue int
}

func newSample(values []float64, missing int) Sample {
	slices.Sort(values)
	return Sample{values, missing}
}

// add records one run's value, or that the run has none. The caller must sort Values afterwards.
func (s *Sample) add(value float64, ok bool) {
	if ok {
		s.Values = append(s.Values, value)
	} else {
		s.RunsWithoutValue++
	}
}

// Quantile returns the interpolated p-quantile. It returns false if the sample is empty or the
// quantile lies in the share of simulations that produced no value.
func (s Sample) Quantile(p float64) (float64, bool) {
	runs := len(s.Values) + s.RunsWithoutValue
	if runs == 0 || p < 0 || p > 1 || math.Ceil(p*float64(runs-1)) > float64(len(s.Values)-1) {
		return 0, false
	}
	return quantile(s.Values, p*float64(runs-1)), true
}

// CentralRange returns the range of the central 99.9 % of the runs, or of all runs if there are fewer
// than 2,000. An end that falls among the missing runs is +Inf.
func (s Sample) CentralRange() (low, high float64) {
	at := func(i int) float64 {
		if i < 0 || i >= len(s.Values) {
			return math.Inf(1)
		}
		return s.Values[i]
	}
	runs := len(s.Values) + s.RunsWithoutValue
	rare := int(float64(runs) * (1 - coverage) / 2)
	return at(rare), at(runs - 1 - rare)
}

// ExtrapolatedRange extrapolates the range that about 100,000 runs would cover from a sample of 1,000.
// It extends each end by twice the distance between the 10 % and 1 % tail quantiles, which is right
// for an exponential tail and generous for a normal one. An empty sample gives an empty range.
func (s Sample) ExtrapolatedRange() (low, high float64) {
	if len(s.Values) == 0 {
		return math.Inf(1), math.Inf(-1)
	}
	at := func(p float64) float64 { return quantile(s.Values, p*float64(len(s.Values)-1)) }
	return at(0) - 2*(at(0.1)-at(0.01)), at(1) + 2*(at(0.99)-at(0.9))
}

// quantile interpolates a sorted slice at a fractional index.
func quantile[F float32 | float64](sorted []F, position float64) float64 {
	low := int(position)
	value := float64(sorted[low])
	if low+1 < len(sorted) {
		value += (position - float64(low)) * (float64(sorted[low+1]) - value)
	}
	return value
}

func mean[F float32 | float64](values []F) float64 {
	sum := 0.0
	for _, v := range values {
		sum += float64(v)
	}
	return sum / float64(max(len(values), 1))
}

func deviation[F float32 | float64](values []F, mean float64) float64 {
	sum := 0.0
	for _, v := range values {
		d := float64(v) - mean
		sum += d * d
	}
	return math.Sqrt(sum / float64(max(len(values)-1, 1)))
}

func sortedCopy[F cmp.Ordered](into, values []F) []F {
	into = append(into[:0], values...)
	slices.Sort(into)
	return into
}
